package persistence

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
)

func TestLocate_ReturnsSnapshotAndLogDirectories(t *testing.T) {
	for _, c := range []struct{ dataDir, dataLogDir, state, log string }{
		{"/d", "", "/d/troupe/state", "/d/troupe/log"},
		{"/d", "/l", "/d/troupe/state", "/l/troupe/log"},
		{"d", "d", "d/troupe/state", "d/troupe/log"},
	} {
		d, err := LocateActiveDirs(c.dataDir, c.dataLogDir, Options{Files: faultfs.New(1, nil)})
		if err != nil || d.Snapshot != c.state || d.Log != c.log {
			t.Errorf("LocateActiveDirs(%q, %q) = %q, %v; want %q and %q", c.dataDir, c.dataLogDir, d, err, c.state, c.log)
		}
	}
}

func TestCheckNoZooKeeperData_RefusesZooKeeperFiles(t *testing.T) {
	touch := func(path string) {
		t.Helper()
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	check := func(name, dataDir, dataLogDir string, want error) {
		t.Helper()
		if err := CheckNoZooKeeperData(dataDir, dataLogDir); !errors.Is(err, want) || (err != nil) != (want != nil) {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
	d, l := t.TempDir(), t.TempDir()
	check("nothing", d, "", nil)
	check("no directory", filepath.Join(d, "none"), "", nil)
	touch(d + "/myid")
	touch(d + "/version-2/acceptedEpoch")
	check("epochs without data", d, l, nil)
	touch(l + "/version-2/log.100000001")
	check("a log", d, l, diskerr.ErrUnimportedZooKeeperData)
	check("a log elsewhere", d, "", nil)
	touch(d + "/version-2/snapshot.0")
	check("a snapshot", d, "", diskerr.ErrUnimportedZooKeeperData)
	if err := CheckNoZooKeeperData(d, ""); !strings.Contains(err.Error(), "snapshot.0") || !strings.Contains(err.Error(), "start a server") {
		t.Errorf("the message does not say what was found, and what to do: %v", err)
	}

	log, _ := mustOpenLog(t, l+"/troupe/log", Options{})
	log.Close()
	check("beside a log of ours", d, l, nil)
	touch(d + "/troupe/current")
	check("a file current that is empty", d, l, diskerr.ErrDamaged)
	if err := os.WriteFile(d+"/troupe/current", []byte("troupe current 2\nlater\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	check("a file current of a later version", d, l, diskerr.ErrNewerFormat)
}

func TestOpenFiles_CreatesDirectories(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b", "c")
	l, _ := mustOpenLog(t, dir, Options{})
	l.Close()
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm()&0o007 != 0 {
		t.Errorf("%v, %v: other users must not read the tree", info, err)
	}
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := OpenLog(filepath.Join(file, "log"), Options{}); err == nil {
		t.Error("OpenLog below a regular file succeeded, want an error")
	}
	if _, _, err := OpenLog(file, Options{}); err == nil {
		t.Error("OpenLog of a regular file succeeded, want an error")
	}
}

// While the snapshot and log are open, no other process can open them, or remove directories beside them.
func TestOpen_LocksSnapshotAndLogAgainstOtherProcesses(t *testing.T) {
	dir := t.TempDir()
	s, l, _, err := Open(dir, "", Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	defer l.Close()
	in, err := ReceiveSnapshot(dir, "", Options{}, received, 77)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Abort()
	if _, _, _, err := Open(dir, "", Options{}); !errors.Is(err, diskerr.ErrInUse) {
		t.Errorf("opened twice: %v; want ErrInUse", err)
	}
	if err := in.PutChunk(chunksOf(t, 10, 1<<20)[0]); err != nil {
		t.Error(err)
	}
	h := dataDirsOf(dir, "", nil)
	if err := in.Finish(1, 1, "x", false); err != nil {
		t.Error(err)
	}
	if err := h.removeUnused(firstGeneration); !errors.Is(err, diskerr.ErrInUse) {
		t.Errorf("removeUnused for a generation that is no longer active = %v, want ErrInUse", err)
	}
}
