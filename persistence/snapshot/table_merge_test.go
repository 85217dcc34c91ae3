package snapshot

import (
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"sync"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/util"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// TestSnapshot_LoadMatchesLevelDBIterator compares Load with LevelDB's own iterator, over many sets of tables, and
// while they are compacted.
func TestSnapshot_LoadMatchesLevelDBIterator(t *testing.T) {
	t.Parallel()
	for seed := range int64(servertest.Rounds(1, 3)) {
		rng := rand.New(rand.NewSource(seed))
		o := ldb.Options{Open: faultfs.New(seed, nil).Open, WriteBuffer: 4 << 10}
		s := mustOpenState(t, "state", o)
		deepest := 0
		for z := wire.Zxid(1); z < 60; z++ {
			changes := make(map[string][]byte)
			for range rng.Intn(60) {
				path := fmt.Sprintf("/%d/%d", rng.Intn(4), rng.Intn(200))
				changes[path] = nil
				if rng.Intn(4) > 0 {
					changes[path] = make([]byte, rng.Intn(200))
					rng.Read(changes[path])
				}
			}
			var nodes []disktest.Node
			for _, path := range slices.Sorted(maps.Keys(changes)) {
				nodes = append(nodes, disktest.Node{Path: path, Value: changes[path]})
			}
			mustCommit(t, s, &Checkpoint{Zxid: z, Nodes: disktest.Znodes(nodes...), LiveBytes: 1 << 30,
				Sessions: []SessionValue{{int64(rng.Intn(9)) - 4, changes[fmt.Sprintf("/1/%d", rng.Intn(200))]}}})
			var beside sync.WaitGroup
			if rng.Intn(10) == 0 {
				beside.Go(func() {
					if err := s.db.CompactRange(ldb.AllKeys); err != nil {
						t.Error(err)
					}
				})
			}
			checkLoaded(t, s)
			beside.Wait()
			levels, release, err := s.db.PinTables()
			if err != nil {
				t.Fatal(err)
			}
			release()
			deepest = max(deepest, len(levels))
		}
		if deepest < 2 {
			t.Errorf("seed %d: all tables were on one level, want several levels for this test", seed)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func checkLoaded(t *testing.T, s *Snapshot) {
	t.Helper()
	want := []string{}
	it := s.db.Iterate(&util.Range{Start: []byte{prefixNode}, Limit: []byte{prefixSession + 1}})
	defer it.Release()
	for it.Next() {
		want = append(want, fmt.Sprintf("%x %x", it.Key()[1:], it.Value()))
	}
	got := []string{}
	err := s.Load(func(path string, value []byte) error {
		got = append(got, fmt.Sprintf("%x %x", path, value))
		return nil
	}, func(id int64, value []byte) error {
		got = append(got, fmt.Sprintf("%016x %x", uint64(id), value))
		return nil
	})
	if err != nil || it.Error() != nil || !slices.Equal(got, want) {
		t.Fatalf("%v, %v: %d values instead of %d", err, it.Error(), len(got), len(want))
	}
}
