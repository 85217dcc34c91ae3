package persistence

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"

	"troupe/persistence/faultfs"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/snapshot"
	"troupe/wire"
)

// These are the last zxid of the imported data in these tests, and the zxid of the resulting snapshot.
var adopted, here = wire.MakeZxid(4, 9), wire.MakeZxid(6, 0)

func adopt(o Options) error {
	var list []disktest.Node
	for i := range 10 {
		list = append(list, disktest.Node{Path: fmt.Sprintf("/%d", i), Value: []byte("value")})
	}
	return Import("data", "logs", o, &ImportedData{SourceZxid: adopted, AcceptedEpoch: 6, CurrentEpoch: 5,
		Checkpoint: &snapshot.Checkpoint{Zxid: here, Digest: 7, Nodes: disktest.Znodes(list...),
			Sessions: []snapshot.SessionValue{{ID: 3, Value: []byte("session")}}}})
}

// allImported opens the active generation, and reports whether the import is complete or absent. A partial import is an
// error.
func allImported(o Options) (bool, error) {
	before, err := InspectDataDirs("data", "logs", o)
	if err == nil && !before.HasData { // remove the leftovers of an interrupted import, as the next Import would
		err = DiscardPartialImport("data", "logs", o)
	}
	if err != nil {
		return false, err
	}
	s, l, _, err := Open("data", "logs", o)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, s.Close(), l.Close()) }()
	nodes := 0
	err = s.Load(func(string, []byte) error { nodes++; return nil }, func(int64, []byte) error { nodes++; return nil })
	accepted, current := l.Epochs()
	applied, _ := s.ZxidAndDigest()
	found := fmt.Sprint(before.ImportedZxid, nodes, applied, l.TrimmedZxid(), l.CommittedZxid(), accepted, current, l.IsIntact())
	switch {
	case err != nil:
	case !before.HasData && found == fmt.Sprint(wire.Zxid(0), 0, wire.Zxid(0), wire.Zxid(0), wire.Zxid(0), 0, 0, false):
		return false, nil
	case before.HasData && found == fmt.Sprint(adopted, 11, here, here, wire.Zxid(0), 6, 5, true):
		return true, nil
	default:
		err = wrong("the import is partial: HasData = %v, found %s", before.HasData, found)
	}
	return false, err
}

// TestImport_IsAtomicUnderCrashes crashes at each operation of Import. The next start must find all data, or none.
func TestImport_IsAtomicUnderCrashes(t *testing.T) {
	t.Parallel()
	outcomes := make(map[bool]int)
	stepsOf(t, func(*faultfs.Disk) error { return nil },
		func(d *faultfs.Disk) error { return adopt(onDisk(d)) },
		func(d *faultfs.Disk, step int) {
			for _, left := range []func() (*faultfs.Disk, error){d.AfterPowerLoss, d.AfterPowerLoss, d.KillProcess} {
				now, err := left()
				if err != nil {
					t.Fatal(err)
				}
				there, err := allImported(onDisk(now))
				if err != nil {
					t.Fatalf("step %d: %v", step, err)
				}
				outcomes[there]++
				if names, err := now.ReadDir("data/troupe"); err != nil || there && slices.Contains(names, importMarkerFile) {
					t.Errorf("step %d: files %v, error %v; want no import marker after a completed import", step, names, err)
				}
			}
		})
	if outcomes[true] == 0 || outcomes[false] == 0 {
		t.Errorf("outcomes = %v, want both complete and absent imports", outcomes)
	}
}

// TestImport_IsAtomicUnderIOErrors fails each operation of Import. The next start must find all data, or none.
func TestImport_IsAtomicUnderIOErrors(t *testing.T) {
	for _, op := range []faultfs.Op{faultfs.Create, faultfs.Write, faultfs.Sync, faultfs.SyncDir, faultfs.Rename} {
		for n := 1; n <= 12; n++ {
			disk := faultfs.New(int64(n), nil)
			o := onDisk(disk)
			disk.FailNth(op, n, os.ErrDeadlineExceeded)
			failed := adopt(o)
			disk.ClearFaults()
			there, err := allImported(o)
			if err != nil || failed == nil && !there {
				t.Fatalf("failing %s %d: Import = %v, then data present = %v, error %v; want all data if Import succeeded, and no error",
					op, n, failed, there, err)
			}
		}
	}
}

func TestImport_RefusesSecondImport(t *testing.T) {
	disk := faultfs.New(1, nil)
	o := onDisk(disk)
	if err := adopt(o); err != nil {
		t.Fatal(err)
	}
	if err := adopt(o); err == nil {
		t.Error("a second Import succeeded, want an error")
	}
	if there, err := allImported(o); !there || err != nil {
		t.Errorf("import complete = %v, %v; want true", there, err)
	}
	if err := disk.WriteFile("data/troupe/"+importedFile, []byte("?")); err != nil {
		t.Fatal(err)
	}
	if _, err := InspectDataDirs("data", "logs", o); !errors.Is(err, diskerr.ErrDamaged) {
		t.Errorf("got %v; want ErrDamaged", err)
	}
}

// TestRemoveImport_IsAtomicUnderCrashes crashes at each operation of RemoveImport. The next start must find all data,
// or none.
func TestRemoveImport_IsAtomicUnderCrashes(t *testing.T) {
	outcomes := make(map[bool]int)
	stepsOf(t, func(d *faultfs.Disk) error { return adopt(onDisk(d)) },
		func(d *faultfs.Disk) error { return RemoveImport("data", "logs", onDisk(d)) },
		func(d *faultfs.Disk, step int) {
			for _, left := range []func() (*faultfs.Disk, error){d.AfterPowerLoss, d.KillProcess} {
				now, err := left()
				if err != nil {
					t.Fatal(err)
				}
				o := onDisk(now)
				there, err := allImported(o)
				if err != nil {
					t.Fatalf("step %d: %v", step, err)
				}
				outcomes[there]++
			}
		})
	if outcomes[true] == 0 || outcomes[false] == 0 {
		t.Errorf("outcomes = %v, want both complete and absent imports", outcomes)
	}
}

func TestRemoveImport_RefusesDataNotImported(t *testing.T) {
	disk := faultfs.New(1, nil)
	o := onDisk(disk)
	s, l, _, err := Open("data", "logs", o)
	if err := errors.Join(err, s.Close(), l.Close()); err != nil {
		t.Fatal(err)
	}
	if err := RemoveImport("data", "logs", o); err == nil {
		t.Error("RemoveImport removed data that were not imported")
	}
}
