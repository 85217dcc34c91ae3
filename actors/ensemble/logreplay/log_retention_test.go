package logreplay

import (
	"errors"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestRetainingLog_PrefersSnapshotToFullLog: once there is a checkpoint, the log is not read from its start, because
// the snapshot is smaller.
func TestRetainingLog_PrefersSnapshotToFullLog(t *testing.T) {
	m := emptyData(t, persistence.Options{})
	l := m.Log()
	if err := l.Append([]schema.Entry{{Zxid: 1}, {Zxid: 2}, {Zxid: 3}}, 3); err != nil {
		t.Fatal(err)
	}
	reads := func(p *RetainingLog, from wire.Zxid, n int) {
		t.Helper()
		if es, err := p.ReadEntries(from, 1<<20); len(es) != n || (n == 0) != errors.Is(err, persistence.ErrLogTrimmed) {
			t.Errorf("got %d records after zxid %s and error %v, want %d records, or ErrLogTrimmed for 0", len(es), from, err, n)
		}
	}
	p := NewRetainingLog(m)
	reads(p, 1, 3)
	if err := p.Trim(1); err != nil { // simulates the first checkpoint
		t.Fatal(err)
	}
	reads(p, 1, 0)
	reads(p, 2, 2)
	reads(NewRetainingLog(&Data{Store: m.Store, CheckpointZxid: 2}), 1, 0)
}

// TestRetainingLog_AlwaysKeepsTheLatestRecords: however often checkpoints are written, a backup finds the records that it
// is missing, unless they are more than minRetainedLogBytes.
func TestRetainingLog_AlwaysKeepsTheLatestRecords(t *testing.T) {
	m := emptyData(t, persistence.Options{NoSync: true})
	l := m.Log()
	const recordBytes = 1 << 20
	const keep, most = minRetainedLogBytes / recordBytes, 2 * minRetainedLogBytes / recordBytes
	p, data := NewRetainingLog(m), make([]byte, recordBytes)
	for z := wire.Zxid(1); z <= most; z++ {
		if err := errors.Join(l.Append([]schema.Entry{{Zxid: z, Data: data}}, z), p.Trim(z)); err != nil {
			t.Fatal(err)
		}
		if got := z - l.TrimmedZxid(); got < min(z, keep) || got >= most {
			t.Fatalf("after %d records of 1 MiB the log has %d, want at least %d and less than %d", z, got, min(z, keep), most)
		}
	}
}

func emptyData(t *testing.T, o persistence.Options) *Data {
	t.Helper()
	log, _, err := persistence.OpenLog(t.TempDir(), o)
	require.NoError(t, err)
	state, err := persistence.OpenSnapshot(t.TempDir(), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, errors.Join(log.Close(), state.Close())) })
	return &Data{Store: persistence.StoreOf(state, log)}
}

// smallLog is a RetainingLog whose records have 1 KiB. It keeps 32 of them in any case, 64 since the previous checkpoint,
// and 128 for a learner.
type smallLog struct {
	*RetainingLog
	t    *testing.T
	data *Data
}

// segmentSlack is the number of records that a smallLog may keep beyond a limit, because it removes whole segments.
const segmentSlack = 32

func newSmallLog(t *testing.T) smallLog {
	m := emptyData(t, persistence.Options{NoSync: true, SegmentBytes: 8 << 10})
	l := NewRetainingLog(m)
	l.keep = retention{always: 32 << 10, sincePreviousCheckpoint: 64 << 10, pinned: 128 << 10}
	return smallLog{l, t, m}
}

func (l smallLog) write(records int) {
	for range records {
		z := l.End() + 1
		require.NoError(l.t, l.Append([]schema.Entry{{Zxid: z, Data: make([]byte, 1<<10)}}, z))
	}
}

// checkpoint does what the checkpoint actor does.
func (l smallLog) checkpoint(liveBytes int64) {
	previous := l.Snapshot().DurableZxid()
	require.NoError(l.t, l.Commit(&snapshot.Checkpoint{Zxid: l.End(), LiveBytes: liveBytes}))
	require.NoError(l.t, l.Trim(previous+1))
}

func (l smallLog) records() int { return int(l.End() - l.TrimmedZxid()) }

func TestRetainingLog_KeepsABoundedLogForALearner(t *testing.T) {
	for liveBytes, limit := range map[int64]int{1 << 10: 128, 400 << 10: 400} {
		l := newSmallLog(t)
		l.write(20)
		l.checkpoint(liveBytes)
		export, release, err := l.data.ExportForLearner()
		require.NoError(t, err)
		for written := 20; written <= 2*limit; written += 20 {
			l.write(20)
			l.checkpoint(liveBytes)
			if written <= limit*3/4 && l.TrimmedZxid() > export.Zxid() {
				t.Fatalf("%d bytes of data: the learner's records are gone after %d writes, want them kept for about %d", liveBytes, written, limit)
			}
			if l.records() > limit+segmentSlack {
				t.Fatalf("%d bytes of data: the log has %d records, want about %d at most", liveBytes, l.records(), limit)
			}
		}
		if l.records() < limit*3/4 {
			t.Errorf("%d bytes of data: the log has %d records, want about %d for a learner that is catching up", liveBytes, l.records(), limit)
		}
		if _, _, err := export.NextChunk(1 << 10); !errors.Is(err, ErrLearnerTooSlow) {
			t.Errorf("next chunk of a snapshot that the log does not continue: %v, want ErrLearnerTooSlow", err)
		}
		export.Close()
		release()
		l.checkpoint(liveBytes)
		if l.records() > 32+segmentSlack {
			t.Errorf("the log has %d records after the release, want about 32", l.records())
		}
	}
}

func TestRetainingLog_DropsWhatALateCheckpointCovers(t *testing.T) {
	l := newSmallLog(t)
	l.write(10)
	l.checkpoint(0)
	l.write(500)
	require.NoError(t, l.Trim(11))
	if l.TrimmedZxid() > 10 {
		t.Fatalf("the log is trimmed to %v, beyond the checkpoint at 0xa", l.TrimmedZxid())
	}
	l.checkpoint(0)
	if l.records() > 64+segmentSlack {
		t.Errorf("the log has %d records after the checkpoint, want about 64", l.records())
	}
}

func TestRetainingLog_KeepsOnlyTheMinimumOnASmallDisk(t *testing.T) {
	l := newSmallLog(t)
	l.keep.sincePreviousCheckpoint = 256 << 10
	l.isShortOfSpace = func() bool { return true }
	l.write(10)
	l.checkpoint(0)
	l.write(200)
	l.checkpoint(0)
	if got := l.records(); got < 32*3/4 || got > 32+segmentSlack {
		t.Errorf("the log has %d records after the checkpoint, want about 32", got)
	}
}
