package sim

import (
	"time"

	"troupe/cluster/election"
	"troupe/cluster/handshake"
	"troupe/cluster/quorum"
	"troupe/wire/peermsg"
)

// editsFiles reports whether the scenario changes the membership by a rolling edit of the configuration files.
func (s Scenario) editsFiles() bool {
	return s == ChangedQuorumWeights || s.addsMachines()
}

// quorumsIntersect reports whether two servers' quorum rules are compatible, so that the servers may connect.
func (w *world) quorumsIntersect(a, b *node) bool {
	if a.hasNoPeerLinks() || b.hasNoPeerLinks() {
		return false
	}
	return !w.o.Scenario.editsFiles() || w.o.PlantedBug == CountVotesByOwnFile ||
		handshake.CheckQuorumRule(a.quorumHello(), b.quorumHello()) == nil
}

// quorumHello returns the server's Hello, with the part that describes its quorum rule.
func (n *node) quorumHello() peermsg.Hello {
	c := n.servers()
	_, version := n.treeMembership()
	h := n.hello()
	h.Members = handshake.Members(c)
	h.QuorumGroups = c.Groups.String(c.Voters)
	h.ConfigVersion = uint64(version)
	h.Address = n.address()
	if n.view.Quorum.Static != nil {
		h.File = n.view.AnnouncedFile()
	}
	return h
}

// listedRuleOf returns the rule in the file of the server at the other end of a stream, which may be nil.
func (n *node) listedRuleOf(s *stream) peermsg.ListedRule {
	if s == nil {
		return peermsg.ListedRule{}
	}
	return handshake.ListedRule(s.hellos[1-s.pair.side(n)])
}

// setQuorumRules performs zab.SetQuorumRules.
func (n *node) setQuorumRules(c quorum.Config) {
	n.tracef("counts by %q", c.Rules())
	isChange := n.view.Quorum.HasStoredRules()
	n.applyRules(c)
	n.disk.enqueue(diskOp{kind: diskSetQuorumRules, rules: c.Static.Stored})
	n.stepElector(election.ConfigChanged{Config: c})
	if n.w.o.Scenario.editsFiles() {
		n.w.eachLink(n, (*serverPair).reconnect)
	}
	n.noteLeadersRule()
	if isChange {
		n.w.result.QuorumRuleChanges++
		n.w.maybeCrash(n)
	}
}

// storeInitialRule records the voters of a self-managed server that serves, so that it does not start standalone.
func (n *node) storeInitialRule() {
	if !n.selfManaged || n.standalone || n.w.operatorState == nil {
		return
	}
	d := n.disk
	rules := n.view.Quorum.Rules()
	n.after(n.w.randUpTo(10*time.Millisecond), func() { d.quorumRules = rules })
}

// noteLeadersRule records the rule of a leader, for the check of durability.
func (n *node) noteLeadersRule() {
	if n.leader != nil && n.w.o.Scenario.editsFiles() {
		n.w.leadersRules = append(n.w.leadersRules, n.servers().WithoutFormerConfigs())
	}
}
