package replica

import (
	"errors"
	"testing"

	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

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
		if err := errors.Join(in.PutChunk(chunk), incoming{in, persistence.StoreOf(nil, log), 7}.Finish(), state.Close(), log.Close()); err != nil {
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
	if err := errors.Join(in.PutChunk(stateAt(t, 0)), incoming{in, persistence.StoreOf(nil, log), 0}.Finish(), state.Close(), log.Close()); err != nil {
		t.Fatal(err)
	}
	state, log, _, err = persistence.Open(dir, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	defer state.Close()
	if accepted, currentEpoch := log.Epochs(); accepted != 2 || log.IsIntact() || zab.HasEpochButEmptyLog(currentEpoch, logreplay.LogEnd(log)) {
		t.Errorf("epochs = %d, %d, last zxid = %v, intact = %v; want accepted epoch 2 and a log that is neither intact nor lost", accepted,
			currentEpoch, logreplay.LogEnd(log), log.IsIntact())
	}
}

// A clone that starts late may be needed for the quorum of the leader whose checkpoint it installs.
func TestIncomingSnapshot_LateCloneKeepsItsLogIntact(t *testing.T) {
	imported := peermsg.EpochHistory{{Number: 7}, {First: 2, Number: 7}}
	grown := imported.AppendAfter(wire.MakeZxid(2, 9), peermsg.LeaderTenure{First: 3, Number: 8}).
		AppendAfter(wire.MakeZxid(3, 1), peermsg.LeaderTenure{First: 4, Number: 9})
	dir, o, checkpoint := t.TempDir(), persistence.Options{}, wire.MakeZxid(2, 0)
	state, log, _, err := persistence.Open(dir, dir, o)
	if err == nil {
		err = errors.Join(log.SetEpochHistory(imported), log.EnterEpoch(2, ""), log.Append([]schema.Entry{{Zxid: checkpoint + 1}}, 0))
	}
	if err != nil {
		t.Fatal(err)
	}
	in, err := persistence.ReceiveSnapshot(dir, dir, o, checkpoint, 0)
	if err != nil {
		t.Fatal(err)
	}
	in.SetHistory(grown)
	err = errors.Join(in.PutChunk(stateAt(t, checkpoint)), incoming{in, persistence.StoreOf(nil, log), checkpoint}.Finish(), state.Close(), log.Close())
	if err == nil {
		state, log, _, err = persistence.Open(dir, dir, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	defer state.Close()
	if logreplay.LogEnd(log) != checkpoint || !log.IsIntact() {
		t.Errorf("last zxid = %v, intact = %t; want an intact log at %v", logreplay.LogEnd(log), log.IsIntact(), checkpoint)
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
