package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode"
)

// These limits are checked before a manifest is parsed, which takes many times the memory of a malicious one's text.
const (
	maxManifestBytes   = 128 << 20
	maxManifestObjects = 500_000 // JSON objects; each file is one
	maxManifestValues  = 12 * maxManifestObjects
)

var errManifestTooLarge = fmt.Errorf("it exceeds the limit of %d MiB or %d files", maxManifestBytes>>20, maxManifestObjects)

// readManifestText reads a manifest of the given size, which is negative if it is unknown.
func readManifestText(path string, from io.Reader, size int64) (content []byte, err error) {
	if size <= maxManifestBytes {
		content, err = io.ReadAll(io.LimitReader(from, maxManifestBytes+1))
	}
	if size > maxManifestBytes || len(content) > maxManifestBytes ||
		bytes.Count(content, []byte("{")) > maxManifestObjects || bytes.Count(content, []byte(",")) > maxManifestValues {
		return nil, &fs.PathError{Op: "refusing to read", Path: path, Err: errManifestTooLarge}
	}
	return content, err
}

// IsBackupDir reports whether a directory holds a backup, even one whose manifest is lost.
func IsBackupDir(dir string) bool {
	if exists(filepath.Join(dir, manifestFile)) || exists(filepath.Join(dir, manifestCopyFile)) {
		return true
	}
	names, _ := backupFiles(dirStorage(dir)) // a directory that cannot be listed is not known to be a backup
	later, _ := dirStorage(dir).laterTimelines()
	return showBackup(names) || len(later) > 0
}

// read returns the manifest of a timeline that has data.
func read(dir storage) (*Manifest, error) {
	m, err := load(dir)
	if errors.Is(err, errNoBackup) || err == nil && m.State != stateActive {
		return nil, errMissingBackup(dir)
	}
	return m, err
}

// load reads and checks a timeline's manifest. If that is missing or damaged, load rebuilds it in memory. It returns
// errNoBackup if there is nothing to rebuild it from.
func load(dir storage) (*Manifest, error) {
	content, version, err := dir.manifest()
	var m *Manifest
	switch {
	case isMissing(err):
		err = errNoBackup
	case err == nil:
		m, err = parseManifest(dir, content)
	}
	problem := manifestFile + " is missing"
	if d, ok := errors.AsType[*damageError](err); ok {
		problem = d.detail
	} else if err != errNoBackup {
		if err == nil {
			m.version = version
		}
		return m, err
	}
	m, failed := rebuildOnce(dir)
	if failed != nil {
		return nil, failed
	}
	if m == nil {
		return nil, err
	}
	m.version, m.rebuiltBecause = version, problem
	return m, nil
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// rebuildOnce is rebuildManifest, but reads the files only once for a command that needs the manifest several times.
func rebuildOnce(dir storage) (m *Manifest, err error) {
	s, ok := dir.(*Store)
	if !ok || s.selected == 0 {
		return rebuildManifest(dir)
	}
	if s.rebuilt == nil {
		m, err = rebuildManifest(dir)
		if m == nil || err != nil {
			return nil, err
		}
		s.rebuilt = m
	}
	clone := *s.rebuilt
	clone.Snapshots, clone.Logs = slices.Clone(clone.Snapshots), slices.Clone(clone.Logs)
	return &clone, nil
}

func parseManifest(dir storage, content []byte) (*Manifest, error) {
	m := new(Manifest)
	err := json.Unmarshal(bytes.TrimPrefix(content, []byte("\ufeff")), m) // an editor may have added a byte order mark
	switch {
	case m.Format > emptyFormat:
		return nil, fmt.Errorf("backup %s was written by a newer version: restore it with that release or a later one", dir)
	case err != nil:
		quoted := strconv.QuoteToASCII(fmt.Sprintf("%.200s", err)) // the error may quote the file's text
		return nil, damagedError(dir, "%s cannot be read: %s", manifestFile, quoted[1:len(quoted)-1])
	}
	if m.Format == firstFormat && m.FileEntry != nil {
		m.Snapshots = []SnapshotFile{{FileEntry: *m.FileEntry, Zxid: m.Zxid, Time: m.Time, LastTxnMillis: m.LastTxnMillis, Digest: m.Digest}}
	}
	if m.Format < firstFormat || m.Time.IsZero() || !m.valid() || !m.isPrintable() {
		return nil, damagedError(dir, "%s was changed after it was written", manifestFile)
	}
	if m.State == stateActive && m.ClusterID == "" && len(m.Voters) > 0 {
		m.useTransactionTimes()
	}
	return m, nil
}

// useTransactionTimes corrects the times of an ensemble's backup that an earlier release has written. That release
// recorded its own machine's clock, even if the server lagged behind its leader.
func (m *Manifest) useTransactionTimes() {
	for i := range m.Snapshots {
		if s := &m.Snapshots[i]; s.LastTxnMillis > 0 {
			s.Time = time.UnixMilli(s.LastTxnMillis).UTC()
		}
	}
	m.Time = m.Snapshots[len(m.Snapshots)-1].Time
	for i := range m.Logs {
		l := &m.Logs[i]
		if l.MaxTxnMillis > 0 {
			l.Time = time.UnixMilli(l.MaxTxnMillis).UTC()
		}
		if l.LastZxid == m.Zxid {
			m.Time = l.Time
		}
	}
}

// valid reports whether the files in the manifest have valid names and zxids.
func (m *Manifest) valid() bool {
	for i, s := range m.Snapshots {
		if plainName(s.File) != snapshotName(s.Zxid) || i > 0 && s.Zxid <= m.Snapshots[i-1].Zxid {
			return false
		}
	}
	for i, l := range m.Logs {
		if plainName(l.File) != logName(l.AfterZxid) || l.LastZxid <= l.AfterZxid || i > 0 && l.AfterZxid < m.Logs[i-1].LastZxid {
			return false
		}
	}
	if slices.ContainsFunc(m.Reservations, func(r Reservation) bool { return r.Suffix == "" || plainName(r.Suffix) != "" }) {
		return false
	}
	if m.State == statePending || m.State == stateExpired {
		return len(m.Snapshots)+len(m.Logs) == 0
	}
	return m.State == stateActive && len(m.Snapshots) > 0 && m.Zxid == m.lastZxid()
}

// isPrintable reports whether the manifest's texts are short and safe to show on a terminal, as those that a backup
// writes are.
func (m *Manifest) isPrintable() bool {
	const maxTextBytes, maxServers = 4096, 1024
	texts := slices.Concat(m.Ancestors, []string{m.ClusterID}, slices.Collect(maps.Values(m.Voters)), strings.SplitN(m.Membership, "\n", maxServers))
	for _, s := range m.Snapshots {
		texts = append(texts, s.Digest, s.File)
	}
	for _, l := range m.Logs {
		texts = append(texts, l.Digest, l.File)
	}
	listsAreShort := len(m.Voters) <= maxServers && len(m.Ancestors) <= maxAncestors
	return listsAreShort && !slices.ContainsFunc(texts, func(text string) bool {
		return len(text) > maxTextBytes || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsGraphic(r) })
	})
}

// isSuperseded reports whether a later manifest has been published.
func (m *Manifest) isSuperseded(dir storage) bool {
	now, err := load(dir)
	return err == nil && now.Generation != m.Generation
}

var errNoBackup = errors.New("is not a backup")

// errMissingBackup returns the error for a location that has no data to restore.
func errMissingBackup(dir storage) error {
	m, err := load(dir)
	switch {
	case err == nil && m.rebuiltBecause != "":
		return damagedError(dir, "%s, and no snapshot can be read", m.rebuiltBecause)
	case err == nil && m.State == stateExpired:
		return fmt.Errorf("%s %w: this timeline has expired", dir, errNoBackup)
	case err == nil:
		return fmt.Errorf("%s %w: its first snapshot has not been completed", dir, errNoBackup)
	case errors.Is(err, fs.ErrPermission):
		return err
	case !dir.exclusive():
		return fmt.Errorf("%s %w: its manifest file %s is missing", dir, errNoBackup, manifestFile)
	}
	path := dir.String()
	at, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !at.IsDir() {
		return fmt.Errorf("%s is a file, not a backup: give the backup's directory", path)
	}
	hint := ""
	if inside, _ := fs.Glob(os.DirFS(path), "*/"+manifestFile); len(inside) > 0 {
		hint = fmt.Sprintf("; did you mean %s?", filepath.Join(path, filepath.Dir(inside[len(inside)-1])))
	}
	return fmt.Errorf("%s %w: its manifest file %s is missing%s", path, errNoBackup, manifestFile, hint)
}
