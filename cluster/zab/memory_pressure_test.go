package zab

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// TestLeader_RefusesWritesThatAddDataWhenMemoryIsFull: records are flagged while the voters with free memory are not a
// quorum.
func TestLeader_RefusesWritesThatAddDataWhenMemoryIsFull(t *testing.T) {
	p := history(5, 5)
	r := lead(t, 3, p).joins(info(2, p), p).joins(info(3, p), p)
	marked := func() bool {
		t.Helper()
		r.step(submit(1)).step(Flush{})
		a := firstEffect[Append](r.out)
		if a == nil {
			t.Fatal("nothing is proposed")
		}
		last := a.Batch.Last()
		r.step(Logged{last}).heard(2, &peermsg.Ack{JoinAttemptID: 2, Zxid: last}).heard(3, &peermsg.Ack{JoinAttemptID: 3, Zxid: last})
		return a.Batch.Records[0].Flags&schema.FlagMemoryFull != 0
	}
	own := MemoryUsage{}
	full := func(id wire.ServerID, is bool) {
		r.heard(id, &peermsg.MemoryReport{JoinAttemptID: peermsg.JoinAttemptID(id), UsedPercent: 91, Full: is})
	}
	for i, c := range []struct {
		change func()
		want   bool
	}{
		{func() {}, false},
		{func() { full(2, true) }, false},
		{func() { own = MemoryUsage{95, true} }, true},
		{func() { full(2, false) }, false},
		{func() { full(3, true) }, true},
		{func() { own = MemoryUsage{70, false} }, false},
		{func() { r.step(PeerDisconnected{2}) }, true}, // of three voters, one is full and one is unreachable
	} {
		c.change()
		r.step(own)
		if got := marked(); got != c.want {
			t.Errorf("change %d: flagged = %v, want %v", i, got, c.want)
		}
	}
}

// TestLeader_FlagsRecordsWhenMemoryIsLow: one server that is low on memory is enough, since every server applies every
// record.
func TestLeader_FlagsRecordsWhenMemoryIsLow(t *testing.T) {
	for percent, want := range map[uint64]bool{lowFromPercent - 1: false, lowFromPercent: true} {
		p := history(5, 5)
		r := lead(t, 3, p).joins(info(2, p), p).joins(info(3, p), p)
		r.heard(3, &peermsg.MemoryReport{JoinAttemptID: 3, UsedPercent: percent}).step(MemoryUsage{Percent: 1}).step(submit(1)).step(Flush{})
		if a := firstEffect[Append](r.out); a == nil || a.Batch.Records[0].Flags&schema.FlagMemoryLow != 0 != want {
			t.Errorf("at %d percent: got %+v, want FlagMemoryLow = %t", percent, a, want)
		}
	}
}

func TestLeader_RefusesWritesOnlyForTheMemoryOfVoters(t *testing.T) {
	for name, c := range map[string]struct {
		full, rejoining, listed string
		refuses                 bool
	}{
		"a minority":                       {full: "2", listed: "2"},
		"a majority":                       {full: "12", listed: "12", refuses: true},
		"a voter that the quorum needs":    {full: "2", rejoining: "3", listed: "2", refuses: true},
		"an observer, while voters rejoin": {full: "4", rejoining: "23"},
	} {
		r := servingThree(t)
		for _, id := range serverIDs(c.rejoining) {
			r.heard(id, info(id, history(5, 5)))
		}
		for _, id := range serverIDs(c.full) {
			r.heard(id, &peermsg.MemoryReport{JoinAttemptID: peermsg.JoinAttemptID(id), Full: true})
		}
		refuses, listed := r.step(MemoryUsage{Full: strings.Contains(c.full, "1")}).l.IsMemoryFull()
		wantEqual(t, name, refuses, c.refuses)
		wantEqual(t, name, listed, serverIDs(c.listed))
	}
}

func TestMemory_IsReportedAndFlagged(t *testing.T) {
	full := MemoryUsage{95, true}
	r := servingThree(t).step(PeerDisconnected{3}).step(full).step(submit(1)).step(Flush{})
	wantEqual(t, "flags", firstEffect[Append](r.out).Batch.Records[0].Flags, schema.FlagMemoryFull|schema.FlagMemoryLow)

	_, step := newTestFollower(history(5, 5), true)
	wantEffect[Send](t, step(full), false)
	upToDate(step)
	wantSent[*peermsg.MemoryReport](t, step(full), 1, true)
	wantEffect[Send](t, step(full), false)
}
