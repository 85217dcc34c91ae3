package backup

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/wire"
)

const (
	manifestFile = "manifest.json"
	// snapshotDir is the backup's subdirectory for snapshots. Its name is the one that Apache ZooKeeper expects.
	snapshotDir = "version-2"
	logDir      = "transactions"
	// A backup's manifest is written in the earliest format version that can express it, so that earlier releases can
	// read it.
	firstFormat = 1 // the backup is a single snapshot
	listFormat  = 2 // lists of snapshots and logs, whose file names have no unique suffix
	format      = 3
)

// Manifest lists the files of a backup. Its snapshots and logs are in the order of their zxids.
type Manifest struct {
	Format int       `json:"format"`
	Time   time.Time `json:"time"` // the backup has every write acknowledged before this time
	Zxid   Zxid      `json:"zxid"` // zxid of the newest transaction
	// Voters maps the voters' server ids to their addresses. It is empty for a standalone server.
	Voters map[string]string `json:"ensemble"`
	// Membership is the data of /zookeeper/config if a reconfig has changed it. Releases up to 2588b20 ignore this
	// field.
	Membership    string `json:"servers,omitempty"`
	*FileEntry           // the backup's only snapshot, in manifest format 1
	LastTxnMillis int64  `json:"newest,omitempty"` // timestamp of the snapshot's last transaction, in manifest format 1

	Digest string `json:"digest,omitempty"` // data digest of the snapshot, in manifest format 1
	// Generation is incremented each time a new manifest is published.
	Generation uint64 `json:"generation,omitempty"`

	Snapshots []SnapshotFile `json:"snapshots,omitempty"`
	Logs      []LogFile      `json:"logs,omitempty"`
	// LastTxn is the transaction that the next log must start with; nil if its timestamp is unknown.
	LastTxn *TxnID `json:"mark,omitempty"`

	version     string // the storage's version (ETag) of this manifest, for storage.publish
	fallbackErr error  // set if a restore fell back from a damaged snapshot to an earlier one
}

// FileEntry is the name, size and checksum of a file in a backup.
type FileEntry struct {
	File   string `json:"file"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// SnapshotFile is a backup file with the whole tree at one zxid.
type SnapshotFile struct {
	FileEntry
	Zxid Zxid      `json:"zxid"`
	Time time.Time `json:"time"` // when the backup requested the snapshot
	// LastTxnMillis is the timestamp of the snapshot's last transaction, in Unix milliseconds; 0 if unknown.
	LastTxnMillis int64 `json:"newest,omitempty"`
	// Digest is the server's znode.Tree.DataDigest at Zxid, in hex; "" if the server did not report it.
	Digest string `json:"digest,omitempty"`
}

// LogFile is a backup file with the transactions in (AfterZxid, LastZxid].
type LogFile struct {
	FileEntry
	AfterZxid    Zxid      `json:"after"` // the zxid before its first transaction
	LastZxid     Zxid      `json:"last"`
	MaxTxnMillis int64     `json:"newest"`            // the highest transaction timestamp in the file, in Unix milliseconds
	Time         time.Time `json:"time"`              // no transaction after LastZxid was committed before this time
	Digest       string    `json:"digest,omitempty"`  // data digest at LastZxid; see SnapshotFile.Digest
	MergeLevel   int       `json:"level,omitempty"`   // how many merges the file's transactions have gone through
	Damaged      bool      `json:"damaged,omitempty"` // a merge found that the file does not match its checksum
}

// TxnID identifies a transaction by zxid and timestamp. The timestamp tells it apart from a transaction with the same
// zxid in another ensemble, or in one that was restored to an earlier state.
type TxnID struct {
	Zxid Zxid  `json:"zxid"`
	Time int64 `json:"time"`
}

// Zxid is a wire.Zxid that is encoded in JSON as hex, as logs show it.
type Zxid wire.Zxid

func (z Zxid) String() string { return wire.Zxid(z).String() }

// MarshalText implements encoding.TextMarshaler.
func (z Zxid) MarshalText() ([]byte, error) { return []byte(z.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (z *Zxid) UnmarshalText(b []byte) error {
	n, err := strconv.ParseUint(string(bytes.TrimPrefix(b, []byte("0x"))), 16, 63)
	*z = Zxid(n)
	return err
}

func snapshotName(zxid Zxid) string { return fmt.Sprintf("%s/snapshot.%x", snapshotDir, uint64(zxid)) }

func logName(after Zxid) string { return fmt.Sprintf("%s/after.%x", logDir, uint64(after)) }

// uniqueSuffix matches what uniqueName appends.
var uniqueSuffix = regexp.MustCompile(`\.(\d+)-[0-9a-f]{16}$`)

// uniqueName returns a file name that no concurrent backup process uses. The name includes the next manifest's
// generation number.
//
// Invariant: a file is first listed by the manifest whose generation is in its name, or never. So once that manifest or
// a later one is published without the file, the file is garbage, even if it is still being uploaded. No clock is
// needed.
func (m *Manifest) uniqueName(name string) string {
	return fmt.Sprintf("%s.%d-%016x", name, m.Generation+1, rand.Uint64())
}

// newName returns the name for a new snapshot or log.
func (m *Manifest) newName(dir storage, name string) string {
	if dir.exclusive() {
		return name
	}
	return m.uniqueName(name)
}

// generationOf returns the generation in a file's name, or 0.
func generationOf(name string) (generation uint64) {
	if found := uniqueSuffix.FindStringSubmatch(name); found != nil {
		generation, _ = strconv.ParseUint(found[1], 10, 64) // an overflow yields the maximum, so the file is kept
	}
	return generation
}

func plainName(name string) string { return uniqueSuffix.ReplaceAllString(name, "") }

func isBackupFile(name string) bool {
	return strings.HasPrefix(name, snapshotDir+"/snapshot.") || strings.HasPrefix(name, logDir+"/after.")
}

// IsBackupDir reports whether a directory holds a backup.
func IsBackupDir(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, manifestFile))
	return err == nil
}

// read reads and checks a backup's manifest.
func read(dir storage) (*Manifest, error) {
	b, version, err := dir.manifest()
	if errors.Is(err, fs.ErrNotExist) && !dir.exclusive() {
		return nil, fmt.Errorf("%s %w: its manifest file %s is missing", dir, errNoBackup, manifestFile)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, noBackup(dir.String())
	}
	if err != nil {
		return nil, err
	}
	m := &Manifest{version: version}
	if err := json.Unmarshal(bytes.TrimPrefix(b, []byte("\ufeff")), m); err != nil { // an editor may have added a byte order mark
		return nil, damaged(dir, "%s cannot be read: %v", manifestFile, err)
	}
	if m.Format > format {
		return nil, fmt.Errorf("backup %s was written by a newer version: restore it with that release or a later one", dir)
	}
	if m.Format == firstFormat && m.FileEntry != nil {
		m.Snapshots = []SnapshotFile{{FileEntry: *m.FileEntry, Zxid: m.Zxid, Time: m.Time, LastTxnMillis: m.LastTxnMillis, Digest: m.Digest}}
	}
	if m.Format < firstFormat || m.Time.IsZero() || !m.valid() {
		return nil, damaged(dir, "%s was changed after it was written", manifestFile)
	}
	return m, nil
}

// superseded reports whether a later manifest has been published.
func (m *Manifest) superseded(dir storage) bool {
	now, err := read(dir)
	return err == nil && now.Generation != m.Generation
}

var errNoBackup = errors.New("is not a backup")

// noBackup returns the error for a path that has no backup.
func noBackup(path string) error {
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
	return len(m.Snapshots) > 0 && m.Zxid == m.last()
}

// last returns the newest zxid in the backup.
func (m *Manifest) last() Zxid {
	z := m.Snapshots[len(m.Snapshots)-1].Zxid
	if len(m.Logs) > 0 {
		z = max(z, m.Logs[len(m.Logs)-1].LastZxid)
	}
	return z
}

// files returns the entries of all snapshots and logs.
func (m *Manifest) files() (all []*FileEntry) {
	for i := range m.Snapshots {
		all = append(all, &m.Snapshots[i].FileEntry)
	}
	for i := range m.Logs {
		all = append(all, &m.Logs[i].FileEntry)
	}
	return all
}

// bytes returns the total size of the backup's snapshots and logs within a range of zxids.
func (m *Manifest) bytes(from, to Zxid) (n int64) {
	for _, s := range m.Snapshots {
		if from <= s.Zxid && s.Zxid <= to {
			n += s.Bytes
		}
	}
	for _, l := range m.Logs {
		if l.LastZxid > from && l.AfterZxid < to {
			n += l.Bytes
		}
	}
	return n
}

// store atomically publishes the manifest with the next generation number. All files that it lists must be durable.
func (m *Manifest) store(dir storage) error {
	m.Zxid, m.Format, m.FileEntry, m.LastTxnMillis, m.Digest = m.last(), listFormat, nil, 0, ""
	if slices.ContainsFunc(m.files(), func(p *FileEntry) bool { return generationOf(p.File) > 0 }) {
		m.Format = format
	}
	out := *m
	if out.Generation++; m.Format == listFormat && len(m.Snapshots) == 1 && len(m.Logs) == 0 {
		s := m.Snapshots[0]
		out.Format, out.FileEntry, out.LastTxnMillis, out.Digest, out.Time, out.Snapshots = firstFormat, &s.FileEntry, s.LastTxnMillis, s.Digest, s.Time, nil
	}
	b, err := json.MarshalIndent(out, "", "  ")
	if err != nil {
		return err
	}
	version, err := dir.publish(append(b, '\n'), m.version)
	if err == nil {
		m.Generation, m.version = out.Generation, version
	}
	return err
}

// clear removes the files that the manifest does not list: leftovers of a killed backup, and pruned or merged files. In
// a bucket, where writers take no lock, it keeps uploads for later generations, and m must be unchanged since it was
// published.
func (m *Manifest) clear(dir storage) (err error) {
	known := make(map[string]bool)
	for _, p := range m.files() {
		known[p.File] = true
	}
	for _, kind := range []string{manifestFile + unfinished, snapshotDir + "/snapshot.", logDir + "/after."} {
		found, bad := dir.list(kind)
		for _, name := range found {
			if bad == nil && !known[name] && (dir.exclusive() || generationOf(name) <= m.Generation) {
				bad = dir.remove(name)
			}
		}
		if err = errors.Join(err, bad); err != nil && !dir.exclusive() {
			break // give up: each further S3 request would fail only after its retries
		}
	}
	return err
}

// errDamaged is wrapped by every error about a file of a backup that was changed or lost.
var errDamaged = errors.New("is damaged")

type damageError struct{ backup, detail string }

func (e *damageError) Error() string {
	return fmt.Sprintf("backup %s %v: %s", e.backup, errDamaged, e.detail)
}
func (e *damageError) Unwrap() error { return errDamaged }

func damaged(dir storage, format string, args ...any) error {
	return &damageError{dir.String(), fmt.Sprintf(format, args...)}
}
