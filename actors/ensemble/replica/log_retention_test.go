package replica

import (
	"errors"
	"testing"

	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestRetainingLog_PrefersSnapshotToFullLog: once there is a checkpoint, the log is not read from its start, because
// the snapshot is smaller.
func TestRetainingLog_PrefersSnapshotToFullLog(t *testing.T) {
	l, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := l.Append([]schema.Entry{{Zxid: 1}, {Zxid: 2}, {Zxid: 3}}, 3); err != nil {
		t.Fatal(err)
	}
	reads := func(p *retainingLog, from wire.Zxid, n int) {
		t.Helper()
		if es, err := p.ReadEntries(from, 1<<20); len(es) != n || (n == 0) != errors.Is(err, persistence.ErrLogTrimmed) {
			t.Errorf("got %d records after zxid %s and error %v, want %d records, or ErrLogTrimmed for 0", len(es), from, err, n)
		}
	}
	p := newRetainingLog(&recovered{disk: disk{log: l}})
	reads(p, 1, 3)
	if err := p.Trim(1); err != nil { // simulates the first checkpoint
		t.Fatal(err)
	}
	reads(p, 1, 0)
	reads(p, 2, 2)
	reads(newRetainingLog(&recovered{disk: disk{log: l}, checkpoint: 2}), 1, 0)
}

// TestRetainingLog_AlwaysKeepsTheLatestRecords: however often checkpoints are written, a backup finds the records that it
// is missing, unless they are more than minRetainedLogBytes.
func TestRetainingLog_AlwaysKeepsTheLatestRecords(t *testing.T) {
	l, _, err := persistence.OpenLog(t.TempDir(), persistence.Options{NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	const recordBytes = 1 << 20
	const keep, most = minRetainedLogBytes / recordBytes, 2 * minRetainedLogBytes / recordBytes
	p, data := newRetainingLog(&recovered{disk: disk{log: l}}), make([]byte, recordBytes)
	for z := wire.Zxid(1); z <= most; z++ {
		if err := errors.Join(l.Append([]schema.Entry{{Zxid: z, Data: data}}, z), p.Trim(z)); err != nil {
			t.Fatal(err)
		}
		if got := z - l.TrimmedZxid(); got < min(z, keep) || got >= most {
			t.Fatalf("after %d records of 1 MiB the log has %d, want at least %d and less than %d", z, got, min(z, keep), most)
		}
	}
}

// TestIncomingSnapshot_ServerThatNeverLoggedAnythingKeepsItsLogIntact: a server that has entered an epoch and logged
// nothing has lost no records, also when it gets the leader's snapshot. A server whose disk was emptied may have lost
// some.
func TestIncomingSnapshot_ServerThatNeverLoggedAnythingKeepsItsLogIntact(t *testing.T) {
	chunk := stateAt(t, 7)
	for _, epoch := range []wire.Epoch{0, 1} {
		dir, o := t.TempDir(), persistence.Options{}
		state, log, _, err := persistence.Open(dir, dir, o)
		if err != nil {
			t.Fatal(err)
		}
		if epoch > 0 {
			if err := log.SetCurrentEpoch(epoch); err != nil {
				t.Fatal(err)
			}
		}
		in, err := persistence.ReceiveSnapshot(dir, dir, o, 7, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(in.PutChunk(chunk), incoming{in, log, 7}.Finish(), state.Close(), log.Close()); err != nil {
			t.Fatal(err)
		}
		state, log, _, err = persistence.Open(dir, dir, o)
		if err != nil {
			t.Fatal(err)
		}
		if log.IsIntact() != (epoch > 0) {
			t.Errorf("epoch %d: IsIntact = %v, want %v", epoch, log.IsIntact(), epoch > 0)
		}
		if err := errors.Join(state.Close(), log.Close()); err != nil {
			t.Error(err)
		}
	}
}

// TestIncomingSnapshot_AtZxidZeroDoesNotHideLostWrites: a leader without a checkpoint sends a snapshot at zxid 0. A
// server that had acknowledged records and installs this snapshot must not look like one that has never logged
// anything.
func TestIncomingSnapshot_AtZxidZeroDoesNotHideLostWrites(t *testing.T) {
	dir, o := t.TempDir(), persistence.Options{}
	state, log, _, err := persistence.Open(dir, dir, o)
	if err == nil {
		err = errors.Join(log.EnterEpoch(2, "e"), log.Append([]schema.Entry{{Zxid: 1}, {Zxid: 2}}, 0))
	}
	if err != nil {
		t.Fatal(err)
	}
	in, err := persistence.ReceiveSnapshot(dir, dir, o, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(in.PutChunk(stateAt(t, 0)), incoming{in, log, 0}.Finish(), state.Close(), log.Close()); err != nil {
		t.Fatal(err)
	}
	state, log, _, err = persistence.Open(dir, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	defer state.Close()
	if accepted, currentEpoch := log.Epochs(); accepted != 2 || log.IsIntact() || zab.HasEpochButEmptyLog(currentEpoch, end(log)) {
		t.Errorf("epochs = %d, %d, last zxid = %v, intact = %v; want accepted epoch 2 and a log that is neither intact nor lost", accepted, currentEpoch, end(log), log.IsIntact())
	}
}

// stateAt returns the only chunk of a snapshot at zxid z that has no znodes.
func stateAt(t *testing.T, z wire.Zxid) []byte {
	t.Helper()
	s, err := persistence.OpenSnapshot(t.TempDir(), persistence.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Commit(&snapshot.Checkpoint{Zxid: z}); err != nil {
		t.Fatal(err)
	}
	e, err := s.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	chunk, done, err := e.NextChunk(1 << 20)
	if err != nil || !done {
		t.Fatalf("snapshot export: done = %v, error = %v; want it to complete", done, err)
	}
	return chunk
}
