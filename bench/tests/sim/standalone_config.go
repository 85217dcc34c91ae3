package sim

import (
	"time"

	lifecycle "troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/schema"
)

// planStandaloneConfig restarts a member with a configuration file that lists no other server, as an empty template variable
// would cause. The member must not serve, because the others continue without it. Later the operator restores the file.
func (w *world) planStandaloneConfig() {
	n, at := pick(w, w.nodes), w.randBetween(w.params.faultsFrom, w.params.faultsUntil)
	back := at + w.randUpTo(3*time.Second)
	w.healed = max(w.healed, back)
	w.at(at, func() {
		if len(n.disk.quorumRules) > 0 { // the server has been part of a quorum
			w.summarize("server %d is started with a configuration that lists no other server", n.id)
			w.startWith(n, quorum.Config{Voters: []wire.ServerID{n.id}})
		}
	})
	w.at(back, func() { w.startWith(n, w.current) })
}

// startWith restarts a server with another membership in its configuration file.
func (w *world) startWith(n *node, list quorum.Config) {
	w.stop(n)
	n.file = list
	n.boot()
}

// hasStandaloneConfig reports whether the server's file lists no other server.
func (n *node) hasStandaloneConfig() bool {
	return n.w.o.Scenario == MemberWithStandaloneConfig && len(n.file.AllServers()) == 1
}

// refusesStandalone reports whether the server refuses to start standalone, because its data belong to an ensemble.
func (n *node) refusesStandalone() bool {
	if n.w.o.PlantedBug == MemberRunsStandalone {
		return false
	}
	list, _ := n.disk.state.tree.Membership()
	for _, e := range n.disk.log.entries {
		if e.record.Op == wire.OpChangeServers {
			change, _ := schema.DecodeMembershipChange(e.record.Body) // cannot fail: the simulator's own leader encoded the record
			list = change.NewMembership
		}
	}
	stored := lifecycle.StoredIdentity{ClusterID: n.disk.ensemble, Members: n.w.parseConfig(list).quorum.AllServers(), QuorumRules: n.disk.quorumRules}
	ok, _, err := stored.MayRunStandalone(n.id)
	if err != nil {
		n.w.fail(NoPanicOrDecodeError, "%v: cannot parse the stored quorum rules: %v", n, err)
	}
	return !ok
}

// setAsideUnused empties the disk of a new member if no client wrote to it while it was standalone.
func (n *node) setAsideUnused() {
	d := n.disk
	stored := lifecycle.StoredLog{ClusterID: d.ensemble, QuorumRules: d.quorumRules,
		AcceptedEpoch: d.accepted, TrimmedZxid: d.log.trimmedZxid, LogIntact: d.logIntact, Imported: d.imported}
	if len(d.log.entries) == 0 || !stored.IsCompleteStandaloneLog() {
		return
	}
	for _, e := range d.log.entries {
		if e.record.IsClientWrite() {
			return
		}
	}
	n.w.result.DiscardedStandaloneDirs++
	d.wipe()
}
