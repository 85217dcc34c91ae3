package peer

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/wire/peermsg"
)

// probeTimeout is the timeout of a split-brain probe. It allows for the retransmission of one lost SYN.
const probeTimeout = 2 * time.Second

// lineage returns the summary of this server's history that servers compare to detect a split brain. Any goroutine may
// call it.
func (p *Peer) lineage() peermsg.SplitBrainInfo {
	return p.status.Load().Lineage(p.localState())
}

// answerProbes installs the handler for other servers' split-brain probes. Every probe is answered. An unauthenticated
// probe affects this server only if reconfiguration is enabled, since unknown servers may then connect anyway.
func (p *Peer) answerProbes(c actor.Context) {
	if p.o.Ensemble == nil {
		return
	}
	p.clearSplitBrain() // a report from before a restart of the replica would never expire
	p.o.Ensemble.SetPeerWarning(state.FencedCopyKey, health.Reason{})
	self := c.Self()
	root := c.ActorSystem().Root
	p.o.Ensemble.OnProbe(func(q peerrpc.Caller) peermsg.SplitBrainInfo {
		own := p.lineage() // read before handling the probe, so that both servers compare the same two lineages
		caller := *q.Info.SplitBrainInfo
		if q.Info.IsQuery() {
			return own
		}
		caller.SourceHost, _, _ = net.SplitHostPort(q.From.String()) // "" if it has no port
		if q.Authenticated || p.o.Node.Reconfig || caller.Duplicate {
			root.Send(self, &probeReceived{caller, q.Authenticated})
		}
		return own
	})
}

func (p *Peer) onProbeReceived(c actor.Context, m *probeReceived) {
	if m.lineage.Duplicate {
		p.perform(c, p.node.OnProbeByFencedCopy(p.localState(), m.lineage))
	}
	if m.trusted || p.o.Node.Reconfig {
		p.perform(c, p.node.OnPeerLineage(p.localState(), m.lineage, m.trusted))
	}
}

// clearSplitBrain withdraws the report of a split brain.
func (p *Peer) clearSplitBrain() {
	p.o.Ensemble.SetPeerWarning(state.SplitBrainWarningKey, health.Reason{})
	p.o.Ensemble.SetPeerWarning(state.TwoLeadersKey, health.Reason{})
}

// withLineage adds this server's history summary (lineage) to a link's handshake, and makes the link refuse a server
// whose history conflicts with it.
func (p *Peer) withLineage(o *link.Options) {
	hello := o.Hello
	check := o.CheckHello
	o.Hello = func() peermsg.Hello {
		h := hello()
		own := p.lineage()
		h.SplitBrainInfo = &own
		return h
	}
	o.CheckHello = func(h peermsg.Hello) error {
		if err := check(h); err != nil || h.SplitBrainInfo == nil {
			return err
		}
		own := p.lineage()
		other := *h.SplitBrainInfo
		switch verdict := node.CompareLineage(own, other); {
		case verdict == node.StandaloneDataMismatch:
			return fmt.Errorf("server %d and server %d each ran standalone, and their data differ or cannot be compared", p.o.Self, h.Server)
		case verdict == node.DuplicateProcess && !own.Duplicate && !other.Duplicate:
			return fmt.Errorf("server %d has a new address, and lacks writes that it had when it shut down, so it may be a copy of an older disk. "+
				"If it is a copy, stop it. Otherwise wait: it is admitted %v after that shutdown", h.Server, node.RestartGrace)
		case verdict == node.DuplicateProcess:
			return errors.New("one of the two servers runs from a copy of a member's disk; run 'troupe status' on both servers")
		case verdict.ForbidsConnection():
			return errors.New("split brain: this server and its peer have different histories; run 'troupe status' on both servers")
		}
		return nil
	}
}

// describeEnsemble describes another ensemble for operators, from the lineage of one of its members.
func describeEnsemble(l peermsg.SplitBrainInfo) string {
	state := "without a quorum"
	switch {
	case l.Fenced:
		state = "fenced"
	case l.Serving || l.IsSoleVoter:
		state = "serving with a quorum"
	}
	address := fmt.Sprintf("%.255q", l.Address)
	// A copy on another machine may take the original's address for its own.
	if host, _, _ := net.SplitHostPort(l.Address); l.SourceHost != "" && l.SourceHost != host {
		address += ", connecting from " + l.SourceHost
	}
	return fmt.Sprintf("server %d at %s, %s, %s", l.Server, address, state, describeData(l))
}

func describeData(l peermsg.SplitBrainInfo) string {
	return fmt.Sprintf("voters: %d, znodes: %d, zxid: %v", l.Voters, l.Znodes, l.AppliedZxid)
}
