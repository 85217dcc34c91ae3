//go:build integration

package backup

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

var clockTestStart = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func clockMinute(minute int) time.Time {
	return clockTestStart.Add(time.Duration(minute) * time.Minute)
}

// outcome returns the zxid that a search has found, or the candidates among which the user must choose.
func outcome(zxid Zxid, err error) string {
	ambiguous, is := errors.AsType[*AmbiguousTimeError](err)
	switch {
	case err == nil:
		return zxid.String()
	case !is:
		return err.Error()
	}
	text := "choose"
	for _, c := range ambiguous.candidates {
		text += " " + c.zxid.String()
	}
	return text
}

// Each case lists timestamps in minutes. The nth transaction has zxid n.
func TestTimeSearch_AsksWhereAStepLeavesADoubt(t *testing.T) {
	const ahead, behind = "10 11 1452 1453 1454 15 16 17", "1510 1511 72 73 74 1515 1516"
	for name, c := range map[string]struct {
		times  string
		target int
		want   string
	}{
		"no step":                    {"10 11 12 13 14", 12, "0x3"},
		"a long pause is no step":    {"10 11 1452 1453", 20, "0x2"},
		"the first one is too late":  {"10 11 12", 9, "0x0"},
		"before the clock was ahead": {ahead, 10, "0x1"},
		"while it was ahead":         {ahead, 13, "choose 0x2 0x3 0x5 0x8"},
		"at a repeated time":         {ahead, 16, "choose 0x2 0x5 0x7 0x8"},
		"before it was behind":       {behind, 1510, "choose 0x1 0x2 0x5"},
		"while it was behind":        {behind, 1513, "choose 0x1 0x2 0x5"},
		"after it was behind":        {behind, 1515, "0x6"},
	} {
		s := NewTimeSearch(clockMinute(c.target))
		for i, text := range strings.Fields(c.times) {
			var minute int
			if _, err := fmt.Sscan(text, &minute); err != nil {
				t.Fatal(err)
			}
			s.Add(wire.Zxid(i+1), clockMinute(minute).UnixMilli())
		}
		zxid, _, err := s.Result()
		if got := outcome(Zxid(zxid), err); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// Each log has one transaction, and the nth has zxid n+1. Zero stands for a gap.
func TestFindTime_UsesWhatTheWritersHaveRecorded(t *testing.T) {
	for name, c := range map[string]struct {
		minutes     []int
		leaderAhead int
		steps       []ClockStep
		target      int
		want        string
	}{
		"ahead at the end":               {[]int{1, 2, 543, 544}, 540, nil, 3, "choose 0x3 0x4 0x5"},
		"ahead before a gap":             {[]int{1, 2, 543, 0, 20, 21}, 0, nil, 10, "choose 0x3 0x4 0x7"},
		"only the writer's clock is off": {[]int{1, 2, 3, 4}, 540, nil, 2, "0x3"},
		"behind from the beginning":      {[]int{1, 2, 543, 544}, 0, []ClockStep{{3, 4, 540 * 60_000, true, false, 0}}, 541, "choose 0x2 0x3 0x4"},
		"the writer's clock has stepped": {[]int{1, 2, 3, 4}, 0, []ClockStep{{3, 4, 540 * 60_000, false, true, 0}}, 2, "0x3"},
		"long after a step ahead":        {[]int{1, 2, 5, 6, 7, 8, 9}, 0, []ClockStep{{3, 4, 2 * 60_000, false, true, 0}}, 6, "choose 0x3 0x4 0x5 0x7"},
		"once the clocks agree again":    {[]int{1, 2, 5, 6, 7, 8, 9}, 0, []ClockStep{{3, 4, 2 * 60_000, false, true, 5}}, 8, "0x7"},
		"before that step":               {[]int{1, 2, 5, 6, 7, 8, 9}, 0, []ClockStep{{3, 4, 2 * 60_000, false, true, 0}}, 1, "0x2"},
		"long before a correction":       {[]int{1, 2, 3, 4, 5, 6, 4, 5}, 0, []ClockStep{{7, 8, -3 * 60_000, true, false, 0}}, 2, "choose 0x1 0x3 0x5 0x7 0x9"},
	} {
		dir := dirStorage(t.TempDir())
		m := &Manifest{Snapshots: []SnapshotFile{{Zxid: 1, Time: clockMinute(0)}}, LeaderAheadMillis: int64(c.leaderAhead) * 60_000, ClockSteps: c.steps}
		for i, minute := range c.minutes {
			m.Zxid, m.Time = Zxid(i+2), clockMinute(minute)
			switch {
			case minute == 0:
			case i > 0 && c.minutes[i-1] == 0:
				m.Snapshots = append(m.Snapshots, SnapshotFile{Zxid: m.Zxid, Time: m.Time})
			default:
				m.Logs = append(m.Logs, emptyTransactionLog(t, dir, m.Zxid, m.Time))
			}
		}
		found, err := m.findTime(dir, clockMinute(c.target), nil)
		if got := outcome(found.zxid, err); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// One leader's clock is ahead during its whole leadership, which the backup's writer has noticed.
func TestTimeSearch_OneLeaderIsAhead(t *testing.T) {
	for ahead, asks := range map[time.Duration]bool{2 * time.Second: false, 45 * time.Second: false, 3 * time.Minute: true} {
		target := clockMinute(20)
		s := NewTimeSearch(target)
		for second := range 30 * 60 {
			epoch, at := 1+second/600, clockMinute(5).Add(time.Duration(second)*time.Second)
			if epoch == 2 {
				at = at.Add(ahead)
			}
			s.Add(wire.MakeZxid(wire.Epoch(epoch), uint32(1+second%600)), at.UnixMilli())
		}
		s.recorded = []ClockStep{{AfterZxid: 0x100000250, LastZxid: 0x200000005, Millis: ahead.Milliseconds(), OffAfter: true}}
		zxid, uncertainty, err := s.Result()
		ambiguous, asked := errors.AsType[*AmbiguousTimeError](err)
		if asked != asks {
			t.Fatalf("%v ahead: got %v, want a question: %t", ahead, err, asks)
		}
		if !asked {
			if want := wire.MakeZxid(2, uint32(301-ahead.Seconds())); zxid != want || uncertainty < ahead || uncertainty > ahead+2*time.Second {
				t.Errorf("%v ahead: got %v within %v, want %v within about that", ahead, zxid, uncertainty, want)
			}
			continue
		}
		for _, c := range ambiguous.candidates {
			if off := time.UnixMilli(c.time).Sub(target).Abs(); strings.HasPrefix(c.why, "about that time") && off > ahead+2*time.Second {
				t.Errorf("%v ahead: %v is called %q, but is %v away", ahead, c.zxid, c.why, off)
			}
		}
	}
}

func TestRecordClockStep_TellsAStepFromAPauseAndFromAnotherWriter(t *testing.T) {
	for name, c := range map[string]struct {
		leaderAdvanced, writerAdvanced time.Duration
		sameProcess, want              bool
	}{
		"a pause":                          {time.Hour, time.Hour, true, false},
		"a step back":                      {15 * time.Second, 20 * time.Second, true, true},
		"a small step":                     {25 * time.Second, 20 * time.Second, true, true},
		"a large step between two runs":    {25 * time.Hour, 24 * time.Hour, false, true},
		"another writer, whose clock lags": {20 * time.Second, -9 * time.Hour, false, false},
	} {
		r := &run{Store: new(Store), manifest: &Manifest{Zxid: 5, Time: clockTestStart, Snapshots: []SnapshotFile{{Zxid: 1}}}}
		r.firstBarrier = &barrier{Zxid: 9, TimeMillis: clockTestStart.Add(c.leaderAdvanced).UnixMilli(),
			requested: clockTestStart.Add(c.writerAdvanced), received: clockTestStart.Add(c.writerAdvanced), leaderAhead: c.leaderAdvanced - c.writerAdvanced}
		if c.sameProcess {
			r.Store.writer.lastBarrier = &barrier{Zxid: 5, TimeMillis: clockTestStart.UnixMilli(),
				requested: clockTestStart, received: clockTestStart}
		}
		r.recordClockStep()
		if got := len(r.manifest.ClockSteps) > 0; got != c.want {
			t.Errorf("%s: recorded %v, want a step: %t", name, r.manifest.ClockSteps, c.want)
		}
	}
}

// timedTxn is a transaction with the true time of its commit.
type timedTxn struct {
	logPoint
	committed int64
}

// historyWithWrongClocks returns the transactions of periods whose clocks are right and wrong in turn. A wrong clock is
// either that of one leader, or steps while a leader is busy.
func historyWithWrongClocks(random *rand.Rand) (all []timedTxn) {
	offsets := []time.Duration{3 * time.Second, 30 * time.Second, 10 * time.Minute, 9 * time.Hour, 400 * 24 * time.Hour}
	now, zxid, ownLeader := clockTestStart.UnixMilli(), wire.MakeZxid(3, 500), false
	for period := range 1 + 2*random.IntN(3) {
		offset := int64(0)
		if period%2 == 1 {
			offset, ownLeader = offsets[random.IntN(len(offsets))].Milliseconds()*int64(1-2*random.IntN(2)), random.IntN(2) == 0
		}
		if ownLeader {
			zxid = wire.MakeZxid(zxid.Epoch()+1, 0)
		}
		for i := range 20 + random.IntN(200) {
			now += 1 + random.Int64N(700)
			mayPause := ownLeader || offset == 0
			if i > 0 && mayPause && random.IntN(40) == 0 {
				now += random.Int64N(60_000)
			}
			zxid++
			all = append(all, timedTxn{logPoint{Zxid(zxid), now + offset}, now})
		}
	}
	return all
}

// backupOf returns a backup that begins in the middle of the ensemble's life, with the first transaction in its snapshot.
// Some of its logs are merged, and some are as an earlier release has listed them.
func backupOf(t *testing.T, dir storage, random *rand.Rand, all []timedTxn) *Manifest {
	m := &Manifest{Zxid: all[0].zxid, Snapshots: []SnapshotFile{{Zxid: all[0].zxid, Time: time.UnixMilli(all[0].time)}}}
	for txns := range slices.Chunk(all[1:], 20+random.IntN(100)) {
		var content []byte
		var parts []LogFile
		name := logName(m.Zxid)
		for part := range slices.Chunk(txns, 1+random.IntN(len(txns))) {
			l := LogFile{AfterZxid: m.Zxid}
			for _, txn := range part {
				r := &schema.Record{Zxid: wire.Zxid(txn.zxid), ClusterVersion: schema.ClusterVersionFirst, Op: wire.OpNewEpoch, Time: txn.time}
				content = wal.AppendBackupRecord(content, schema.Entry{Zxid: r.Zxid, Data: schema.NewPacker().PackRecord(nil, r)})
				l.add(r)
			}
			parts, m.Zxid, m.Time = append(parts, l), l.LastZxid, l.Time
		}
		l := mergedLog(parts)
		entry, err := putFile(dir, name, bytes.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		l.FileEntry, l.Steady = entry, l.Steady && random.IntN(4) > 0
		m.Logs = append(m.Logs, l)
	}
	return m
}

// zxidAt returns the last transaction that was committed by a time, or 0.
func zxidAt(all []timedTxn, t time.Time) (zxid Zxid) {
	for _, txn := range all {
		if txn.committed <= t.UnixMilli() {
			zxid = txn.zxid
		}
	}
	return zxid
}

func TestModel_ATimeRestoresWithinItsUncertaintyOrAsks(t *testing.T) {
	t.Parallel()
	seeds := uint64(20)
	if os.Getenv("TROUPE_LONG") != "" {
		seeds = 100
	}
	exact, asked := 0, 0
	for seed := range seeds {
		random, dir := rand.New(rand.NewPCG(seed, 0)), dirStorage(t.TempDir())
		all := historyWithWrongClocks(random)
		m := backupOf(t, dir, random, all)
		periods, err := m.doubtfulPeriods(dir)
		if err != nil {
			t.Fatal(err)
		}
		clockWasWrong := slices.ContainsFunc(all, func(txn timedTxn) bool { return txn.time != txn.committed })
		if clockWasWrong != (len(periods) > 0) {
			t.Fatalf("seed %d: the clock was wrong: %t, but the report has %v", seed, clockWasWrong, periods)
		}
		var worstError int64
		for _, txn := range all {
			worstError = max(worstError, txn.time-txn.committed, txn.committed-txn.time)
		}
		for range 20 {
			i := random.IntN(len(all) - 1)
			when := time.UnixMilli(all[i].committed + random.Int64N(all[i+1].committed-all[i].committed))
			found, err := m.findTime(dir, when, nil)
			reported := slices.ContainsFunc(periods, func(p DoubtfulPeriod) bool {
				return p.NeedsZxid && !when.Before(p.From.Time) && when.Before(p.To.Time)
			})
			_, asks := errors.AsType[*AmbiguousTimeError](err)
			switch {
			case asks != reported:
				t.Fatalf("seed %d: %v gives %v, %v, but the report has %v", seed, when, found.zxid, err, periods)
			case asks && worstError < time.Minute.Milliseconds():
				t.Fatalf("seed %d: no clock was off by more than %d ms, but %v", seed, worstError, err)
			case asks:
				asked++
			case err != nil || found.afterEnd || found.zxid < zxidAt(all, when.Add(-found.uncertainty)) || found.zxid > zxidAt(all, when.Add(found.uncertainty)):
				t.Fatalf("seed %d: %v gives %+v, %v; want %v", seed, when, found, err, all[i].zxid)
			default:
				exact++
			}
		}
	}
	if exact < asked/4 || asked == 0 {
		t.Errorf("%d times were restored and %d refused, want many of both", exact, asked)
	}
}
