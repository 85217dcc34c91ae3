package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/metadata"
)

// Directories are the paths of a snapshot and of the log that goes with it.
type Directories struct{ Snapshot, Log string }

// dataDirs are the two directories that hold snapshots and logs. They may be the same.
type dataDirs struct {
	data, log string // dataDir/troupe and dataLogDir/troupe
	files     durable.FileSystem
}

func dataDirsOf(dataDir, dataLogDir string, files durable.FileSystem) dataDirs {
	if dataLogDir == "" {
		dataLogDir = dataDir
	}
	return dataDirs{filepath.Join(dataDir, metadata.DirName), filepath.Join(dataLogDir, metadata.DirName), durable.OrOS(files)}
}

func (dd dataDirs) meta() metadata.Dir { return metadata.DirOf(filepath.Dir(dd.data), dd.files) }

func (dd dataDirs) currentFilePath() string { return filepath.Join(dd.data, currentFile) }

func (dd dataDirs) directories(p generation) Directories {
	return Directories{filepath.Join(dd.data, p.name(stateName)), filepath.Join(dd.log, p.name(logName))}
}

// LocateActiveDirs returns the directories of the active snapshot and log, or those where Open will create them. It changes
// nothing. An empty dataLogDir means dataDir. If the active generation cannot be determined, LocateActiveDirs returns an
// ErrDamaged or an ErrNewerFormat.
func LocateActiveDirs(dataDir, dataLogDir string, o Options) (Directories, error) {
	h := dataDirsOf(dataDir, dataLogDir, o.Files)
	p, _, err := h.activeGeneration()
	return h.directories(p), err
}

// activeGeneration returns the active generation of snapshot and log. named reports whether the file "current" names it;
// otherwise it is the first generation by default.
func (dd dataDirs) activeGeneration() (p generation, named bool, err error) {
	if err := dd.checkMounted(); err != nil {
		return firstGeneration, false, err
	}
	b, err := dd.files.ReadFile(dd.currentFilePath())
	if errors.Is(err, fs.ErrNotExist) {
		return firstGeneration, false, dd.checkUnnamed()
	}
	if err != nil {
		return 0, true, diskerr.WrapRead(dd.data, err)
	}
	p, err = decodeCurrent(b)
	switch {
	case errors.Is(err, diskerr.ErrNewerFormat):
		return 0, true, diskerr.NewerFormat(dd.data, err.Error())
	case err != nil:
		return 0, true, diskerr.NewDamageError(dd.data, err)
	}
	return p, true, dd.checkNamed(p)
}

// missingLogHint names the causes of a missing log that need no repair. It precedes any advice to accept data loss.
const missingLogHint = "(was dataLogDir removed from zoo.cfg or changed, and is that disk mounted? Correcting dataLogDir or mounting its disk loses no data)"

// checkNamed checks that a generation's snapshot and log both exist. Opening would silently create a missing one as
// empty.
func (dd dataDirs) checkNamed(p generation) error {
	return dd.forSnapshotsAndLogs(func(kind, dir string, found map[generation]bool) error {
		if !found[p] {
			var hint string
			if kind == logName && len(found) == 0 {
				hint = " " + missingLogHint
			}
			return diskerr.NewDamageError(dir,
				diskerr.Corruptf("%s is missing, although file %s names it as active%s", p.name(kind), dd.currentFilePath(), hint))
		}
		return nil
	})
}

// checkUnnamed validates the data directories when the file "current", which names the active snapshot and log, is
// missing. Numbered directories without the first generation count as damage: they may be a partial transfer, or a disk
// may be missing. So does a snapshot without its log, because the log is created first.
func (dd dataDirs) checkUnnamed() error {
	first := true
	other := ""
	begun := false
	err := dd.forSnapshotsAndLogs(func(kind, dir string, found map[generation]bool) error {
		if kind == logName && begun && !found[firstGeneration] {
			d := dd.directories(firstGeneration)
			return diskerr.NewDamageError(d.Log, diskerr.Corruptf("it is missing, although %s exists %s", d.Snapshot, missingLogHint))
		}
		begun = found[firstGeneration]
		first = first && found[firstGeneration]
		for p := range found {
			if p != firstGeneration {
				other = filepath.Join(dir, p.name(kind))
			}
		}
		return nil
	})
	if err == nil && other != "" && !first {
		return diskerr.NewDamageError(other, diskerr.Corruptf("file %s, which names the active snapshot and log, is missing", dd.currentFilePath()))
	}
	return err
}

// forSnapshotsAndLogs calls f twice: with the generation numbers of the existing snapshot directories, and then with those of the
// log directories.
func (dd dataDirs) forSnapshotsAndLogs(f func(kind, dir string, found map[generation]bool) error) error {
	for _, k := range [][2]string{{stateName, dd.data}, {logName, dd.log}} {
		names, err := dd.files.ReadDir(k[1])
		if err != nil {
			return diskerr.WrapRead(k[1], err)
		}
		found := make(map[generation]bool)
		for _, name := range names {
			if p, ok := parseGeneration(k[0], name); ok {
				found[p] = true
			}
		}
		if err := f(k[0], k[1], found); err != nil {
			return err
		}
	}
	return nil
}

// removeOtherGenerations removes the snapshot and log directories of all generations except p, and the temporary files of an interrupted
// snapshot transfer.
func (dd dataDirs) removeOtherGenerations(p generation) error {
	remove := func(dir, name string) error {
		err := dd.files.RemoveAll(filepath.Join(dir, name))
		if p != 0 && durable.IsStillOpen(filepath.Join(dir, name), err) {
			return nil // what remains does not disturb generation p, and the next start removes it
		}
		if err == nil {
			err = dd.files.SyncDir(dir)
		}
		if err != nil {
			return fmt.Errorf("cannot remove the unused directory %s: %w", filepath.Join(dir, name), err)
		}
		return nil
	}
	names, err := dd.files.ReadDir(dd.data)
	if err != nil {
		return diskerr.WrapRead(dd.data, err)
	}
	temporary := []string{currentTemp, importMarkerFile}
	for _, f := range metadata.Files {
		temporary = append(temporary, f.TempName())
	}
	for _, left := range temporary {
		if slices.Contains(names, left) {
			if err := remove(dd.data, left); err != nil {
				return err
			}
		}
	}
	return dd.forSnapshotsAndLogs(func(kind, dir string, found map[generation]bool) error {
		for other := range found {
			if other == p {
				continue
			}
			if err := remove(dir, other.name(kind)); err != nil {
				return err
			}
		}
		return nil
	})
}

// CreateDataDir creates the subdirectory "troupe" of dataDir ahead of Open. If that directory is missing because a volume
// is not mounted, it returns an ErrUnmounted instead.
func CreateDataDir(dataDir, dataLogDir string) error {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	if there, err := h.files.Exists(h.data); there || err != nil {
		return err
	}
	if err := h.checkMounted(); err != nil {
		return err
	}
	return durable.MakeDir(h.data)
}

// CheckNoZooKeeperData returns an ErrUnimportedZooKeeperData if the directories have Apache ZooKeeper's data and none of
// Troupe's: starting with an empty tree would look like data loss. It also returns the errors of LocateActiveDirs.
func CheckNoZooKeeperData(dataDir, dataLogDir string) error {
	return dataDirsOf(dataDir, dataLogDir, nil).checkNoZooKeeperData()
}

func (dd dataDirs) checkNoZooKeeperData() error {
	if begun, err := dd.hasData(); err != nil || begun {
		return err
	}
	for _, own := range []string{dd.data, dd.log} {
		dir := filepath.Join(filepath.Dir(own), "version-2")
		names, err := dd.files.ReadDir(dir)
		if err != nil && !errors.Is(err, syscall.ENOTDIR) { // 'troupe takeover --finish' leaves a plain file
			return err
		}
		for _, name := range names {
			if strings.HasPrefix(name, "log.") || strings.HasPrefix(name, "snapshot.") {
				return errZooKeeperData(filepath.Join(dir, name))
			}
		}
	}
	return nil
}

func errZooKeeperData(name string) error {
	return diskerr.New(fmt.Sprintf("%s is Apache ZooKeeper data that has not been imported yet: start a server on it first, which imports it", name),
		diskerr.ErrUnimportedZooKeeperData)
}
