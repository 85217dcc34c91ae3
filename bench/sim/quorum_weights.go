package sim

import (
	"time"

	"troupe/cluster/handshake"
	"troupe/cluster/quorum"
	"troupe/wire/peermsg"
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
	w.restart(n)
}

// replaceFiles restarts the servers that still run with the old configuration file. It returns false if there are none.
func (w *world) replaceFiles() (some bool) {
	for _, n := range w.nodes {
		if n.quorumRule.QuorumRuleText() != w.next.QuorumRuleText() {
			w.replaceFile(n)
			some = true
		}
	}
	return some
}

// quorumsIntersect reports whether two servers' quorum rules are compatible (their quorums overlap), so that the
// servers may connect.
func (w *world) quorumsIntersect(a, b *node) bool {
	if a.hasNoPeerLinks() || b.hasNoPeerLinks() {
		return false
	}
	return w.o.Scenario != ChangedQuorumWeights || w.o.PlantedBug == LinkDespiteDisjointQuorums ||
		handshake.CheckQuorumRule(a.quorumHello(), b.quorumHello()) == nil
}

// quorumHello returns the part of the server's Hello that describes its quorum rule.
func (n *node) quorumHello() peermsg.Hello {
	h := peermsg.Hello{Server: n.id, QuorumGroups: n.quorumRule.Groups.String(n.quorumRule.Voters)}
	for _, id := range n.quorumRule.Voters {
		h.Members = append(h.Members, peermsg.Member{ID: id, Voter: true})
	}
	return h
}

// readRules loads the server's quorum rule, and the former ones that still apply.
func (n *node) readRules() {
	if n.standalone {
		n.quorumRule = singleServerConfig(n.id)
		return
	}
	// the membership is dynamic, so the former rules of the configuration file do not apply
	if list, _ := n.treeMembership(); n.w.operatorState != nil && (list != "" || n.bootstrapper != nil) {
		n.quorumRule = n.file
		return
	}
	var err error
	n.quorumRule, n.disk.quorumRules, err = n.file.WithPersistedRules(n.w.o.PlantedBug.alterFormerRules(n.disk.quorumRules))
	if err != nil {
		n.w.fail(NoPanicOrDecodeError, "%v: cannot parse the stored quorum rules: %v", n, err)
	}
}

// dropFormerRules drops the former quorum rules, once the server serves.
func (n *node) dropFormerRules() {
	n.quorumRule = n.quorumRule.WithoutFormerConfigs()
	if n.w.o.Scenario != ChangedQuorumWeights && n.w.o.Scenario != MemberWithStandaloneConfig && (n.w.operatorState == nil || n.standalone) {
		return
	}
	d, rule := n.disk, n.quorumRule.QuorumRuleText()
	n.after(n.w.randUpTo(10*time.Millisecond), func() { d.quorumRules = []string{rule} })
}
