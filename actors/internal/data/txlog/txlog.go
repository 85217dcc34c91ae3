package txlog

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/protoactor"
	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Disk is the part of wal.Log that the actor uses.
type Disk interface {
	Append(entries []schema.Entry, committed wire.Zxid) error
	SetAcceptedEpoch(wire.Epoch) error
	EnterEpoch(e wire.Epoch, ensemble string) error
	SetCurrentEpoch(wire.Epoch) error
	EpochHistory() peermsg.EpochHistory
	SetEpochHistory(peermsg.EpochHistory) error
	StandaloneRuns() peermsg.StandaloneRuns
	SetStandaloneRuns(peermsg.StandaloneRuns) error
	NoteCommitted(wire.Zxid) error
	SaveTruncated([]schema.Record) error
	SetQuorumRules([]string) error
	ResetEpochs() error
	TruncateAfter(wire.Zxid) error
	Trim(below wire.Zxid) error
	ReadEntries(from wire.Zxid, maxBytes int) ([]schema.Entry, error)
	LastZxidPerEpoch(above wire.Zxid) ([]wire.Zxid, error)
	Epochs() (accepted, current wire.Epoch)
	ClusterID() string
	IsIntact() bool
	ImportStatus() (imported, unverified bool)
	TrimmedZxid() wire.Zxid
	End() wire.Zxid
}

// readBatchBytes is the approximate size of the reply to one ReadEntries.
const readBatchBytes = 512 << 10

// maxGroupBytes caps the size of a group commit. The cap lets the first records be applied while later ones are still
// being written, and keeps write buffers small enough to be reused.
const maxGroupBytes = 512 << 10

// After a write that took slowWriteThreshold or longer, a group commit may grow to maxSlowGroupBytes. Otherwise a disk with a
// high fsync latency would fall ever further behind, even at a load within its bandwidth.
const (
	slowWriteThreshold = 50 * time.Millisecond
	maxSlowGroupBytes  = 8 << 20
)

// retrimBytes is how much may be appended before the last Trim is repeated. The disk retains a minimum of recent
// records, so it can remove more as the log grows, and need not keep them until a late checkpoint.
const retrimBytes = 32 << 20

// maxReusedQueue is the largest queue capacity that is reused between writes.
const maxReusedQueue = 1 << 12

// Log is the actor that writes the WAL.
type Log struct {
	disk           Disk
	diskUsers      *sync.WaitGroup // counts the goroutines that use the disk
	notifyPID      *actor.PID
	queue          []schema.Entry
	queuedBytes    int  // total size of the entries that wait for the next write
	lastWriteSlow  bool // the last write took slowWriteThreshold or longer
	committed      wire.Zxid
	flusher        protoactor.BatchFlusher
	trimming       bool
	trimBelow      wire.Zxid // the highest Trim so far
	trimDue        bool
	bytesSinceTrim int
}

// New returns the log actor. The caller must wait on busy, which counts background reads and trims, before closing
// disk.
func New(disk Disk, busy *sync.WaitGroup) *Log { return &Log{disk: disk, diskUsers: busy} }

// Receive implements actor.Actor.
func (l *Log) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *Append:
		l.onAppend(c, m)
	case protoactor.FlushBatch:
		l.flusher.Flushed()
		if durable := l.appendQueued(); durable != nil {
			protoactor.SendNext(c, l.notifyPID, durable) // the role answers with an Ack or a Commit, which a client waits for
		}
	case *SetAcceptedEpoch:
		l.write(c)
		must(l.disk.SetAcceptedEpoch(m.Epoch))
		c.Send(m.ReplyTo, &AcceptedEpochSet{m.Epoch})
	case *SetCurrentEpoch:
		l.write(c)
		must(l.setCurrentEpoch(m))
		c.Send(m.ReplyTo, &CurrentEpochSet{m.Epoch})
	case *SetEpochHistory:
		l.write(c)
		must(l.disk.SetEpochHistory(m.History))
	case *SetStandaloneRuns:
		l.write(c)
		must(l.disk.SetStandaloneRuns(m.Runs))
	case *StoreCommitted:
		must(l.disk.NoteCommitted(m.Zxid))
	case *SaveTail:
		c.Respond(&TailSaved{First: m.Records[0].Zxid, Last: m.Records[len(m.Records)-1].Zxid, Err: l.disk.SaveTruncated(m.Records)})
	case *SetQuorumRules:
		l.write(c)
		must(l.disk.SetQuorumRules(m.Rules))
	case *ResetEpochs:
		must(l.disk.ResetEpochs())
	case *Truncate:
		l.write(c)
		must(l.disk.TruncateAfter(m.After))
	case *Flush:
		l.write(c)
		c.Respond(l.position())
	case *Barrier:
		l.write(c)
		c.Send(m.To, m.Message)
	case *ReadEntries:
		l.onRead(c, m)
	case *Trim:
		l.trimBelow = max(l.trimBelow, m.Below)
		l.trimDue = true
		l.trim(c)
	case *trimFinished:
		l.trimming = false
		must(m.err)
		l.trim(c)
	}
}

// onAppend queues entries for a group commit. They are written once the mailbox has no more Appends, or the group has
// reached its size limit.
func (l *Log) onAppend(c actor.Context, m *Append) {
	l.queue = append(l.queue, m.Entries...)
	l.committed, l.notifyPID = m.CommittedZxid, m.ReplyTo
	for i := range m.Entries {
		l.queuedBytes += m.Entries[i].Size()
		l.bytesSinceTrim += m.Entries[i].Size()
	}
	if l.bytesSinceTrim >= retrimBytes {
		l.trimDue = true
		l.trim(c)
	}
	if l.queuedBytes >= maxSlowGroupBytes || l.queuedBytes >= maxGroupBytes && !l.lastWriteSlow {
		l.write(c)
	} else {
		l.flusher.Schedule(c)
	}
}

// write appends the queued entries to the WAL, and sends Durable.
func (l *Log) write(c actor.Context) {
	if durable := l.appendQueued(); durable != nil {
		c.Send(l.notifyPID, durable)
	}
}

// appendQueued appends the queued entries to the WAL, and syncs it. It returns nil if there are none.
func (l *Log) appendQueued() *Durable {
	if len(l.queue) == 0 {
		return nil
	}
	began := time.Now()
	must(l.disk.Append(l.queue, l.committed))
	l.lastWriteSlow = time.Since(began) >= slowWriteThreshold
	last := l.queue[len(l.queue)-1].Zxid
	clear(l.queue)
	l.queuedBytes = 0
	l.queue = l.queue[:0]
	if cap(l.queue) > maxReusedQueue {
		l.queue = nil
	}
	return &Durable{last}
}

func (l *Log) setCurrentEpoch(m *SetCurrentEpoch) error {
	if m.MarkIntact {
		return l.disk.EnterEpoch(m.Epoch, m.ClusterID)
	}
	return l.disk.SetCurrentEpoch(m.Epoch)
}

// position returns the log's last zxid, epochs and flags, as the reply to Flush.
func (l *Log) position() *Flushed {
	ends, err := l.disk.LastZxidPerEpoch(0)
	must(err)
	// The last trimmed record may be the last one of an older epoch. In that case, report it as that epoch's end,
	// unless the list of epoch ends is at its size limit: the list would then seem to lack the epochs in between.
	if low := l.disk.TrimmedZxid(); low > 0 && len(ends) < wal.MaxListedEpochs && (len(ends) == 0 || ends[len(ends)-1].Epoch() > low.Epoch()) {
		ends = append(ends, low)
	}
	f := &Flushed{LastZxid: l.disk.End(), EpochEnds: ends, History: l.disk.EpochHistory(), ClusterID: l.disk.ClusterID(), LogIntact: l.disk.IsIntact()}
	f.Runs = l.disk.StandaloneRuns()
	f.OnlyImportedData, f.UnverifiedImport = l.disk.ImportStatus()
	f.AcceptedEpoch, f.CurrentEpoch = l.disk.Epochs()
	return f
}

func (l *Log) onRead(c actor.Context, m *ReadEntries) {
	sender, root := c.Sender(), c.ActorSystem().Root
	l.diskUsers.Go(func() {
		entries, err := l.disk.ReadEntries(m.After+1, readBatchBytes)
		e := &Entries{Peer: m.Peer, JoinID: m.JoinID, Entries: entries, Trimmed: err != nil}
		if err != nil && !errors.Is(err, persistence.ErrLogTrimmed) {
			e.Err = fmt.Errorf("transaction log: %w", err)
		}
		root.Send(sender, e)
	})
}

func (l *Log) trim(c actor.Context) {
	if l.trimming || !l.trimDue || l.trimBelow == 0 {
		return
	}
	l.trimming = true
	l.trimDue = false
	l.bytesSinceTrim = 0
	below := l.trimBelow
	self, root := c.Self(), c.ActorSystem().Root
	l.diskUsers.Go(func() { root.Send(self, &trimFinished{l.disk.Trim(below)}) })
}

// must panics on an error: after a failed write or sync, the log can't be relied on until it has
// been opened again.
func must(err error) {
	if err != nil {
		panic(fmt.Errorf("transaction log: %w", err))
	}
}
