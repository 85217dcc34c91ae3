package persistence

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"troupe/persistence/internal/disktest"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// goldenImported is a sample data directory with imported data, followed by one log record. Its server has not joined
// an epoch since the import.
const goldenImported = "testdata/adopted1"

// TestGolden_OpensDataImportedByEarlierRelease opens data that an earlier release has imported, and enters an epoch.
func TestGolden_OpensDataImportedByEarlierRelease(t *testing.T) {
	if *goldenWrite {
		if _, err := os.Stat(goldenImported); err == nil {
			t.Fatalf("%s already exists, and must not be rewritten", goldenImported)
		}
		writeAdopted(t)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(goldenImported)); err != nil {
		t.Fatal(err)
	}
	standing, err := InspectDataDirs(dir, dir, Options{})
	if err != nil || standing != (DirContents{HasData: true, ImportedZxid: adopted}) {
		t.Errorf("InspectDataDirs = %+v, %v; want data imported at %v", standing, err, adopted)
	}
	check := func(still bool, epoch wire.Epoch) {
		t.Helper()
		s, l, _, err := Open(dir, dir, Options{})
		if err != nil {
			t.Fatal(err)
		}
		zxid, digest := s.ZxidAndDigest()
		is, unverified := l.ImportStatus()
		accepted, current := l.Epochs()
		found := fmt.Sprint(zxid, digest, is, unverified, accepted, current, l.LastZxid(), l.CommittedZxid(), l.IsIntact())
		if want := fmt.Sprint(here, 7, still, still, 6, epoch, here+1, here+1, true); found != want {
			t.Errorf("got %s, want %s", found, want)
		}
		if err := errors.Join(l.EnterEpoch(6, "ensemble"), l.Close(), s.Close()); err != nil {
			t.Fatal(err)
		}
	}
	check(true, 5)
	check(false, 6)
}

func writeAdopted(t *testing.T) {
	dir := t.TempDir()
	a := &ImportedData{SourceZxid: adopted, AcceptedEpoch: 6, CurrentEpoch: 5, UnverifiedImport: true,
		Checkpoint: &snapshot.Checkpoint{Zxid: here, Digest: 7, Nodes: disktest.Znodes(disktest.Node{Path: "/", Value: []byte("value")})}}
	if err := Import(dir, dir, Options{}, a); err != nil {
		t.Fatal(err)
	}
	s, l, _, err := Open(dir, dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(l.Append([]schema.Entry{{Zxid: here + 1, Data: []byte("record")}}, here+1), l.Close(), s.Close()); err != nil {
		t.Fatal(err)
	}
	copyGolden(t, dir, goldenImported)
}
