package zab

import (
	"testing"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

const (
	oldList = "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
	newList = "server.1=a:1:2:participant\nserver.4=d:1:2:participant\nserver.5=e:1:2:participant\n"
)

// leaderInReconfig returns the leader of voters 1 to 3, with a reconfig request in progress. Servers 4 and 5 are serving as
// non-voters.
func leaderInReconfig(t *testing.T) *leaderFixture {
	p := Position{AcceptedEpoch: 1, CurrentEpoch: 1, LogIntact: true}
	r := lead(t, 3, p)
	r.l.o.ReconfigEnabled = true
	for id := range wire.ServerID(4) {
		m := info(id+2, p)
		r.joins(m, p)
	}
	r.step(Flush{})
	r.step(Submit{Requests: []schema.Record{{Op: wire.OpReconfig, Session: 7, Cxid: 9}}})
	if firstEffect[ValidateReconfig](r.out) == nil {
		t.Fatalf("no ValidateReconfig among the effects: %v", r.out)
	}
	return r
}

// answers makes the given servers acknowledge the current VerifyLeader round.
func (r *leaderFixture) answers(ids ...wire.ServerID) *leaderFixture {
	for _, id := range ids {
		r.heard(id, &peermsg.VerifyLeaderAck{JoinAttemptID: peermsg.JoinAttemptID(id), Round: r.l.readIndex.round})
	}
	return r
}

func (r *leaderFixture) acks(z wire.Zxid, ids ...wire.ServerID) *leaderFixture {
	for _, id := range ids {
		r.heard(id, &peermsg.Ack{JoinAttemptID: peermsg.JoinAttemptID(id), Zxid: z})
	}
	return r
}

// TestReconfig_NeedsOldAndNewMajority: the change needs a majority of both the old and the new voters, and its reply
// record needs only one of the new voters. Other requests wait until the change is committed.
func TestReconfig_NeedsOldAndNewMajority(t *testing.T) {
	r := leaderInReconfig(t).step(ReconfigValidated{OldMembership: oldList, NewMembership: newList})
	if r.l.config.Next != nil {
		t.Fatal("proposed before the new servers have answered")
	}
	r.answers(4)
	z := r.l.pipeline.proposed
	if r.l.config.Next == nil {
		t.Fatal("the change was not proposed although a quorum of the new voters is reachable")
	}
	r.step(submit(1))
	if r.l.pipeline.proposed != z {
		t.Fatal("a request was proposed before the change was committed")
	}
	r.step(Logged{z}).acks(z, 2)
	if r.l.pipeline.committed == z {
		t.Fatal("the change was committed by the old voters alone")
	}
	r.acks(z, 4)
	if r.l.pipeline.committed != z || r.l.config.Next != nil || r.l.isVoter(2) || !r.l.isVoter(5) || r.l.pipeline.proposed != z+2 {
		t.Fatalf("committed %v (the change is %v), proposed %v, config %+v; want the change committed, two more records and the new voters",
			r.l.pipeline.committed, z, r.l.pipeline.proposed, r.l.config)
	}
	r.step(Flush{}).step(Logged{z + 2}).acks(z+2, 2, 3)
	if r.l.pipeline.committed != z {
		t.Fatal("removed servers still count towards the quorum")
	}
	r.acks(z+2, 5)
	if r.l.pipeline.committed != z+2 {
		t.Fatal("a quorum of the new voters did not commit the records")
	}
}

// TestReconfig_WaitsUntilNewVotersHaveCompleteLogs: new servers mark their logs as intact just after they start
// serving.
func TestReconfig_WaitsUntilNewVotersHaveCompleteLogs(t *testing.T) {
	r := leaderInReconfig(t)
	r.l.learners[4].logIntact, r.l.learners[5].logIntact = false, false
	r.step(ReconfigValidated{OldMembership: oldList, NewMembership: newList}).answers(4, 5)
	if r.l.reconfig.change == nil || r.l.config.Next != nil {
		t.Fatalf("got config %+v, want the change still pending: neither refused nor proposed", r.l.config)
	}
	r.heard(4, &peermsg.AckNewLeader{JoinAttemptID: 4, LogIntact: true})
	r.step(Tick{r.l.now})
	if r.l.config.Next == nil {
		t.Fatal("reconfiguration not proposed although a quorum of the new voters is reachable with intact logs")
	}
}

// TestReconfig_RefusesInvalidChanges: the client gets the error, and the leader is ready for other requests.
func TestReconfig_RefusesInvalidChanges(t *testing.T) {
	for name, c := range map[string]struct {
		verdict ReconfigValidated
		want    wire.ErrorCode
	}{
		"no right": {ReconfigValidated{OldMembership: oldList, NewMembership: newList, Denied: true}, wire.NoAuth},
		"unknown servers": {ReconfigValidated{OldMembership: oldList,
			NewMembership: "server.8=h:1:2:participant\nserver.9=i:1:2:participant\n"}, wire.NewConfigNoQuorum},
		"an error": {ReconfigValidated{Err: wire.BadVersion}, wire.BadVersion},
	} {
		r := leaderInReconfig(t).step(c.verdict)
		records := r.l.pipeline.pendingBatch.Records
		answer, err := schema.DecodeReconfigResult(records[len(records)-1].Body)
		if err != nil || answer.Err != c.want || r.l.reconfig.change != nil || r.l.config.Next != nil {
			t.Errorf("%s: got %v, %v; want %v and no pending change", name, answer.Err, err, c.want)
		}
	}
}

// TestConfig_FollowsLoggedReconfigurations: the joint configuration applies once the change is logged, and the new one
// alone once another record follows.
func TestConfig_FollowsLoggedReconfigurations(t *testing.T) {
	change := schema.Record{Op: wire.OpChangeServers, Body: schema.MembershipChange{OldMembership: oldList, NewMembership: newList}.Encode()}
	answer := schema.Record{Op: wire.OpReconfigured, Body: schema.ReconfigResult{}.Encode()}
	base := quorum.Config{Voters: []wire.ServerID{1, 2, 3}}
	if c := config(base, []*Batch{{Records: []schema.Record{change}}}); !c.IsVoter(2) || !c.IsVoter(4) || c.Next == nil {
		t.Errorf("config with the change as the last record = %+v, want a joint configuration", c)
	}
	if c := config(base, []*Batch{{Records: []schema.Record{change}}, {Records: []schema.Record{answer}}}); c.IsVoter(2) ||
		!c.IsVoter(4) || !c.CommitMayBeUnknown {
		t.Errorf("config after the reply record = %+v, want the new configuration, unconfirmed", c)
	}
}

// TestLeader_SoleVoterAfterReconfigStartsNewEpoch: a sole voter starts a new epoch after a reconfiguration. Removed
// servers may have one more record of the last epoch, whose zxid must not be reused.
func TestLeader_SoleVoterAfterReconfigStartsNewEpoch(t *testing.T) {
	for _, changed := range []bool{false, true} {
		p := history(3, 3)
		p.Config.Voters = []wire.ServerID{1}
		r := &leaderFixture{t: t, l: NewLeader(Options{Self: 1, MembershipChanged: changed}, p)}
		r.step(Start{}).step(AcceptedEpochStored{r.l.Epoch()}).step(CurrentEpochStored{r.l.Epoch()}).step(submit(1))
		if next := r.l.pipeline.proposed.Epoch() > p.LastZxid.Epoch(); next != changed {
			t.Errorf("changed = %v: proposed %v after %v, want a new epoch only after a change", changed, r.l.pipeline.proposed, p.LastZxid)
		}
	}
}

// TestLeader_StartsNewEpochEvenIfItsOwnWeightIsAQuorum: a leader that is a quorum by its own weight still starts a new
// epoch, because the other voters may have one more record of the last epoch.
func TestLeader_StartsNewEpochEvenIfItsOwnWeightIsAQuorum(t *testing.T) {
	p, err := history(3, 3), error(nil)
	p.Config, err = quorum.ParseRule(quorum.Config{Voters: []wire.ServerID{1, 2, 3}}.QuorumRuleText() + "group.1=1:2:3\nweight.1=3")
	if err != nil {
		t.Fatal(err)
	}
	r := &leaderFixture{t: t, l: NewLeader(Options{Self: 1}, p)}
	r.step(Start{}).step(AcceptedEpochStored{r.l.Epoch()}).step(CurrentEpochStored{r.l.Epoch()}).step(submit(1))
	if r.l.pipeline.proposed.Epoch() <= p.LastZxid.Epoch() {
		t.Errorf("proposed %v after %v, want a new epoch", r.l.pipeline.proposed, p.LastZxid)
	}
}

// TestReconfig_PendingSyncAsksNewVoters: the membership changes during a VerifyLeader round, so the leader must ask the
// new voters too.
func TestReconfig_PendingSyncAsksNewVoters(t *testing.T) {
	r := leaderInReconfig(t)
	r.step(Sync{Token: "first"})
	r.step(ReconfigValidated{OldMembership: oldList, NewMembership: newList})
	round := r.l.readIndex.round
	r.step(ConfirmLeadership{Token: "second"}).step(Flush{}) // this round begins among servers 1 to 3
	r.heard(2, &peermsg.VerifyLeaderAck{JoinAttemptID: 2, Round: round})
	out := r.heard(4, &peermsg.VerifyLeaderAck{JoinAttemptID: 4, Round: round}).out
	z, asked := r.l.pipeline.proposed, map[wire.ServerID]bool{}
	for _, f := range append(out, r.step(Logged{z}).acks(z, 2, 4).out...) {
		if s, ok := f.(Send); ok {
			if _, ok := s.Message.(*peermsg.VerifyLeader); ok {
				asked[s.To] = true
			}
		}
	}
	if r.l.config.Next != nil || r.l.readIndex.round == round || !r.l.readIndex.inProgress() || !asked[4] || !asked[5] {
		t.Fatalf("asked %v in round %d (in progress: %v), want a new round that asks servers 4 and 5", asked, r.l.readIndex.round, r.l.readIndex.inProgress())
	}
	r.answers(5)
	if r.l.readIndex.inProgress() {
		t.Error("two of the three voters have confirmed the leader, and the sync still waits")
	}
}
