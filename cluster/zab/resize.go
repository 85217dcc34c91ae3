package zab

import (
	"fmt"
	"slices"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// A static membership follows the configuration files by joint consensus, as a dynamic one follows reconfig. Its quorum
// rules are stored beside the log, not in it, so the files remain the source of the membership, and the data remain
// readable by earlier releases. An empty record, the barrier, ties each step to the log:
//
//	enough files have new  -> QuorumRules{old, new}, barrier  commits under both rules
//	barrier committed      -> QuorumRules{new}, barrier       to those who may lead under new; commits under new
//	barrier committed      -> QuorumRules{new}                to the rest; a leader that has lost its vote hands over
//
// Invariant: a server stores its leader's rules before any record or snapshot that follows them. So a server that still
// counts by old alone lacks the first barrier, which a quorum of old has, and cannot finish discovery.
//
// The servers that lose their vote get new last. Until then, one of them may have the longest log while the others still
// need its vote, so it must remain electable.

// SetQuorumRules persists Config.Static.Stored, in order with the writes to the log, and says that Config is active.
type SetQuorumRules struct{ Config quorum.Config }

func (SetQuorumRules) effect() {}

// resizeStep is the progress of a change of the static membership.
type resizeStep int

const (
	notResizing resizeStep = iota
	enteringJoint
	leavingJoint
)

// resizer gives the learners the quorum rules of a static membership, and changes those when the files ask for it.
type resizer struct {
	*tenure
	pipeline  *pipeline
	readIndex *readIndex
	reconfig  *reconfigurer
	rollover  *epochRollover
	reporter  *progressReporter

	fileRule  string // the rule in this server's file
	step      resizeStep
	stepAfter wire.Zxid // the step is complete once a later record is committed
	rules     []string  // the rules by which the leader counts
	joint     []string  // while leavingJoint: the rules of the previous step
}

// newResizer returns the resizer of a leader whose other parts are allocated.
func newResizer(l *Leader) *resizer {
	r := &resizer{tenure: l.tenure, pipeline: l.pipeline, readIndex: l.readIndex, reconfig: l.reconfig, rollover: l.rollover, reporter: l.reporter}
	if c := l.pos.Config; c.Static != nil {
		r.fileRule = c.Static.File.QuorumRuleText()
		r.rules = c.Rules()
	}
	return r
}

// rulesFor returns the rules that a server should store.
func (r *resizer) rulesFor(id wire.ServerID) []string {
	if r.step == leavingJoint && !r.config.MayLead(id) {
		return r.joint
	}
	return r.rules
}

// sendRules sends a learner its rules, unless it has them.
func (r *resizer) sendRules(n *learner, out []Effect) []Effect {
	rules := r.rulesFor(n.id)
	if r.pipeline.state.config.Static == nil || !n.info.Listed.SharesRules || slices.Equal(n.rulesSent, rules) {
		return out
	}
	n.rulesSent = rules
	return append(out, Send{n.id, &peermsg.QuorumRules{JoinAttemptID: n.joinAttempt, Rules: rules}})
}

// publish has the rules stored by this server, and by the learners that have begun to synchronize.
func (r *resizer) publish(out []Effect) []Effect {
	for _, id := range r.joinOrder {
		if n := r.learners[id]; n.rulesSent != nil {
			out = r.sendRules(n, out)
		}
	}
	out, err := r.pipeline.state.storeRules(r.rulesFor(r.o.Self), out)
	mustBeValidRules(err)
	return out
}

// countBy makes the leader count quorums by other rules.
func (r *resizer) countBy(rules []string) {
	c, err := r.config.Static.File.WithStoredRules(rules)
	mustBeValidRules(err)
	r.rules = rules
	r.configure(c)
	r.reportDue = true
}

// mustBeValidRules panics on an error in the leader's own rules, which it has formatted from valid configurations.
func mustBeValidRules(err error) {
	if err != nil {
		panic(fmt.Errorf("zab: invalid quorum rules: %w", err))
	}
}

// mayProceed reports whether the membership is static, and nothing else is changing it or the leadership.
func (r *resizer) mayProceed() bool {
	return r.config.Static != nil && r.phase == broadcasting && r.reconfig.change == nil
}

// startIfDue begins a change that enough files ask for.
func (r *resizer) startIfDue(out []Effect) []Effect {
	if !r.mayProceed() || r.step != notResizing || r.config.Former != nil {
		return out
	}
	for _, id := range r.joinOrder {
		if rule := r.learners[id].info.Listed.Text; r.isDue(rule) {
			return r.begin(enteringJoint, []string{r.rules[0], rule}, out)
		}
	}
	if r.isDue(r.fileRule) {
		return r.begin(enteringJoint, []string{r.rules[0], r.fileRule}, out)
	}
	return out
}

// isDue reports whether a file's rule should replace the active one.
func (r *resizer) isDue(rule string) bool {
	if rule == "" || rule == r.rules[0] {
		return false
	}
	healthy := r.reporter.electorate().Healthy
	supporters := map[wire.ServerID]bool{r.o.Self: r.fileRule == rule && healthy[r.o.Self]}
	connected := map[wire.ServerID]bool{r.o.Self: true}
	for id, n := range r.learners {
		asks := n.info.Listed.Text == rule
		if !asks && !n.info.Listed.SharesRules {
			return false // it would acknowledge the barrier, and go on counting by its file
		}
		connected[id] = true
		supporters[id] = asks && healthy[id] && n.logIntact
	}
	next, err := quorum.ParseRule(rule)
	return err == nil && r.config.ShouldChangeTo(next, supporters, connected)
}

// advance takes the next step of a change, if the last one is committed.
func (r *resizer) advance(out []Effect) []Effect {
	switch {
	case !r.mayProceed():
	case r.step == notResizing && r.config.Former != nil: // an earlier leader's barrier may be missing from this log
		return r.begin(enteringJoint, r.rules, out)
	case r.step == notResizing || r.pipeline.committed <= r.stepAfter:
	case r.step == enteringJoint:
		r.joint = r.rules
		return r.begin(leavingJoint, r.rules[len(r.rules)-1:], out)
	default:
		r.step = notResizing
		out = r.publish(out)
		if r.isLeaderRemoved() {
			r.noteStepDown(peermsg.LeaveRemoved)
			out = r.startHandover(out)
		}
	}
	return out
}

// begin starts a step: it publishes the rules, and proposes the barrier. The leader has a quorum under the rules.
func (r *resizer) begin(step resizeStep, rules []string, out []Effect) []Effect {
	r.step = step
	r.stepAfter = r.pipeline.proposed
	r.countBy(rules)
	out = r.publish(out)
	out = r.pipeline.onSubmit(Submit{Requests: []schema.Record{toErrorRecord(schema.Record{}, wire.OK)}}, out)
	return r.pipeline.advanceCommit(r.readIndex.continueRound(r.rollover.finishIfQuorum(out)))
}

// lowerQuorum is the last resort of a leader that has gathered no quorum. It reports whether a smaller one will do.
//
// A former standalone server becomes the sole voter, but only once a quorum of its file has stored that rule. Otherwise a
// partition could separate it from that quorum, which would then make a clone the sole voter too. The learners get the rule
// before NewEpoch, and store both in that order, so AckEpoch is the proof.
func (r *resizer) lowerQuorum(out []Effect) (bool, []Effect) {
	if !r.growsFromStandalone() {
		return false, out
	}
	r.lowersFrom = r.quorum
	for _, n := range r.learners {
		n.consents = r.mayConsent(n)
	}
	r.countBy(quorum.Config{Voters: []wire.ServerID{r.o.Self}}.Rules())
	for _, id := range r.joinOrder {
		if n := r.learners[id]; n.consents {
			out = r.sendRules(n, out)
		}
	}
	return true, out
}

// mayConsent reports whether a learner may make this server the sole voter. It may not if it has made another server the
// sole voter, which may be serving. That is ruled out if all voters have joined.
func (r *resizer) mayConsent(n *learner) bool {
	isAbsent := func(id wire.ServerID) bool { return id != r.o.Self && r.learners[id] == nil }
	return n.info.Voter || !slices.ContainsFunc(r.config.AllVoters(), isAbsent)
}

// hasConsent reports whether the learners that pass a test suffice to lower the quorum. It is true if none is being lowered.
func (t *tenure) hasConsent(test func(*learner) bool) bool {
	if t.lowersFrom == nil {
		return true
	}
	consenting := map[wire.ServerID]bool{t.o.Self: true}
	for id, n := range t.learners {
		consenting[id] = n.consents && test(n)
	}
	return t.lowersFrom.IsQuorum(consenting)
}

// growsFromStandalone reports whether a former standalone server has been joined by a quorum of empty servers or clones,
// and by no other. They cannot have lost any of its records. So it stays the sole voter, until a change adds them.
func (r *resizer) growsFromStandalone() bool {
	joined := map[wire.ServerID]bool{r.o.Self: true}
	for id, n := range r.learners {
		isNew := n.info.LastZxid == 0 || r.mayBeClone(n.info)
		if !isNew || !n.info.Listed.SharesRules {
			return false
		}
		joined[id] = r.mayConsent(n)
	}
	return r.pos.CountsByFile && r.pos.Origin().Kind == origin.Standalone && r.quorum.IsQuorum(joined)
}

// mayBeClone reports whether a server has standalone data that end no later than the leader's.
func (t *tenure) mayBeClone(m *peermsg.FollowerInfo) bool {
	kind := originOf(m).Kind
	return m.ClusterID == "" && kind != origin.Imported && kind != origin.Recovered && m.Listed.SharesRules && m.LastZxid <= t.pos.LastZxid
}

// blocksReconfig reports whether a dynamic reconfiguration from the given membership must wait, because the static
// membership is changing, or has changed since the driver read it.
func (r *resizer) blocksReconfig(from quorum.Config) bool {
	if r.config.Static == nil {
		return false
	}
	return r.step != notResizing || !slices.Equal(from.Rules(), r.rules)
}

// countsByDisjointRule reports whether a server would ignore the leader's rules, and could form a quorum beside them.
// The handshake refuses such a server, but its link may be older than the last change.
func (t *tenure) countsByDisjointRule(listed peermsg.ListedRule) bool {
	if t.config.Static == nil || listed.SharesRules || listed.Text == "" {
		return false
	}
	theirs, err := quorum.ParseRule(listed.Text)
	return err != nil || !quorum.QuorumsIntersect(t.config.WithoutFormerConfigs(), theirs)
}

// storeRules activates and persists the rules of a static membership, unless they are stored already.
func (s *appliedState) storeRules(rules []string, out []Effect) ([]Effect, error) {
	if s.config.Static == nil || slices.Equal(s.config.Static.Stored, rules) {
		return out, nil
	}
	c, err := s.config.Static.File.WithStoredRules(rules)
	if err != nil {
		return out, err
	}
	s.config = c
	return append(out, SetQuorumRules{c}), nil
}

// onQuorumRules stores the leader's rules.
func (f *Follower) onQuorumRules(rules []string, out []Effect) []Effect {
	out, err := f.state.storeRules(rules, out)
	if err != nil {
		return f.leave(fmt.Sprint("the leader's quorum rules are invalid: ", err), out)
	}
	return out
}

// storeFileRule stands in for the QuorumRules of an established leader that sends none, and counts by its own file.
func (f *Follower) storeFileRule(out []Effect) []Effect {
	static := f.state.config.Static
	if static == nil || f.options.LeaderListed.SharesRules {
		return out
	}
	if len(static.Stored) > 0 && static.File.QuorumRuleText() != f.options.LeaderListed.Text {
		return out
	}
	return f.onQuorumRules(static.File.Rules(), out)
}
