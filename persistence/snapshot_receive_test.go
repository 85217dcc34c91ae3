package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/bench/tests/servertest"
	"troupe/persistence/durable"
	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/metadata"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

// received is the zxid of the snapshot that these tests receive.
var received = wire.MakeZxid(5, 7)

// chunksOf returns the transfer chunks of a test snapshot with n znodes and one session.
func chunksOf(t testing.TB, n, maxBytes int) [][]byte {
	t.Helper()
	o := Options{Open: faultfs.New(1, nil).Open} // use the default write buffer to avoid compactions: closing during one trips the race detector
	s, err := OpenSnapshot("from", o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var list []disktest.Node
	for i := range n {
		list = append(list, disktest.Node{Path: fmt.Sprintf("/new/%04d", i), Value: fmt.Appendf(nil, "value %d", i)})
	}
	c := &snapshot.Checkpoint{Zxid: received, Digest: 77, Nodes: disktest.Znodes(list...),
		Sessions: []snapshot.SessionValue{{ID: -3, Value: []byte("session")}}}
	if err := s.Commit(c); err != nil {
		t.Fatal(err)
	}
	return exportAll(t, s, maxBytes)
}

func exportAll(t testing.TB, s *snapshot.Snapshot, maxBytes int) (chunks [][]byte) {
	t.Helper()
	e, err := s.Export()
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	for done := false; !done; {
		var chunk []byte
		chunk, done, err = e.NextChunk(maxBytes)
		if err != nil {
			t.Fatal(err)
		}
		chunks = append(chunks, chunk)
	}
	return chunks
}

// oldPair creates the data that a received snapshot will replace: a snapshot at zxid 3, and a log of 8 records.
func oldPair(t testing.TB, dataDir, dataLogDir string, o Options) {
	t.Helper()
	s, l, _, err := Open(dataDir, dataLogDir, o)
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(l.SetAcceptedEpoch(2), l.EnterEpoch(2, "old"),
		s.Commit(&snapshot.Checkpoint{Zxid: 3, Nodes: disktest.Znodes(disktest.Node{Path: "/old", Value: []byte("old")})}))
	for z := wire.Zxid(1); z <= 8; z++ {
		err = errors.Join(err, l.Append([]schema.Entry{{Zxid: z, Data: []byte("old")}}, 3))
	}
	if err = errors.Join(err, s.Close(), l.Close()); err != nil {
		t.Fatal(err)
	}
}

// replace receives a snapshot, and activates it in place of the server's data.
func replace(dataDir, dataLogDir string, o Options, chunks [][]byte) error {
	in, err := ReceiveSnapshot(dataDir, dataLogDir, o, received, 77)
	if err != nil {
		return err
	}
	for _, c := range chunks {
		if err := in.PutChunk(c); err != nil {
			return errors.Join(err, in.Abort())
		}
	}
	if err := in.Finish(6, 5, "new", true); err != nil {
		return errors.Join(err, in.Abort())
	}
	return in.Abort() // Abort after Finish must not remove the received snapshot
}

// whichPair opens the active snapshot and log, checks that they are complete, and reports whether they are the new or
// the old ones. It also passes the open log to the callback.
func whichPair(dataDir, dataLogDir string, o Options, then func(*wal.Log) error) (renewed bool, err error) {
	s, l, _, err := Open(dataDir, dataLogDir, o)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, s.Close(), l.Close()) }()
	nodes, sessions := make(map[string]string), make(map[int64]string)
	applied, digest := s.ZxidAndDigest()
	if err := errors.Join(s.Load(
		func(path string, v []byte) error { nodes[path] = string(v); return nil },
		func(id int64, v []byte) error { sessions[id] = string(v); return nil }),
		l.CheckSnapshotZxid(applied), l.Scan(0, func(schema.Entry) error { return nil })); err != nil {
		return false, err
	}
	a, c := l.Epochs()
	found := fmt.Sprint(applied, digest, len(nodes), nodes["/old"], nodes["/new/0009"], sessions, l.TrimmedZxid(), l.CommittedZxid(),
		a, c, l.ClusterID(), l.IsIntact(), l.RecordCount() >= 8)
	switch found {
	case fmt.Sprint(wire.Zxid(3), 0, 1, "old", "", map[int64]string{}, wire.Zxid(0), wire.Zxid(3), 2, 2, "old", true, true):
	case fmt.Sprint(received, 77, 10, "", "value 9", map[int64]string{-3: "session"}, received, received, 6, 5, "new", true, false):
		renewed = true
	default:
		return false, wrong("found %s, want either the old or the new snapshot and log", found)
	}
	if then != nil {
		err = then(l)
	}
	return renewed, err
}

func TestReceive_ReplacesSnapshotAndLog(t *testing.T) {
	t.Parallel()
	data, logs := t.TempDir(), t.TempDir()
	oldPair(t, data, logs, Options{})
	there := func(want string) {
		t.Helper()
		var names []string
		for _, dir := range []string{data, logs} {
			found, err := durable.OS{}.ReadDir(filepath.Join(dir, metadata.DirName))
			if err != nil {
				t.Fatal(err)
			}
			names = append(names, found...)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("found %s, want %s", got, want)
		}
	}
	chunks := chunksOf(t, 10, 100)
	if len(chunks) < 3 {
		t.Fatalf("got %d chunks, want at least 3", len(chunks))
	}
	in, err := ReceiveSnapshot(data, logs, Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(in.PutChunk(chunks[0]), in.Abort(), in.Abort()); err != nil || in.ReceivedBytes() != int64(len(chunks[0])) {
		t.Fatalf("Abort: %v after %d bytes; want no error after %d", err, in.ReceivedBytes(), len(chunks[0]))
	}
	there("state high-watermark log")
	check := func(want bool) {
		t.Helper()
		if renewed, err := whichPair(data, logs, Options{}, nil); err != nil || renewed != want {
			t.Errorf("new generation active = %v, %v; want it active only after Finish", renewed, err)
		}
	}
	check(false)
	for _, want := range []string{"state.2 log.2", "state.3 log.3"} {
		if err := replace(data, logs, Options{}, chunks); err != nil {
			t.Fatal(err)
		}
		state, log, _ := strings.Cut(want, " ")
		if d, err := LocateActiveDirs(data, logs, Options{}); err != nil ||
			d != (Directories{filepath.Join(data, metadata.DirName, state), filepath.Join(logs, metadata.DirName, log)}) {
			t.Errorf("LocateActiveDirs = %v, %v; want the directories %s and %s", d, err, state, log)
		}
		check(true)
		there("current " + state + " high-watermark " + log)
	}
	s, l, r, err := Open(data, logs, Options{})
	if err != nil || r.Created || l.LastZxid() != 0 || firstOf(l) != 0 {
		t.Fatalf("recovery = %+v, %v; want an existing, empty log", r, err)
	}
	defer s.Close()
	if ends, err := l.LastZxidPerEpoch(0); err != nil || len(ends) != 0 {
		t.Errorf("EpochEnds of an empty log = %v, %v; want none", ends, err)
	}
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: received + 1}}, received)
	l.Close()
	l, _ = mustOpenLog(t, l.Dir(), Options{})
	if es := disktest.Scan(t, l, received+1); len(es) != 1 || l.RecordCount() != 1 {
		t.Errorf("got %d records after the snapshot, want 1", len(es))
	}
}

// stepsOf runs f repeatedly, with a crash at its first disk operation, then at its second, and so on, until f
// completes.
func stepsOf(t *testing.T, prepare, f func(d *faultfs.Disk) error, after func(d *faultfs.Disk, step int)) {
	for step := 1; ; step++ {
		disk := faultfs.New(int64(step), nil)
		if err := prepare(disk); err != nil {
			t.Fatal(err)
		}
		disk.CrashAtNthOp(step)
		err := f(disk)
		if !disk.Crashed() {
			if err != nil || step < 20 {
				t.Fatalf("completed in %d steps, %v; want at least 20 crash points", step, err)
			}
			return
		}
		after(disk, step)
	}
}

// TestReceive_IsAtomicUnderCrashes crashes at each operation while a snapshot is received. The next start
// must find the old generation or the new one, and so must all later starts. Records that are acknowledged
// in between must not be lost.
func TestReceive_IsAtomicUnderCrashes(t *testing.T) {
	t.Parallel()
	chunks := chunksOf(t, 10, 200)
	outcomes := make(map[string]int)
	look := func(d *faultfs.Disk, step int, how string, then func(*wal.Log) error) bool {
		t.Helper()
		renewed, err := whichPair("data", "logs", onDisk(d), then)
		if err != nil {
			t.Fatalf("step %d, %s: %v", step, how, err)
		}
		outcomes[fmt.Sprint(how, " ", renewed)]++
		names, err := d.ReadDir("data/troupe")
		if err != nil || len(slices.DeleteFunc(names, func(n string) bool { return n == currentFile })) != 1 {
			t.Fatalf("step %d, %s: files %v, error %v; want only one generation left", step, how, names, err)
		}
		return renewed
	}
	must := func(d *faultfs.Disk, err error) *faultfs.Disk {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	stepsOf(t,
		func(d *faultfs.Disk) error { oldPair(t, "data", "logs", onDisk(d)); return nil },
		func(d *faultfs.Disk) error { return replace("data", "logs", onDisk(d), chunks) },
		func(d *faultfs.Disk, step int) {
			for range servertest.Rounds(1, 3) {
				look(must(d.AfterPowerLoss()), step, "power loss", nil)
				killed := must(d.KillProcess())
				var last wire.Zxid
				renewed := look(killed, step, "kill", func(l *wal.Log) error {
					last = max(l.LastZxid(), l.TrimmedZxid()) + 1
					return l.Append([]schema.Entry{{Zxid: last}}, 0)
				})
				for range servertest.Rounds(1, 3) {
					again := look(must(killed.AfterPowerLoss()), step, "power loss after a kill", func(l *wal.Log) error {
						if l.LastZxid() != last {
							return wrong("%s was acknowledged, but the log ends at %s", last, l.LastZxid())
						}
						return nil
					})
					if again != renewed {
						t.Fatalf("step %d: a later start uses the other generation", step)
					}
				}
			}
		})
	t.Log(outcomes)
	if len(outcomes) != 6 {
		t.Errorf("the crashes produced the outcomes %v, want 6 different ones", outcomes)
	}
}

// TestReceive_IsAtomicUnderIOErrors is like TestReceive_IsAtomicUnderCrashes, with failing operations instead of
// crashes.
func TestReceive_IsAtomicUnderIOErrors(t *testing.T) {
	disktest.SkipUnderRace(t)
	t.Parallel()
	chunks := chunksOf(t, 10, 200)
	for _, op := range []faultfs.Op{faultfs.Create, faultfs.Write, faultfs.Sync, faultfs.SyncDir, faultfs.SetMeta, faultfs.Remove, faultfs.Rename} {
		failed := 0
		for n := 1; n <= 25; n += servertest.Rounds(2, 1) {
			disk := faultfs.New(int64(n), nil)
			o := onDisk(disk)
			oldPair(t, "data", "logs", o)
			disk.FailNth(op, n, os.ErrDeadlineExceeded)
			err := replace("data", "logs", o, chunks)
			if err != nil {
				failed++
			}
			left, lerr := disk.AfterPowerLoss()
			if lerr != nil {
				t.Fatal(lerr)
			}
			renewed, lerr := whichPair("data", "logs", onDisk(left), nil)
			if lerr != nil || err == nil && !renewed {
				t.Errorf("failing %s %d: receiving = %v, reopening = %v, new snapshot active = %v; "+
					"want a clean reopening, with the new snapshot if receiving succeeded", op, n, err, lerr, renewed)
			}
		}
		if failed == 0 && op != faultfs.Remove {
			t.Errorf("%s: no injected failure was reported, want at least one", op)
		}
	}
}

func TestReceive_RefusesBadChunks(t *testing.T) {
	dir := t.TempDir()
	if _, err := ReceiveSnapshot(dir, "", quick(), received, 77); err == nil {
		t.Error("received a snapshot without an active generation, want an error")
	}
	oldPair(t, dir, "", Options{})
	chunks := chunksOf(t, 10, 150)
	in, err := ReceiveSnapshot(dir, "", Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	refused := func(name string, chunk []byte) {
		t.Helper()
		if err := in.PutChunk(chunk); !errors.Is(err, diskerr.ErrCorrupt) {
			t.Errorf("%s: error = %v, want ErrCorrupt", name, err)
		}
	}
	refused("nothing", nil)
	refused("the second chunk first", chunks[1])
	back := makeChunk(0, false, "n/b", "n/a")
	refused("keys out of order", back)
	if err := in.PutChunk(chunks[0]); err != nil {
		t.Fatal(err)
	}
	refused("the first chunk twice", chunks[0])
	over := makeChunk(1, false, "n/a")
	refused("a key of the chunk before", over)
	if err := in.Finish(1, 1, "", true); err == nil {
		t.Error("Finish without the last chunk succeeded, want an error")
	}
	for _, c := range chunks[1:] {
		if err := in.PutChunk(c); err != nil {
			t.Fatal(err)
		}
	}
	end := makeChunk(uint32(len(chunks)), true)
	refused("a chunk after the last", end)
	if err := in.Abort(); err != nil {
		t.Fatal(err)
	}
	if err := in.Finish(1, 1, "", true); err == nil {
		t.Error("Finish after Abort succeeded, want an error")
	}
	refused("a chunk after Abort", chunks[0])
}

// TestOpen_DeletesPartialSnapshotOnFullDisk checks that Open deletes a partly received snapshot to free space on a full
// disk.
func TestOpen_DeletesPartialSnapshotOnFullDisk(t *testing.T) {
	disk := faultfs.New(1, nil)
	o := onDisk(disk)
	oldPair(t, "data", "logs", o)
	in, err := ReceiveSnapshot("data", "logs", o, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	chunks := chunksOf(t, 10000, 16<<10)
	for _, chunk := range chunks[:len(chunks)-1] {
		if err := in.PutChunk(chunk); err != nil {
			t.Fatal(err)
		}
	}
	left, err := disk.KillProcess()
	if err != nil {
		t.Fatal(err)
	}
	left.SetQuota(left.UsedBytes())
	if renewed, err := whichPair("data", "logs", onDisk(left), nil); renewed || err != nil {
		t.Errorf("received snapshot active = %v, error %v; want false and nil", renewed, err)
	}
}

// TestOpen_RefusesSnapshotWithoutLog checks that a snapshot without its log is refused, since the log's disk may not be
// mounted. A first start creates the log before the snapshot.
func TestOpen_RefusesSnapshotWithoutLog(t *testing.T) {
	data, logs := t.TempDir(), t.TempDir()
	s, l, _, err := Open(data, logs, Options{})
	if err != nil {
		t.Fatal(err)
	}
	disktest.MustAppend(t, l, []schema.Entry{{Zxid: 1}}, 1)
	if err := errors.Join(s.Close(), l.Close(), os.RemoveAll(filepath.Join(logs, metadata.DirName))); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if _, _, _, err := Open(data, logs, Options{}); !errors.Is(err, diskerr.ErrDamaged) || !strings.Contains(err.Error(), logs) {
			t.Fatalf("got %v; want an ErrDamaged that names the log directory", err)
		}
	}
	state := filepath.Join(data, metadata.DirName, stateName)
	if _, _, _, err := Open(data, logs, Options{}); !errors.Is(err, diskerr.ErrUnmounted) || !strings.Contains(err.Error(), "dataLogDir "+logs) {
		t.Errorf("got %v, want ErrUnmounted for dataLogDir", err)
	}
	if err := os.RemoveAll(state); err != nil {
		t.Fatal(err)
	}
	startsAnew(t, data, logs)
}

// TestOpen_FullDiskAtFirstStartLeavesNoDamage checks that a first start on a full disk leaves no files that a later
// start reports as damage.
func TestOpen_FullDiskAtFirstStartLeavesNoDamage(t *testing.T) {
	data, logs := t.TempDir(), t.TempDir()
	o := Options{Open: func(dir string) (storage.Storage, error) {
		if strings.HasPrefix(dir, logs) {
			return nil, &fs.PathError{Op: "mkdir", Path: dir, Err: syscall.ENOSPC}
		}
		return OpenFiles(dir)
	}}
	if _, _, _, err := Open(data, logs, o); !errors.Is(err, diskerr.ErrDiskFull) {
		t.Fatal(err)
	}
	startsAnew(t, data, logs)
}

func startsAnew(t *testing.T, data, logs string) {
	t.Helper()
	s, l, r, err := Open(data, logs, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Close(), l.Close()); err != nil || !r.Created {
		t.Errorf("recovery = %+v, %v; want a newly created log", r, err)
	}
}

// Open deletes inactive snapshot and log directories only when it is certain which ones are active.
func TestOpen_DeletesNothingIfUnclearWhichSnapshotIsActive(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		edit func(data, logs string) error
		want error
	}{
		"state lost":   {func(data, logs string) error { return os.RemoveAll(data + "/troupe/state.2") }, diskerr.ErrDamaged},
		"log lost":     {func(data, logs string) error { return os.RemoveAll(logs + "/troupe/log.2") }, diskerr.ErrDamaged},
		"dataDir lost": {func(data, logs string) error { return os.RemoveAll(data + "/troupe") }, diskerr.ErrDamaged},
		"current lost": {func(data, logs string) error { return os.Remove(data + "/troupe/current") }, diskerr.ErrDamaged},
		"current torn": {func(data, logs string) error { return os.Truncate(data+"/troupe/current", 40) }, diskerr.ErrDamaged},
		"both lost": {func(data, logs string) error {
			return errors.Join(os.RemoveAll(data+"/troupe"), os.RemoveAll(logs+"/troupe"))
		}, nil},
		"a copy beside":     {func(data, logs string) error { return os.Mkdir(data+"/troupe/state.2.bak", 0o755) }, nil},
		"a leftover beside": {func(data, logs string) error { return os.Mkdir(logs+"/troupe/log.9", 0o755) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			data, logs := t.TempDir(), t.TempDir()
			oldPair(t, data, logs, quick())
			if err := replace(data, logs, quick(), chunksOf(t, 10, 1000)); err != nil {
				t.Fatal(err)
			}
			if _, err := whichPair(data, logs, quick(), nil); err != nil {
				t.Fatal(err)
			}
			if err := c.edit(data, logs); err != nil {
				t.Fatal(err)
			}
			s, l, _, err := Open(data, logs, quick())
			if err == nil {
				defer s.Close()
				defer l.Close()
			}
			if !errors.Is(err, c.want) || (err != nil) != (c.want != nil) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			_, bak := os.Stat(data + "/troupe/state.2.bak")
			_, left := os.Stat(logs + "/troupe/log.9")
			if (bak == nil) != (name == "a copy beside") || left == nil {
				t.Errorf("a foreign directory was removed, or an unused log was not: %v, %v", bak, left)
			}
		})
	}
}
