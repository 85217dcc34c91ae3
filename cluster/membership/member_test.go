package membership

import (
	"slices"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestMember_IsCaughtUpOnlyWhileItServesWithoutLag(t *testing.T) {
	const leader = 1
	progress := []peermsg.LearnerProgress{{Server: 2, Serving: true}, {Server: 3, Serving: true, LagNanos: int64(time.Minute)}, {Server: 4}}
	for _, want := range []Member{{ID: leader, Serving: true, CaughtUp: true}, {ID: 2, Serving: true, CaughtUp: true}, {ID: 3, Serving: true}, {ID: 4}, {ID: 5}} {
		if got := (Member{ID: want.ID}).WithProgress(leader, progress); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestMember_LineKeepsTheRole(t *testing.T) {
	l := mustParse(t, Member{ID: 1, ServerLine: "a:1:2;3"}.Line()+"\n"+Member{ID: 2, Voter: true, ServerLine: "b:1:2;3"}.Line())
	if !slices.Equal(l.Observers(), []wire.ServerID{1}) || !slices.Equal(l.Voters(), []wire.ServerID{2}) {
		t.Errorf("got %q, want an observer and a voter", l)
	}
}

func TestReconfigIsComplete_NeedsTheCommitOfALaterRecord(t *testing.T) {
	for c, want := range map[struct{ version, committed wire.Zxid }]bool{{0, 0}: true, {7, 6}: false, {7, 7}: false, {7, 8}: true} {
		if got := ReconfigIsComplete(c.version, c.committed); got != want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
