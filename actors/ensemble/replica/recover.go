package replica

import (
	"errors"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/tree/znode"
	"troupe/actors/inject"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// disk holds the WAL and snapshot files that are open between two restarts of the replica.
type disk struct {
	log   *wal.Log
	state *snapshot.Snapshot
}

// recovered is a replica rebuilt from disk.
type recovered struct {
	disk
	tree         *znode.Tree
	checkpoint   wire.Zxid              // the last record in the checkpoint
	replayed     int                    // number of records replayed after the checkpoint
	took         time.Duration          // time for the whole recovery
	tookLog      time.Duration          // time for replaying the log
	since        int64                  // earliest time from which never-used containers age, in Unix ms
	tail         []*zab.Batch           // records at the end of the log that are not known to be committed
	copiedUpTo   wire.Zxid              // set if the files are an incomplete copy of a running server's data
	takenOver    bool                   // the data began as an import from Apache ZooKeeper or a backup
	origin       wire.Zxid              // last zxid of the imported data; 0 if nothing was imported
	standalone   peermsg.LogFingerprint // identifies the log if only a standalone server has written it
	staticQuorum quorum.Config          // the quorum rule under a static membership, including former voters
	rules        []string               // the quorum rules that this server has used and persisted
}

// errDamaged says that the data on disk is damaged or contradicts itself.
var errDamaged = persistence.ErrDamaged

// recoverReplica opens the files, and rebuilds the tree from the checkpoint and the records after
// it that are known to be committed. Later records are kept until a leader commits them.
func recoverReplica(cfg *config.Config, o persistence.Options, log zerolog.Logger) (*recovered, error) {
	started := time.Now()
	state, txlog, found, err := persistence.Open(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, err
	}
	r := &recovered{disk: disk{txlog, state}, copiedUpTo: found.OriginalLastZxid}
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, errors.Join(err, r.close())
	}
	taken, _ := txlog.ImportStatus()
	r.takenOver, r.origin = taken || info.ImportedZxid != 0, info.ImportedZxid
	if r.since, err = txlog.ContainerReapBaseTime(inject.Wall().UnixMilli()); err != nil {
		return nil, errors.Join(err, r.close())
	}
	if r.replayed, err = r.loadAndReplay(); err != nil {
		return nil, errors.Join(err, r.close())
	}
	r.takenOver = r.takenOver || imported(r.tree)
	if r.origin == 0 {
		r.origin = importedZxid(r.tree)
	}
	r.takenOver = r.takenOver || r.origin != 0
	r.took = time.Since(started)
	warnOfCopy(found, end(txlog), log)
	e := log.Info().Str("code", "recovered")
	if found.DroppedBytes > 0 {
		e = log.Warn().Str("code", "wal_tail_dropped").Stringer("tail", found.Tail).Int64("dropped_bytes", found.DroppedBytes)
	}
	e.Stringer("zxid", r.tree.AppliedZxid()).Stringer("checkpoint", r.checkpoint).Int("replayed", r.replayed).Int("uncommitted", len(r.tail)).
		Int("znodes", r.tree.Counts().Nodes).Int("sessions", r.tree.Counts().Sessions).
		Dur("took_ms", r.took).Msg("state recovered")
	return r, nil
}

func (d *disk) close() error { return errors.Join(d.log.Close(), d.state.Close()) }

// loadAndReplay loads the checkpoint and replays the log.
func (r *recovered) loadAndReplay() (replayed int, err error) {
	zxid, _ := r.state.ZxidAndDigest()
	if err := r.log.CheckSnapshotZxid(zxid); err != nil {
		return 0, err
	}
	if err := r.loadCheckpoint(); err != nil {
		return 0, err
	}
	started := time.Now()
	defer func() { r.tookLog = time.Since(started) }()
	return r.replay()
}

// replay applies the records after the checkpoint, and collects those that are not known to be committed.
func (r *recovered) replay() (n int, err error) {
	var events []znode.Event
	committed := r.log.CommittedZxid()
	err = pipeline(r.read, func(e *decodedEntry) error {
		if e.Zxid > committed {
			r.tail = append(r.tail, &zab.Batch{Records: []schema.Record{*e.record}, Entries: []schema.Entry{e.Entry}})
			return nil
		}
		txn, _ := znode.Evaluate(r.tree, e.record)
		events = r.tree.ApplyTxn(e.record, &txn, events[:0])
		n++
		return nil
	})
	return n, err
}

// decodedEntry is a log entry with its decoded record, ready to be replayed during recovery.
type decodedEntry struct {
	schema.Entry
	record *schema.Record
}

// read reads and decodes the records after the checkpoint.
func (r *recovered) read(hand func(decodedEntry, int) error) error {
	committed := r.log.CommittedZxid()
	return r.log.Scan(r.checkpoint+1, func(e schema.Entry) error {
		rec, err := DecodeRecord(e)
		if err != nil {
			return err
		}
		if len(e.Data) < batchBytes || e.Zxid > committed { // leave large committed requests encoded: a decoded multi is several times larger
			rec.Request, rec.DecodeErr = wire.DecodeRequest(rec.Op, rec.Body)
		}
		return hand(decodedEntry{e, rec}, len(e.Data))
	})
}
