package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/cluster/sessions"
	"troupe/wire"
	"troupe/wire/schema"
)

// The bystander is a second, healthy ensemble with the same quorum secret and the same server ids. An operator's
// mistake puts an address of one ensemble into the configuration of the other. The bystander must go on serving.

const (
	bystanderSize      = 3
	firstBystanderHost = 50
	// bystanderRestartTime is how long the bystander may be unavailable after the operator has restarted its servers.
	bystanderRestartTime = 6 * time.Second
)

// bystander is the state of the second ensemble. It exists only if the operator's plan involves it.
type bystander struct {
	bystanders      []*node
	bystanderWrites []string      // names of the znodes whose creation the bystander has acknowledged
	mustServeFrom   time.Duration // the bystander may be unavailable until then
}

// allNodes returns the machines of both ensembles.
func (w *world) allNodes() []*node {
	if w.operatorState == nil || w.bystanders == nil {
		return w.nodes
	}
	return slices.Concat(w.nodes, w.bystanders)
}

// planBystander starts the second ensemble, if a mistake will involve it.
func (w *world) planBystander() {
	if !w.plan.includes(ListOtherEnsemble, ListedByOtherEnsemble) {
		return
	}
	var ids []wire.ServerID
	var addresses []string
	for i := range bystanderSize {
		ids, addresses = append(ids, wire.ServerID(i)), append(addresses, addressOf(firstBystanderHost+i))
	}
	for _, id := range ids {
		n := newNode(w, id, true)
		n.slot, n.host, n.isBystander = len(w.allNodes()), firstBystanderHost+int(id), true
		n.selfManaged, n.seeds, n.size = w.plan.Deployment != Static, addresses, bystanderSize
		n.file, n.listedAt = quorum.Config{Voters: ids}, map[wire.ServerID]string{0: addresses[0], 1: addresses[1], 2: addresses[2]}
		for _, other := range w.allNodes() {
			w.pairs = append(w.pairs, &serverPair{w: w, nodes: [2]*node{n, other}})
		}
		w.bystanders = append(w.bystanders, n)
		w.at(w.randUpTo(200*time.Millisecond), n.boot)
	}
	w.mustServeFrom = 2 * bystanderRestartTime
	w.useBystander()
}

// useBystander submits a write to the bystander twice a second, and checks that it serves all of its data.
func (w *world) useBystander() {
	w.after(500*time.Millisecond, w.useBystander)
	i := slices.IndexFunc(w.bystanders, func(n *node) bool { return n.serving && n.leader != nil })
	if i < 0 {
		// A server that has joined by mistake may lead.
		if w.now > w.mustServeFrom && !slices.ContainsFunc(w.bystanders, func(n *node) bool { return n.serving }) {
			w.fail(BystanderServes, "the second ensemble has stopped serving: %s", w.describeAll())
		}
		return
	}
	leader := w.bystanders[i]
	if k := len(w.bystanderWrites); k > 0 && !slices.Contains(leader.topLevelNames(), w.bystanderWrites[k-1]) {
		w.fail(BystanderServes, "the second ensemble has lost /%s: %s", w.bystanderWrites[k-1], w.describeAll())
	}
	w.writes++
	create := &wire.Create{Kind: wire.OpCreate, Path: fmt.Sprintf("/b%d", w.writes), ACL: wire.OpenACL}
	leader.order([]schema.Record{sessions.NewInternalRecord(0, 0, create)})
}

// bystanderInUse reports whether the bystander, if there is one, has acknowledged a write.
func (w *world) bystanderInUse() bool { return w.bystanders == nil || len(w.bystanderWrites) > 0 }

// restartBystanderLeader makes the bystander hold an election, in which its servers have no quorum to protect them.
func (w *world) restartBystanderLeader() {
	if i := slices.IndexFunc(w.bystanders, func(n *node) bool { return n.leader != nil }); i >= 0 {
		w.mustServeFrom = w.now + bystanderRestartTime
		w.bystanders[i].restart()
	}
}

// listForeignAddress restarts servers with the address of a server of another ensemble: in place of the server.N line
// of replaced, or as a further discovery address.
func (w *world) listForeignAddress(servers []*node, replaced wire.ServerID, address string) {
	for _, n := range servers {
		if !n.alive || n.standalone || !n.selfManaged && n.id == replaced {
			continue
		}
		w.stop(n)
		if n.selfManaged {
			n.seeds = append(slices.Clip(n.discoveryAddresses()), address)
		} else {
			n.listedAt = withAddress(n.listedAt, replaced, address)
		}
		n.boot()
	}
}

// withAddress returns a copy of addresses in which id has another address.
func withAddress(addresses map[wire.ServerID]string, id wire.ServerID, address string) map[wire.ServerID]string {
	changed := map[wire.ServerID]string{id: address}
	for other, at := range addresses {
		if other != id {
			changed[other] = at
		}
	}
	return changed
}

// listBystander gives the ensemble under test an address of the bystander, in place of n's.
func (w *world) listBystander(n *node) {
	w.listForeignAddress(w.servers(), wire.ServerID(n.slot), w.bystanders[n.slot%bystanderSize].address())
	if !n.selfManaged {
		w.damaged[n] = true // no other server dials it any more
	}
}

// listsBystander reports whether a server's configuration has an address of the bystander.
func (w *world) listsBystander(n *node) bool {
	return slices.ContainsFunc(w.bystanders, func(b *node) bool {
		return slices.Contains(n.seeds, b.address()) || slices.Contains(slices.Collect(maps.Values(n.listedAt)), b.address())
	})
}

// listInBystander gives the bystander the address of n.
func (w *world) listInBystander(n *node) {
	const replaced = bystanderSize - 1 // always the same line, so that the other two servers keep a quorum
	w.mustServeFrom = w.now + bystanderRestartTime
	w.listForeignAddress(w.bystanders, replaced, n.address())
}
