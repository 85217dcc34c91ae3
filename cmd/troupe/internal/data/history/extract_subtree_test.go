package history

import (
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
	"troupe/wire/schema"
)

// emptyLog is the log of a copy of imported data, which has only a checkpoint.
func emptyLog() *serverLog {
	tree := znode.New()
	applyTo(tree, &schema.Record{Zxid: 5, Op: wire.OpNewEpoch})
	log := logOf(tree, nil)
	log.isSetAside = true
	return log
}

// logOf returns the log that has a checkpoint, which may be an empty tree, and the records after it.
func logOf(checkpoint *znode.Tree, records []*schema.Record) *serverLog {
	start := checkpoint.AppliedZxid()
	l := &serverLog{start: start, trimmed: start, committed: start + wire.Zxid(len(records))}
	l.scanFrom = func(first wire.Zxid, each func(*schema.Record) error) (err error) {
		for _, r := range records {
			if r.Zxid >= first && err == nil {
				err = each(r)
			}
		}
		return err
	}
	l.scanCheckpoint = func(node func(string, []byte) error, session func(int64, []byte) error) (err error) {
		packer := schema.NewPacker()
		for path, z := range checkpoint.All() {
			err = cmp.Or(err, node(path, packer.PackZnode(nil, z)))
		}
		checkpoint.Sessions(func(id wire.SessionID, s schema.Session, _ int) {
			err = cmp.Or(err, session(int64(id), packer.PackSession(nil, &s)))
		})
		return err
	}
	return l
}

// The oracle is the same extraction on a server's whole tree.
func TestExtract_NeedsOnlyTheCompactTree(t *testing.T) {
	const length = 300
	sorted := func(x *backup.ExtractedSubtree) string {
		subtree.NodesOf(x.Nodes)
		text, err := json.Marshal([]any{x.Nodes, x.History})
		require.NoError(t, err)
		return string(text)
	}
	compared := 0
	for seed := range uint64(300) {
		l, checkpoint, whole := randomLog{rand.New(rand.NewPCG(seed, 1)), znode.New()}, znode.New(), znode.New()
		checkpointAt := wire.Zxid(l.IntN(2) * l.IntN(length-20))
		var records []*schema.Record
		for range length {
			r := l.next()
			if applyTo(l.tree, r); r.Zxid <= checkpointAt {
				applyTo(checkpoint, r)
				applyTo(whole, r)
			} else {
				records = append(records, r)
			}
		}
		first := l.IntN(len(records)-10) + 1
		q := UndoQuery{LiveZxid: length}
		q.Target.Zxid = records[first].Zxid - 1
		q.Path = []string{"/", "/a", l.path()}[l.IntN(3)]
		q.RestorePath = q.Path
		q.ChangedSince = length - 5
		if last := records[first+l.IntN(9)]; seed%2 == 0 && last.Session == records[first].Session {
			q.Undo = backup.ChangeRange{First: records[first].Zxid, Last: last.Zxid}
		} else if seed%3 == 0 && q.Path == "/a" {
			q.RestorePath = "/c"
		}
		oracle := backup.NewLogExtraction(q.SubtreeSelection, whole)
		for _, r := range records {
			require.NoError(t, oracle.Step(r))
		}
		want, wantErr := oracle.Subtree("")
		got, err := logOf(checkpoint, records).extractSubtree(q)
		switch {
		case (err != nil) != (wantErr != nil || len(want.Nodes) == 0 && q.Undo.First == 0):
			t.Fatalf("seed %d, %+v: got the error %v, want %v", seed, q, err, wantErr)
		case err != nil:
		case sorted(got.ExtractedSubtree) != sorted(want):
			t.Fatalf("seed %d, %+v:\ngot  %s\nwant %s", seed, q, sorted(got.ExtractedSubtree), sorted(want))
		default:
			compared++
		}
	}
	if compared < 100 {
		t.Errorf("only %d seeds had znodes to compare", compared)
	}
}

func TestExtract_RefusesWhatPrecedesTheCheckpoint(t *testing.T) {
	checkpoint, create := znode.New(), createOf("/a", "", wire.ModePersistent)
	records := []*schema.Record{{Zxid: 2, Op: create.Op(), Request: create}, {Zxid: 3, Op: wire.OpNewEpoch}}
	applyTo(checkpoint, records[0])
	applyTo(checkpoint, records[1])
	log := logOf(checkpoint, records)
	log.trimmed = 1
	restore := queryAt(backup.RecoveryTarget{Zxid: 2})
	undo := restore
	undo.Undo = backup.ChangeRange{First: 3, Last: 3}
	for _, q := range []UndoQuery{restore, undo} {
		if _, err := log.extractSubtree(q); err == nil || !strings.Contains(err.Error(), "zxid 0x3") || !strings.Contains(err.Error(), "a backup") {
			t.Errorf("%+v: got %v, want the checkpoint's zxid and the advice to use a backup", q, err)
		}
	}
}

func queryAt(target backup.RecoveryTarget) UndoQuery {
	return UndoQuery{Target: target, Path: "/", RestorePath: "/"}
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
	log.start = 0
	log.trimmed = 0
	log.committed = 0
	_, err := log.extract(queryAt(backup.RecoveryTarget{Time: time.Now()}))
	if err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("got %v, want an error for an empty log", err)
	}
}
