package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"troupe/persistence/durable"
	"troupe/persistence/metadata"
)

// A snapshot from the leader may replace data that no other member has. Such data are not deleted but moved to
// troupe.before-<time> in dataDir and dataLogDir, as in a restore. The metadata file "aside" records the pending move,
// so that it is completed after a crash. Releases up to commit 2588b20 ignore the file, and delete the data.

const (
	asideForm = "pair %d\nsuffix %s\n"
	before    = ".before-"
)

// MaxReplacedDataDirs limits the troupe.before-* directories, which keep replaced data. At this number, a server refuses to
// replace its data again.
const MaxReplacedDataDirs = 10

// NewReplacedDataSuffix returns the suffix for a new troupe.before-* directory: the time, plus a counter if that name is
// taken in one of dataDirs.
func NewReplacedDataSuffix(now time.Time, dataDirs ...string) string {
	taken := func(suffix string) bool {
		for _, dir := range dataDirs {
			for _, name := range []string{metadata.DirName, "version-2"} {
				if _, err := os.Lstat(filepath.Join(dir, name+suffix)); err == nil {
					return true
				}
			}
		}
		return false
	}
	first := before + now.UTC().Format("20060102T150405Z")
	suffix := first
	for n := 2; taken(suffix); n++ {
		suffix = fmt.Sprintf("%s-%d", first, n)
	}
	return suffix
}

// KeepReplacedData arranges that the server's current data are moved aside instead of deleted when the received
// snapshot replaces them. It returns their future directory in dataDir. It fails if MaxReplacedDataDirs such directories
// exist: they may hold the last copy of some writes, so only an operator may remove them.
func (in *IncomingSnapshot) KeepReplacedData() (dir string, err error) {
	if err := in.home.checkReplacedDataLimit(); err != nil {
		return "", err
	}
	in.aside = NewReplacedDataSuffix(time.Now(), filepath.Dir(in.home.data), filepath.Dir(in.home.log))
	return in.home.data + in.aside, nil
}

func (h dataDirs) checkReplacedDataLimit() error {
	data := filepath.Dir(h.data)
	kept, err := filepath.Glob(filepath.Join(data, metadata.DirName+before+"*"))
	if err == nil && len(kept) >= MaxReplacedDataDirs {
		return fmt.Errorf("%s has reached the limit of %d saved copies of replaced data (directories %s%s*): remove the copies that you no longer need",
			data, len(kept), metadata.DirName, before)
	}
	return err
}

// noteAside durably records that the active snapshot and log must be moved aside once they are replaced.
func (in *IncomingSnapshot) noteAside() error {
	if in.aside == "" {
		return nil
	}
	used, _, err := in.home.inUse()
	if err != nil {
		return err
	}
	return metadata.PendingMoveFile.Write(in.home.meta(), fmt.Sprintf(asideForm, used, in.aside))
}

// moveAside completes the pending move of replaced data that the metadata file "aside" records. If that file names the
// active generation p, the data were never replaced, and nothing is moved. The moved data remain readable by InspectDataDirs
// and Open.
func (h dataDirs) moveAside(p generation) error {
	if _, real := h.files.(durable.OS); !real {
		return nil // nothing can be moved in a read-only view or on an in-memory disk
	}
	text, err := metadata.PendingMoveFile.Read(h.meta())
	if err != nil || text == "" {
		return err
	}
	var old generation
	var suffix string
	if n, err := fmt.Sscanf(text, asideForm, &old, &suffix); err == nil && n == 2 && old != p && strings.HasPrefix(suffix, before) && !strings.Contains(suffix, "/") {
		if err := h.move(old, suffix); err != nil {
			return fmt.Errorf("cannot move the replaced data aside: %w", err)
		}
	}
	return errors.Join(h.files.RemoveAll(filepath.Join(h.data, metadata.PendingMoveFile.Name)), h.files.SyncDir(h.data))
}

// move renames the snapshot and log directories of generation p into data directories with the given suffix, and copies
// the metadata files there. If a crash interrupts the move, the next start completes it.
func (h dataDirs) move(p generation, suffix string) error {
	for _, entry := range []struct{ kind, from string }{{logName, h.log}, {stateName, h.data}} {
		to, from := entry.from+suffix, filepath.Join(entry.from, p.name(entry.kind))
		if there, err := exists(from); err != nil || !there {
			if err != nil {
				return err
			}
			continue
		}
		if err := durable.MakeDir(to); err != nil {
			return err
		}
		for _, file := range []string{metadata.QuorumRulesFile.Name, metadata.MembershipFile.Name, metadata.RestoreRecordFile.Name, importedFile} {
			b, err := h.files.ReadFile(filepath.Join(entry.from, file))
			if err == nil {
				err = h.files.WriteFile(filepath.Join(to, file), b)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		if err := errors.Join(h.files.RenameFile(from, filepath.Join(to, entry.kind)), h.files.SyncDir(to), h.files.SyncDir(entry.from)); err != nil {
			return err
		}
	}
	return nil
}
