package wal

import (
	"encoding/binary"
	"math/rand"
	"slices"
	"testing"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/actors/actortest/require"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestSegments_UnmodifiedLevelDBReadsEveryRecordOfAFinishedSegment(t *testing.T) {
	for _, c := range []struct {
		name              string
		maxRecordBytes    int
		truncate, restart bool
	}{
		{name: "small records", maxRecordBytes: 700},
		{name: "records that span blocks", maxRecordBytes: 3 * ldb.BlockSize},
		{name: "continued after a truncation", maxRecordBytes: 700, truncate: true},
		{name: "continued after a restart", maxRecordBytes: 700, restart: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, o, all := withJournalWriter(t)
			if c.truncate {
				all = all[:len(all)-30]
				require.NoError(t, l.TruncateAfter(all[len(all)-1].Zxid))
			}
			if c.restart {
				require.NoError(t, l.Close())
				l, _ = mustOpenLog(t, l.db.Dir, o)
			}
			rnd := rand.New(rand.NewSource(5))
			for next := wire.MakeZxid(9, 1); len(l.segments.list) < 5; next = l.LastZxid() + 1 {
				if l.segments.newest().journal == nil {
					t.Fatal("LevelDB writes the segment, want a journalWriter")
				}
				batch := disktest.RandomEntries(rnd, next, 1+rnd.Intn(20), rnd.Intn(c.maxRecordBytes))
				disktest.MustAppend(t, l, batch, 0)
				all = append(all, batch...)
			}
			list := l.segments.list
			require.NoError(t, l.Close())

			for i := 1; i < len(list)-1; i++ {
				want := slices.DeleteFunc(slices.Clone(all), func(e schema.Entry) bool {
					return e.Zxid <= list[i].predecessor.zxid || e.Zxid > list[i+1].predecessor.zxid
				})
				if got := readWithUnmodifiedLevelDB(t, list[i].dir); len(got) == 0 || !disktest.SameEntries(got, want) {
					t.Errorf("LevelDB reads %d records of segment %d, want the %d appended ones", len(got), i, len(want))
				}
			}
		})
	}
}

// readWithUnmodifiedLevelDB reads a segment as another program would: by the format in doc.go, and without package ldb,
// which hides preallocated zeros from LevelDB.
func readWithUnmodifiedLevelDB(t *testing.T, dir string) (all []schema.Entry) {
	t.Helper()
	db, err := leveldb.OpenFile(dir, &opt.Options{ErrorIfMissing: true, Strict: opt.StrictAll})
	require.NoError(t, err)
	defer db.Close()
	it := db.NewIterator(util.BytesPrefix([]byte("l")), nil)
	defer it.Release()
	for it.Next() {
		const header = 4 + 8 + 8 + 8 // crc, prev, committed, index
		zxid := wire.Zxid(binary.BigEndian.Uint64(it.Key()[1:]))
		all = append(all, schema.Entry{Zxid: zxid, Data: slices.Clone(it.Value()[header:])})
	}
	require.NoError(t, it.Error())
	return all
}
