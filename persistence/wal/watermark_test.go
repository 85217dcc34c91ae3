package wal

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

func TestWatermark_OnlyALiveCopyMayLagBehindIt(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, cluster   string
		watermark       Watermark
		damaged, intact bool
	}{
		{name: "a complete log", watermark: Watermark{CleanShutdown: true, LastZxid: 3, AcceptedEpoch: 2, CurrentEpoch: 1}, intact: true},
		{name: "a lost record", watermark: Watermark{CleanShutdown: true, LastZxid: 4}, damaged: true},
		{name: "a lost accepted epoch", watermark: Watermark{CleanShutdown: true, AcceptedEpoch: 3}, damaged: true},
		{name: "a lost current epoch", watermark: Watermark{CleanShutdown: true, CurrentEpoch: 2}, damaged: true},
		{name: "a live copy of a standalone server", watermark: Watermark{LastZxid: 4}, intact: true},
		{name: "a live copy of a member, which must not vote", cluster: "x", watermark: Watermark{LastZxid: 4}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := writeLog(t, InitialState{AcceptedEpoch: 2, CurrentEpoch: 1, ClusterID: c.cluster, Integrity: LogIntact}, entriesFrom(1, 3))
			file := filepath.Join(t.TempDir(), "watermark")
			require.NoError(t, os.WriteFile(file, c.watermark.encode(nil), 0o600))
			l, _, err := OpenWithWatermark(dir, ldb.Options{}, NewWatermarkTracker(file, ldb.Options{}, &c.watermark, Watermark{}))
			if c.damaged && errors.Is(err, diskerr.ErrDamaged) {
				return
			}
			require.NoError(t, err)
			defer l.Close()
			if c.damaged || l.IsIntact() != c.intact {
				t.Errorf("the log opens with intact = %t; want damaged = %t, intact = %t", l.IsIntact(), c.damaged, c.intact)
			}
		})
	}
}

func TestStoreCommitPoint_LetsTheLogDoWithoutItsWatermark(t *testing.T) {
	t.Parallel()
	for noted, want := range map[wire.Zxid]wire.Zxid{2: 2, 9: 3} { // a quorum may have records that this log lacks
		dir := writeLog(t, InitialState{Integrity: LogIntact}, entriesFrom(1, 3))
		l, _, err := OpenWithWatermark(dir, ldb.Options{}, NewWatermarkTracker(filepath.Join(t.TempDir(), "watermark"), ldb.Options{}, nil, Watermark{}))
		require.NoError(t, err)
		require.NoError(t, l.NoteCommitted(noted))
		require.NoError(t, l.StoreCommitPoint())
		stored := l.CommittedZxid()
		require.NoError(t, l.Close())

		l, _, err = OpenWithWatermark(dir, ldb.Options{}, nil)
		require.NoError(t, err)
		if reopened := l.CommittedZxid(); stored != want || reopened != want {
			t.Errorf("noted %v: the commit point is %v, and %v without the watermark; want %v", noted, stored, reopened, want)
		}
		require.NoError(t, l.Close())
	}
}
