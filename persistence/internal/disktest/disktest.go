// Package disktest has the helpers that the tests of persistence and its subpackages share.
package disktest

import (
	"bytes"
	"iter"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// NoSyncOptions returns options for real files without syncs, for tests that open many files and simulate no crash.
func NoSyncOptions() ldb.Options {
	disk := faultfs.New(1, ldb.OpenFiles)
	disk.IgnoreSync()
	disk.IgnoreSyncDir()
	return ldb.Options{Open: disk.Open, WriteBuffer: SmallWriteBuffer}
}

// SmallWriteBuffer is the write buffer size for tests that open many databases: LevelDB zeroes the buffer at each opening.
const SmallWriteBuffer = 64 << 10

// InMemory returns options for a disk in memory.
func InMemory(d *faultfs.Disk) ldb.Options {
	return ldb.Options{Open: d.Open, Files: d, WriteBuffer: SmallWriteBuffer}
}

// ReadDir returns the content of all files in dir, except LevelDB's LOCK and LOG files.
func ReadDir(t *testing.T, dir string) map[string][]byte {
	t.Helper()
	all := make(map[string][]byte)
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.Name() == "LOCK" || strings.HasPrefix(e.Name(), "LOG") {
			continue
		}
		all[e.Name()], err = os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// LastFile returns the last file in dir that matches a pattern.
func LastFile(t *testing.T, dir, pattern string) string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(names) == 0 {
		t.Fatalf("no %s in %s: %v; want at least one file", pattern, dir, err)
	}
	return slices.Max(names)
}

// EditFile replaces the content of a file by what f returns.
func EditFile(t *testing.T, file string, f func(b []byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, f(b), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// FlipBit returns a file edit that flips one bit. The callback picks the byte offset, given the file's size.
func FlipBit(at func(n int) int) func([]byte) []byte {
	return func(b []byte) []byte { b[at(len(b))] ^= 0x10; return b }
}

// TruncateBy returns an edit that removes the last n bytes.
func TruncateBy(n int) func([]byte) []byte {
	return func(b []byte) []byte { return b[:len(b)-n] }
}

// OnEachDisk runs a parallel test on each kind of storage, with and without log segments.
func OnEachDisk(t *testing.T, f func(t *testing.T, dir string, o ldb.Options)) {
	t.Parallel()
	t.Run("files", func(t *testing.T) { f(t, t.TempDir()+"/data/log", ldb.Options{}) })
	t.Run("memory", func(t *testing.T) {
		f(t, "log", ldb.Options{Open: faultfs.New(1, nil).Open, WriteBuffer: 16 << 10})
	})
	t.Run("segments", func(t *testing.T) {
		disk := faultfs.New(1, nil)
		f(t, "log", ldb.Options{Open: disk.Open, Files: disk, WriteBuffer: 4 << 10, SegmentBytes: 2 << 10})
	})
	t.Run("segments in files", func(t *testing.T) { f(t, t.TempDir()+"/data/log", ldb.Options{SegmentBytes: 4 << 10}) })
}

// RandomEntries makes n entries with zxids from, from+1, ... and random data.
func RandomEntries(rnd *rand.Rand, from wire.Zxid, n, size int) []schema.Entry {
	es := make([]schema.Entry, n)
	for i := range es {
		es[i] = schema.Entry{Zxid: from + wire.Zxid(i), Data: make([]byte, size)}
		rnd.Read(es[i].Data)
	}
	return es
}

// MustAppend appends entries to a log, or fails the test.
func MustAppend(t *testing.T, l appender, es []schema.Entry, committed wire.Zxid) {
	t.Helper()
	if err := l.Append(es, committed); err != nil {
		t.Fatal(err)
	}
}

// Scan returns the entries of a log from a zxid on.
func Scan(t *testing.T, l scanner, from wire.Zxid) []schema.Entry {
	t.Helper()
	var es []schema.Entry
	if err := l.Scan(from, func(e schema.Entry) error { es = append(es, e); return nil }); err != nil {
		t.Fatal(err)
	}
	return es
}

// SameEntries reports whether a and b have the same zxids and data.
func SameEntries(a, b []schema.Entry) bool {
	return slices.EqualFunc(a, b, func(a, b schema.Entry) bool { return a.Zxid == b.Zxid && bytes.Equal(a.Data, b.Data) })
}

// appender and scanner are the methods of wal.Log that the helpers need. Importing wal would cause an import cycle in
// its tests.
type (
	appender interface {
		Append([]schema.Entry, wire.Zxid) error
	}
	scanner interface {
		Scan(wire.Zxid, func(schema.Entry) error) error
	}
)

// Load returns the content of a snapshot, and its paths in load order.
func Load(t *testing.T, s loader) (nodes map[string]string, sessions map[int64]string, paths []string) {
	t.Helper()
	nodes = make(map[string]string)
	sessions = make(map[int64]string)
	err := s.Load(
		func(path string, value []byte) error {
			nodes[path] = string(value)
			paths = append(paths, path)
			return nil
		},
		func(id int64, value []byte) error { sessions[id] = string(value); return nil })
	if err != nil {
		t.Fatal(err)
	}
	return nodes, sessions, paths
}

// loader is the Load method of snapshot.Snapshot. Importing snapshot would cause an import cycle in its tests.
type loader interface {
	Load(func(string, []byte) error, func(int64, []byte) error) error
}

// Node is a znode's stored value; a nil Value removes it.
type Node struct {
	Path  string
	Value []byte
}

// Znodes yields the given nodes in order, for a checkpoint. It reuses the value buffer between nodes, to catch code
// that retains it.
func Znodes(list ...Node) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		var value []byte
		for _, n := range list {
			clear(value)
			value = append(value[:0], n.Value...)
			if n.Value == nil {
				value = nil
			} else if value == nil {
				value = []byte{}
			}
			if !yield(n.Path, value) {
				return
			}
		}
	}
}

// SkipUnderRace skips, under the race detector, a test that makes a LevelDB compaction fail. LevelDB then has a
// harmless race: the waiting caller closes the channel on which the compaction sends its result.
func SkipUnderRace(t *testing.T) {
	if RaceDetector {
		t.Skip("LevelDB closes a channel during a send when a compaction fails")
	}
}

// AwaitSize polls a database's size on disk until it is at most limit. The test fails if that takes too long.
func AwaitSize(t *testing.T, what string, size func() int64, limit int64) {
	t.Helper()
	deadline := time.Now().Add(30 * time.Second)
	for size() > limit {
		if time.Now().After(deadline) {
			t.Fatalf("%s: %d bytes on disk, want at most %d", what, size(), limit)
		}
		time.Sleep(time.Millisecond)
	}
}

// EpochEnds returns the last zxid of each epoch among the entries, newest first, as wal.Log.EpochEnds must.
func EpochEnds(es []schema.Entry) (ends []wire.Zxid) {
	for i, e := range slices.Backward(es) {
		if i == len(es)-1 || e.Zxid.Epoch() != es[i+1].Zxid.Epoch() {
			ends = append(ends, e.Zxid)
		}
	}
	return ends
}
