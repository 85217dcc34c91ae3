package history

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"troupe/actors/ensemble/logreplay"
	"troupe/cmd/troupe/internal/data/backup"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/unlocked"
	"troupe/wire"
	"troupe/wire/schema"
)

// serverLog is the WAL of a server, with the oldest checkpoint that it continues.
type serverLog struct {
	scanFrom func(first wire.Zxid, each func(*schema.Record) error) error
	// scanCheckpoint is like snapshot.Snapshot.Load.
	scanCheckpoint func(node func(path string, value []byte) error, session func(id int64, value []byte) error) error
	// start is the zxid after which the log can be replayed: 0 if the log is complete, and otherwise the checkpoint's.
	start, trimmed, committed wire.Zxid
	isSetAside                bool  // no server uses the files any more
	unusable                  error // why an older checkpoint cannot be used; nil if there is none
}

// withServerLog opens a server's files, and calls use. It holds the files meanwhile, so the server may go on trimming its log.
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
	log, err := unlocked.OpenRetainedLog(dataDir, dataLogDir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	return use(&serverLog{
		scanFrom: func(first wire.Zxid, each func(*schema.Record) error) error {
			return log.Scan(first, func(e schema.Entry) error { return decodeEntry(e, each) })
		},
		scanCheckpoint: log.Load,
		start:          log.Start.Zxid,
		trimmed:        log.Trimmed,
		committed:      log.Committed,
		isSetAside:     isSetAside,
		unusable:       log.Unusable,
	})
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

// loadTree returns the tree as of l.start, with what the later records read, and with what d has selected already.
func (l *serverLog) loadTree(d *details) (*compactTree, error) {
	if err := l.scanFrom(l.start+1, func(r *schema.Record) error { d.addRecord(r); return nil }); err != nil {
		return nil, err
	}
	tree := newCompactTree(d, l.start)
	if l.trimmed == 0 {
		return tree, nil
	}
	var z schema.Znode
	return tree, l.scanCheckpoint(func(path string, value []byte) error {
		if err := z.Unpack(value); err != nil {
			return fmt.Errorf("%w: cannot load the znode %q from the checkpoint: %w", persistence.ErrDamaged, path, err)
		}
		tree.load(path, &z)
		return nil
	}, func(id int64, value []byte) error {
		tree.sessions[wire.SessionID(id)] = struct{}{}
		_, err := schema.UnpackSession(value)
		return err
	})
}
