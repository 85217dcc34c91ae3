package zookeeper

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestLoad_FuzzySnapshotPlusLogsReproducesTree loads snapshots that were written while clients changed the tree. With
// the logs replayed, the tree must be the server's.
func TestLoad_FuzzySnapshotPlusLogsReproducesTree(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		a := newApache(t, seed, seed%5 == 0)
		for range 1 + a.rand.IntN(60) {
			a.step()
		}
		a.snapshot(a.rand.IntN(4))
		for range a.rand.IntN(3) {
			a.restart(a.rand.IntN(2) == 0)
			for range a.rand.IntN(30) {
				a.step()
			}
		}
		tree, l, err := a.load()
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if l.Zxid != a.last && l.Zxid.Epoch() == a.last.Epoch() || l.DigestMismatch.Zxid != 0 || len(l.PathsWithoutACL) > 0 || l.RemovedEphemerals > 0 {
			t.Errorf("seed %d: Load = %+v; want zxid %v, and no digest mismatch, missing ACL or removed ephemeral", seed, l, a.last)
		}
		sameTree(t, tree, a.tree, a.old)
		if t.Failed() {
			t.Fatalf("seed %d: the loaded tree differs from the model", seed)
		}
	}
}

// files returns the paths of the logs or snapshots, oldest first.
func (a *apache) files(kind string) []string {
	a.Helper()
	f, err := FindFiles(filepath.Dir(a.dir), "")
	require.NoError(a, err)
	list := f.logs
	if kind == "snapshot" {
		list = slices.Clone(f.snapshots)
		slices.Reverse(list)
	}
	var names []string
	for _, one := range list {
		names = append(names, one.path)
	}
	return names
}

// refused checks that loading fails with an error that names the file and a remedy, and contains each of the given
// strings.
func (a *apache) refused(file string, says ...string) {
	a.Helper()
	_, _, err := a.load()
	var t *FileError
	if !errors.Is(err, ErrCannotImport) || !errors.As(err, &t) || t.File != file || t.Remedy == "" {
		a.Fatalf("%v; it should be about %s", err, file)
	}
	for _, text := range says {
		if !strings.Contains(err.Error(), text) {
			a.Errorf("%q does not say %q", err, text)
		}
	}
}

func (a *apache) steps(n int) {
	for range n {
		a.step()
	}
}

// TestLoad_IgnoresTornLastTransaction cuts a log at each byte of its last transaction, and adds zeros after it. That
// transaction is ignored, since no client was told that it succeeded.
func TestLoad_IgnoresTornLastTransaction(t *testing.T) {
	t.Parallel()
	a := newApache(t, 1, false)
	a.steps(30)
	a.snapshot(0)
	a.steps(10)
	log := a.files("log")[0]
	whole, err := os.ReadFile(log)
	require.NoError(a, err)
	before := a.last
	for a.last == before {
		a.step()
	}
	longer, err := os.ReadFile(log)
	require.NoError(a, err)
	for n := len(whole); n < len(longer); n++ {
		for _, zeros := range []int{0, 100, 300 << 10} {
			require.NoError(a, os.WriteFile(log, append(longer[:n:n], make([]byte, zeros)...), 0o600))
			tree, l, err := a.load()
			if err != nil || l.Zxid != a.last-1 || digestOf(tree) != a.digests[l.Zxid] || l.DigestMismatch.Zxid != 0 {
				t.Fatalf("log cut at byte %d of %d, with %d zeros: Load = %+v, %v; want the tree before the last transaction", n, len(longer), zeros, l, err)
			}
			if torn := strings.Trim(string(longer[len(whole):n]), "\x00") != ""; torn != (l.TornLog == log) || torn && l.TornLogOffset != int64(len(whole)) {
				t.Errorf("log truncated to %d of %d bytes: torn log %q at %d; want torn = %t, at %d",
					n, len(longer), l.TornLog, l.TornLogOffset, torn, len(whole))
			}
		}
	}
}

// TestLoad_IgnoresTornLogHeader truncates a log within its header, as happens when a server is killed while it starts a
// new log.
func TestLoad_IgnoresTornLogHeader(t *testing.T) {
	a := newApache(t, 1, false)
	a.steps(30)
	a.snapshot(0)
	a.restart(false)
	last := a.last
	log := filepath.Join(a.dir, fmt.Sprintf("log.%x", uint64(last+1)))
	for n := range logHeaderBytes + 1 {
		require.NoError(a, os.WriteFile(log, []byte(logMagic + "\x00\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x00")[:n], 0o600))
		_, l, err := a.load()
		if err != nil || l.Zxid != last {
			t.Fatalf("log header of %d bytes: Load = %+v, %v; want zxid %v", n, l, err, last)
		}
		if torn := 0 < n && n < logHeaderBytes; torn != (l.TornLog == log) || l.TornLogOffset != 0 {
			t.Errorf("log header of %d bytes: torn log %q at %d; want torn = %t, at 0", n, l.TornLog, l.TornLogOffset, torn)
		}
	}
}

// TestLoad_DetectsCorruptLog changes single bytes of a log. Either loading fails, or only the last transaction is
// missing, because it looks like one that was not written completely.
func TestLoad_DetectsCorruptLog(t *testing.T) {
	t.Parallel()
	a := newApache(t, 2, false)
	a.steps(20)
	a.snapshot(0)
	a.steps(8)
	log := a.files("log")[0]
	whole, err := os.ReadFile(log)
	require.NoError(a, err)
	refused := 0
	tried := 0
	for i := 0; i < len(whole); i += 1 + i%3 {
		tried++
		b := []byte(string(whole))
		b[i] ^= 1 << (i % 8)
		require.NoError(a, os.WriteFile(log, b, 0o600))
		tree, l, err := a.load()
		switch {
		case errors.Is(err, ErrCannotImport) && strings.Contains(err.Error(), log):
			refused++
		case err != nil || l.Zxid < a.last-1 || digestOf(tree) != a.digests[l.Zxid]:
			t.Errorf("byte %d of %d damaged: Load = %+v, %v; want at most the last transaction lost", i, len(whole), l, err)
		}
	}
	if refused < tried*3/4 {
		t.Errorf("changes of %d of %d bytes were not noticed", tried-refused, tried)
	}
	require.NoError(a, os.WriteFile(log, append(whole[:len(whole)/2:len(whole)/2], make([]byte, 512)...), 0o600))
	if _, l, err := a.load(); err != nil || l.TornLog != log { // a log that is cut short like this results from a full disk, and must load
		t.Errorf("Load = %+v, %v; want %s reported as torn", l, err, log)
	}
	sector := append(make([]byte, 0, len(whole)), whole...)
	clear(sector[len(whole)/2 : len(whole)/2+64])
	require.NoError(a, os.WriteFile(log, sector, 0o600))
	a.refused(log, "offset", "truncate -s")
}

// The test first removes a log between two others, and then also the log before it. Loading must fail both times.
func TestLoad_RefusesMissingLog(t *testing.T) {
	a := newApache(t, 3, false)
	a.steps(10)
	a.snapshot(0)
	for range 3 {
		a.restart(false)
		a.steps(10)
	}
	logs := a.files("log")
	require.NoError(a, os.Rename(logs[2], logs[2]+".away"))
	if n := len(a.files("log")); n != len(logs) { // a file whose name has an extra suffix still counts as a log
		t.Fatalf("got %d logs, want %d", n, len(logs))
	}
	require.NoError(a, os.Remove(logs[2]+".away"))
	a.refused(logs[3], logs[1], "missing")
	require.NoError(a, os.Remove(logs[1]))
	a.refused(logs[3], "missing")
}

// TestLoad_FallsBackToOlderSnapshot damages the newest snapshot. The one before it is loaded instead, and the logs
// bring the tree to the same state.
func TestLoad_FallsBackToOlderSnapshot(t *testing.T) {
	t.Parallel()
	a := newApache(t, 4, false)
	a.steps(20)
	a.snapshot(0)
	a.steps(20)
	newest := a.snapshot(0)
	a.steps(5)
	whole, err := os.ReadFile(newest)
	require.NoError(a, err)
	for n := 0; n < len(whole); n += 1 + n/20 {
		require.NoError(a, os.WriteFile(newest, whole[:n], 0o600))
		tree, l, err := a.load()
		if err != nil || l.Snapshot == newest && n < len(whole)-60 || l.DigestMismatch.Zxid != 0 {
			t.Fatalf("snapshot cut to %d of %d bytes: Load = %+v, %v; want a fallback to the earlier snapshot", n, len(whole), l, err)
		}
		sameTree(t, tree, a.tree, false)
	}
	for i := 0; i < len(whole); i += 31 {
		b := []byte(string(whole))
		b[i] ^= 0x10
		require.NoError(a, os.WriteFile(newest, b, 0o600))
		if tree, l, err := a.load(); err != nil || digestOf(tree) != a.digest() {
			t.Fatalf("snapshot corrupt at byte %d: Load = %+v, %v; want the server's tree", i, l, err)
		}
	}
	require.NoError(a, os.Remove(a.files("snapshot")[0]))
	require.NoError(a, os.WriteFile(newest, nil, 0o600))
	a.refused(newest, "snapshot is incomplete", "backup")
}

// TestLoad_ReadsCompressedSnapshots reads snapshots in both forms that snapshot.compression.method can choose.
func TestLoad_ReadsCompressedSnapshots(t *testing.T) {
	for _, kind := range []string{".gz", ".snappy"} {
		a := newApache(t, 5, false)
		a.steps(300)
		name := a.snapshot(2)
		b, err := os.ReadFile(name)
		require.NoError(a, err)
		f, err := os.Create(name + kind)
		require.NoError(a, err)
		if kind == ".gz" {
			w := gzip.NewWriter(f)
			_, err = w.Write(b)
			require.NoError(a, errors.Join(err, w.Close()))
		} else {
			require.NoError(a, pack(f, b))
		}
		require.NoError(a, errors.Join(f.Close(), os.Remove(name)))
		tree, l, err := a.load()
		if err != nil || l.Snapshot != name+kind {
			t.Fatalf("Load = %+v, %v; want the snapshot %s", l, err, name+kind)
		}
		sameTree(t, tree, a.tree, false)
		require.NoError(a, os.Truncate(name+kind, 300))
		a.refused(name + kind)
	}
}

// ZooKeeper 3.4 has only logs until it writes its first snapshot. They must load, unless the first log is missing.
func TestLoad_ReplaysLogsWithoutSnapshot(t *testing.T) {
	a := newApache(t, 6, true)
	a.restart(true)
	a.steps(30)
	a.restart(true)
	a.steps(30)
	tree, l, err := a.load()
	if err != nil || l.Snapshot != "" || l.Transactions == 0 {
		t.Fatalf("Load = %+v, %v; want transactions replayed without a snapshot", l, err)
	}
	sameTree(t, tree, a.tree, true)
	logs := a.files("log")
	require.NoError(a, os.Remove(logs[0]))
	a.refused(logs[1], "missing", "there is no snapshot")

	a = newApache(t, 6, true)
	a.steps(30)
	a.restart(false)
	a.steps(30)
	logs = a.files("log")
	require.NoError(a, os.Remove(logs[0]))
	a.refused(logs[1], "missing", "there is no snapshot")
}

// Snapshots without any log are refused, since dataLogDir is probably not set. A single snapshot is accepted, because
// it may be a deliberate copy.
func TestLoad_RefusesSnapshotsWithoutLogs(t *testing.T) {
	a := newApache(t, 7, false)
	a.snapshot(0)
	a.steps(30)
	other := filepath.Join(t.TempDir(), "logs")
	log := a.files("log")[0]
	require.NoError(a, errors.Join(os.MkdirAll(filepath.Join(other, versionDir), 0o755), os.Rename(log, filepath.Join(other, versionDir, filepath.Base(log)))))
	a.refused(a.dir, "dataLogDir")
	f, err := FindFiles(filepath.Dir(a.dir), other)
	require.NoError(a, err)
	tree := newPlainTree()
	if _, err := f.Load(func() Tree { return tree }, func(Progress) {}); err != nil {
		t.Fatal(err)
	}
	sameTree(t, tree, a.tree, false)
	require.NoError(a, os.Remove(a.files("snapshot")[0]))
	a.snapshot(0)
	tree, l, err := a.load()
	if err != nil || !l.NoLog {
		t.Fatalf("Load = %+v, %v; want NoLog", l, err)
	}
	sameTree(t, tree, a.tree, false)
}

// TestLoad_RefusesFilesOfRunningServer changes the files while they are loaded, as a running ZooKeeper server would.
func TestLoad_RefusesFilesOfRunningServer(t *testing.T) {
	for _, change := range []func(a *apache){func(a *apache) { a.steps(3) }, func(a *apache) { a.last++; a.snapshot(0) }} {
		a := newApache(t, 8, false)
		a.steps(30)
		a.snapshot(0)
		a.steps(3)
		for _, name := range append(a.files("log"), a.files("snapshot")...) {
			require.NoError(a, os.Chtimes(name, time.Time{}, time.Now().Add(-time.Minute)))
		}
		f, err := FindFiles(filepath.Dir(a.dir), "")
		require.NoError(a, err)
		_, err = f.Load(func() Tree { change(a); return newPlainTree() }, func(Progress) {})
		if !errors.Is(err, ErrCannotImport) || !strings.Contains(err.Error(), "is still running") {
			t.Errorf("got %v; want an ErrCannotImport that mentions 'is still running'", err)
		}
	}
}

// TestLoad_ReadsFilesInUseAsFarAsTheyAreWritten writes each possible rest of a log after its reader has buffered zeros there.
func TestLoad_ReadsFilesInUseAsFarAsTheyAreWritten(t *testing.T) {
	a := newApache(t, 8, false)
	a.steps(6)
	path := a.files("log")[0]
	whole, err := os.ReadFile(path)
	require.NoError(a, err)
	whole = bytes.TrimRight(whole, "\x00")
	for written := logHeaderBytes; written < len(whole); written += 7 {
		require.NoError(a, os.WriteFile(path, append(whole[:written:written], make([]byte, len(whole))...), 0o600))
		in, err := openLog(path)
		require.NoError(a, err)
		require.NoError(a, os.WriteFile(path, append(slices.Clip(whole), make([]byte, len(whole))...), 0o600))
		for txn := new(Txn); txn != nil; {
			txn, err = in.next()
		}
		in.close()
		if err != nil && !errors.Is(err, ErrChanged) {
			t.Fatalf("with %d bytes written: got %v, want no damage", written, err)
		}
	}

	b := newApache(t, 9, false)
	b.steps(30)
	f, err := FindFiles(filepath.Dir(b.dir), "")
	require.NoError(b, err)
	f.AreInUse = true
	before := b.last
	found, err := f.Load(func() Tree { b.steps(3); b.snapshot(0); return newPlainTree() }, func(Progress) {})
	if err != nil || found.Zxid < before {
		t.Errorf("Load = %+v, %v; want at least the zxid %v", found, err, before)
	}
}

func TestFind_ListsFilesAndEpochs(t *testing.T) {
	dir := t.TempDir()
	if f, err := FindFiles(dir, ""); f != nil || err != nil {
		t.Errorf("got %+v, %v; want no files and no error", f, err)
	}
	a := newApache(t, 9, false)
	a.steps(20)
	base := filepath.Dir(a.dir)
	require.NoError(a, os.WriteFile(filepath.Join(a.dir, "acceptedEpoch"), []byte("7\n"), 0o600))
	require.NoError(a, os.WriteFile(filepath.Join(a.dir, "currentEpoch"), []byte("6"), 0o600))
	f, err := FindFiles(base, base+"/.")
	if err != nil || f.AcceptedEpoch != 7 || f.CurrentEpoch != 6 || len(f.logs) != 1 {
		t.Errorf("FindFiles = %+v, %v; want accepted epoch 7, current epoch 6 and one log", f, err)
	}
	if later, err := f.LogStartingAfter(a.last); later != "" || err != nil {
		t.Errorf("got %q, %v; want no later log and no error", later, err)
	}
	last := a.last
	a.restart(false)
	a.steps(10)
	f, err = FindFiles(base, "")
	require.NoError(a, err)
	if later, err := f.LogStartingAfter(last); later != a.files("log")[1] || err != nil {
		t.Errorf("LogStartingAfter = %q, %v; want the second log", later, err)
	}
	require.NoError(a, os.WriteFile(filepath.Join(a.dir, "currentEpoch"), nil, 0o600))
	if _, err = FindFiles(base, ""); !errors.Is(err, ErrCannotImport) || !strings.Contains(err.Error(), "currentEpoch") {
		t.Errorf("got %v; want an ErrCannotImport that mentions 'currentEpoch'", err)
	}
	require.NoError(a, os.Remove(filepath.Join(a.dir, "currentEpoch")))
	require.NoError(a, os.Mkdir(filepath.Join(a.dir, "log.5"), 0o700))
	if _, _, err := a.load(); !errors.Is(err, ErrCannotImport) || !strings.Contains(err.Error(), "log.5") {
		t.Errorf("got %v; want an ErrCannotImport that mentions 'log.5'", err)
	}
}

// TestWriteFiles_SnapshotRoundTrips writes a tree as a snapshot and loads it again.
func TestWriteFiles_SnapshotRoundTrips(t *testing.T) {
	a := newApache(t, 10, false)
	a.restart(true)
	a.steps(200)
	dir := t.TempDir()
	c := &SnapshotContent{Zxid: a.last, Sessions: a.tree.sessions, Nodes: func(yield func(string, *schema.Znode) bool) {
		for _, path := range a.paths(func(string, *schema.Znode) bool { return true }) {
			if !yield(path, a.tree.nodes[path]) {
				return
			}
		}
	}}
	if _, err := WriteFiles(dir, 3, 2, c); err != nil {
		t.Fatal(err)
	}
	f, err := FindFiles(dir, "")
	if err != nil || f.AcceptedEpoch != 3 || f.CurrentEpoch != 2 || f.ExportedZxid != a.last {
		t.Fatalf("FindFiles = %+v, %v; want accepted epoch 3, current epoch 2 and an export at %v", f, err, a.last)
	}
	tree := newPlainTree()
	l, err := f.Load(func() Tree { return tree }, func(Progress) {})
	if err != nil || l.Zxid != a.last {
		t.Fatalf("Load = %+v, %v; want zxid %v", l, err, a.last)
	}
	sameTree(t, tree, a.tree, false)
	if _, err := WriteFiles(dir, 3, 2, c); err == nil {
		t.Error("WriteFiles overwrote existing Apache ZooKeeper data")
	}
	var b bytes.Buffer
	if err := WriteSnapshot(&b, c); err != nil {
		t.Fatal(err)
	}
	// the snapshot must end with its zxid, or ZooKeeper 3.9 restarts at zxid 0 after a restore by HTTP
	if last := b.Bytes()[b.Len()-trailerBytes-8:]; wire.Zxid(binary.BigEndian.Uint64(last)) != a.last {
		t.Errorf("the snapshot ends in % x, want zxid %v", last, a.last)
	}
	if err := WriteSnapshot(failing{}, c); err == nil {
		t.Error("WriteSnapshot to a failing writer succeeded, want an error")
	}
}

type failing struct{}

func (failing) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestPassword_MatchesZooKeeper(t *testing.T) {
	if got, want := SessionPassword(0x100005295a90000), "\xfd\x3b\x70\x90\x46\x0a\x80\xd5\xa3\x0f\x48\xc5\xff\x62\xa1\x17"; string(got) != want {
		t.Errorf("password = %x, want %x", got, want)
	}
}

func TestKindOf_DecodesEphemeralOwner(t *testing.T) {
	for _, c := range []struct {
		owner uint64
		kind  wire.NodeKind
		value int64
	}{{0, wire.Persistent, 0}, {1 << 63, wire.Container, 0}, {0xff<<56 | 5000, wire.TTL, 5000}, {1<<63 | 5000, wire.TTL, 5000},
		{0x100005295a90000, wire.Ephemeral, 0x100005295a90000}, {0x8001_8f00_0000_0001, wire.Ephemeral, -0x7ffe_70ff_ffff_ffff}} {
		if kind, value := kindOf(int64(c.owner), nil); kind != c.kind || value != c.value {
			t.Errorf("kindOf(%x) = %v, %x; want %v, %x", c.owner, kind, value, c.kind, c.value)
		}
	}
}
