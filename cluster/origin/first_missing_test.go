package origin

import (
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestFirstMissing_IsTheRecordAfterTheLastSharedOne(t *testing.T) {
	z := wire.MakeZxid
	first := peermsg.EpochHistory{}.AppendAfter(0, peermsg.LeaderTenure{First: 1, Number: 1})
	second := first.AppendAfter(z(1, 9), peermsg.LeaderTenure{First: 2, Number: 2})
	own := Log{History: second.AppendAfter(z(2, 3), peermsg.LeaderTenure{First: 4, Number: 3}), CommittedZxid: z(4, 7)}
	after := func(h peermsg.EpochHistory, last wire.Zxid, epoch wire.Epoch) peermsg.EpochHistory {
		return h.AppendAfter(last, peermsg.LeaderTenure{First: epoch, Number: 99})
	}
	for name, c := range map[string]struct {
		leaders peermsg.EpochHistory
		want    wire.Zxid
	}{
		"nothing is lost":          {after(own.History, z(4, 7), 5), 0},
		"the last record":          {after(own.History, z(4, 6), 5), z(4, 7)},
		"a part of the last epoch": {after(own.History, z(4, 1), 5), z(4, 2)},
		"the last epoch":           {after(second, z(2, 3), 3), z(4, 1)},
		"three epochs":             {after(first, z(1, 5), 2), z(1, 6)},
		"two whole epochs":         {after(first, z(1, 9), 2), z(2, 1)},
		"the leader has none":      {nil, 0},
	} {
		for _, epochEnds := range [][]wire.Zxid{{z(4, 7), z(2, 3), z(1, 9)}, {z(4, 7)}} { // also if the log is trimmed
			if got := (Log{History: c.leaders}).Continued().FirstMissing(own, epochEnds); got != c.want {
				t.Errorf("%s, with the epochs %v in the log: got %v, want %v", name, epochEnds, got, c.want)
			}
		}
	}
}

func TestFirstMissing_OfACloneIsTheStartOfItsRun(t *testing.T) {
	original := peermsg.StandaloneRuns{}.Begin(0, 7)
	leaders := Log{History: peermsg.EpochHistory{}.AppendAfter(20, peermsg.LeaderTenure{First: 1, Number: 1}), Runs: original}
	clone := Log{Runs: original.Begin(4, 8), LastZxid: 9}.AsStandalone()
	if got := leaders.Continued().FirstMissing(clone, []wire.Zxid{9}); got != 5 {
		t.Errorf("got %v, want 0x5", got)
	}
}

// The history has no marker where a leader's counter has overflowed.
func TestFirstMissing_CrossesAnEpochRollover(t *testing.T) {
	z := wire.MakeZxid
	first := peermsg.EpochHistory{}.AppendAfter(0, peermsg.LeaderTenure{First: 1, Number: 1})
	own := Log{History: first.Append(peermsg.LeaderTenure{First: 2, Number: 1}), CommittedZxid: z(2, 3)}
	leaders := Log{History: first.AppendAfter(z(1, 5), peermsg.LeaderTenure{First: 2, Number: 2})}
	if got := leaders.Continued().FirstMissing(own, []wire.Zxid{z(2, 3), z(1, 1<<31)}); got != z(1, 6) {
		t.Errorf("got %v, want %v", got, z(1, 6))
	}
}
