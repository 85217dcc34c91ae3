package snapshot

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
)

// withKept returns the directory of a snapshot that keeps its checkpoints at 0x9 and 0x10, and has overwritten both.
func withKept(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	s := mustOpenState(t, dir, ldb.Options{})
	for _, c := range []*Checkpoint{
		{Zxid: 0x9, Digest: 1, Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: []byte("first")}, disktest.Node{Path: "/b", Value: []byte("B")})},
		{Zxid: 0x10, Digest: 2, ClusterVersion: 3, Sessions: []SessionValue{{5, []byte("five")}},
			Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: []byte("second")}, disktest.Node{Path: "/b"})},
	} {
		mustCommit(t, s, c)
		if err := s.Keep(); err != nil {
			t.Fatal(err)
		}
	}
	mustCommit(t, s, &Checkpoint{Zxid: 0x11, ClusterVersion: 4, Sessions: []SessionValue{{5, nil}},
		Nodes: disktest.Znodes(disktest.Node{Path: "/a", Value: []byte("third")})})
	return dir
}

func TestKept_HasTheStateThatLaterCheckpointsHaveOverwritten(t *testing.T) {
	dir := withKept(t)
	for _, want := range []struct {
		zxid           wire.Zxid
		digest         uint64
		clusterVersion uint8
		nodes          map[string]string
		sessions       map[int64]string
	}{
		{zxid: 0x9, digest: 1, clusterVersion: 1, nodes: map[string]string{"/a": "first", "/b": "B"}},
		{zxid: 0x10, digest: 2, clusterVersion: 3, nodes: map[string]string{"/a": "second"}, sessions: map[int64]string{5: "five"}},
	} {
		k, err := OpenKept(dir, want.zxid, ldb.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if k.Zxid != want.zxid || k.Digest != want.digest || k.ClusterVersion != want.clusterVersion {
			t.Errorf("zxid %v, digest %d and cluster version %d, want %+v", k.Zxid, k.Digest, k.ClusterVersion, want)
		}
		if nodes, sessions, _ := disktest.Load(t, k); !maps.Equal(nodes, want.nodes) || !maps.Equal(sessions, want.sessions) {
			t.Errorf("znodes %v and sessions %v, want %+v", nodes, sessions, want)
		}
	}
}

// The server deletes the checkpoints that ListKept names, so an operator's copy must not be among them.
func TestListKept_NamesOnlyCheckpointsOldestFirst(t *testing.T) {
	dir := withKept(t)
	for _, name := range []string{"checkpoint.9.bak", "checkpoint.0a", "checkpoint.B", "checkpoint.", "cafe"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := ListKept(dir); err != nil || !slices.Equal(got, []wire.Zxid{0x9, 0x10}) {
		t.Errorf("ListKept = %v, %v; want 0x9 and 0x10", got, err)
	}
}

func TestOpenKept_AnIncompleteCheckpointIsNoDamage(t *testing.T) {
	dir := withKept(t)
	if err := os.Remove(filepath.Join(KeptDir(dir, 0x9), ldb.TableListFile)); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenKept(dir, 0x9, ldb.Options{}); !errors.Is(err, fs.ErrNotExist) || errors.Is(err, diskerr.ErrDamaged) {
		t.Errorf("OpenKept: %v, want ErrNotExist and no ErrDamaged", err)
	}
}

func TestOpenKept_RefusesACheckpointUnderAnotherZxid(t *testing.T) {
	dir := withKept(t)
	if err := os.Rename(KeptDir(dir, 0x9), KeptDir(dir, 0xa)); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenKept(dir, 0xa, ldb.Options{}); !errors.Is(err, diskerr.ErrDamaged) {
		t.Errorf("OpenKept: %v, want ErrDamaged", err)
	}
}
