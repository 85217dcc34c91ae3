package sim

import (
	"time"

	lifecycle "troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/schema"
)

// planAlone restarts a member with a configuration file that lists no other server, as an empty template variable would
// cause. It must not serve, because the others continue. Later the operator restores the file.
func (w *world) planAlone() {
	n, at := pick(w, w.nodes), w.between(w.params.faultsFrom, w.params.faultsUntil)
	back := at + w.upTo(3*time.Second)
	w.healed = max(w.healed, back)
	w.at(at, func() {
		if len(n.disk.rules) > 0 { // the server has been part of a quorum
			w.tell("server %d is started with a list that has no other one", n.id)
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

// alone reports whether the server's file lists no other server.
func (n *node) alone() bool { return n.w.o.Scenario == LeftAlone && len(n.file.All()) == 1 }

// refusesAlone reports whether the server refuses to start standalone, because its data belong to an ensemble.
func (n *node) refusesAlone() bool {
	if !n.standalone && !n.alone() || n.w.o.Mutation == GoAlone {
		return false
	}
	list, _ := n.disk.state.tree.Membership()
	for _, e := range n.disk.log.entries {
		if e.record.Op == wire.OpChangeServers {
			change, _ := schema.DecodeChangeServers(e.record.Body) // the simulator's leader has encoded it
			list = change.To
		}
	}
	stored := lifecycle.StoredIdentity{ClusterID: n.disk.ensemble, Members: n.w.parseConfig(list).quorum.All(), Rules: n.disk.rules}
	ok, _, err := stored.MayRunStandalone(n.id)
	if err != nil {
		n.w.fail(Soundness, "%v: the stored rules: %v", n, err)
	}
	return !ok
}

// setAsideUnused empties the disk of a new member if no client wrote to it while it was standalone.
func (n *node) setAsideUnused() {
	d := n.disk
	stored := lifecycle.StoredLog{StoredIdentity: lifecycle.StoredIdentity{ClusterID: d.ensemble, Rules: d.rules},
		Accepted: d.accepted, Trimmed: d.log.low, LogIntact: d.logIntact, Imported: d.isCopy}
	if n.w.operating == nil || n.standalone || d.place.Number != 0 || len(d.log.entries) == 0 || !stored.MayBeUnused() {
		return
	}
	for _, e := range d.log.entries {
		if lifecycle.IsClientWrite(e.record.Op) {
			return
		}
	}
	n.w.result.Unused++
	d.wipe()
}
