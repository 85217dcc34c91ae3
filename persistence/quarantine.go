package persistence

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/persistence/durable"
	"troupe/persistence/internal/diskerr"
	"troupe/persistence/metadata"
)

// Data that a server no longer uses are not deleted, but kept in a sibling of the directory "troupe", in dataDir and in
// dataLogDir. Its name says who may remove it. Data that may be the last copy of a write are in troupe.before-<time>
// (keep_replaced.go), which only an operator removes. Release 0.2.0 named some of those troupe.damaged-<time>.
const (
	// quarantinePrefix names directories with damaged files that are known to be redundant. The server removes them.
	quarantinePrefix = ".quarantine-"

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
	for field := range strings.FieldsSeq(text) {
		if seconds, err := strconv.ParseInt(field, 10, 64); err == nil {
			times = append(times, time.Unix(seconds, 0))
		}
	}
	return times, err
}

// keepFiles hard-links all files into new siblings of the directories "troupe", and returns their suffix. Redundant
// files take the place of those that were quarantined before.
func (dd dataDirs) keepFiles(o RepairOptions) (suffix string, err error) {
	prefix := replacedSuffixPrefix
	switch {
	case o.Redundant:
		prefix = quarantinePrefix
		err = dd.pruneQuarantine(func(string) bool { return true })
	case o.Automatic:
		err = dd.checkReplacedDataLimit()
	}
	if err != nil {
		return "", err
	}
	suffix = dd.unusedSuffix(prefix, o.Now)
	for _, root := range dd.roots() {
		err = errors.Join(err, linkTree(root, root+suffix))
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("cannot keep the damaged files: %w", err), os.RemoveAll(dd.data+suffix), os.RemoveAll(dd.log+suffix))
	}
	return suffix, nil
}

func (dd dataDirs) countRepair(now time.Time) error {
	times, err := RepairTimes(filepath.Dir(dd.data))
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, t := range append(times[max(0, len(times)+1-maxRepairsKept):], now) {
		fmt.Fprintln(&text, t.Unix())
	}
	return metadata.RepairTimesFile.Write(dd.meta(), text.String())
}

func (dd dataDirs) removeNames(dir string, names ...string) (err error) {
	for _, name := range names {
		err = errors.Join(err, dd.files.RemoveAll(filepath.Join(dir, name)))
	}
	return errors.Join(err, dd.files.SyncDir(dir))
}

// roots returns Troupe's directories: one, or two if dataLogDir is not dataDir.
func (dd dataDirs) roots() []string { return slices.Compact([]string{dd.data, dd.log}) }

// generationAfter returns a generation above p and above all that exist.
func (dd dataDirs) generationAfter(p generation) (generation, error) {
	err := dd.forSnapshotsAndLogs(func(_, _ string, found map[generation]bool) error {
		for existing := range found {
			p = max(p, existing)
		}
		return nil
	})
	return p + 1, err
}

// unusedSuffix returns the suffix for new siblings of the directories "troupe": the prefix, the time, and a counter if
// that name is taken.
func (dd dataDirs) unusedSuffix(prefix string, now time.Time) string {
	first := prefix + now.UTC().Format(suffixTime)
	suffix := first
	taken := func(root string) bool {
		_, err := os.Lstat(root + suffix)
		return err == nil
	}
	for n := 2; slices.ContainsFunc(dd.roots(), taken); n++ {
		suffix = fmt.Sprintf("%s-%d", first, n)
	}
	return suffix
}

// likelyGeneration returns the active generation, or the best guess if the file "current" is damaged or missing.
func (dd dataDirs) likelyGeneration() generation {
	if b, err := dd.files.ReadFile(dd.currentFilePath()); err == nil {
		if p, err := decodeCurrent(b); err == nil {
			if there, _ := dd.files.Exists(dd.directories(p).Snapshot); there {
				return p
			}
		}
	}
	if w, _ := dd.readWatermark(0); w != nil {
		return generation(w.Generation)
	}
	// pick the oldest generation, since a later one may be a partly received snapshot
	oldest := generation(0)
	_ = dd.forSnapshotsAndLogs(func(_, _ string, found map[generation]bool) error { // if the directories cannot be listed, assume the first generation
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
		source := filepath.Join(from, e.Name())
		target := filepath.Join(to, e.Name())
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
	// the wrappers force plain reads, to tell read errors from write errors
	if _, err = io.Copy(struct{ io.Writer }{w}, struct{ io.Reader }{r}); diskerr.IsCorrupted(err) {
		err = nil
	}
	return errors.Join(err, w.Sync(), w.Close())
}

// TrimQuarantine removes quarantined data that are older than QuarantineRetention, or on a disk that is short of space.
// It keeps those of another cluster than the given one, whose quorum may be gone. It returns the directories that it
// has removed.
func TrimQuarantine(dataDir, dataLogDir, clusterID string, now time.Time) (removed []string, err error) {
	h := dataDirsOf(dataDir, dataLogDir, nil)
	err = h.pruneQuarantine(func(dir string) bool {
		_, suffix, _ := strings.Cut(filepath.Base(dir), quarantinePrefix)
		kept := dataDirs{log: h.log + quarantinePrefix + suffix, files: h.files}
		if w, _ := kept.readWatermark(0); w != nil && w.Cluster() != "" && w.Cluster() != clusterID {
			return false
		}
		since, unnamed := time.Parse(suffixTime, suffix[:min(len(suffix), len(suffixTime))])
		free, unknown := FreeBytes(dir)
		expired := unnamed == nil && now.Sub(since) > QuarantineRetention
		needsSpace := func() bool { return unknown == nil && free < DiskBytes(dir)+quarantineHeadroom }
		due := expired || needsSpace()
		if due {
			removed = append(removed, dir)
		}
		return due
	})
	return removed, err
}

// pruneQuarantine removes each quarantine directory for which the callback returns true.
func (dd dataDirs) pruneQuarantine(due func(dir string) bool) error {
	for _, root := range dd.roots() {
		names, err := dd.files.ReadDir(filepath.Dir(root))
		for _, name := range names {
			if dir := filepath.Join(filepath.Dir(root), name); strings.HasPrefix(name, metadata.DirName+quarantinePrefix) && due(dir) {
				err = errors.Join(err, dd.files.RemoveAll(dir))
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
			bytes += DiskBytes(filepath.Join(dir, e.Name()))
		}
	}
	return bytes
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
