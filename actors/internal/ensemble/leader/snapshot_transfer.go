package leader

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	// A snapshot is sent in chunks of chunkBytes, with at most maxChunksInFlight unacknowledged. More would delay
	// heartbeats.
	chunkBytes        = 256 << 10
	maxChunksInFlight = 4
	// A learner that has received a snapshot also needs the WAL entries after that snapshot. The leader keeps them from
	// being trimmed for at most walPinDuration.
	walPinDuration = 10 * time.Minute
	// A transfer fails if the learner acknowledges no chunk for ackTimeout.
	ackTimeout = time.Minute
)

// SnapshotExport reads a snapshot as of one zxid.
type SnapshotExport interface {
	Zxid() wire.Zxid
	Digest() uint64
	EstimatedBytes() int64
	NextChunk(maxBytes int) (chunk []byte, done bool, err error)
	Close()
}

// SnapshotExporter opens a SnapshotExport. The WAL entries after the snapshot are retained until release is called; release is
// idempotent.
type SnapshotExporter func() (e SnapshotExport, release func(), err error)

// snapshotTransfer is a snapshot that is being sent to a learner, or that the learner waits for.
type snapshotTransfer struct {
	join    peermsg.JoinAttemptID
	credits chan struct{}
	stop    chan struct{}
	// endWait stops the keepalives to a waiting learner. It is nil if the transfer did not have to wait.
	endWait chan struct{}
	started bool
}

// beginTransfer sends a snapshot to a learner, as soon as Options.MaxSnapshotTransfers allows it.
func (l *Leader) beginTransfer(c actor.Context, f zab.SendSnapshot) {
	l.stopSending(f.Peer)
	t := &snapshotTransfer{join: f.JoinID, credits: make(chan struct{}, 2*maxChunksInFlight), stop: make(chan struct{})}
	l.transfers[f.Peer] = t
	limit := l.o.MaxSnapshotTransfers
	if limit == 0 || len(l.transfers) <= limit {
		l.startTransfer(c, f, t)
		return
	}
	l.startWaitingTransfers(c)
	if !t.started {
		l.o.Logger.Info().Str("code", "snapshot_send_queued").Int64("server", int64(f.Peer)).Int("maxConcurrentSnapSyncs", limit).
			Msg("a server waits for its snapshot, because the leader is already sending the maximum number of snapshots")
		t.endWait = make(chan struct{})
		go l.keepWaiting(f, t, l.tickInterval)
	}
}

// keepWaiting keeps a waiting learner from timing out and losing its place, and runs in its own goroutine. The
// keepalive is a Commit of nothing, which learners of every release accept in any phase.
func (l *Leader) keepWaiting(f zab.SendSnapshot, t *snapshotTransfer, interval time.Duration) {
	outbox := role.NewOutbox(l.o.Senders)
	for {
		outbox.SendNow(f.Peer, &peermsg.Commit{JoinAttemptID: f.JoinID})
		select {
		case <-t.stop:
			return
		case <-t.endWait:
			return
		case <-time.After(interval):
		}
	}
}

// startWaitingTransfers gives the free slots to waiting learners. A learner that has left meanwhile is not in the queue.
func (l *Leader) startWaitingTransfers(c actor.Context) {
	if l.ended {
		return
	}
	free := l.o.MaxSnapshotTransfers
	for _, t := range l.transfers {
		if t.started {
			free--
		}
	}
	for _, f := range l.zab.SnapshotQueue() {
		t := l.transfers[f.Peer]
		waiting := t != nil && !t.started && t.join == f.JoinID
		if waiting && free > 0 {
			free--
			l.startTransfer(c, f, t)
		}
	}
}

// startTransfer starts the goroutine that sends a snapshot. However it ends, it sends snapshotSent.
func (l *Leader) startTransfer(c actor.Context, f zab.SendSnapshot, t *snapshotTransfer) {
	t.started = true
	if t.endWait != nil {
		close(t.endWait)
	}
	for range maxChunksInFlight {
		t.credits <- struct{}{}
	}
	l.outbox.Flush() // earlier messages, such as peermsg.LogDiverged, must arrive before the snapshot
	self := c.Self()
	root := c.ActorSystem().Root
	outbox := role.NewOutbox(l.o.Senders)
	go func() {
		release, err := l.sendSnapshot(f, t, func(m peermsg.PeerMessage) { outbox.SendNow(f.Peer, m) })
		if release != nil {
			time.AfterFunc(walPinDuration, release) // releases the WAL even if this actor has stopped by then
		}
		root.Send(self, &snapshotSent{f.Peer, f.JoinID, release, err})
	}()
}

// sendSnapshot sends a snapshot to a learner, and runs in its own goroutine. After a complete transfer, the WAL entries that
// follow the snapshot are retained until release is called. Otherwise release is nil, since the learner will need a
// newer snapshot.
func (l *Leader) sendSnapshot(f zab.SendSnapshot, t *snapshotTransfer, send func(peermsg.PeerMessage)) (release func(), err error) {
	e, unpin, err := l.o.ExportSnapshot()
	if err != nil {
		return nil, err
	}
	defer func() {
		e.Close()
		if release == nil {
			unpin()
		}
	}()
	l.o.Logger.Info().Str("code", "snapshot_send_started").Int64("server", int64(f.Peer)).Stringer("zxid", e.Zxid()).Int64("bytes", e.EstimatedBytes()).
		Msg("sending a snapshot to a server that is far behind")
	send(&peermsg.SnapshotBegin{JoinAttemptID: f.JoinID, Zxid: e.Zxid(), Digest: e.Digest(), Bytes: uint64(e.EstimatedBytes())})
	for {
		select {
		case <-t.stop:
			return nil, nil
		case <-t.credits:
		case <-time.After(ackTimeout):
			return nil, fmt.Errorf("server %d has not acknowledged any snapshot chunk for %v", f.Peer, ackTimeout)
		}
		chunk, done, err := e.NextChunk(chunkBytes)
		if err != nil {
			return nil, err
		}
		send(&peermsg.SnapshotChunk{JoinAttemptID: f.JoinID, Last: done, Data: chunk})
		if done {
			return unpin, nil
		}
	}
}

// onCredit handles a learner's acknowledgement of a snapshot chunk, which allows one more chunk to be sent.
func (l *Leader) onCredit(from wire.ServerID, m *peermsg.SnapshotCredit) {
	if t := l.transfers[from]; t != nil && t.started && t.join == m.JoinAttemptID {
		select {
		case t.credits <- struct{}{}:
		default: // ignore acknowledgements beyond the number of chunks sent
		}
	}
}

func (l *Leader) stopSending(peer wire.ServerID) {
	if t := l.transfers[peer]; t != nil {
		close(t.stop)
		delete(l.transfers, peer)
	}
}

// onExported is called at the end of a transfer. If it has failed, the learner is told to join again.
func (l *Leader) onExported(c actor.Context, m *snapshotSent) {
	defer l.startWaitingTransfers(c)
	if m.release != nil {
		l.unpinWAL(m.peer) // release the WAL that was retained for an earlier snapshot to this learner
		l.walPins[m.peer] = m.release
	}
	if t := l.transfers[m.peer]; t == nil || t.join != m.join {
		return
	}
	delete(l.transfers, m.peer)
	if m.err != nil {
		l.o.Logger.Error().Str("code", "snapshot_send_failed").Err(m.err).Int64("server", int64(m.peer)).Msg("cannot send a snapshot")
		l.outbox.Send(c, m.peer, &peermsg.Leave{JoinAttemptID: m.join, Reason: fmt.Sprintf("the follower's snapshot could not be sent: %v", m.err)})
		l.step(c, zab.PeerDisconnected{Peer: m.peer})
	}
	if errors.Is(m.err, persistence.ErrDamaged) {
		l.step(c, zab.SnapshotUnreadable{})
	}
}

func (l *Leader) reportDiskFault(c actor.Context) {
	if l.o.DiskFault != nil {
		l.step(c, zab.DiskFault{Fault: l.o.DiskFault()})
	}
}

// unpinWAL stops retaining the WAL range for a learner.
func (l *Leader) unpinWAL(peer wire.ServerID) {
	if release := l.walPins[peer]; release != nil {
		go release() // release may block on disk I/O
	}
	delete(l.walPins, peer)
}
