package history

import (
	"strings"
	"testing"
	"time"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/wire"
	"troupe/wire/schema"
)

// emptyLog is the log of a copy of imported data, which has only a checkpoint.
func emptyLog() *serverLog {
	return &serverLog{tree: znode.New(), trimmed: 5, committed: 5, isSetAside: true, scanFrom: func(wire.Zxid, func(*schema.Record) error) error { return nil }}
}

func queryAt(target backup.RecoveryTarget) UndoQuery {
	return UndoQuery{SubtreeSelection: backup.SubtreeSelection{Target: target, Path: "/", RestorePath: "/"}}
}

func TestExtract_EmptyLogNamesTheZxidThatItCanRestore(t *testing.T) {
	for _, target := range []backup.RecoveryTarget{{Zxid: 1}, {Time: time.Now()}} {
		_, err := emptyLog().extract(queryAt(target))
		if err == nil || !strings.Contains(err.Error(), "--zxid 0x5") || strings.Contains(err.Error(), "0001-") {
			t.Errorf("target %+v: got %v, want the advice --zxid 0x5, and no date", target, err)
		}
	}
}

func TestExtract_EmptyLogEndsAtItsCheckpoint(t *testing.T) {
	got, err := emptyLog().extract(queryAt(backup.RecoveryTarget{Zxid: 5}))
	if err != nil {
		t.Fatal(err)
	}
	if gaps := strings.Join(got.LogGaps, "; "); !strings.Contains(gaps, "the log ends at 0x5") {
		t.Errorf("gaps = %q, want the log to end at 0x5", gaps)
	}
}

func TestExtract_ServerWithoutDataHasNothingToRestore(t *testing.T) {
	log := emptyLog()
	log.trimmed = 0
	log.committed = 0
	_, err := log.extract(queryAt(backup.RecoveryTarget{Time: time.Now()}))
	if err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("got %v, want an error for an empty log", err)
	}
}
