package history

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

// maxReadAttempts is the maximum number of times that ReadDataDir reads the files, which a running server may change meanwhile.
const maxReadAttempts = 8

// serverLog is the WAL of a server, with its last checkpoint.
type serverLog struct {
	scanFrom func(first wire.Zxid, each func(*schema.Record) error) error
	// scanCheckpoint is like snapshot.Snapshot.Load.
	scanCheckpoint func(node func(path string, value []byte) error, session func(id int64, value []byte) error) error
	snapCount      int // 0 unless a running server has told it
	// start is the zxid after which the log can be replayed: 0 if the log is complete, and otherwise the checkpoint's.
	start, trimmed, committed wire.Zxid
	isSetAside                bool        // no server uses the files any more
	tree                      *znode.Tree // as of start; see loadTree
}

// withServerLog opens a server's files, and calls use. It tries again if the running server removes a file meanwhile.
func withServerLog(dataDir, dataLogDir string, use func(*serverLog) error) (err error) {
	isSetAside := false
	if backup.HasServerFiles(dataDir) {
		isSetAside = filepath.Base(dataDir) != metadata.DirName
		parent, state, log, err := backup.SymlinkDataDirs(dataDir, dataLogDir)
		if err != nil {
			return err
		}
		defer func() { _ = os.RemoveAll(parent) }() // the temporary directory holds only symlinks, so no data are removed
		dataDir, dataLogDir = state, log
	}
	// Reading in place takes no space, so the log is copied only after the server's writes have spoiled an attempt.
	isServerWriting := false
	failures := make(map[string]bool)
	for range maxReadAttempts {
		view, isDetached := unlocked.NewDetachable(), false
		err = openServerLog(dataDir, dataLogDir, view.Options(), func(log *serverLog) error {
			if isServerWriting {
				if err := view.Detach(); err != nil {
					return err
				}
				isDetached = true
			}
			log.isSetAside = isSetAside
			return use(log)
		})
		err = errors.Join(err, view.Close())
		looksDamaged := errors.Is(err, persistence.ErrDamaged) || errors.Is(err, fs.ErrNotExist)
		if !looksDamaged || isDetached {
			return err
		}
		isServerWriting = view.HasServerWritten()
		failures[err.Error()] = true
	}
	// Damage can prevent the opening, and so the copy. It fails every attempt alike, but the server removes a file only once.
	if isServerWriting && len(failures) > 1 {
		return errLogChangesTooFast
	}
	return err
}

var errLogChangesTooFast = errors.New("the server changes its files faster than they can be opened: try again, or read a backup")

func openServerLog(dataDir, dataLogDir string, o persistence.Options, use func(*serverLog) error) (err error) {
	standing, err := persistence.InspectDataDirs(dataDir, dataLogDir, o)
	if err != nil {
		return err
	}
	if !standing.HasData {
		return fmt.Errorf("there is no server data in %s", dataDir)
	}
	state, log, _, err := persistence.Open(dataDir, dataLogDir, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close(), state.Close()) }()
	l := &serverLog{scanCheckpoint: state.Load, trimmed: log.TrimmedZxid(), committed: log.CommittedZxid()}
	if log.ClusterID() == "" {
		l.committed = log.LastZxid() // in the log of a standalone server, everything is committed
	}
	checkpoint, _ := state.ZxidAndDigest()
	if err := log.CheckSnapshotZxid(checkpoint); err != nil {
		return err
	}
	if l.trimmed != 0 {
		l.start = checkpoint
	}
	l.scanFrom = func(first wire.Zxid, each func(*schema.Record) error) error {
		return log.Scan(first, func(e schema.Entry) error { return decodeEntry(e, each) })
	}
	return use(l)
}

func (l *serverLog) scan(each func(*schema.Record) error) error { return l.scanFrom(0, each) }

func decodeEntry(e schema.Entry, use func(*schema.Record) error) error {
	r, err := logreplay.DecodeRecord(e)
	if err != nil {
		return err
	}
	r.Request, r.DecodeErr = wire.DecodeRequest(r.Op, r.Body)
	return use(r)
}

// loadCheckpoint passes on the checkpoint's znodes, parents first, and its sessions. A znode is valid only during the call of
// addZnode, which returns false if the parent is missing.
func (l *serverLog) loadCheckpoint(addZnode func(string, *schema.Znode) bool, addSession func(wire.SessionID, schema.Session)) error {
	var z schema.Znode
	return l.scanCheckpoint(func(path string, value []byte) error {
		err := z.Unpack(value)
		if err == nil && !addZnode(path, &z) {
			err = errors.New("the znode's parent is missing from the checkpoint")
		}
		if err != nil {
			return fmt.Errorf("%w: cannot load the znode %q from the checkpoint: %w", persistence.ErrDamaged, path, err)
		}
		return nil
	}, func(id int64, value []byte) error {
		s, err := schema.UnpackSession(value)
		if err == nil {
			addSession(wire.SessionID(id), *s)
		}
		return err
	})
}
