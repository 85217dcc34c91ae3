package persistence

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/persistence/durable"
	"troupe/persistence/internal/disktest"
	"troupe/persistence/metadata"
)

var errKilled = errors.New("killed")

// dyingFiles stops changing files after a number of changes, like a process that is killed.
type dyingFiles struct {
	durable.OS
	changesLeft *int
}

func (f dyingFiles) change(do func() error) error {
	if *f.changesLeft == 0 {
		return errKilled
	}
	*f.changesLeft--
	return do()
}

func (f dyingFiles) WriteFile(name string, b []byte) error {
	return f.change(func() error { return f.OS.WriteFile(name, b) })
}

func (f dyingFiles) RenameFile(from, to string) error {
	return f.change(func() error { return f.OS.RenameFile(from, to) })
}

func (f dyingFiles) RemoveAll(name string) error {
	return f.change(func() error { return f.OS.RemoveAll(name) })
}

func TestRepair_ResumesAfterAKillAtAnyStep(t *testing.T) {
	for _, kind := range []string{"rebuild", "discard", "discard with the id"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			o := RepairOptions{Automatic: true, Redundant: true, Member: true, SelfManaged: kind == "discard with the id", Now: time.Now()}
			repair := (*SalvagePlan).Discard
			if kind == "rebuild" {
				repair = (*SalvagePlan).Apply
			}
			original := newMarked(t, false)
			original.close()
			root := filepath.Join(original.dir, metadata.DirName)
			require.NoError(t, os.Truncate(filepath.Join(root, stateName, "CURRENT"), 0))
			require.NoError(t, os.WriteFile(filepath.Join(root, metadata.RestoreRecordFile.Name), []byte("damaged"), 0o600))
			for step, killed := 0, true; killed; step++ {
				m := &marked{T: t, dir: t.TempDir()}
				require.NoError(t, os.CopyFS(m.dir, os.DirFS(original.dir)))
				plan := planSalvage(t, m.dir)
				plan.dirs.files = dyingFiles{changesLeft: new(step)}
				_, err := repair(plan, o)
				killed = errors.Is(err, errKilled)
				if !killed {
					require.NoError(t, err)
				}
				if err := m.open(); err != nil {
					again := planSalvage(t, m.dir)
					if !errors.Is(err, ErrDamaged) || again.ClusterID() != "ours" || kind == "rebuild" && !again.NothingLost {
						t.Fatalf("killed at step %d: %v, cluster %q; want damage that is as repairable as before", step, err, again.ClusterID())
					}
					_, err = repair(again, o)
					require.NoError(t, err)
					require.NoError(t, m.open())
				}
				stored, err := metadata.MembershipOf(m.dir, nil)
				require.NoError(t, err)
				repaired := map[string]bool{
					"rebuild":             disktest.SameEntries(disktest.Scan(t, m.log, 0), original.records),
					"discard":             m.log.LastZxid() == 0 && m.log.WasEmptied(),
					"discard with the id": m.log.LastZxid() == 0 && stored.EnsembleExists,
				}
				if !repaired[kind] {
					t.Fatalf("killed at step %d: the data are not repaired; the log ends at %v", step, m.log.LastZxid())
				}
				m.close()
			}
		})
	}
}

// 'troupe check' plans a salvage before any start, and the server after its start has failed.
func TestPlanSalvage_IsTheSameBeforeAndAfterAStartOnADamagedCURRENT(t *testing.T) {
	for _, current := range []string{"", "MANIFEST-800004\n", "LANIFEST-000004\n"} {
		m := newMarked(t, false)
		m.close()
		require.NoError(t, os.WriteFile(filepath.Join(m.dir, metadata.DirName, logName, "CURRENT"), []byte(current), 0o600))
		before := planSalvage(t, m.dir).NothingLost
		if err := m.open(); !errors.Is(err, ErrDamaged) {
			t.Fatalf("CURRENT = %q: got %v, want damage", current, err)
		}
		if after := planSalvage(t, m.dir).NothingLost; !before || !after {
			t.Errorf("CURRENT = %q: nothing is lost before a start: %t, and after it: %t; want both", current, before, after)
		}
	}
}
