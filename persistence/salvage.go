package persistence

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/wal"
	"troupe/wire"
)

// A repair may be killed at any step. Its last step that matters is the switch to the new generation, so the next start
// finds either the repaired data, or the same damage and the same evidence as before.

// SalvagePlan is what can be read from a server's damaged files, and the longest history that can be rebuilt from them.
type SalvagePlan struct {
	*wal.SalvagePlan
	// SideFilesDamaged says that a metadata file is unreadable. A repair removes it.
	SideFilesDamaged bool

	dirs       dataDirs
	generation generation
	version    string // the versionToken when the files were read
}

// PlanSalvage reads damaged files, and changes nothing. The callback loads the snapshot in a directory, and returns its
// zxid and its pair id. It returns an ErrDamaged if the snapshot cannot be used.
func PlanSalvage(dataDir, dataLogDir string, verify func(stateDir string) (wire.Zxid, string, error)) (*SalvagePlan, error) {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	s := &SalvagePlan{dirs: h, version: h.versionToken(), generation: h.likelyGeneration(), SideFilesDamaged: len(h.damagedSideFiles()) > 0}
	d := h.directories(s.generation)
	checkpoint, pairID, err := verify(d.Snapshot)
	if err != nil && !errors.Is(err, diskerr.ErrDamaged) {
		return nil, err
	}
	s.SalvagePlan = wal.PlanSalvage(d.Log, wal.SalvagedSnapshot{Usable: err == nil, Zxid: checkpoint, PairID: pairID}, h.bindingWatermark(s.generation))
	return s, nil
}

// RepairOptions describe a repair.
type RepairOptions struct {
	// Automatic repairs are counted in RepairTimes. Others reset that count.
	Automatic bool
	// Redundant says that the damaged files hold no write that is missing afterwards. They are then quarantined, and
	// expire. Otherwise they are kept until an operator removes them.
	Redundant bool
	// Member says that the server is in an ensemble, and SelfManaged that its id is stored only in its membership file.
	Member, SelfManaged bool
	Now                 time.Time
}

// Apply replaces the server's data by the salvaged history, and returns the directory in dataDir that has the previous
// files. No process may have the data open. An ensemble member votes with the result as if it had lost nothing.
func (s *SalvagePlan) Apply(o RepairOptions) (dir string, err error) {
	h := s.dirs
	return s.repair(o, func(lock *repairLock) error {
		return h.activateNew(lock, nil, func(d Directories) error {
			if s.CheckpointZxid != 0 {
				if err := linkTree(h.directories(s.generation).Snapshot, d.Snapshot); err != nil {
					return err
				}
			}
			return errors.Join(createSnapshot(d.Snapshot), s.Rebuild(d.Log, o.Member))
		})
	})
}

// Discard replaces a member's data by an empty log that is marked as emptied, so that the server copies the data from a
// leader before it votes, and never bootstraps. It returns the directory in dataDir that has the previous files. No
// process may have the data open.
func (s *SalvagePlan) Discard(o RepairOptions) (dir string, err error) {
	h := s.dirs
	return s.repair(o, func(lock *repairLock) error {
		stored, _ := metadata.MembershipOf(filepath.Dir(h.data), nil) // a damaged file yields the zero value, with no server id
		if o.SelfManaged && stored.ServerID == 0 {
			return h.forgetIdentity(lock)
		}
		// With no data at all, the next start would import Apache ZooKeeper's stale files again.
		return h.activateNew(lock, []string{importedFile}, func(d Directories) error {
			emptied := wal.InitialState{Integrity: wal.LogIncomplete, Emptied: true}
			return errors.Join(createSnapshot(d.Snapshot), wal.Create(d.Log, ldb.Options{}, emptied))
		})
	})
}

func createSnapshot(dir string) error {
	s, err := OpenSnapshot(dir, Options{})
	if err != nil {
		return err
	}
	return s.Close()
}

// repair keeps the present files, and then calls replace.
func (s *SalvagePlan) repair(o RepairOptions, replace func(*repairLock) error) (dir string, err error) {
	h := s.dirs
	lock, err := h.lockForRepair()
	if err != nil {
		return "", err
	}
	defer lock.unlock()
	if h.versionToken() != s.version {
		return "", diskerr.InUse(h.data, errors.New("another process replaced the data during the repair"))
	}
	suffix, err := h.keepFiles(o)
	if err != nil {
		return "", err
	}
	if err := replace(lock); err != nil {
		return "", err
	}
	if o.Automatic {
		return h.data + suffix, h.countRepair(o.Now)
	}
	return h.data + suffix, h.removeNames(h.data, metadata.RepairTimesFile.Name)
}

// activateNew switches to a new generation, which the callback builds. It removes the obsolete side files, and those
// that are damaged.
func (dd dataDirs) activateNew(lock *repairLock, obsolete []string, build func(Directories) error) error {
	next, err := dd.generationAfter(dd.likelyGeneration())
	if err != nil {
		return err
	}
	d := dd.directories(next)
	if err := build(d); err != nil {
		return errors.Join(err, os.RemoveAll(d.Snapshot), os.RemoveAll(d.Log))
	}
	if err := dd.removeNames(dd.data, append(dd.damagedSideFiles(), obsolete...)...); err != nil {
		return err
	}
	if err := dd.activate(next); err != nil {
		return err
	}
	if err := dd.removeNames(dd.log, watermarkFile); err != nil {
		return err
	}
	lock.unlockDatabases() // a server that opens one of them now finds that "current" has changed
	return dd.removeOtherGenerations(next)
}

// forgetIdentity turns a member whose membership file is lost into a new server that may join, but never bootstraps, an
// ensemble. The watermark goes last, because it tells a repair that resumes which cluster the data belonged to.
func (dd dataDirs) forgetIdentity(lock *repairLock) error {
	if err := metadata.SetMembership(filepath.Dir(dd.data), dd.files, metadata.Membership{EnsembleExists: true}); err != nil {
		return err
	}
	lock.unlockDatabases()
	if err := dd.removeOtherGenerations(0); err != nil {
		return err
	}
	if err := dd.removeNames(dd.data, append(dd.damagedSideFiles(), importedFile, currentFile)...); err != nil {
		return err
	}
	return dd.removeNames(dd.log, watermarkFile)
}

// damagedSideFiles returns the names of the metadata files that cannot be read.
func (dd dataDirs) damagedSideFiles() (names []string) {
	for _, f := range append([]metadata.File{metadata.MembershipFile}, metadata.RequiredFiles...) {
		if _, err := f.Read(dd.meta()); errors.Is(err, diskerr.ErrDamaged) {
			names = append(names, f.Name)
		}
	}
	if _, err := dd.importedZxid(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		names = append(names, importedFile)
	}
	return names
}

// Outdated reports whether another repair has replaced the data since they were read.
func (s *SalvagePlan) Outdated() bool { return s.dirs.versionToken() != s.version }

// versionToken returns a value that every repair changes, as long as no server has the files open.
func (dd dataDirs) versionToken() string {
	current, _ := os.ReadFile(dd.currentFilePath()) // a file that cannot be read counts as empty
	membership, _ := os.ReadFile(filepath.Join(dd.data, metadata.MembershipFile.Name))
	token := string(current) + string(membership)
	if _, err := os.Stat(dd.watermarkPath()); err == nil {
		token += watermarkFile
	}
	return token
}
