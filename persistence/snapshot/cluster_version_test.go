package snapshot

import (
	"errors"
	"testing"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestSnapshot_NewClusterVersionRaisesDiskFormat checks that a snapshot at a later cluster version gets a disk format
// that earlier releases refuse, also on a server that receives it.
func TestSnapshot_NewClusterVersionRaisesDiskFormat(t *testing.T) {
	dir := t.TempDir()
	s := mustOpenState(t, dir, ldb.Options{})
	check := func(s *Snapshot, clusterVersion uint8, format byte) {
		t.Helper()
		if v, err := s.db.Get(ldb.KeyFormat); err != nil || s.ClusterVersion() != clusterVersion || v[4] != format {
			t.Errorf("cluster version %d, format %v, %v: want %d and %d", s.ClusterVersion(), v, err, clusterVersion, format)
		}
	}
	if _, err := decodeChunk(exportAll(t, s, 0)[0]); err != nil {
		t.Errorf("checking an empty snapshot: %v", err)
	}
	mustCommit(t, s, &Checkpoint{Zxid: 1, ClusterVersion: schema.ClusterVersionFirst})
	check(s, schema.ClusterVersionFirst, ldb.FirstFormat)
	if chunks := exportAll(t, s, 0); chunks[0][4] != 1 {
		t.Errorf("a chunk of version %d, which commit 838eb4d does not read", chunks[0][4])
	}
	mustCommit(t, s, &Checkpoint{Zxid: 2, ClusterVersion: 2})
	check(s, 2, clusterVersionFormat)
	mustCommit(t, s, &Checkpoint{Zxid: received, Digest: 77, ClusterVersion: 2})
	chunks := exportAll(t, s, 0)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	check(mustOpenState(t, dir, ldb.Options{}), 2, clusterVersionFormat)

	dir = t.TempDir()
	s = mustOpenState(t, dir, ldb.Options{})
	r := s.Receive(received, 77)
	for _, chunk := range chunks {
		if _, err := r.PutChunk(chunk); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	check(mustOpenState(t, dir, ldb.Options{}), 2, clusterVersionFormat)
}

func TestSnapshot_LaterClusterVersionsAreRefusedByEarlierReleases(t *testing.T) {
	dir := t.TempDir()
	s := mustOpenState(t, dir, ldb.Options{})
	for _, c := range [][2]uint8{{lastUncheckedVersion, clusterVersionFormat}, {lastUncheckedVersion + 1, checkedVersionFormat},
		{schema.MaxClusterVersion + 1, checkedVersionFormat}} {
		mustCommit(t, s, &Checkpoint{Zxid: wire.Zxid(c[0]), ClusterVersion: c[0]})
		if v, err := s.db.Get(ldb.KeyFormat); err != nil || v[4] != c[1] {
			t.Errorf("version %d: format = %v, %v; want %d", c[0], v, err, c[1])
		}
	}
	s.Close()
	if _, err := Open(dir, ldb.Options{}); !errors.Is(err, diskerr.ErrNewerFormat) {
		t.Errorf("opening a snapshot of the next version: %v, want ErrNewerFormat", err)
	}
}

func TestReceiver_AcceptsClusterVersionsUpToItsOwn(t *testing.T) {
	for version, want := range map[uint8]bool{schema.MaxClusterVersion: true, schema.MaxClusterVersion + 1: false} {
		leader := mustOpenState(t, t.TempDir(), ldb.Options{})
		mustCommit(t, leader, &Checkpoint{Zxid: received, Digest: 77, ClusterVersion: version})
		r := mustOpenState(t, t.TempDir(), ldb.Options{}).Receive(received, 77)
		if _, err := r.PutChunk(exportAll(t, leader, 0)[0]); (err == nil) != want {
			t.Errorf("receiving cluster version %d: %v, want success = %t", version, err, want)
		}
	}
}
