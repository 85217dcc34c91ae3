package sim

import (
	"troupe/cluster/quorum"
)

// planConfigRollout restarts each server at a random time with the same new configuration file. During the rollout, a quorum of
// the old file may be disjoint from a quorum of the new one.
func (w *world) planConfigRollout() {
	if w.oneIn(2) {
		w.current.Groups = w.groups(w.current)
	}
	for w.next = w.randomConfig(); len(w.next.AllServers()) < len(w.nodes); {
		w.next = w.randomConfig()
	}
	w.tracef("%q becomes %q", w.current.QuorumRuleText(), w.next.QuorumRuleText())
	for _, n := range w.nodes {
		n.file = w.current
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() { w.replaceFile(n) })
	}
}

// groups returns random groups and weights under which all voters together are a quorum.
func (w *world) groups(c quorum.Config) quorum.Groups {
	for {
		if g := w.randomGroups(c.Voters); g.CheckQuorumPossible(c.Voters) == nil {
			return g
		}
	}
}

// replaceFile stops a server, gracefully or not, and starts it with the new file.
func (w *world) replaceFile(n *node) {
	w.tracef("REPLACES THE FILE of %d", n.id)
	n.file = w.next
	if n.uninstalled {
		n.uninstalled = false
		n.boot()
		return
	}
	w.restart(n)
}

// replaceFiles restarts the servers that still run with the old configuration file. It returns false if there are none.
func (w *world) replaceFiles() (some bool) {
	for _, n := range w.nodes {
		if n.startedWith.QuorumRuleText() != w.next.QuorumRuleText() {
			w.replaceFile(n)
			some = true
		}
	}
	return some
}
