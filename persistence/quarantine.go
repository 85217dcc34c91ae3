package persistence

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/internal/ldb"
	"troupe/persistence/metadata"
	"troupe/persistence/wal"
)

// Damaged data are not deleted but moved to a sibling of the directory "troupe", in dataDir and in dataLogDir. The new
// directory's name determines who may remove it.
const (
	// quarantinePrefix names directories with damaged data that a healthy quorum does not need. The server removes them
	// automatically.
	quarantinePrefix = ".quarantine-"
	// damagedPrefix names directories with damaged data that a manual repair has replaced. They may hold the last copy,
	// so only an operator removes them.
	damagedPrefix = ".damaged-"

	suffixTime = "20060102T150405Z"
)

const (
	// QuarantineRetention is how long quarantined data are kept, unless the disk runs short of space.
	QuarantineRetention = 7 * 24 * time.Hour
	// quarantineHeadroom determines when quarantined data are removed early: when the free disk space falls below their
	// size plus this many bytes.
	quarantineHeadroom = 128 << 20
	// maxRepairsKept is the maximum number of entries in metadata.RepairTimesFile.
	maxRepairsKept = 100
)

// RepairTimes returns the times of the automatic repairs since the last manual repair, oldest first. A damaged file
// counts as empty: it must not prevent a repair.
func RepairTimes(dataDir string) (times []time.Time, err error) {
	text, err := metadata.RepairTimesFile.Read(metadata.DirOf(dataDir, nil))
	if errors.Is(err, diskerr.ErrDamaged) || errors.Is(err, diskerr.ErrNewerFormat) {
		return nil, nil
	}
	for _, field := range strings.Fields(text) {
		if seconds, err := strconv.ParseInt(field, 10, 64); err == nil {
			times = append(times, time.Unix(seconds, 0))
		}
	}
	return times, err
}

// QuarantineOptions describe a repair.
type QuarantineOptions struct {
	// ConfirmedByQuorum means that the repair is automatic, because a healthy quorum does not need the damaged data.
	// Such a repair replaces previously quarantined data, and is counted in RepairTimes.
	ConfirmedByQuorum bool
	// SelfManaged means that the server's id is stored only in its membership file, not in myid.
	SelfManaged bool
	Now         time.Time
}

// Quarantine replaces a member's damaged data by an empty log that is marked as incomplete, so that the server copies
// the data from its leader before it votes. It returns the directory in dataDir that has the previous files. No process
// may have the data open.
func Quarantine(dataDir, dataLogDir string, o QuarantineOptions) (dir string, err error) {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	unlock, err := h.lockForRepair()
	if err != nil {
		return "", err
	}
	defer unlock()
	prefix := damagedPrefix
	if o.ConfirmedByQuorum {
		prefix = quarantinePrefix
		if err := errors.Join(h.pruneQuarantine(func(string) bool { return true }), h.countRepair(o.Now)); err != nil {
			return "", err
		}
	}
	stored, _ := metadata.MembershipOf(dataDir, nil) // a damaged membership file yields the zero value, with no server id
	// Create an empty snapshot and log. With no data at all, the next start would import Apache ZooKeeper's stale files
	// again.
	dir, err = h.replace(prefix, o.Now, func(d Directories) error {
		s, err := OpenSnapshot(d.Snapshot, Options{})
		if err != nil {
			return err
		}
		return errors.Join(s.Close(), wal.Create(d.Log, ldb.Options{}, wal.InitialState{Integrity: wal.LogIncomplete}))
	})
	if err == nil {
		err = h.removeNames(h.data, importedFile)
	}
	if err == nil && o.SelfManaged && stored.ServerID == 0 {
		err = h.forgetIdentity()
	}
	if err == nil {
		err = h.removeDamagedSideFiles(!o.ConfirmedByQuorum)
	}
	return dir, err
}

// forgetIdentity turns a member whose membership file is lost into a new server that may join, but never bootstraps, an
// ensemble.
func (h dataDirs) forgetIdentity() error {
	p, _, err := h.inUse()
	if err != nil {
		return err
	}
	if err := errors.Join(h.removeNames(h.log, p.name(logName)), h.removeNames(h.data, p.name(stateName), currentFile)); err != nil {
		return err
	}
	return metadata.SetMembership(filepath.Dir(h.data), nil, metadata.Membership{EnsembleExists: true})
}

func (h dataDirs) countRepair(now time.Time) error {
	times, err := RepairTimes(filepath.Dir(h.data))
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, t := range append(times[max(0, len(times)+1-maxRepairsKept):], now) {
		fmt.Fprintln(&text, t.Unix())
	}
	return metadata.RepairTimesFile.Write(h.meta(), text.String())
}

// removeDamagedSideFiles removes the metadata files that fail their checksums. A manual repair also resets RepairTimes.
func (h dataDirs) removeDamagedSideFiles(byOperator bool) error {
	var names []string
	for _, f := range metadata.Files {
		if _, err := f.Read(h.meta()); errors.Is(err, diskerr.ErrDamaged) {
			names = append(names, f.Name)
		}
	}
	if _, err := InspectDataDirs(filepath.Dir(h.data), filepath.Dir(h.log), Options{}); errors.Is(err, diskerr.ErrDamaged) {
		names = append(names, importedFile) // the import marker must be the damaged file, since all others that InspectDataDirs reads were just rewritten
	}
	if byOperator {
		names = append(names, metadata.RepairTimesFile.Name)
	}
	return h.removeNames(h.data, names...)
}

func (h dataDirs) removeNames(dir string, names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, h.files.RemoveAll(filepath.Join(dir, name)))
	}
	return errors.Join(err, h.files.SyncDir(dir))
}

// roots returns Troupe's directories: one, or two if dataLogDir is not dataDir.
func (h dataDirs) roots() []string { return slices.Compact([]string{h.data, h.log}) }

// lockForRepair locks the data directories against other repairs and against a server, until the returned function is
// called.
func (h dataDirs) lockForRepair() (unlock func(), err error) {
	var held []*os.File
	unlock = func() {
		for _, f := range held {
			_ = f.Close() // the file was only read
		}
	}
	if err := errors.Join(durable.MakeDir(h.data), durable.MakeDir(h.log)); err != nil {
		return nil, err
	}
	paths := []string{h.data}
	err = h.eachKind(func(kind, dir string, found map[generation]bool) error {
		for p := range found {
			paths = append(paths, filepath.Join(dir, p.name(kind), "LOCK"))
		}
		return nil
	})
	for _, path := range paths {
		if f, missing := os.Open(path); missing == nil && err == nil {
			held = append(held, f)
			if err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
				err = diskerr.WrapOpen(filepath.Dir(path), err)
			}
		}
	}
	if err != nil {
		unlock()
		return nil, err
	}
	return unlock, nil
}

// replace activates a new snapshot and log, which the callback builds, and keeps all previous files in directories with
// the given prefix. The files are hard-linked there first, so a crash leaves either the damaged data active, or the new
// data together with the kept files.
func (h dataDirs) replace(prefix string, now time.Time, build func(Directories) error) (dir string, err error) {
	next := h.likelyGeneration() + 1
	err = h.eachKind(func(_, _ string, found map[generation]bool) error {
		for p := range found {
			next = max(next, p+1)
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	suffix := prefix + now.UTC().Format(suffixTime)
	for n := 2; slices.ContainsFunc(h.roots(), func(root string) bool { _, err := os.Lstat(root + suffix); return err == nil }); n++ {
		suffix = fmt.Sprintf("%s%s-%d", prefix, now.UTC().Format(suffixTime), n)
	}
	d := h.directories(next)
	for _, root := range h.roots() {
		err = errors.Join(err, linkTree(root, root+suffix))
	}
	if err == nil {
		err = build(d)
	}
	if err != nil {
		for _, unused := range []string{d.Snapshot, d.Log, h.data + suffix, h.log + suffix} {
			err = errors.Join(err, os.RemoveAll(unused))
		}
		return "", fmt.Errorf("cannot replace the damaged data: %w", err)
	}
	if err := h.use(next); err != nil {
		return "", fmt.Errorf("cannot replace the damaged data: %w", err)
	}
	return h.data + suffix, errors.Join(h.clear(next), h.removeNames(h.log, watermarkFile))
}

// likelyGeneration returns the active generation, or the best guess if the file "current" is damaged or missing.
func (h dataDirs) likelyGeneration() generation {
	if b, err := h.files.ReadFile(h.current()); err == nil {
		if p, err := decodeCurrent(b); err == nil {
			if there, _ := exists(h.directories(p).Snapshot); there {
				return p
			}
		}
	}
	if w, _ := h.readWatermark(0); w != nil {
		return generation(w.Generation)
	}
	oldest := generation(0)                                             // pick the oldest generation, since a later one may be a partly received snapshot
	_ = h.eachKind(func(_, _ string, found map[generation]bool) error { // if the directories cannot be listed, assume the first generation
		for p := range found {
			if oldest == 0 || p < oldest {
				oldest = p
			}
		}
		return nil
	})
	return max(oldest, firstGeneration)
}

// linkTree durably copies a directory tree, with hard links if the file system supports them. It skips LevelDB's lock
// and the files that LevelDB rewrites in place, none of which holds data.
func linkTree(from, to string) error {
	entries, err := os.ReadDir(from)
	if err == nil {
		err = durable.MakeDir(to)
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		switch {
		case e.IsDir():
			err = linkTree(source, target)
		case !e.Type().IsRegular(), slices.Contains([]string{"LOCK", "LOG", "CURRENT.bak"}, e.Name()):
		case os.Link(source, target) != nil:
			err = copyFile(source, target)
		}
		if err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
}

// copyFile copies a file up to its first unreadable sector.
func copyFile(from, to string) error {
	r, err := os.Open(from)
	if err != nil {
		return err
	}
	defer r.Close()
	w, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	if _, err = io.Copy(struct{ io.Writer }{w}, struct{ io.Reader }{r}); diskerr.IsCorrupted(err) { // the wrappers force plain reads, to tell read errors from write errors
		err = nil
	}
	return errors.Join(err, w.Sync(), w.Close())
}

// TrimQuarantine removes quarantined data that are older than QuarantineRetention, or on a disk that is short of space.
// It returns the directories that it has removed.
func TrimQuarantine(dataDir, dataLogDir string, now time.Time) (removed []string, err error) {
	err = dataDirsOf(dataDir, dataLogDir, nil).pruneQuarantine(func(dir string) bool {
		_, suffix, _ := strings.Cut(filepath.Base(dir), quarantinePrefix)
		since, unnamed := time.Parse(suffixTime, suffix[:min(len(suffix), len(suffixTime))])
		free, unknown := FreeBytes(dir)
		due := unnamed == nil && now.Sub(since) > QuarantineRetention || unknown == nil && free < treeBytes(dir)+quarantineHeadroom
		if due {
			removed = append(removed, dir)
		}
		return due
	})
	return removed, err
}

// pruneQuarantine removes each quarantine directory for which the callback returns true.
func (h dataDirs) pruneQuarantine(due func(dir string) bool) error {
	for _, root := range h.roots() {
		names, err := h.files.ReadDir(filepath.Dir(root))
		for _, name := range names {
			if dir := filepath.Join(filepath.Dir(root), name); strings.HasPrefix(name, metadata.DirName+quarantinePrefix) && due(dir) {
				err = errors.Join(err, h.files.RemoveAll(dir))
			}
		}
		if err != nil {
			return fmt.Errorf("cannot remove quarantined data: %w", err)
		}
	}
	return nil
}

// QuarantinedBytes returns the size of the quarantined data in dataDir or dataLogDir. A start on a full disk can free
// that space.
func QuarantinedBytes(dir string) (bytes int64) {
	entries, _ := os.ReadDir(dir) // ignore the error: data that cannot be listed cannot be freed either
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), metadata.DirName+quarantinePrefix) {
			bytes += treeBytes(filepath.Join(dir, e.Name()))
		}
	}
	return bytes
}

// treeBytes returns the size of the files below dir that can be listed.
func treeBytes(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // cannot fail: the callback returns no error
		if err == nil {
			if info, err := e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})
	return bytes
}

// DataVersionToken returns an opaque value that changes whenever the server's data are replaced. It combines the file
// "current", which names the active snapshot and log, with the newest troupe.damaged-* directory, because a repair that
// discards the server's id removes that file.
func DataVersionToken(dataDir string) string {
	b, _ := os.ReadFile(dataDirsOf(dataDir, "", nil).current()) // "" for the first generation, or while the file is unreadable
	entries, _ := os.ReadDir(dataDir)                           // ReadDir sorts by name, and the names contain the time, so the newest is last
	for _, e := range slices.Backward(entries) {
		if strings.HasPrefix(e.Name(), metadata.DirName+damagedPrefix) {
			return string(b) + e.Name()
		}
	}
	return string(b)
}

// AwaitRepair waits until no process is repairing the data.
func AwaitRepair(dataDir string) error {
	f, err := os.Open(dataDirsOf(dataDir, "", nil).data)
	if err != nil {
		return err
	}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX)
	}
	return errors.Join(err, f.Close())
}

// CheckDataDirOwner returns an error if root is about to create files among another user's data: that user's server could not
// open them.
func CheckDataDirOwner(dataDir string) error {
	dir := dataDirsOf(dataDir, "", nil).data
	var s syscall.Stat_t
	if os.Geteuid() == 0 && syscall.Stat(dir, &s) == nil && s.Uid != 0 {
		return fmt.Errorf("%s belongs to user %d: run this command as that user, for example with sudo -u '#%[2]d'", dir, s.Uid)
	}
	return nil
}
