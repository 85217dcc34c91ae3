//go:build integration

package sim

import (
	"fmt"

	"troupe/actors/ensemble/explain"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/handshake"
	"troupe/cluster/health"
	lifecycle "troupe/cluster/node"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// status returns what 'troupe status' prints on a server that does not serve.
func (n *node) status() health.Reason {
	lineage := func(id wire.ServerID) peermsg.SplitBrainInfo {
		if id == n.id {
			return n.lineage()
		}
		return n.machine.LastLineage(id)
	}
	why := explain.Server{
		ID: n.id, HasHadLeader: !n.disk.isEmpty() || n.servers().HasStoredRules(), ServingMember: n.machine.ServingMember(),
		WasRecoveredBefore: n.machine.WasRecoveredBefore(n.LocalState()), Lineage: lineage, Peer: n.describeUnlinked,
	}.Unavailability(n.diagnose())
	if n.conflict != nil {
		why.Text += "\nwarning: " + reason.SplitBrain.Format(fmt.Sprintf("server %d, and not server %d", n.conflict.Server, n.id))
	}
	return why
}

// describeUnlinked returns what the handshakes with a server have left in the status.
func (n *node) describeUnlinked(id wire.ServerID) explain.Peer {
	o := n.w.nodes[id]
	if !o.isRunningMember() {
		return explain.Peer{LinkFailure: reason.PeerDown.New(id, o.address())}
	}
	a := fmt.Sprint("server ", n.id)
	b := fmt.Sprint("server ", id)
	switch verdict, err := n.checkPeer(o); verdict {
	case handshake.RestoreConflict:
		return explain.Peer{Conflict: reason.RestoreConflict.New(err)}
	case handshake.RecoveryConflict:
		return explain.Peer{Conflict: reason.RecoveryConflict.New(err)}
	case handshake.Forked:
		return explain.Peer{Conflict: reason.StandaloneDataDiffer.New(n.id, id, reason.DescribeLogs(n.lineage(), o.lineage()))}
	case handshake.UnrelatedData:
		return explain.Peer{Conflict: reason.ClusterIDMismatch.New(a, b)}
	}
	for _, pair := range [][2]*node{{n, o}, {o, n}} {
		if err := pair[0].refusalOf(pair[1]); err != nil {
			return explain.Peer{LinkFailure: reason.PeerRefused.New(id, pair[0].id, err)}
		}
	}
	return explain.Peer{}
}

// refusalOf returns why a server rejects another one's handshake, or nil.
func (n *node) refusalOf(o *node) error {
	if _, err := n.checkPeer(o); err != nil {
		return err
	}
	if lifecycle.CompareLineage(n.lineage(), o.lineage()).ForbidsConnection() {
		return fmt.Errorf("servers %d and %d have different histories; run 'troupe status' on both servers", n.id, o.id)
	}
	return handshake.CheckQuorumRule(n.quorumHello(), o.quorumHello())
}
