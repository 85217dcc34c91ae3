package unlocked

import (
	"errors"
	"fmt"
	"io/fs"

	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/schema"
)

var (
	// ErrNoData says that the directories have no server's data.
	ErrNoData = errors.New("there is no server data")
	// ErrOvertaken says that the server has deleted what was being read. Nothing is damaged, and the error is no
	// persistence.ErrDamaged.
	ErrOvertaken = errors.New("the server has deleted the part of its log that was being read: try again, or read a backup")
)

// RetainedLog is a server's log as of one moment, with the oldest state from which it can be replayed. It holds the files
// until Close, however much the server writes and trims meanwhile. Only a server whose disk is short of space takes them
// back, and reads then fail with ErrOvertaken. It is not safe for concurrent use.
type RetainedLog struct {
	// Trimmed is the zxid after which the log begins, or 0 if it has all records.
	Trimmed wire.Zxid
	// Start is the state that Load reads. Its zxid equals Trimmed, unless the server has kept no checkpoint that old. The
	// records between the two can then be read, but not replayed.
	Start State
	// Checkpoint is the latest checkpoint, against which a replay can be verified.
	Checkpoint State
	// Committed is the last zxid that is known to be committed. The log may have later records.
	Committed wire.Zxid
	// Unusable says why older kept checkpoints were passed over, or is nil. The server does not need them.
	Unusable error

	view     *heldView
	log      *wal.Log
	snapshot *snapshot.Snapshot
	start    interface {
		Load(func(string, []byte) error, func(int64, []byte) error) error
	}
}

// State identifies the tree and the sessions as of one zxid. The zero value is the state of a new server.
type State struct {
	Zxid           wire.Zxid
	Digest         uint64
	ClusterVersion uint8
}

// maxOpenAttempts is ample: an attempt fails only if the server adds or removes a segment or a table within milliseconds.
const maxOpenAttempts = 20

// OpenRetainedLog opens the log of a server that may be running. An empty dataLogDir means dataDir. A persistence.ErrDamaged,
// here or from a method, is never caused by the server's writes.
func OpenRetainedLog(dataDir, dataLogDir string) (l *RetainedLog, err error) {
	for range maxOpenAttempts {
		if l, err = openRetainedLog(dataDir, dataLogDir); !errors.Is(err, ErrOvertaken) {
			break
		}
	}
	return l, err
}

func openRetainedLog(dataDir, dataLogDir string) (*RetainedLog, error) {
	contents, err := persistence.InspectDataDirs(dataDir, dataLogDir, New().Options())
	if err != nil {
		return nil, err
	}
	if !contents.HasData {
		return nil, fmt.Errorf("%w in %s", ErrNoData, dataDir)
	}
	dirs, err := persistence.LocateActiveDirs(dataDir, dataLogDir, New().Options())
	if err != nil {
		return nil, err
	}
	view, err := holdFiles(dirs)
	if err != nil {
		return nil, err
	}
	l := &RetainedLog{view: view}
	err = l.open(dataDir, dataLogDir)
	now, unknown := persistence.LocateActiveDirs(dataDir, dataLogDir, New().Options())
	if isReplaced := unknown == nil && now != dirs; isReplaced || err != nil && view.isMixed {
		err = ErrOvertaken
	}
	if err != nil {
		return nil, errors.Join(l.classify(err), l.Close())
	}
	return l, nil
}

func (l *RetainedLog) open(dataDir, dataLogDir string) (err error) {
	l.snapshot, l.log, _, err = persistence.Open(dataDir, dataLogDir, l.view.options())
	if err != nil {
		return err
	}
	l.Checkpoint.Zxid, l.Checkpoint.Digest = l.snapshot.ZxidAndDigest()
	l.Checkpoint.ClusterVersion = l.snapshot.ClusterVersion()
	if err := l.log.CheckSnapshotZxid(l.Checkpoint.Zxid); err != nil {
		return err
	}
	l.Trimmed = l.log.TrimmedZxid()
	l.Committed = max(l.log.CommittedZxid(), l.Checkpoint.Zxid)
	if l.log.ClusterID() == "" { // in the log of a standalone server, everything is committed
		l.Committed = max(l.Committed, l.log.LastZxid())
	}
	if l.Trimmed == 0 {
		return nil
	}
	l.chooseStart()
	// The log is trimmed by whole segments, so the first one may begin before the checkpoint up to which it was trimmed.
	if l.log.IsInOldestSegmentAfterTrim(l.Start.Zxid) {
		l.Trimmed = l.Start.Zxid
	}
	if l.Unusable != nil && l.view.isRevoked() {
		return ErrOvertaken
	}
	return nil
}

// chooseStart chooses the oldest intact checkpoint that the log continues.
func (l *RetainedLog) chooseStart() {
	for _, z := range l.view.kept {
		if z < l.Trimmed || z >= l.Checkpoint.Zxid {
			continue
		}
		k, err := persistence.OpenKeptCheckpoint(l.view.dirs.Snapshot, z, l.view.options())
		switch {
		case err == nil:
			l.start = k
			l.Start = State{Zxid: k.Zxid, Digest: k.Digest, ClusterVersion: k.ClusterVersion}
			return
		case errors.Is(err, persistence.ErrDamaged):
			l.Unusable = errors.Join(l.Unusable, errors.New(persistence.DamageDescription(err))) // without the advice to repair
		case !errors.Is(err, fs.ErrNotExist):
			l.Unusable = errors.Join(l.Unusable, err)
		}
	}
	l.start = l.snapshot
	l.Start = l.Checkpoint
}

// Load passes on the znodes and sessions of Start, as snapshot.Snapshot.Load does. It passes none if the zxid of Start is 0.
func (l *RetainedLog) Load(node func(path string, value []byte) error, session func(id int64, value []byte) error) error {
	if l.start == nil {
		return nil
	}
	return l.classify(l.start.Load(node, session))
}

// Scan passes on the records from the given zxid on, as wal.Log.Scan does. 0 means all records after Trimmed.
func (l *RetainedLog) Scan(from wire.Zxid, each func(schema.Entry) error) error {
	if from == 0 {
		from = l.Trimmed + 1
	}
	return l.classify(l.log.Scan(from, each))
}

// Log returns the log, for reading its metadata.
func (l *RetainedLog) Log() *wal.Log { return l.log }

// classify tells a file that the server has taken back from a damaged one.
func (l *RetainedLog) classify(err error) error {
	if err != nil && l.view.isRevoked() {
		return ErrOvertaken
	}
	return err
}

// Close releases the files.
func (l *RetainedLog) Close() (err error) {
	if l.log != nil {
		err = errors.Join(l.log.Close(), l.snapshot.Close())
	}
	return errors.Join(l.classify(err), l.view.close())
}
