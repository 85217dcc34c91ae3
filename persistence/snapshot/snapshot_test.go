package snapshot

import (
	"errors"
	"fmt"
	"maps"
	"math/rand"
	"path"
	"runtime"
	"sync"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

func mustOpenState(t *testing.T, dir string, o ldb.Options) *Snapshot {
	t.Helper()
	s, err := Open(dir, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if disktest.RaceDetector {
			compacted(s)
		}
		s.Close()
	})
	return s
}

// TestSnapshot_ManifestReplacementLosesNoCheckpoint checks that a long manifest is replaced without losing a
// checkpoint. LevelDB would lose the last one if it replaced the manifest by itself.
func TestSnapshot_ManifestReplacementLosesNoCheckpoint(t *testing.T) {
	t.Parallel()
	o := ldb.Options{Open: faultfs.New(1, nil).Open, ManifestBytes: 4 << 10, WriteBuffer: disktest.SmallWriteBuffer}
	s := mustOpenState(t, "state", o)
	want := make(map[string]string)
	for z := wire.Zxid(1); z < 300; z++ {
		path := fmt.Sprintf("/%d", z%10)
		want[path] = fmt.Sprint(z)
		mustCommit(t, s, &Checkpoint{Zxid: z, Nodes: disktest.Znodes(disktest.Node{Path: path, Value: []byte(want[path])})})
		if z%7 != 0 {
			continue
		}
		if n := s.db.Disk.ManifestSize(); n > 2*o.ManifestBytes {
			t.Fatalf("manifest has %d bytes, want at most %d", n, 2*o.ManifestBytes)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = mustOpenState(t, "state", o)
		if got, _, _ := disktest.Load(t, s); !maps.Equal(got, want) || s.zxid != z {
			t.Fatalf("after checkpoint %s: zxid = %s, nodes = %v; want %v", z, s.zxid, got, want)
		}
	}
}

func mustCommit(t *testing.T, s *Snapshot, c *Checkpoint) {
	t.Helper()
	if err := s.Commit(c); err != nil {
		t.Fatal(err)
	}
}

func TestSnapshot_KeepsCommittedCheckpoints(t *testing.T) {
	disktest.OnEachDisk(t, func(t *testing.T, dir string, o ldb.Options) {
		s := mustOpenState(t, dir, o)
		if z, d := s.ZxidAndDigest(); z != 0 || d != 0 {
			t.Fatalf("new snapshot: zxid = %s, digest = %x; want 0, 0", z, d)
		}
		mustCommit(t, s, &Checkpoint{
			Zxid: wire.MakeZxid(1, 7), Digest: 1 << 63,
			Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: []byte{}}, disktest.Node{Path: "/a", Value: []byte("A")},
				disktest.Node{Path: "/a/b", Value: []byte("B")}, disktest.Node{Path: "/c", Value: []byte("C")}),
			Sessions: []SessionValue{{-1, []byte("minus")}, {1 << 60, []byte("plus")}, {5, []byte("five")}},
		})
		mustCommit(t, s, &Checkpoint{
			Zxid: wire.MakeZxid(1, 9), Digest: 42,
			Nodes: disktest.Znodes(disktest.Node{Path: "/a/b", Value: nil}, disktest.Node{Path: "/c", Value: []byte("CC")},
				disktest.Node{Path: "/none", Value: nil}),
			Sessions: []SessionValue{{5, nil}, {6, []byte{}}},
		})
		if err := s.Commit(&Checkpoint{Zxid: wire.MakeZxid(1, 8)}); err == nil {
			t.Error("committed a checkpoint older than the snapshot, want an error")
		}
		for range 2 {
			nodes, sessions, _ := disktest.Load(t, s)
			if want := map[string]string{"/": "", "/a": "A", "/c": "CC"}; !maps.Equal(nodes, want) {
				t.Errorf("nodes = %q, want those of the checkpoints", nodes)
			}
			if want := map[int64]string{-1: "minus", 1 << 60: "plus", 6: ""}; !maps.Equal(sessions, want) {
				t.Errorf("sessions = %v, want those of the checkpoints", sessions)
			}
			if z, d := s.ZxidAndDigest(); z != wire.MakeZxid(1, 9) || d != 42 {
				t.Errorf("applied zxid = %s, digest = %x; want 0x100000009, 2a", z, d)
			}
			s.Close()
			s = mustOpenState(t, dir, o)
		}
	})
}

func TestSnapshot_LoadsParentsFirst(t *testing.T) {
	s := mustOpenState(t, "state", ldb.Options{Open: faultfs.New(1, nil).Open})
	rnd := rand.New(rand.NewSource(1))
	known := []string{"/"}
	list := []disktest.Node{{Path: "/", Value: []byte{}}}
	seen := map[string]bool{"/": true}
	for range 5000 {
		name := []string{"a", "a-", "a.", "a0", "\x01", "\u00fc", "\U0010ffff", "-", "~", " "}[rnd.Intn(10)]
		p := path.Join(known[rnd.Intn(len(known))], name+fmt.Sprint(rnd.Intn(3)))
		if !seen[p] {
			seen[p] = true
			known = append(known, p)
			list = append(list, disktest.Node{Path: p, Value: []byte{}})
		}
	}
	mustCommit(t, s, &Checkpoint{Zxid: 1, Nodes: disktest.Znodes(list...)})
	_, _, paths := disktest.Load(t, s)
	loaded := map[string]bool{"/": true}
	for _, p := range paths {
		if !loaded[path.Dir(p)] {
			t.Fatalf("%q comes before its parent", p)
		}
		loaded[p] = true
	}
	if len(paths) != len(known) {
		t.Fatalf("loaded %d paths, want %d", len(paths), len(known))
	}
}

func TestSnapshot_LoadStopsAtCallbackError(t *testing.T) {
	s := mustOpenState(t, t.TempDir(), ldb.Options{})
	mustCommit(t, s, &Checkpoint{Zxid: 1, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: []byte{}}, disktest.Node{Path: "/a", Value: []byte{}})})
	stop := errors.New("stop")
	calls := 0
	err := s.Load(func(string, []byte) error { calls++; return stop }, nil)
	if !errors.Is(err, stop) || calls != 1 {
		t.Errorf("got %v after %d calls; want the callback's error after 1 call", err, calls)
	}
	s.Close()
	if err := s.Commit(&Checkpoint{Zxid: 2}); !errors.Is(err, diskerr.ErrClosed) {
		t.Errorf("commit after close: %v; want ErrClosed", err)
	}
	if err := s.Load(nil, nil); !errors.Is(err, diskerr.ErrClosed) {
		t.Errorf("load after close: %v; want ErrClosed", err)
	}
}

func overwrite(t *testing.T, s *Snapshot, rnd *rand.Rand, many, perCheckpoint int) {
	t.Helper()
	for i := 0; i < many; i += perCheckpoint {
		var list []disktest.Node
		for j := range perCheckpoint {
			value := make([]byte, 1024)
			rnd.Read(value)
			list = append(list, disktest.Node{Path: fmt.Sprintf("/node/%08d", i+j), Value: value})
		}
		mustCommit(t, s, &Checkpoint{Zxid: s.zxid + 1, LiveBytes: int64(many * (1024 + 15)), Nodes: disktest.Znodes(list...)})
	}
}

func TestSnapshot_CompactionFreesDiskSpace(t *testing.T) {
	t.Parallel()
	disk := faultfs.New(1, nil)
	o := ldb.Options{Open: disk.Open, WriteBuffer: writeBuffer / 4}
	many := 5000
	if disktest.RaceDetector || !servertest.LongTestsEnabled() { // use fewer znodes under the race detector and in short test runs
		many /= 5
		o.WriteBuffer /= 4
	}
	live := int64(many * (1024 + 15))
	s := mustOpenState(t, "state", o)
	rnd := rand.New(rand.NewSource(1))
	overwrite(t, s, rnd, many, many/20)
	peak := int64(0)
	for range 10 {
		overwrite(t, s, rnd, many, many/20)
		peak = max(peak, s.Size())
	}
	t.Logf("live %d, at most %d after an overwriting, %d after all", live, peak, s.Size())
	if peak > 4*live {
		t.Errorf("%d bytes on disk for %d live bytes, want at most 4 times as many", peak, live)
	}
	disktest.AwaitSize(t, "overwritten", s.Size, 2*live)
	if disktest.RaceDetector {
		compacted(s)
	}
	s.Close()
	if s.Size() != disk.UsedBytes() {
		t.Errorf("Size = %d, want the %d bytes on disk", s.Size(), disk.UsedBytes())
	}

	s = mustOpenState(t, "state", o)
	if got, _, _ := disktest.Load(t, s); len(got) != many {
		t.Fatalf("loaded %d nodes, want %d", len(got), many)
	}
	for i := 0; i < many; i += many / 4 {
		var list []disktest.Node
		for j := range many / 4 {
			list = append(list, disktest.Node{Path: fmt.Sprintf("/node/%08d", i+j)})
		}
		left := live - int64((i+many/4)*(1024+15))
		mustCommit(t, s, &Checkpoint{Zxid: s.zxid + 1, LiveBytes: left, Nodes: disktest.Znodes(list...)})
	}
	disktest.AwaitSize(t, "deleted", s.Size, live*3/4)
}

func TestSnapshot_CompactsOverwrittenLargeValuesRarely(t *testing.T) {
	t.Parallel()
	s := mustOpenState(t, "state", ldb.Options{Open: faultfs.New(1, nil).Open, WriteBuffer: 64 << 10})
	defer s.Close()
	const live = 400 << 10
	value := make([]byte, live)
	rand.New(rand.NewSource(1)).Read(value)
	write := func(value []byte) int64 {
		mustCommit(t, s, &Checkpoint{Zxid: s.zxid + 1, LiveBytes: int64(len(value)), Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: value})})
		compacted(s)
		return s.db.TableBytes()
	}
	for i, want := range []int64{1, 2, 3, 4, 1, 2, 3, 4, 1, 2} {
		if copies := write(value) / live; copies != want {
			t.Errorf("checkpoint %d: the tables hold %d copies of the value, want %d", i, copies, want)
		}
	}
	if size := write(nil); size >= live {
		t.Errorf("the tables have %d bytes after the value was deleted", size)
	}
}

func TestSnapshot_KeepsOverwrittenLargeValuesOnlyWhileTheDiskHasRoom(t *testing.T) {
	t.Parallel()
	var free int64
	var freeErr error
	s := mustOpenState(t, "state", ldb.Options{Open: faultfs.New(1, nil).Open, WriteBuffer: 64 << 10,
		FreeBytes: func(string) (int64, error) { return free, freeErr }})
	defer s.Close()
	const live = 400 << 10
	value := make([]byte, live)
	rand.New(rand.NewSource(1)).Read(value)
	for _, step := range []struct {
		name       string
		free       int64
		err        error
		wantCopies []int64 // after each checkpoint
	}{
		{name: "a small disk", free: 256 << 20, wantCopies: []int64{1, 1, 1}},
		{name: "a large disk", free: 1 << 30, wantCopies: []int64{2, 3}},
		{name: "another program has filled the disk", free: 100 << 20, wantCopies: []int64{1, 1}},
		{name: "room for the log and a compaction only", free: reservedBytes + live, wantCopies: []int64{1, 1}},
		{name: "room for one more copy", free: reservedBytes + 2*live, wantCopies: []int64{2, 1, 2, 1}},
		{name: "unknown free space", free: 1 << 30, err: errors.New("statfs failed"), wantCopies: []int64{1, 1}},
	} {
		free, freeErr = step.free, step.err
		for i, want := range step.wantCopies {
			mustCommit(t, s, &Checkpoint{Zxid: s.zxid + 1, LiveBytes: live, Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: value})})
			compacted(s)
			if copies := s.db.TableBytes() / live; copies != want {
				t.Errorf("%s, checkpoint %d: the tables hold %d copies of the value, want %d", step.name, i, copies, want)
			}
		}
	}
}

func TestSnapshot_CancelWaitsUnblocksCommitWaitingForCompaction(t *testing.T) {
	disk := faultfs.New(1, nil)
	s := mustOpenState(t, "state", ldb.Options{Open: disk.Open})
	defer s.Close()
	s.garbage.running, s.garbage.tableBytesPerLiveByte = make(chan struct{}), -1 // simulate an endless compaction and much garbage
	defer func() { s.garbage.running = nil }()
	done := make(chan error)
	go func() { done <- s.Commit(&Checkpoint{Zxid: 1, LiveBytes: 1 << 30}) }()
	select {
	case err := <-done:
		t.Fatalf("Commit did not wait for the compaction: %v", err)
	case <-time.After(20 * time.Millisecond):
	}
	s.CancelCompactionWaits()
	select {
	case err := <-done:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(20 * time.Second):
		t.Fatal("Commit still waits after CancelCompactionWaits")
	}
}

// compacted waits until no compaction runs. If Close interrupts one, LevelDB sends the result on a closed channel and
// recovers. That is harmless, but the race detector reports it.
func compacted(s *Snapshot) {
	s.garbage.mu.Lock()
	running := s.garbage.running
	s.garbage.mu.Unlock()
	if running != nil {
		<-running
	}
}

func TestFill_StoresNoDeletedEntries(t *testing.T) {
	o := ldb.Options{Open: faultfs.New(1, nil).Open}
	s := mustOpenState(t, "state", o)
	c := &Checkpoint{Zxid: 1, Sessions: []SessionValue{{1, nil}},
		Nodes: disktest.Znodes(disktest.Node{Path: "/deleted"}, disktest.Node{Path: "/kept", Value: []byte("x")})}
	if err := errors.Join(s.Fill(c), s.Close()); err != nil {
		t.Fatal(err)
	}
	nodes, sessions, _ := disktest.Load(t, mustOpenState(t, "state", o))
	if !maps.Equal(nodes, map[string]string{"/kept": "x"}) || len(sessions) > 0 {
		t.Errorf("znodes = %v, sessions = %v; want only /kept", nodes, sessions)
	}
}

// A restarted server limits its pinned log by the size of the data before it has written a checkpoint.
func TestSnapshot_LoadMeasuresTheData(t *testing.T) {
	dir := t.TempDir()
	s := mustOpenState(t, dir, ldb.Options{})
	mustCommit(t, s, &Checkpoint{Zxid: 1, Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: make([]byte, 5000)}),
		Sessions: []SessionValue{{5, make([]byte, 1000)}}})
	s.Close()
	s = mustOpenState(t, dir, ldb.Options{})
	disktest.Load(t, s)
	if got := s.LiveBytes(); got < 6000 || got > 6020 {
		t.Errorf("LiveBytes = %d, want the 6,000 bytes of the values, and their keys", got)
	}
}

func TestSnapshot_CloseInterruptsLoad(t *testing.T) {
	s := mustOpenState(t, t.TempDir(), ldb.Options{})
	var list []disktest.Node
	for i := range 4 * closedEvery {
		list = append(list, disktest.Node{Path: fmt.Sprintf("/%04d", i), Value: []byte{}})
	}
	mustCommit(t, s, &Checkpoint{Zxid: 1, Nodes: disktest.Znodes(list...)})
	closed := make(chan error, 1)
	beginClosing := sync.OnceFunc(func() {
		go func() { closed <- s.Close() }()
		for !s.db.IsClosed() {
			runtime.Gosched()
		}
	})
	if err := s.Load(func(string, []byte) error { beginClosing(); return nil }, nil); !errors.Is(err, diskerr.ErrClosed) {
		t.Errorf("Load: %v, want ErrClosed", err)
	}
	beginClosing()
	if err := <-closed; err != nil {
		t.Error(err)
	}
}
