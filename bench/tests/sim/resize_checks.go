package sim

import (
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// ruleHistory checks the invariant of zab's resizer: a server stores its leader's rules before any record or snapshot that
// follows them, and a joint rule ends only once a quorum has such a record. A violation loses a write only after several
// well-timed faults, so the checks of the history hardly ever see one.
type ruleHistory struct {
	clock       int               // counts the uses of rules by leaders
	lastUsedAt  map[string]int    // for each rule, when a leader last sent it or broadcast under it
	broadcastAt map[uint64]int    // for each record's hash, when it was broadcast
	barriers    map[string]uint64 // for each leadership, the cumulative hash of the first record under its present rules
	dynamic     bool              // a reconfig has been proposed, after which a leader may send no rules
}

func newRuleHistory() ruleHistory {
	return ruleHistory{lastUsedAt: make(map[string]int), broadcastAt: make(map[uint64]int), barriers: make(map[string]uint64)}
}

// checksRules reports whether the invariant applies to a server.
func (n *node) checksRules() bool {
	return n.w.o.Scenario.editsFiles() && n.view.Quorum.Static != nil && !n.w.history.rules.dynamic
}

// noteUse records that a leader uses rules. The newest stands for all, since a server that loses its vote keeps the joint
// rules for longer than the others.
func (h *ruleHistory) noteUse(rules []string) {
	h.clock++
	h.lastUsedAt[rules[len(rules)-1]] = h.clock
}

// noteBroadcast is called when a leader appends a record to its log.
func (h *ruleHistory) noteBroadcast(n *node, e *entry) {
	h.dynamic = h.dynamic || e.record.Op == wire.OpChangeServers
	if !n.checksRules() {
		return
	}
	h.noteUse(n.view.Quorum.Rules())
	h.broadcastAt[e.hash] = h.clock
	if _, exists := h.barriers[n.termName()]; !exists {
		h.barriers[n.termName()] = e.cumulativeHash
	}
}

// checkEffect is called before a server performs an effect.
func (h *ruleHistory) checkEffect(n *node, f zab.Effect) {
	if n.leader == nil || !n.checksRules() {
		return
	}
	switch f := f.(type) {
	case zab.SetQuorumRules:
		h.checkPublished(n, f.Config.Rules())
		delete(h.barriers, n.termName())
	case zab.Send:
		if m, ok := f.Message.(*peermsg.QuorumRules); ok {
			h.checkPublished(n, m.Rules)
		}
	}
}

// checkPublished is called before a leader stores or sends rules.
func (h *ruleHistory) checkPublished(n *node, rules []string) {
	h.noteUse(rules)
	if endsJointRule := len(n.view.Quorum.Rules()) > 1 && len(rules) == 1; !endsJointRule {
		return
	}
	synced := make(map[wire.ServerID]bool)
	for _, id := range n.w.history.syncedBy[h.barriers[n.termName()]] {
		synced[id] = true
	}
	if !n.view.Quorum.Quorum().IsQuorum(synced) {
		n.w.fail(Durability, "%v ends the joint rule %q, but no quorum has synced its barrier: %v", n, n.view.Quorum.Rules(), synced)
	}
}

// checkStored is called when a record, or a snapshot that ends with it, becomes durable.
func (h *ruleHistory) checkStored(d *disk, z wire.Zxid, recordHash uint64) {
	broadcastAt, known := h.broadcastAt[recordHash]
	if !known || !d.node.checksRules() {
		return
	}
	if rules := d.quorumRules; len(rules) == 0 || h.lastUsedAt[rules[len(rules)-1]] < broadcastAt {
		d.w.fail(Synchronization, "%v stores %v before the rules that precede it: it has %q", d.node, z, rules)
	}
}
