package persistence

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"troupe/persistence/durable"
	"troupe/persistence/metadata"
	"troupe/wire/peermsg"
)

// A snapshot from the leader may replace data that no other member has. Such data are not deleted but moved to
// troupe.before-<time> in dataDir and dataLogDir, as in a restore. The metadata file "aside" records the pending move,
// so that it is completed after a crash. Its last line, which older files lack, is the copy's metadata.CopyNote.

const (
	quarantineRecordFormat = "pair %d\nsuffix %s\n"
	replacedSuffixPrefix   = ".before-"
)

// MaxReplacedDataDirs limits the troupe.before-* directories, which keep replaced data. At this number, a server refuses to
// replace its data again.
const MaxReplacedDataDirs = 10

// NewReplacedDataSuffix returns the suffix for a new troupe.before-* directory: the time, plus a counter if that name is
// taken in one of dataDirs.
func NewReplacedDataSuffix(now time.Time, dataDirs ...string) string {
	return newReplacedDataSuffix(durable.OS{}, now, dataDirs...)
}

func newReplacedDataSuffix(files durable.FileSystem, now time.Time, dataDirs ...string) string {
	taken := func(suffix string) bool {
		for _, dir := range dataDirs {
			for _, name := range []string{metadata.DirName, "version-2"} {
				if there, _ := files.Exists(filepath.Join(dir, name+suffix)); there { // the move reports an unreadable directory
					return true
				}
			}
		}
		return false
	}
	first := replacedSuffixPrefix + now.UTC().Format("20060102T150405Z")
	suffix := first
	for n := 2; taken(suffix); n++ {
		suffix = fmt.Sprintf("%s-%d", first, n)
	}
	return suffix
}

// KeepReplacedData arranges that the server's current data are moved aside instead of deleted when the received
// snapshot replaces them. It returns their future directory in dataDir. It fails if MaxReplacedDataDirs such directories
// exist: they may hold the last copy of some writes, so only an operator may remove them.
func (in *IncomingSnapshot) KeepReplacedData(content peermsg.CopyContent) (dir string, err error) {
	if err := in.dirs.checkReplacedDataLimit(); err != nil {
		return "", err
	}
	now := time.Now()
	suffix := newReplacedDataSuffix(in.dirs.files, now, filepath.Dir(in.dirs.data), filepath.Dir(in.dirs.log))
	in.copyNote.KeptCopy = peermsg.KeptCopy{Directory: in.dirs.data + suffix, KeptAt: now.UnixMilli(), CopyContent: content}
	if in.dirs.log != in.dirs.data {
		if in.copyNote.LogDirectory, err = filepath.Abs(in.dirs.log + suffix); err != nil {
			return "", err
		}
	}
	in.quarantineSuffix = suffix
	return in.copyNote.Directory, nil
}

// KeepsReplacedData reports whether KeepReplacedData has succeeded.
func (in *IncomingSnapshot) KeepsReplacedData() bool { return in.quarantineSuffix != "" }

func (dd dataDirs) checkReplacedDataLimit() error {
	data := filepath.Dir(dd.data)
	names, _ := dd.files.ReadDir(data) // a dataDir that may not be listed must not stop a snapshot transfer
	kept := slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, metadata.DirName+replacedSuffixPrefix) })
	if len(kept) >= MaxReplacedDataDirs {
		return fmt.Errorf("%s has reached the limit of %d saved copies of replaced data (directories %s%s*): remove the copies that you no longer need",
			data, len(kept), metadata.DirName, replacedSuffixPrefix)
	}
	return nil
}

// recordQuarantine durably records that the active snapshot and log must be moved aside once they are replaced.
func (in *IncomingSnapshot) recordQuarantine() error {
	if in.quarantineSuffix == "" {
		return nil
	}
	used, _, err := in.dirs.activeGeneration()
	if err != nil {
		return err
	}
	note, err := json.Marshal(in.copyNote)
	if err != nil {
		return err
	}
	return metadata.PendingMoveFile.Write(in.dirs.meta(), fmt.Sprintf(quarantineRecordFormat+"%s\n", used, in.quarantineSuffix, note))
}

// finishQuarantine completes the pending move of replaced data that the metadata file "aside" records. If that file names the
// active generation p, the data were never replaced, and nothing is moved. The moved data remain readable by InspectDataDirs
// and Open.
func (dd dataDirs) finishQuarantine(p generation) error {
	if _, real := dd.files.(durable.OS); !real {
		return nil // nothing can be moved in a read-only view or on an in-memory disk
	}
	text, err := metadata.PendingMoveFile.Read(dd.meta())
	if err != nil || text == "" {
		return err
	}
	var old generation
	var suffix string
	if n, err := fmt.Sscanf(text, quarantineRecordFormat, &old, &suffix); err == nil && n == 2 && old != p &&
		strings.HasPrefix(suffix, replacedSuffixPrefix) && !strings.Contains(suffix, "/") {
		_, noteText, _ := strings.Cut(text, suffix+"\n")
		if err := errors.Join(dd.move(old, suffix), dd.writeCopyNote(suffix, noteText)); err != nil {
			return fmt.Errorf("cannot move the replaced data aside: %w", err)
		}
	}
	return errors.Join(dd.files.RemoveAll(filepath.Join(dd.data, metadata.PendingMoveFile.Name)), dd.files.SyncDir(dd.data))
}

// writeCopyNote puts a note, which is given as JSON, into the copy with a suffix. An operator may have deleted that copy since a crash.
func (dd dataDirs) writeCopyNote(suffix, text string) error {
	if there, err := dd.files.Exists(dd.data + suffix); err != nil || !there || text == "" {
		return err
	}
	var note metadata.CopyNote
	if err := json.Unmarshal([]byte(text), &note); err != nil {
		return err
	}
	return metadata.WriteCopyNote(dd.data+suffix, note)
}

// move renames the snapshot and log directories of generation p into data directories with the given suffix, and copies
// the metadata files there. If a crash interrupts the move, the next start completes it.
func (dd dataDirs) move(p generation, suffix string) error {
	for _, entry := range []struct{ kind, from string }{{logName, dd.log}, {stateName, dd.data}} {
		to := entry.from + suffix
		from := filepath.Join(entry.from, p.name(entry.kind))
		if there, err := dd.files.Exists(from); err != nil || !there {
			if err != nil {
				return err
			}
			continue
		}
		if err := dd.files.MakeDir(to); err != nil {
			return err
		}
		for _, file := range []string{metadata.QuorumRulesFile.Name, metadata.MembershipFile.Name, metadata.RestoreRecordFile.Name, importedFile} {
			b, err := dd.files.ReadFile(filepath.Join(entry.from, file))
			if err == nil {
				err = dd.files.WriteFile(filepath.Join(to, file), b)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		if err := errors.Join(dd.files.RenameFile(from, filepath.Join(to, entry.kind)), dd.files.SyncDir(to), dd.files.SyncDir(entry.from)); err != nil {
			return err
		}
	}
	return nil
}
