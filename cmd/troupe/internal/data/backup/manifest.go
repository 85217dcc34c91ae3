package backup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	manifestFile = "manifest.json"
	// manifestCopyFile is written after each backup, and helps to rebuild a lost manifest.
	manifestCopyFile = "manifest.copy.json"
	// snapshotDir is the backup's subdirectory for snapshots. Its name is the one that Apache ZooKeeper expects.
	snapshotDir = "version-2"
	logDir      = "transactions"
	firstFormat = 1 // the backup is a single snapshot; this format and the next are only read
	format      = 3
	emptyFormat = 4 // a pending or expired timeline, which has no files
)

// timelineState says whether a timeline has data.
type timelineState string

const (
	stateActive  timelineState = ""
	statePending timelineState = "pending" // its first snapshot is being copied
	stateExpired timelineState = "expired" // retention has removed its files
	// stateUnreadable is never stored. It stands in for a manifest that cannot be read.
	stateUnreadable timelineState = "unreadable"
)

// Manifest lists the files of one timeline of a backup. Its snapshots and logs are in the order of their zxids.
type Manifest struct {
	Format int       `json:"format"`
	Time   time.Time `json:"time"` // the backup has every write acknowledged before this time, by the leader's clock
	Zxid   Zxid      `json:"zxid"` // zxid of the newest transaction
	// Voters maps the voters' server ids to their addresses. It is empty for a standalone server.
	Voters map[string]string `json:"ensemble"`
	// Membership is the data of /zookeeper/config if a reconfig has changed it.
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

	State timelineState `json:"state,omitempty"`
	// ClusterID identifies the ensemble that writes the timeline, and Ancestors those that its data descend from.
	// This field and the following ones are absent from the oldest backups.
	ClusterID string    `json:"cluster_id,omitempty"`
	Ancestors []string  `json:"ancestors,omitempty"`
	Parent    int       `json:"parent,omitempty"` // the timeline that this one has branched off
	Began     time.Time `json:"began,omitzero"`   // the time of its first backup
	// Tenure is the leader at the last backup. It tells the ensemble from copies of its disks, which have the same id.
	Tenure *adminapi.Tenure `json:"tenure,omitempty"`
	// Tenures is the ensemble's epoch history at the last backup.
	Tenures []adminapi.Tenure `json:"tenures,omitempty"`
	// Origin is nil unless the ensemble is known to be restored from another timeline.
	Origin *Origin `json:"origin,omitempty"`
	// LeaderAheadMillis is how far the leader's clock was ahead of the writer's at the last backup; 0 within clockTolerance.
	LeaderAheadMillis int64 `json:"leader_ahead_ms,omitempty"`
	// ClockSteps are the steps of the leader's clock that the writers have noticed.
	ClockSteps []ClockStep `json:"clock_steps,omitempty"`
	// IntervalMillis and RetentionMillis are the writer's settings, which other writers respect.
	IntervalMillis  int64 `json:"every_ms,omitempty"`
	RetentionMillis int64 `json:"keep_ms,omitempty"`

	Reservations []Reservation `json:"reservations,omitempty"`
	// ExpiredLeases counts, for each kind of work, the reservations that have expired since that work last completed.
	ExpiredLeases map[slowWork]int `json:"expired_leases,omitempty"`

	rebuiltBecause string // why this manifest was rebuilt from the files; "" if it was read or has been published
	version        string // the storage's version (ETag) of this manifest, for storage.publish
	readErr        error  // why the timeline cannot be used; nil if it can
	fallbackErr    error  // set if a restore fell back from a damaged snapshot to an earlier one
	digestErr      error  // why the last rebuild does not have the recorded digest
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
	Time time.Time `json:"time"` // the snapshot has every write acknowledged before this time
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
	MinTxnMillis int64     `json:"oldest,omitempty"`  // the lowest one; 0 if it is unknown
	Time         time.Time `json:"time"`              // no transaction after LastZxid was committed before this time
	Digest       string    `json:"digest,omitempty"`  // data digest at LastZxid; see SnapshotFile.Digest
	MergeLevel   int       `json:"level,omitempty"`   // how many merges the file's transactions have gone through
	Damaged      bool      `json:"damaged,omitempty"` // a merge found that the file does not match its checksum
	Steady       bool      `json:"steady,omitempty"`  // its timestamps are known not to step back by more than toleratedStep
}

// overlaps reports whether the file is needed to get from the state at one zxid to that at another.
func (l *LogFile) overlaps(from, to Zxid) bool { return max(l.AfterZxid, from) < min(l.LastZxid, to) }

// add extends the entry of a log by the next transaction.
func (l *LogFile) add(r *schema.Record) {
	l.LastZxid = Zxid(r.Zxid)
	if r.Time > 0 {
		staysSteady := l.Steady && r.Time >= l.MaxTxnMillis-toleratedStep
		l.Steady = l.MaxTxnMillis == 0 || staysSteady
		l.MaxTxnMillis, l.MinTxnMillis = max(l.MaxTxnMillis, r.Time), min(cmp.Or(l.MinTxnMillis, r.Time), r.Time)
		l.Time = time.UnixMilli(r.Time).UTC()
	}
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
// Invariant: a file is first listed or reserved by the manifest whose generation is in its name, or never. So once that
// manifest or a later one is published without the file and its reservation, the file is garbage, even if it is still
// being uploaded. No clock is needed.
func (m *Manifest) uniqueName(name string) string {
	return fmt.Sprintf("%s.%d-%016x", name, m.Generation+1, rand.Uint64())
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

// lastZxid returns the newest zxid in the backup.
func (m *Manifest) lastZxid() Zxid {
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
		if l.overlaps(from, to) {
			n += l.Bytes
		}
	}
	return n
}

// fileNames returns the set of files that the manifest lists.
func (m *Manifest) fileNames() map[string]bool {
	names := make(map[string]bool)
	for _, p := range m.files() {
		names[p.File] = true
	}
	return names
}

// encode returns the manifest's text.
func (m *Manifest) encode() ([]byte, error) {
	b, err := json.MarshalIndent(m, "", "  ")
	return append(b, '\n'), err
}

// store atomically publishes the manifest with the next generation number. All files that it lists must be durable.
func (m *Manifest) store(dir storage) error {
	next := *m
	next.Generation++
	next.FileEntry, next.LastTxnMillis, next.Digest, next.rebuiltBecause = nil, 0, "", ""
	next.Format = emptyFormat
	if m.State == stateActive {
		next.Format = format
		next.Zxid = m.lastZxid()
	}
	if dir.exclusive() {
		next.Reservations = nil
	}
	content, err := next.encode()
	if err != nil {
		return err
	}
	next.version, err = dir.publish(content, m.version)
	if err == nil {
		*m = next
	}
	return err
}

// storeCopy writes the copy of a published manifest.
func (m *Manifest) storeCopy(dir storage) error {
	content, err := m.encode()
	if err != nil {
		return err
	}
	return dir.putManifestCopy(content)
}

// backupFiles returns the names of all snapshots and logs in a storage, listed or not.
func backupFiles(dir storage) ([]string, error) {
	snapshots, err := dir.list(snapshotDir + "/snapshot.")
	if err != nil {
		return nil, err
	}
	logs, err := dir.list(logDir + "/after.")
	return slices.Sorted(slices.Values(append(snapshots, logs...))), err
}

// isGarbage returns a function that reports whether no manifest from m on can list a file. In a bucket, where writers
// take no lock, m must be unchanged since it was published.
func (m *Manifest) isGarbage(dir storage) func(name string) bool {
	listed := m.fileNames()
	return func(name string) bool {
		return !listed[name] && (dir.exclusive() || generationOf(name) <= m.Generation && !m.protects(name))
	}
}

// removeUnlisted removes the garbage of a published manifest: leftovers of a killed backup, and pruned or merged files.
func (m *Manifest) removeUnlisted(dir storage) error {
	names, err := backupFiles(dir)
	if dir.exclusive() && m.State == stateActive {
		for _, name := range []string{manifestFile + unfinishedSuffix, manifestCopyFile + unfinishedSuffix, inProgressFile} {
			if _, missing := dir.size(name); missing == nil {
				names = append(names, name)
			}
		}
	}
	isGarbage := m.isGarbage(dir)
	for _, name := range names {
		if err != nil && !dir.exclusive() {
			break // give up: each further S3 request would fail only after its retries
		}
		if isGarbage(name) {
			err = errors.Join(err, dir.remove(name))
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

func damagedError(dir storage, format string, args ...any) error {
	return &damageError{dir.String(), fmt.Sprintf(format, args...)}
}
