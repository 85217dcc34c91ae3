package zab

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// infoWithVersion returns the FollowerInfo of a server that supports cluster versions up to the given one.
func infoWithVersion(id wire.ServerID, p Position, voter bool, clusterVersion uint8) *peermsg.FollowerInfo {
	m := info(id, p)
	m.Voter, m.ClusterVersion = voter, clusterVersion
	return m
}

// proposes makes the leader propose a record, and returns the record's cluster version.
func (r *leaderFixture) proposes() uint8 {
	r.t.Helper()
	r.step(submit(1))
	a := firstEffect[Append](r.step(Flush{}).out)
	if a == nil {
		r.t.Fatalf("nothing is proposed: %v", r.out)
	}
	return a.Batch.clusterVersion()
}

// logged makes all servers acknowledge all records.
func (r *leaderFixture) logged() {
	for id := range r.l.learners {
		r.heard(id, &peermsg.Ack{JoinAttemptID: r.l.learners[id].joinAttempt, Zxid: r.l.pipeline.proposed})
	}
	r.step(Logged{r.l.pipeline.proposed})
}

// TestVersion_IsRaisedWhenAllMembersSupportIt: the leader raises the cluster version once all members are serving and
// support the new version.
func TestVersion_IsRaisedWhenAllMembersSupportIt(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.l.config.Observers = []wire.ServerID{4}
	for _, step := range []struct {
		what string
		do   func()
		want uint8
	}{
		{"server 3 and the observer are missing", func() { r.joins(infoWithVersion(2, p, true, 2), p) }, 1},
		{"the observer is missing", func() { r.joins(infoWithVersion(3, p, true, 2), p) }, 1},
		{"the observer runs an earlier program", func() { r.joins(infoWithVersion(4, p, false, 1), p) }, 1},
		{"server 3 has gone back to one, too", func() { r.step(PeerDisconnected{3}); r.joins(infoWithVersion(3, p, true, 0), p) }, 1},
		{"the observer has the later one", func() { r.step(PeerDisconnected{4}); r.joins(infoWithVersion(4, p, false, 2), p) }, 1},
		{"server 3 is away", func() { r.step(PeerDisconnected{3}) }, 1},
		{"all have it", func() { r.joins(infoWithVersion(3, p, true, 7), p) }, 2},
		{"one is away again", func() { r.step(PeerDisconnected{3}) }, 2},
	} {
		step.do()
		if got := r.proposes(); got != step.want {
			t.Errorf("%s: records are of version %d, want %d", step.what, got, step.want)
		}
		r.logged()
	}
	r.heard(3, infoWithVersion(3, p, true, 1))
	if m, refused := told[*peermsg.Leave](r.out, 3); !refused ||
		!strings.Contains(m.Reason, "server 3 runs an earlier release of Troupe") || r.l.learners[3] != nil {
		t.Errorf("a server with an earlier release was not rejected: %v", r.out)
	}
}

func TestLeader_ReportsClusterVersionAndOutdatedMembers(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(infoWithVersion(2, p, true, 1), p)
	if v, earlier, absent := r.l.ProposalClusterVersion(); v != 1 || len(earlier) != 1 || earlier[0] != 2 || len(absent) != 1 || absent[0] != 3 {
		t.Errorf("cluster version = %d, earlier = %v, absent = %v; want 1, [2], [3]", v, earlier, absent)
	}
}

// TestClusterVersion_IsRecoveredFromTheLog: a new leader takes the cluster version from the last record of its log, or
// from its snapshot if the log is empty.
func TestClusterVersion_IsRecoveredFromTheLog(t *testing.T) {
	inLog := history(5, 2)
	inLog.UnappliedBatches[0].Records[2].ClusterVersion = 2
	inState := history(5, 5)
	inState.ClusterVersion = 2
	for name, p := range map[string]Position{"in its log": inLog, "in its state": inState} {
		r := lead(t, 3, p)
		r.joins(infoWithVersion(2, p, true, 1), p)
		if _, refused := told[*peermsg.Leave](r.out, 2); refused || len(r.l.learners) > 0 {
			t.Errorf("%s: a server with an earlier release was not rejected: %v", name, r.out)
		}
		r.joins(infoWithVersion(3, p, true, 2), p)
		if got := r.proposes(); got != 2 {
			t.Errorf("%s: cluster version = %d, want 2", name, got)
		}
	}
}

// TestVersion_IsRaisedWithoutARequest: the cluster version rises once all members have been serving at the same time,
// even without a write.
func TestVersion_IsRaisedWithoutARequest(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(infoWithVersion(2, p, true, 2), p)
	r.joins(infoWithVersion(3, p, true, 2), p)
	r.step(Flush{})
	r.step(PeerDisconnected{3})
	if got := r.proposes(); got != 2 {
		t.Errorf("cluster version = %d, want 2", got)
	}
}

// TestVersion_DoesNotWaitForNonMembers: an outdated learner that is not a member does not hold back the cluster
// version, and is sent no record that it cannot read.
func TestVersion_DoesNotWaitForNonMembers(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p)
	r.joins(infoWithVersion(2, p, true, 2), p)
	r.joins(infoWithVersion(4, p, false, 1), p)
	r.proposes()
	r.logged()
	if r.l.learners[4].stage != stageServing {
		t.Fatal("server 4 is not serving although it can read all records")
	}
	r.joins(infoWithVersion(3, p, true, 2), p)
	if got := r.proposes(); got != 2 {
		t.Errorf("cluster version = %d, want 2", got)
	}
	if m, dismissed := told[*peermsg.Leave](r.out, 4); !dismissed || !strings.Contains(m.Reason, "earlier release") {
		t.Errorf("the outdated server was sent no Leave: %v", r.out)
	}
	r.step(Logged{r.l.pipeline.proposed}).acks(r.l.pipeline.proposed, 2, 3).step(Flush{})
	if m, got := told[*peermsg.Propose](r.out, 4); got {
		t.Errorf("server 4 was sent %v, want no proposal", m)
	}
}

// TestVersion_IsRaisedOnStandaloneServer: a standalone server uses the latest version at once.
func TestVersion_IsRaisedOnStandaloneServer(t *testing.T) {
	r := lead(t, 1, history(5, 5))
	if got := r.proposes(); got != schema.MaxClusterVersion {
		t.Errorf("cluster version = %d, want the latest", got)
	}
	r.step(Logged{r.l.pipeline.proposed})
	if m := firstEffect[ClusterVersionChanged](r.out); m == nil || m.To != schema.MaxClusterVersion ||
		r.l.RetainedState().ClusterVersion != schema.MaxClusterVersion {
		t.Errorf("got %v and carry-over %+v, want the latest cluster version in both", r.out, r.l.RetainedState())
	}
}

func TestFollower_RefusesRecordOfLaterVersion(t *testing.T) {
	f, step := newTestFollower(history(5, 5), true)
	b := &Batch{Records: []schema.Record{{Zxid: wire.MakeZxid(1, 6), ClusterVersion: schema.MaxClusterVersion + 1, Op: wire.OpCloseSession}}}
	b.Entries = []schema.Entry{{Zxid: wire.MakeZxid(1, 6), Data: schema.NewPacker().PackRecord(nil, &b.Records[0])}}
	out := step(fromLeader(&peermsg.Propose{JoinAttemptID: 9, Entries: b.Entries}))
	if o := firstEffect[RoleEnded](out); o == nil || firstEffect[Append](out) != nil || !strings.Contains(o.Reason, "upgrade that server") || !f.ended {
		t.Errorf("effects = %v, want the role to end with \"upgrade that server\", and nothing appended", out)
	}
}
