package logreplay

import (
	"cmp"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/inject"
	"troupe/actors/telemetry/event"
	"troupe/cluster/apache"
	"troupe/cluster/startup"
	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Data is a server's state, rebuilt from disk.
type Data struct {
	*persistence.Store // the open snapshot and log
	Tree               *znode.Tree
	CheckpointZxid     wire.Zxid              // the last record in the checkpoint
	Replayed           checkpoint.Replay      // the records replayed after the checkpoint
	Took               time.Duration          // time for the whole recovery
	ReplayTook         time.Duration          // time for replaying the log
	ContainerAgeBase   int64                  // earliest time from which never-used containers age, in Unix ms
	Uncommitted        []*zab.Batch           // records at the end of the log that are not known to be committed
	IncompleteCopyZxid wire.Zxid              // set if the files are an incomplete copy of a running server's data
	Imported           bool                   // the data began as an import from Apache ZooKeeper or a backup
	ImportedZxid       wire.Zxid              // last zxid of the imported data; 0 if nothing was imported
	OwnImportZxid      wire.Zxid              // the same, but 0 if this server has only copied those data from a leader
	CutoverZxid        wire.Zxid              // the cutover marker of a live migration, if the log after the checkpoint has one
	Fingerprint        peermsg.LogFingerprint // identifies the log if only a standalone server has written it

	lastWrite lastWrite // the newest write in the checkpoint
}

// Open opens the files, and rebuilds the tree from the checkpoint and the records after
// it that are known to be committed. Later records are kept until a leader commits them.
func Open(cfg *config.Config, o persistence.Options, events *event.Bus, log zerolog.Logger) (*Data, error) {
	started := time.Now()
	store, found, err := persistence.OpenStore(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, err
	}
	r := &Data{Store: store, IncompleteCopyZxid: found.OriginalLastZxid}
	store.OnReplayLimited = func(cause error) {
		log.Warn().Str("code", "undo_history_limited").Err(cause).
			Msg("the server keeps no checkpoint for the oldest part of its transaction log, so those changes can be undone only from a backup")
	}
	info, err := persistence.InspectDataDirs(cfg.DataDir, cfg.DataLogDir, o)
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	r.ContainerAgeBase, err = r.Log().ContainerReapBaseTime(inject.Wall().UnixMilli())
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if err := r.loadAndReplay(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	traces := startup.ImportTraces{MarkerZxid: r.CutoverZxid, RecordedZxid: info.ImportedZxid, CheckpointZxid: r.CheckpointZxid, Tree: r.Tree}
	traces.LogImported, _ = r.Log().ImportStatus()
	r.Imported, r.ImportedZxid = traces.Origin()
	r.OwnImportZxid = info.ImportedZxid
	r.Took = time.Since(started)
	warnOfCopy(found, LogEnd(r.Log()), log)
	e := log.Info().Str("code", "recovered")
	if found.DroppedBytes > 0 {
		e = event.WALTailDropped.Emit(events, log).Stringer("tail", found.Tail).Int64("dropped_bytes", found.DroppedBytes)
	}
	e.Stringer("zxid", r.Tree.AppliedZxid()).Stringer("checkpoint", r.CheckpointZxid).Int("replayed", r.Replayed.Records).Int("uncommitted", len(r.Uncommitted)).
		Int("znodes", r.Tree.Counts().Nodes).Int("sessions", r.Tree.Counts().Sessions).
		Dur("took_ms", r.Took).Msg("state recovered")
	return r, nil
}

// loadAndReplay loads the checkpoint and replays the log.
func (d *Data) loadAndReplay() error {
	zxid, _ := d.Snapshot().ZxidAndDigest()
	if err := cmp.Or(d.checkPairID(), d.Log().CheckSnapshotZxid(zxid)); err != nil {
		return err
	}
	if err := d.loadCheckpoint(); err != nil {
		return err
	}
	if err := d.checkLastWrite(); err != nil {
		return err
	}
	started := time.Now()
	defer func() { d.ReplayTook = time.Since(started) }()
	return d.replay()
}

// replay applies the records after the checkpoint, and collects those that are not known to be committed.
func (d *Data) replay() error {
	var events []znode.Event
	committed := d.Log().CommittedZxid()
	return pipeline(d.read, func(e *decodedEntry) error {
		if apache.IsCutoverMarker(e.record) {
			d.CutoverZxid = e.Zxid
		}
		if e.Zxid > committed {
			d.Uncommitted = append(d.Uncommitted, &zab.Batch{Records: []schema.Record{*e.record}, Entries: []schema.Entry{e.Entry}})
			return nil
		}
		txn, _ := znode.Evaluate(d.Tree, e.record)
		events = d.Tree.ApplyTxn(e.record, &txn, events[:0])
		d.Replayed.Add(e.record)
		return nil
	})
}

// decodedEntry is a log entry with its decoded record, ready to be replayed during recovery.
type decodedEntry struct {
	schema.Entry
	record *schema.Record
}

// read reads and decodes the records after the checkpoint.
func (d *Data) read(hand func(decodedEntry, int) error) error {
	committed := d.Log().CommittedZxid()
	return d.Log().Scan(d.CheckpointZxid+1, func(e schema.Entry) error {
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
