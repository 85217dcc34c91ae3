package tree

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/protoactor"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/expiries"
	"troupe/wire"
	"troupe/wire/schema"
)

// sliceNodes is how many znodes a checkpoint captures before the actor handles other messages. That takes a few hundred
// microseconds.
const sliceNodes = 2000

// changesPerChunk is how many znode changes the actor applies before it handles other messages. That takes about five
// milliseconds.
const changesPerChunk = 1500

// Options configure the tree actor.
type Options struct {
	Tree              *znode.Tree
	Replayed          checkpoint.Replay // the records in the tree that are not in the last checkpoint
	CheckpointWriter  *actor.PID        // nil if no checkpoint is ever due
	CheckpointPolicy  checkpoint.Policy
	Flags             schema.RecordFlags // settings that affect how records are applied, such as skipACL
	Log               zerolog.Logger
	Events            *event.Bus
	Expiries          *expiries.Log                     // may be nil
	OnApplied         func(last wire.Zxid, records int) // called after each batch, for metrics; may be nil
	InitialConfigData string                            // data of /zookeeper/config while the tree has none; see responder.New
	ConfigFilter      func(string) string               // see Responder.SetConfigFilter
	ServingSince      int64                             // when this server began to serve, in Unix ms
	ApacheDigest      *responder.ApacheDigest           // the Apache-compatible digest; nil unless a migration needs it
	ContainerAgeBase  int64                             // unused containers age from this time, in Unix ms
	Keeper            responder.KeeperInfo              // what ClickHouse reads under /keeper, which includes jute.maxbuffer
	// OnGuessableSessions gets the number of sessions whose passwords follow from their ids, when it changes. It may be nil.
	OnGuessableSessions func(n int)
}

// Tree is the actor that owns this server's copy of the znodes.
type Tree struct {
	*responder.Responder
	o                 Options
	sessions          map[watch.ConnID]*actor.PID // session actors of the connections
	drains            []zxidWaiter                // Drain requests whose zxid has not been applied, in order
	checkpointWaiters []zxidWaiter                // SaveCheckpoint requests that no checkpoint covers yet, in order
	changeReaders     []*actor.PID                // GetUnsavedChanges requests that wait for a checkpoint or a copy to end
	sinceCheckpoint   checkpoint.Replay           // the records since the last checkpoint began
	pendingCheckpoint bool                        // a checkpoint is being captured or written
	digestWaiter      *actor.PID                  // the actor that waits for the tree's digest at zxid digestZxid, or nil
	digestZxid        wire.Zxid
	sender            *actor.PID            // sender of the message that is being handled
	deferred          []envelope            // messages deferred behind records that are being applied in chunks, in order
	deferredByConn    map[watch.ConnID]int  // number of deferred Requests, by connection
	chunkBudget       int                   // how many more znode changes fit into the current chunk
	admission         *admission.Controller // detects contention between clients; nil before the first Commit
	fanOut            protoactor.Broadcast
	largest           largestSession
	guessable         map[wire.SessionID]bool // nil without Options.OnGuessableSessions
	sizeWarnings      warningLimiter
	counterWarnings   warningLimiter
	copy              copyState
	scans             scanQueue
	auditor           *Auditor // nil if nothing is audited

	reclaiming bool // a message to free dropped watches is already in the mailbox
}

// zxidWaiter is an actor that is waiting for a zxid to be applied or checkpointed.
type zxidWaiter struct {
	pid  *actor.PID
	zxid wire.Zxid
}

// New returns the tree actor.
func New(o Options) *Tree {
	r := responder.New(o.Tree, o.Flags, o.InitialConfigData)
	r.SetContainerAgeBase(o.ContainerAgeBase)
	r.SetServingSince(o.ServingSince)
	r.SetConfigFilter(o.ConfigFilter)
	r.SetChunkSize(changesPerChunk)
	r.SetKeeperInfo(o.Keeper)
	r.TrackApacheDigest(o.ApacheDigest)
	if o.Keeper.MaxRequestSize > 0 {
		r.SetMaxBuffer(o.Keeper.MaxRequestSize)
	}
	return &Tree{Responder: r, o: o, sinceCheckpoint: o.Replayed,
		sessions:       make(map[watch.ConnID]*actor.PID),
		deferredByConn: make(map[watch.ConnID]int), sizeWarnings: warningLimiter{}, counterWarnings: warningLimiter{}}
}

// Receive implements actor.Actor.
func (t *Tree) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *responder.Requests:
		t.onRequests(c, m)
	case *Connect:
		t.sessions[m.Conn] = m.Actor
		t.auditor.noteClient()
		v := t.Connect(&m.Connect)
		c.Send(m.Actor, &v)
	case *Detach:
		t.Detach(m.Conn)
		delete(t.sessions, m.Conn)
	case *SetAuth:
		t.Authenticate(m.Conn, m.Auth)
	case *GetStats:
		if m.Lists != 0 { // the lists must not show a record that is partly applied
			t.handleInOrder(c, envelope{message: m, from: c.Sender()})
			break
		}
		c.Send(c.Sender(), t.Stats())
	case *captureChunk:
		t.captureChunk(c)
	case *resumeDeferred:
		t.resume(c)
	case *reclaimWatches:
		t.reclaiming = false
		t.ReclaimWatches()
	case *actor.Started:
		t.onStarted(c)
		t.findGuessableSessions()
	case *actor.Stopping:
		t.AbortChunkedApply()
		t.scans.abort()
	default:
		t.handleInOrder(c, envelope{message: m, from: c.Sender()})
	}
	for _, trial := range t.TakeDryRuns() {
		t.handleInOrder(c, envelope{message: trial})
	}
	if idle := len(t.deferred) == 0; t.queueLongReads() && idle {
		c.Send(c.Self(), &resumeDeferred{})
	}
	if !t.reclaiming && t.HasDroppedWatches() {
		t.reclaiming = true
		c.Send(c.Self(), &reclaimWatches{})
	}
	t.flush(c, protoactor.SendNext)
}

// receiveInOrder handles a message that must follow all earlier records. It returns false if the message is only partly
// handled, and must be passed in again.
func (t *Tree) receiveInOrder(c actor.Context, l *envelope) (done bool) {
	t.sender = l.from
	switch m := l.message.(type) {
	case *Commit:
		return t.onCommit(c, m, l)
	case *responder.Requests:
		t.onDeferredReads(m)
	case responder.IncrementalDryRun:
		return t.runDryRunChunk(m)
	case responder.LongRead:
		return t.runLongReadChunk(m)
	case *responder.AwaitZxid:
		t.onReached(c, m)
	case *responder.Attach, *responder.RefuseSession, *responder.Redirect, *responder.SessionMoved, *responder.ExpireLocalSession, *responder.CatchUp:
		t.recordSessionMessage(m)
		t.HandleSessionMessage(m, t.isConnected)
	case *ListSessions:
		// Pending Drain requests refer to zxids of the previous leader, and their senders know that it is gone.
		t.drains = nil
		t.respond(c, t.Sessions())
	case *GetDigest:
		t.onDigestAt(c, m)
	case *responder.FindExpiredNodes:
		t.onFindExpiredNodes(c, m)
	case *continueScan:
		t.runScanChunk(c)
	case *GetMembership:
		t.onServers(c, m)
	case *responder.SizeExpiryBatch:
		t.respond(c, t.SizeExpiryBatch(m))
	case *GetStats:
		t.onList(c, m)
	case *responder.Inspect:
		t.respond(c, t.Inspect(m))
	case *responder.MeasureSizes:
		t.respond(c, t.MeasureSizes(m))
	case *responder.SampleWatches:
		t.respond(c, t.SampleWatches(m))
	case *responder.FindSession:
		t.respond(c, t.FindSession(m))
	case *SaveCheckpoint:
		t.onSave(c)
	case *GetUnsavedChanges:
		t.changeReaders = append(t.changeReaders, t.sender)
		t.answerChangeReaders(c)
	case *GetLogEnd:
		end := &LogEnd{Zxid: t.o.Tree.AppliedZxid(), DataDigest: t.o.Tree.DataDigest()}
		c.Send(t.o.CheckpointWriter, &txlog.Barrier{To: t.sender, Message: end})
	case *CopyNodes:
		t.onCopyNodes(c, m)
	case *CaptureChanges:
		t.onCaptureChanges(c)
	case *EndCopy:
		t.onEndCopy(c, m)
		t.answerChangeReaders(c)
	case *checkpoint.Saved:
		t.pendingCheckpoint = false
		t.answerChangeReaders(c)
		t.onSaved(c, m.Zxid)
		t.o.Log.Debug().Stringer("zxid", m.Zxid).Msg("checkpoint written")
	}
	return true
}

// onCommit applies the remaining records of a Commit until the work budget is spent. It returns false if records
// remain.
func (t *Tree) onCommit(c actor.Context, m *Commit, l *envelope) (done bool) {
	first := l.applied
	// Sampling the client of each batch's last record is enough to detect that several clients are active.
	if n := len(m.Records); first == 0 && n > 0 && len(m.Records[n-1].Auth) > 0 {
		if t.admission == nil {
			t.admission = admission.ControllerOf(c.ActorSystem())
		}
		t.admission.ObserveReplicatedWrite(m.Records[n-1].Auth)
	}
	for ; l.applied < len(m.Records) && t.chunkBudget > 0 && !t.HasPendingLongReads(); l.applied++ {
		r := &m.Records[l.applied]
		out, done := t.apply(r)
		if !done {
			break
		}
		if bug := out.Panic; bug != nil {
			t.o.Log.Error().Str("code", "record_evaluation_panicked").Stringer("zxid", r.Zxid).Stringer("op", r.Op).Hex("body", r.Body).
				Str("panic", fmt.Sprint(bug)).
				Msg("bug: a transaction could not be applied; its client received SystemError")
		}
		t.sinceCheckpoint.Add(r)
		t.trackLargestSession(r)
		t.trackGuessableSession(r)
	}
	if n := l.applied - first; n > 0 {
		t.reportHighCounters(c, m)
		t.onApplied(c, n)
	}
	done = l.applied == len(m.Records)
	if done && m.ReplyTo != nil {
		c.Send(m.ReplyTo, &Applied{t.o.Tree.AppliedZxid()})
	}
	return done
}

// onApplied answers the requests that waited for the applied records, and starts a checkpoint if one is due.
func (t *Tree) onApplied(c actor.Context, records int) {
	if t.digestWaiter != nil && t.o.Tree.AppliedZxid() >= t.digestZxid {
		t.sendDigest(c, t.digestWaiter, t.digestZxid)
		t.digestWaiter = nil
	}
	t.answerDrains(c)
	t.warnOfLargeZnodes()
	if t.o.OnApplied != nil {
		t.o.OnApplied(t.o.Tree.AppliedZxid(), records)
	}
	if !t.pendingCheckpoint && !t.copy.active && !t.InProgress() && t.checkpointDue() {
		t.startCheckpoint(c)
	}
}

func (t *Tree) checkpointDue() bool {
	return t.o.CheckpointWriter != nil && t.o.CheckpointPolicy.IsDue(t.sinceCheckpoint, t.o.Tree.DirtyStats())
}

func (t *Tree) captureChunk(c actor.Context) {
	switch s := t.o.Tree.ContinueSnapshot(sliceNodes); {
	case s == nil:
		c.Send(c.Self(), &captureChunk{})
	case t.copy.capturing:
		t.onChangesCaptured(c, s)
	default:
		c.Send(t.o.CheckpointWriter, &checkpoint.Save{Snapshot: s, ReplyTo: c.Self()})
	}
}

// flush sends the replies and events for each connection to its session actor, unless it has detached. Messages that are
// not part of a watch fan-out go through send.
func (t *Tree) flush(c actor.Context, send func(actor.Context, *actor.PID, any)) {
	if !t.auditor.mayAnswer() {
		return
	}
	t.Flush(func(to watch.ConnID, m any) {
		pid := t.sessions[to]
		if d, ok := m.(*responder.Deliver); ok && d.FanOut && pid != nil {
			t.fanOut.Send(c, pid, m)
		} else if pid != nil {
			send(c, pid, m)
		}
	})
	t.fanOut.Flush()
}

// isConnected reports whether a connection is still open.
func (t *Tree) isConnected(id watch.ConnID) bool { return t.sessions[id] != nil }

func (t *Tree) onReached(c actor.Context, m *responder.AwaitZxid) {
	if d, ok := m.Request.(*Drain); ok {
		t.drains = append(t.drains, zxidWaiter{d.Actor, m.Zxid})
		t.answerDrains(c)
		return
	}
	t.AnswerWhenApplied(m)
}

// answerDrains replies to the pending barriers (Drain requests) whose zxid has been applied.
func (t *Tree) answerDrains(c actor.Context) {
	for len(t.drains) > 0 && t.drains[0].zxid <= t.o.Tree.AppliedZxid() {
		c.Send(t.drains[0].pid, &Drained{})
		t.drains = t.drains[1:]
	}
}

func (t *Tree) onDigestAt(c actor.Context, m *GetDigest) {
	if m.Zxid > t.o.Tree.AppliedZxid() {
		t.digestWaiter, t.digestZxid = t.sender, m.Zxid
		return
	}
	t.sendDigest(c, t.sender, m.Zxid)
}

func (t *Tree) sendDigest(c actor.Context, who *actor.PID, z wire.Zxid) {
	if d, ok := t.Digest(z); ok {
		c.Send(who, &d)
	}
}
