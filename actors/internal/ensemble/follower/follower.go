package follower

import (
	"fmt"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/protoactor"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Options configure the follower actor.
type Options struct {
	Zab       zab.FollowerOptions
	Position  zab.Position
	Senders   *role.Senders
	Log, Tree *actor.PID
	// ReceiveSnapshot starts storing the leader's snapshot, given its zxid and the digest of its tree.
	ReceiveSnapshot func(z wire.Zxid, digest uint64, leaders *peermsg.Recovery) (IncomingSnapshot, error)
	// LeaderRecovery is the recovery that the leader's data descend from, or nil.
	LeaderRecovery *peermsg.Recovery
	DiskWaitGroup  *sync.WaitGroup // counts the goroutines that use the disk
	LocalSessions  bool            // local sessions are enabled (localSessionsEnabled)
	Logger         zerolog.Logger
	Events         *event.Bus
	SampleMemory   func() zab.MemoryUsage // samples this server's memory pressure
	// OnProgress is called with nil at startup, and then with each replication progress report from the leader.
	OnProgress func([]peermsg.LearnerProgress)
	// DiskFault returns the fault of this server's disk, and OnFaults gets the faults in the leader's report. Both may be nil.
	DiskFault func() peermsg.DiskFault
	OnFaults  func(peermsg.Faults)
	// Unlinked returns the members to which this server has no link. It may be nil.
	Unlinked func() []wire.ServerID
	IsCutOff func() bool // see silence.State; may be nil

	MinSessionTimeout time.Duration
}

// Follower is the actor that drives the zab.Follower state machine, from one election to the next.
type Follower struct {
	o                Options
	zab              *zab.Follower // nil until the tree has listed this server's connections
	outbox           *role.Outbox
	flusher          protoactor.BatchFlusher
	effects          []zab.Effect
	started          time.Time
	clients          *clients.Clients
	timer            *time.Timer
	heavyCommitTimes []time.Duration // when each heavy commit that is not applied yet went to the tree, in order
	receiving        *snapshotReceipt
	backlog          *backlogWait // not nil between zab.Serve and role.Serving
	commitPoint      role.CommitPoint
	lagged           bool // the leader has dismissed this server for its lag
}

// New returns the follower actor.
func New(o Options) *Follower {
	f := &Follower{o: o, started: time.Now(), clients: clients.New(o.Zab.JoinID, o.Tree, o.LocalSessions)}
	f.outbox = role.NewOutbox(o.Senders).WithBatchFlusher(&f.flusher)
	return f
}

func (f *Follower) now() time.Duration { return time.Since(f.started) }

// Receive implements actor.Actor.
func (f *Follower) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *role.Received:
		f.onReceived(c, m)
	case *sessions.Submit:
		if requests := f.clients.FilterWrites(m.Requests); len(requests) > 0 {
			f.send(c, &peermsg.SubmitRequest{JoinAttemptID: f.o.Zab.JoinID, Requests: requests})
		}
	case protoactor.FlushBatch:
		f.flusher.Flushed()
		f.outbox.Flush()
	case *tree.Applied:
		f.onApplied(c)
	case *tree.Drained:
		f.onBacklogApplied(c)
	case *txlog.Durable:
		f.step(c, zab.Logged{Zxid: m.Zxid})
	case *responder.Sync, *responder.Revalidate, *responder.DryRun, *responder.CatchUp, *tree.Drain:
		if responder.CanOvertakeWrites(m) {
			f.send(c, f.clients.SyncWithoutPendingWrites(m))
		} else {
			f.send(c, f.clients.Sync(m))
		}
	case *sessions.Touch:
		if !f.clients.Touch(m.Session) {
			f.clients.Forwarder.Touch(m.Session)
			f.clients.AwaitRenewal(m)
		}
	case *sessions.ContactCheck:
		f.clients.AwaitContact(m)
		f.renewLeases(c)
	case *clients.OwnLocalSessions:
		f.clients.OwnLocalSessions(m)
	case *sessions.ConnectionsRouted:
		f.clients.OnConnectionsRouted()
	case *sessions.Admit:
		if ask := f.clients.Admit(c, m); ask != nil {
			f.send(c, ask)
		}
	case *tree.GetStats:
		f.clients.ForwardStatsRequest(c, m, nil)
	case tick:
		f.onTick(c)
	case *txlog.AcceptedEpochSet:
		f.step(c, zab.AcceptedEpochStored{Epoch: m.Epoch})
	case *txlog.CurrentEpochSet:
		f.step(c, zab.CurrentEpochStored{Epoch: m.Epoch})
	case *txlog.TailSaved:
		f.onTailSaved(m)
	case *responder.Digest:
		f.send(c, &peermsg.Digest{JoinAttemptID: f.o.Zab.JoinID, Zxid: m.Zxid, Value: m.Value})
	case *responder.SessionList:
		f.onSessionList(c, m)
	case *snapshotStored:
		f.onStored(c, m)
	case *role.PeerDisconnected:
		f.step(c, zab.PeerDisconnected{Peer: m.Peer})
	case *role.RequestLeadership:
		f.step(c, zab.RequestLeadership{})
	case *role.TransferLeadership:
		f.step(c, zab.TransferLeadership{To: m.To})
	case *role.Shutdown:
		f.step(c, zab.Shutdown{})
	case *actor.Started:
		f.o.OnProgress(nil)
		c.Request(f.o.Tree, &tree.ListSessions{})
		f.startTicks(c)
	case *actor.Stopping:
		f.abortTransfer()
		f.timer.Stop()
		f.outbox.Flush() // last, because it may be what has panicked
	}
}

// tickInterval lets the follower wake up together with its links, unless a lease could be too short for the 25 ms by which
// that delays a touch.
func (f *Follower) tickInterval() time.Duration {
	if f.o.MinSessionTimeout >= 2*time.Second {
		return coalesce.Grid
	}
	return sessions.TouchForwardInterval
}

func (f *Follower) startTicks(c actor.Context) {
	self := c.Self()
	root := c.ActorSystem().Root
	f.timer = time.AfterFunc(coalesce.Next(f.tickInterval()), func() { root.Send(self, tick{}) })
}

func (f *Follower) send(c actor.Context, m peermsg.PeerMessage) { f.outbox.Send(c, f.o.Zab.Leader, m) }

// onSessionList starts the Zab handshake with the leader, once the tree has listed the sessions that are connected to
// this server. The handshake reports those sessions to the leader.
func (f *Follower) onSessionList(c actor.Context, m *responder.SessionList) {
	f.zab = zab.NewFollower(f.o.Zab, f.o.Position, m.AttachedSessions)
	f.reportFaults(c)
	f.step(c, zab.Start{Now: f.now()})
}

// reportFaults tells the Zab state machine what would keep this server from taking part in an election.
func (f *Follower) reportFaults(c actor.Context) {
	if f.o.DiskFault != nil {
		f.step(c, zab.DiskFault{Fault: f.o.DiskFault()})
	}
	if f.o.Unlinked != nil {
		f.step(c, zab.Unlinked{Peers: f.o.Unlinked()})
	}
}

// step feeds an event to the Zab state machine, and performs the effects. Until that state machine exists, step only
// handles a shutdown or the loss of the leader, and rejects join requests.
func (f *Follower) step(c actor.Context, e zab.Event) {
	if f.zab == nil {
		switch e := e.(type) {
		case zab.Shutdown:
			f.perform(c, zab.RoleEnded{Reason: "stopped"})
		case zab.PeerDisconnected:
			if e.Peer == f.o.Zab.Leader {
				f.perform(c, zab.RoleEnded{Cause: peermsg.LeaveLeaderUnreachable, Reason: "the leader cannot be reached"})
			}
		case zab.Received:
			if info, joins := e.Message.(*peermsg.FollowerInfo); joins {
				f.perform(c, zab.NotLeaderReply(e.From, info))
			}
		}
		return
	}
	f.effects = f.zab.Step(e, f.effects[:0])
	for _, x := range f.effects {
		f.perform(c, x)
	}
	clear(f.effects)
}

func (f *Follower) perform(c actor.Context, x zab.Effect) {
	switch x := x.(type) {
	case zab.Send:
		f.outbox.Send(c, x.To, x.Message)
	case zab.Append:
		c.Send(f.o.Log, &txlog.Append{Entries: x.Batch.Entries, CommittedZxid: f.zab.AppliedZxid(), ReplyTo: c.Self()})
	case zab.Commit:
		f.commit(c, x.Records)
	case zab.TruncateLog:
		c.Send(f.o.Log, &txlog.Truncate{After: x.After})
	case zab.SetAcceptedEpoch:
		c.Send(f.o.Log, &txlog.SetAcceptedEpoch{Epoch: x.Epoch, ReplyTo: c.Self()})
	case zab.SetCurrentEpoch:
		c.Send(f.o.Log, &txlog.SetCurrentEpoch{Epoch: x.Epoch, ClusterID: x.ClusterID, MarkIntact: x.LogIntact, ReplyTo: c.Self()})
	case zab.SetQuorumRules:
		c.Send(f.o.Log, &txlog.SetQuorumRules{Rules: x.Config.Static.Stored})
		c.Send(c.Parent(), &role.QuorumRulesChanged{SetQuorumRules: x})
	case zab.SetEpochHistory:
		c.Send(f.o.Log, &txlog.SetEpochHistory{History: x.History})
	case zab.SetStandaloneRuns:
		c.Send(f.o.Log, &txlog.SetStandaloneRuns{Runs: x.Runs})
	case zab.SaveTail:
		c.Request(f.o.Log, &txlog.SaveTail{Records: x.Records})
	case zab.LogDiverged:
		f.onLogDiverged(c, x)
	case zab.SendDigest:
		c.Request(f.o.Tree, &tree.GetDigest{Zxid: x.Zxid})
	case zab.ProgressReport:
		if f.o.OnFaults != nil {
			f.o.OnFaults(x.Faults)
		}
		f.o.OnProgress(x.Learners)
	case zab.StepDown:
		c.Send(c.Parent(), &role.StepDown{Role: c.Self()})
	case zab.ConfigChanged:
		c.Send(c.Parent(), &role.ConfigChanged{ConfigChanged: x})
	case zab.Serve:
		f.awaitBacklog(c, backlogWait{epoch: x.Epoch})
	case zab.RoleEnded:
		f.backlog = nil
		m := &role.Ended{Role: c.Self(), Cause: x.Cause, Reason: x.Reason, NeedSnapshot: x.NeedSnapshot, Halt: x.Halt, Lagged: f.lagged,
			CarryOver: f.o.Position.RetainedState(), CreatedSessions: f.clients.End()}
		if f.zab != nil {
			m.CarryOver = f.zab.RetainedState()
		}
		c.Send(c.Parent(), m)
	case zab.SyncPoint, zab.FlushWithin, zab.ReadLog, zab.SendSnapshot, zab.LearnerJoined, zab.ValidateReconfig, zab.SlowDisk,
		zab.ResetLink, zab.ProbeLinks, zab.SlowLinks:
		panic(fmt.Sprintf("the follower cannot perform a leader's effect %T", x))
	}
}

func (f *Follower) onTick(c actor.Context) {
	f.timer.Reset(coalesce.Next(f.tickInterval()))
	f.step(c, zab.Tick{Now: f.now()})
	if f.zab != nil && f.zab.Serving() {
		f.commitPoint.Store(c, f.o.Log, f.zab.AppliedZxid())
	}
	f.step(c, f.o.SampleMemory())
	f.reportFaults(c)
	f.renewLeases(c)
	f.clients.Tick(c, f.o.IsCutOff)
}

func (f *Follower) renewLeases(c actor.Context) {
	f.forwardTouches(c)
	if q := f.clients.RenewalRequest(time.Now()); q != nil {
		f.send(c, q)
	}
}

func (f *Follower) forwardTouches(c actor.Context) {
	if t := f.clients.TakeTouchedSessions(); t != nil {
		f.send(c, t)
	}
}

// onReceived handles a message from another server. Replies to client requests are forwarded to the tree actor, and
// protocol messages go to the Zab state machine. Only join requests are accepted from servers other than the leader.
func (f *Follower) onReceived(c actor.Context, m *role.Received) {
	if _, joins := m.Message.(*peermsg.FollowerInfo); m.From != f.o.Zab.Leader && !joins {
		return
	}
	switch q := m.Message.(type) {
	case *peermsg.OpenSessionReply, *peermsg.SyncReply:
		f.clients.ForwardAnswer(c, q)
	case *peermsg.SessionMovedNotice:
		f.clients.ForwardAnswer(c, q)
		if echo := f.clients.Echo(q); echo != nil {
			f.forwardTouches(c) // the leader takes an echo as proof that none is missing
			f.send(c, echo)
		}
	case *peermsg.SnapshotBegin:
		f.step(c, zab.Received{From: m.From, Message: q, Now: f.now()})
		f.onTransferBegin(c, q)
	case *peermsg.Leave:
		f.lagged = q.JoinAttemptID == f.o.Zab.JoinID && q.IsForLag()
		if q.JoinAttemptID < f.o.Zab.JoinID && q.IsForLag() { // the previous role has seen only the reset of its link
			c.Send(c.Parent(), &role.TurnAwayClients{})
		}
		f.step(c, zab.Received{From: m.From, Message: q, Now: f.now()})
	case *peermsg.SnapshotChunk:
		f.onTransferChunk(c, q)
	default:
		f.step(c, zab.Received{From: m.From, Message: m.Message, Now: f.now()})
	}
}
