package membership

import (
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestMember_IsCaughtUpOnlyWhileItServesWithoutLag(t *testing.T) {
	const leader = 1
	progress := []peermsg.LearnerProgress{{Server: 2, Serving: true}, {Server: 3, Serving: true, LagNanos: int64(time.Minute)}, {Server: 4}}
	type status struct{ serving, caughtUp bool }
	for id, want := range map[wire.ServerID]status{leader: {true, true}, 2: {true, true}, 3: {serving: true}, 4: {}, 5: {}} {
		if got := (Member{ID: id}).WithProgress(leader, progress); (status{got.Serving, got.CaughtUp}) != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestReconfigIsComplete_NeedsTheCommitOfALaterRecord(t *testing.T) {
	for c, want := range map[struct{ version, committed wire.Zxid }]bool{{0, 0}: true, {7, 6}: false, {7, 7}: false, {7, 8}: true} {
		if got := ReconfigIsComplete(c.version, c.committed); got != want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestRequestIn_NeedsAServerLineOnlyForAJoin(t *testing.T) {
	if q, err := RequestIn(peermsg.NodeInfo{Request: peermsg.RequestJoin, ServerLine: "a:1:2"}); err != nil || q.Line.Host != "a" {
		t.Errorf("got %+v, %v; want a join at the host a", q, err)
	}
	for kind, valid := range map[peermsg.MembershipRequest]bool{peermsg.RequestJoin: false, peermsg.RequestLeave: true} {
		if _, err := RequestIn(peermsg.NodeInfo{Request: kind}); (err == nil) != valid {
			t.Errorf("%v without a line: error %v, want it to be valid: %t", kind, err, valid)
		}
	}
}

// The leader does not queue a request that it takes for a repetition.
func TestRequest_RepeatsOnlyAnIdenticalOne(t *testing.T) {
	requests := []Request{{}, {Kind: peermsg.RequestLeave}, {DiskID: "d"}, {ID: 1}, {Forced: true}, {Line: Server{Host: "a"}}}
	for i, a := range requests {
		for j, b := range requests {
			if got := a.Repeats(b); got != (i == j) {
				t.Errorf("%+v repeats %+v: %t", a, b, got)
			}
		}
	}
}
