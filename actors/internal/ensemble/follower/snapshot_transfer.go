package follower

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/telemetry/event"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// IncomingSnapshot stores a snapshot that is being received, beside the current one.
type IncomingSnapshot interface {
	// PutChunk writes the next chunk of the snapshot to disk.
	PutChunk(chunk []byte) error
	// KeepReplacedData makes Finish move the current data to a quarantine directory instead of deleting it, and
	// returns that directory.
	KeepReplacedData(peermsg.CopyContent) (dir string, err error)
	// SetHistory sets the tenure history that Finish stores with the snapshot.
	SetHistory(peermsg.EpochHistory)
	// SetRuns sets the standalone runs that Finish stores with the snapshot.
	SetRuns(peermsg.StandaloneRuns)
	// Finish installs the snapshot for the next start. The current data must not be written to afterwards.
	Finish() error
	// Abort deletes the chunks stored so far.
	Abort() error
}

// chunkQueueSize is the capacity of the queue of received snapshot chunks. The leader's flow control keeps the queue
// from filling up.
const chunkQueueSize = 16

// progressEvery is how often the progress of a transfer is logged.
const progressEvery = 5 * time.Second

// snapshotReceipt is a snapshot transfer in progress. A goroutine stores its chunks.
type snapshotReceipt struct {
	zxid          wire.Zxid
	digest        uint64
	history       peermsg.EpochHistory
	runs          peermsg.StandaloneRuns
	totalBytes    uint64
	bytesReceived uint64
	lastReportAt  time.Time
	chunks        chan *peermsg.SnapshotChunk
	replaced      peermsg.CopyContent // with a Cause, the current data may be the only copy of some writes
	complete      bool                // the snapshot is complete and must not be aborted; set before the queue closes
}

// onTransferBegin starts the goroutine that stores a snapshot.
func (f *Follower) onTransferBegin(c actor.Context, m *peermsg.SnapshotBegin) {
	if m.JoinAttemptID != f.o.Zab.JoinID || f.receiving != nil {
		return
	}
	f.o.Logger.Info().Str("code", "snapshot_receive_started").Int64("leader", int64(f.o.Zab.Leader)).Stringer("zxid", m.Zxid).Uint64("bytes", m.Bytes).
		Msg("receiving a snapshot from the leader, which will replace this server's data")
	r := &snapshotReceipt{zxid: m.Zxid, digest: m.Digest, history: f.zab.LeaderHistory(), totalBytes: m.Bytes, lastReportAt: time.Now(),
		runs: f.zab.LeaderRuns(), replaced: f.zab.ReplacedData(), chunks: make(chan *peermsg.SnapshotChunk, chunkQueueSize)}
	f.receiving = r
	c.Send(c.Parent(), &role.TurnAwayClients{}) // no connection survives the restart from the snapshot
	self := c.Self()
	root := c.ActorSystem().Root
	f.o.DiskWaitGroup.Go(func() { f.storeSnapshot(r, func(s *snapshotStored) { root.Send(self, s) }) })
}

// storeSnapshot is the goroutine that stores a snapshot. It ends when r.chunks is closed, or after a failure.
func (f *Follower) storeSnapshot(r *snapshotReceipt, tell func(*snapshotStored)) {
	in, err := f.o.ReceiveSnapshot(r.zxid, r.digest, f.o.LeaderRecovery)
	if err != nil {
		tell(&snapshotStored{err: err})
		return
	}
	in.SetHistory(r.history)
	in.SetRuns(r.runs)
	if r.replaced.Cause != "" {
		if err := f.quarantine(in, r.replaced); err != nil {
			_ = in.Abort() // if the cleanup fails, the next start deletes the partial snapshot
			tell(&snapshotStored{err: err})
			return
		}
	}
	for chunk := range r.chunks {
		err := in.PutChunk(chunk.Data)
		m := &snapshotStored{err: err}
		if chunk.Last {
			m.finish = in.Finish
		}
		tell(m)
		if err != nil {
			_ = in.Abort() // if the cleanup fails, the next start deletes the partial snapshot
			return
		}
	}
	if !r.complete {
		_ = in.Abort()
	}
}

// onLogDiverged logs that this server's log has diverged, and that the leader's snapshot will replace it.
func (f *Follower) onLogDiverged(c actor.Context, m zab.LogDiverged) {
	why := reason.LogDiverged.Format(m.LearnerZxid)
	event.LogDiverged.Emit(f.o.Events, f.o.Logger).Int64("leader", int64(f.o.Zab.Leader)).Stringer("own", m.LearnerZxid).
		Stringer("leaders", m.LeaderZxid).Msg(why)
	c.Send(c.Parent(), &role.LogDiverged{Role: c.Self(), Reason: why, Zxid: m.LearnerZxid})
}

// onTailSaved logs where the uncommitted records are that this server has dropped.
func (f *Follower) onTailSaved(m *txlog.TailSaved) {
	if m.Err != nil {
		f.o.Logger.Warn().Str("code", "uncommitted_tail_not_saved").Err(m.Err).Stringer("first", m.First).Stringer("last", m.Last).
			Msg("cannot keep a copy of all uncommitted records that the leader lacks; they are dropped anyway")
		return
	}
	f.o.Logger.Info().Str("code", "uncommitted_tail_saved").Stringer("first", m.First).Stringer("last", m.Last).
		Msg("dropping uncommitted records that the leader lacks; a copy is in the file troupe/truncated in dataDir")
}

// quarantine quarantines this server's current data before the leader's snapshot replaces it.
func (f *Follower) quarantine(in IncomingSnapshot, content peermsg.CopyContent) error {
	switch dir, err := in.KeepReplacedData(content); {
	case err != nil:
		return err
	case content.Cause == peermsg.CopyLongerImport: // ordinary after a crash of ZooKeeper, unlike the other causes
		event.LongerImportKept.Emit(f.o.Events, f.o.Logger).Str("directory", dir).
			Stringer("own", content.Zxid).Stringer("leaders", content.EnsembleImportZxid).
			Msg("keeping a copy of this server's import, which has more writes than the one from which the ensemble has begun")
	default:
		event.DataQuarantined.Emit(f.o.Events, f.o.Logger).Str("directory", dir).Str("cause", string(content.Cause)).
			Msg("keeping a copy of this server's data before the leader's snapshot replaces it, " +
				"because it may have writes that the ensemble lacks; delete the copy when you no longer need it")
	}
	return nil
}

func (f *Follower) onTransferChunk(c actor.Context, m *peermsg.SnapshotChunk) {
	r := f.receiving
	if r == nil || m.JoinAttemptID != f.o.Zab.JoinID {
		return
	}
	r.bytesReceived += uint64(len(m.Data))
	if time.Since(r.lastReportAt) > progressEvery {
		r.lastReportAt = time.Now()
		f.o.Logger.Info().Str("code", "snapshot_receive_progress").Stringer("zxid", r.zxid).Uint64("bytes", r.bytesReceived).
			Uint64("of_about", r.totalBytes).Msg("still receiving the leader's snapshot")
	}
	select {
	case r.chunks <- m:
	default:
		f.failTransfer(c, errors.New("protocol error: the leader has sent more unacknowledged snapshot chunks than flow control allows"))
	}
}

func (f *Follower) onStored(c actor.Context, m *snapshotStored) {
	switch {
	case f.receiving == nil: // the transfer was aborted
	case m.err != nil:
		f.failTransfer(c, m.err)
	case m.finish != nil:
		event.SnapshotReceived.Emit(f.o.Events, f.o.Logger).Stringer("zxid", f.receiving.zxid).Uint64("bytes", f.receiving.bytesReceived).
			Msg("the leader's snapshot is on disk")
		f.receiving.complete = true
		f.abortTransfer()
		c.Send(c.Parent(), &role.SnapshotReceived{Finish: m.finish})
	default:
		f.send(c, &peermsg.SnapshotCredit{JoinAttemptID: f.o.Zab.JoinID})
	}
}

// failTransfer aborts a failed transfer and ends the role, so that this server joins the leader again.
func (f *Follower) failTransfer(c actor.Context, err error) {
	f.o.Logger.Error().Str("code", "snapshot_receive_failed").Err(err).Msg("cannot store the leader's snapshot")
	f.abortTransfer()
	f.step(c, zab.Shutdown{})
}

// abortTransfer stops the goroutine that stores a snapshot, if there is one.
func (f *Follower) abortTransfer() {
	if f.receiving != nil {
		close(f.receiving.chunks)
		f.receiving = nil
	}
}
