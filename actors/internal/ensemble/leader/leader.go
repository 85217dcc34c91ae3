package leader

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/protoactor"
	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/expiries"
	"troupe/cluster/autopilot"
	"troupe/cluster/fair"
	"troupe/cluster/membership"
	"troupe/cluster/sequence"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Options configure the leader actor.
type Options struct {
	Zab                    zab.Options
	Position               zab.Position
	Deadlines              role.Deadlines // from when this server last led
	Senders                *role.Senders
	Links                  Links       // nil for a standalone server
	IsCutOff               func() bool // see silence.State; may be nil
	Log, Tree              *actor.PID
	InitialMembership      membership.Membership       // the membership in zoo.cfg
	Addresses              AddressBook                 // nil if the server is standalone or self-managed
	ReconfigRules          membership.Rules            // validates the memberships that reconfig asks for
	ExportSnapshot         SnapshotExporter            // reads snapshots for learners that are far behind
	MaxSnapshotTransfers   int                         // how many snapshots are sent at once; 0 for no limit
	SessionPassword        func(wire.SessionID) []byte // derives a session's password from its id; may be nil
	TickTime               time.Duration
	PeerTimeout            time.Duration
	ContainerCheckInterval time.Duration // interval between sweeps for expired containers and TTL nodes; 0 disables them
	MaxContainersPerCheck  int           // maximum number of containers and TTL nodes that one sweep deletes
	MaxNeverUsedInterval   time.Duration
	LocalSessions          bool // local sessions are enabled (localSessionsEnabled)
	Logger                 zerolog.Logger
	Events                 *event.Bus
	OnProposed             func(batch []schema.Entry) // called with each proposed batch, for metrics
	Expiries               *expiries.Log              // may be nil
	OnExpired              func(sessions int)         // called with the number of sessions that have expired together
	OnStats                func(zab.LeaderStats)      // called at each tick and when a server's state changes
	SampleMemory           func() zab.MemoryUsage     // samples this server's memory pressure
	DiskFault              func() peermsg.DiskFault   // returns the fault of this server's disk; may be nil
	Autopilot              *AutopilotOptions          // nil if only reconfig changes the membership
}

// digestCheckInterval is how often the leader compares its tree's digest with those of its learners.
const digestCheckInterval = time.Second

// Leader is the actor that drives the zab.Leader and sessions.Leader state machines, from one election to the next.
type Leader struct {
	o              Options
	zab            *zab.Leader
	outbox         *role.Outbox
	effects        []zab.Effect
	started        time.Time // the origin of the monotonic clock; see now
	commitPoint    role.CommitPoint
	tickInterval   time.Duration // interval between tick messages
	sessions       *sessions.Leader
	clients        *clients.Clients // handles the clients that are connected to this server
	writes         *fair.WriteScheduler[queuedRequest]
	admission      *admission.Controller // provides the policy by which writes are scheduled
	flusher        protoactor.BatchFlusher
	needsFlush     bool // the Zab state machine may have output that has not been flushed
	renewalTimer   bool // a renewalDue is on its way
	ended          bool
	timers         map[any]*time.Timer // pending timers, keyed by the message that each sends
	transfers      map[wire.ServerID]*snapshotTransfer
	walPins        map[wire.ServerID]func() // by learner: releases the WAL range that is retained for it
	refusingWrites bool                     // whether writes were last logged as refused for lack of memory
	reconfig       schema.Record            // the reconfig request that is being validated
	nextCorrection time.Duration            // when correctStoredAddresses may propose again
	expiring       expiryQueue
	sweep          containerSweep
	autopilotState
}

// New returns the leader actor.
func New(o Options) *Leader {
	z := zab.NewLeader(o.Zab, o.Position)
	s := sessions.NewLeader(o.Zab.Self, z)
	s.Password = o.SessionPassword
	s.PeerTimeout = o.PeerTimeout
	l := &Leader{o: o, zab: z, sessions: s, clients: clients.New(0, o.Tree, o.LocalSessions),
		started: time.Now(), writes: fair.NewWriteScheduler[queuedRequest](),
		tickInterval: clients.ExpiryCheckInterval(o.TickTime),
		timers:       make(map[any]*time.Timer), transfers: make(map[wire.ServerID]*snapshotTransfer), walPins: make(map[wire.ServerID]func())}
	l.outbox = role.NewOutbox(o.Senders).WithBatchFlusher(&l.flusher)
	if o.Autopilot != nil {
		l.pilot = autopilot.New(o.Autopilot.Options)
	}
	return l
}

// now returns the monotonic time that is passed to the Zab and session state machines.
func (l *Leader) now() time.Duration { return time.Since(l.started) }

// Receive implements actor.Actor.
func (l *Leader) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *sessions.Submit:
		l.onSubmit(c, m)
	case *tree.Applied:
		l.onApplied(c, m)
	case sequence.Report:
		l.sessions.Sequences.OnReport(m)
	case protoactor.FlushBatch:
		l.onBatchEnd(c)
	case flushTimer:
		l.step(c, zab.Flush{Now: l.now()})
	case *role.Received:
		l.onReceived(c, m)
	case *txlog.Durable:
		l.step(c, zab.Logged{Zxid: m.Zxid})
	case *responder.Sync, *responder.Revalidate, *responder.DryRun, *responder.CatchUp, *tree.Drain:
		l.scheduleSync(c, queuedRequest{l.o.Zab.Self, m})
	case *sessions.Touch:
		l.onTouch(c, m)
	case *sessions.ContactCheck:
		l.clients.AwaitContact(m)
		l.renewLeases(c)
	case renewalDue:
		l.renewalTimer = false
		l.renewLeases(c)
	case *linksProbed:
		l.onLinksProbed(c, m)
	case *ExpireSessions, *responder.ExpiryBatch, *tree.Drained:
		l.onExpiring(c, m)
	case *tree.GetStats:
		l.clients.ForwardStatsRequest(c, m, l.sessions.ExpiryTimes(l.now(), inject.Wall().UnixMilli()))
	case *clients.OwnLocalSessions:
		l.clients.OwnLocalSessions(m)
	case *sessions.ConnectionsRouted:
		l.clients.OnConnectionsRouted()
	case *sessions.Admit:
		if ask := l.clients.Admit(c, m); ask != nil {
			l.onRequest(c, l.o.Zab.Self, ask)
		}
	case tick:
		l.onTick(c)
	case sweepDue:
		l.onSweepTime(c)
	case *tree.MembershipInfo, *addressesProbed, *MembershipRequest:
		l.receiveMembership(c)
	case *responder.ExpiredNodes:
		l.onReapable(c, m)
	case probeDue:
		l.onDigestCheck(c)
	case *responder.Digest:
		l.step(c, zab.OwnDigest{Zxid: m.Zxid, Value: m.Value})
	case *txlog.AcceptedEpochSet:
		l.step(c, zab.AcceptedEpochStored{Epoch: m.Epoch})
	case *txlog.CurrentEpochSet:
		l.step(c, zab.CurrentEpochStored{Epoch: m.Epoch})
	case *txlog.Entries:
		l.onEntries(c, m)
	case *responder.SessionList:
		l.onSessionList(c, m)
	case *snapshotSent:
		l.onExported(c, m)
	case *role.PeerDisconnected:
		l.stopSending(m.Peer)
		l.step(c, zab.PeerDisconnected{Peer: m.Peer})
		l.performSessions(c, l.sessions.ReleaseOverdueResumptions(l.now()))
		l.o.OnStats(l.zab.Stats())
	case *SetRecordFlags:
		l.o.Zab.Flags = m.Flags
		l.step(c, zab.SetRecordFlags{Flags: m.Flags})
	case *role.TransferLeadership, *role.Shutdown:
		l.receiveStepDown(c)
	case *actor.Started:
		l.onStarted(c)
	case *actor.Stopping:
		l.onStopping(c)
	}
}

// receiveStepDown handles the messages that lead up to the end of this server's leadership.
func (l *Leader) receiveStepDown(c actor.Context) {
	switch m := c.Message().(type) {
	case *role.TransferLeadership:
		l.step(c, zab.TransferLeadership{To: m.To, Automatic: m.Automatic})
	case *role.Shutdown:
		l.flushWrites(c)
		l.step(c, zab.Shutdown{Handover: m.Handover, Cause: m.Cause, Now: l.now()})
	}
}

func (l *Leader) onEntries(c actor.Context, m *txlog.Entries) {
	if m.Err != nil {
		l.o.Logger.Error().Str("code", "wal_read_failed").Err(m.Err).Int64("server", int64(m.Peer)).
			Msg("the leader cannot read its WAL, so it sends lagging followers a full snapshot instead")
	}
	l.step(c, zab.LogRead{Peer: m.Peer, JoinID: m.JoinID, Entries: m.Entries, Trimmed: m.Trimmed})
}

func (l *Leader) onStarted(c actor.Context) {
	l.admission = admission.ControllerOf(c.ActorSystem())
	l.sendAfter(c, coalesce.Round(l.tickInterval), tick{})
	// Sample this server's memory before starting. Followers have not reported theirs yet, and the first proposals
	// already need the memory flags.
	l.step(c, zab.MemoryUsage{Percent: l.o.SampleMemory().Percent})
	l.reportDiskFault(c)
	l.step(c, zab.Start{Now: l.now()})
}

func (l *Leader) onStopping(c actor.Context) {
	for _, t := range l.timers {
		t.Stop()
	}
	for id := range l.transfers {
		l.stopSending(id)
	}
	l.outbox.Flush() // last, because it may be what has panicked
}

// sendAfter sends a message to this actor after d. It replaces a pending timer for the same message.
func (l *Leader) sendAfter(c actor.Context, d time.Duration, m any) {
	if t := l.timers[m]; t != nil {
		t.Reset(d)
		return
	}
	self := c.Self()
	root := c.ActorSystem().Root
	l.timers[m] = time.AfterFunc(d, func() { root.Send(self, m) })
}

// step feeds an event to the Zab state machine, and performs the resulting effects.
func (l *Leader) step(c actor.Context, e zab.Event) {
	effects := l.zab.Step(e, l.effects[:0])
	l.effects = nil // detach the buffer, because performing an effect may call step recursively
	for _, f := range effects {
		l.perform(c, f)
	}
	clear(effects)
	l.effects = effects
	if _, flushed := e.(zab.Flush); !flushed && !l.ended {
		l.needsFlush = true
		l.flusher.Schedule(c)
	}
}

// onBatchEnd runs after a batch of mailbox messages. It proposes the writes that the batch brought, and sends all
// buffered messages to other servers.
func (l *Leader) onBatchEnd(c actor.Context) {
	l.needsFlush = false
	l.step(c, zab.Flush{Now: l.now()})
	l.outbox.Flush()
	l.flusher.Flushed()
	if l.needsFlush {
		l.flusher.Schedule(c)
	}
}

func (l *Leader) perform(c actor.Context, f zab.Effect) {
	switch f := f.(type) {
	case zab.Send:
		l.outbox.Send(c, f.To, f.Message)
	case zab.Append:
		l.o.OnProposed(f.Batch.Entries)
		c.Send(l.o.Log, &txlog.Append{Entries: f.Batch.Entries, CommittedZxid: l.zab.LastCommitted(), ReplyTo: c.Self()})
	case zab.Commit:
		l.commit(c, f.Records)
	case zab.ValidateReconfig:
		l.onValidateReconfig(c, f)
	case zab.ConfigChanged:
		c.Send(c.Parent(), &role.ConfigChanged{ConfigChanged: f})
	case zab.FlushWithin:
		l.sendAfter(c, f.Delay, flushTimer{f.Timer})
	case zab.SyncPoint:
		l.onSyncPoint(c, f)
	case zab.SetAcceptedEpoch:
		c.Send(l.o.Log, &txlog.SetAcceptedEpoch{Epoch: f.Epoch, ReplyTo: c.Self()})
	case zab.SetCurrentEpoch:
		c.Send(l.o.Log, &txlog.SetCurrentEpoch{Epoch: f.Epoch, ClusterID: f.ClusterID, MarkIntact: f.LogIntact, ReplyTo: c.Self()})
	case zab.SetQuorumRules:
		c.Send(l.o.Log, &txlog.SetQuorumRules{Rules: f.Config.Static.Stored})
		c.Send(c.Parent(), &role.QuorumRulesChanged{SetQuorumRules: f})
	case zab.SetEpochHistory:
		c.Send(l.o.Log, &txlog.SetEpochHistory{History: f.History})
	case zab.SetStandaloneRuns:
		c.Send(l.o.Log, &txlog.SetStandaloneRuns{Runs: f.Runs})
	case zab.ReadLog:
		c.Request(l.o.Log, &txlog.ReadEntries{Peer: f.Peer, JoinID: f.JoinID, After: f.After})
	case zab.Serve:
		l.onServe(c, f)
	case zab.LearnerJoined:
		l.unpinWAL(f.Peer)
		l.performSessions(c, l.sessions.OnLearnerJoined(f, l.now(), nil))
		l.o.OnStats(l.zab.Stats())
	case zab.ProgressReport:
		l.o.OnStats(l.zab.Stats())
	case zab.SlowDisk:
		event.LeaderDiskSlow.Emit(l.o.Events, l.o.Logger).Int64("server", int64(f.To)).Dur("write_ms", f.Latency).Dur("quorum_ms", f.QuorumLatency).
			Msg("the leader's disk is much slower than the quorum's: transferring leadership")
	case zab.ResetLink:
		l.o.Links.DiscardBacklog(f.Peer)
	case zab.ProbeLinks:
		l.probeLinks(c, f)
	case zab.SlowLinks:
		l.reportSlowLinks(f)
	case zab.StepDown:
		c.Send(c.Parent(), &role.StepDown{Role: c.Self()})
	case zab.SendSnapshot:
		l.beginTransfer(c, f)
	case zab.RoleEnded:
		l.ended = true
		l.outbox.Flush() // learners must get the last commits before the elector tells them that the leader is gone
		c.Send(c.Parent(), &role.Ended{Role: c.Self(), Cause: f.Cause, Reason: f.Reason, NeedSnapshot: f.NeedSnapshot, Halt: f.Halt,
			SuspendCandidacy: f.SuspendCandidacy, CarryOver: l.zab.RetainedState(), CreatedSessions: l.clients.End(),
			Deadlines: role.Deadlines{Sessions: l.sessions.Deadlines(l.now()), TakenAt: time.Now()}})
	case zab.TruncateLog, zab.SendDigest, zab.SaveTail, zab.LogDiverged:
		panic(fmt.Sprintf("the leader cannot perform a follower's effect %T", f))
	}
}

// onServe asks the tree for all sessions, which the leader needs before it serves clients. The tree answers once it has
// applied everything that earlier leaders committed. After an epoch rollover, onServe only records the new epoch.
func (l *Leader) onServe(c actor.Context, f zab.Serve) {
	if l.sessions.IsInitialized() {
		l.sessions.EnterEpoch(f.Epoch)
		return
	}
	c.Request(l.o.Tree, &tree.ListSessions{})
}

func (l *Leader) onSessionList(c actor.Context, m *responder.SessionList) {
	effects := l.sessions.Initialize(sessions.SessionList{Epoch: l.zab.Epoch(), Sessions: m.Sessions,
		AttachedSessions: m.AttachedSessions, HighCounters: m.HighCounters, TickInterval: l.tickInterval,
		WallMillis: inject.ServerTime(c).UnixMilli(), Previous: l.o.Deadlines.Sessions, Outage: time.Since(l.o.Deadlines.TakenAt)}, l.now(), nil)
	l.o.Deadlines = role.Deadlines{}
	l.sendAfter(c, coalesce.Round(digestCheckInterval), probeDue{})
	if l.o.ContainerCheckInterval > 0 {
		l.sendAfter(c, l.o.ContainerCheckInterval, sweepDue{})
	}
	p := l.zab.LastProposed()
	c.Send(c.Parent(), &role.Serving{Role: c.Self(), LogPosition: peermsg.LogPosition{CurrentEpoch: l.zab.Epoch(), LastZxid: p}})
	l.performSessions(c, effects)
}

func (l *Leader) onTick(c actor.Context) {
	l.sendAfter(c, coalesce.Round(l.tickInterval), tick{})
	l.watchMemory(c)
	l.writes.Tick(l.now())
	l.reportDiskFault(c)
	l.reportBacklogs(c)
	l.step(c, zab.Tick{Now: l.now()})
	if l.zab.Serving() {
		l.commitPoint.Store(c, l.o.Log, l.zab.LastCommitted())
	}
	l.renewLeases(c)
	l.runAutopilot(c)
	l.correctStoredAddresses(c)
	l.o.OnStats(l.zab.Stats())
	l.performSessions(c, l.sessions.ReleaseOverdueResumptions(l.now()))
	l.clients.Tick(c, l.o.IsCutOff)
	l.closeExpired(c, l.sessions.Tick(l.now()))
	l.performSessions(c, l.sessions.RequestEchoes(l.now()))
}

// onDigestCheck starts the periodic digest comparison by asking the local tree for its digest. It skips the comparison if
// there are no learners.
func (l *Leader) onDigestCheck(c actor.Context) {
	l.sendAfter(c, coalesce.Round(digestCheckInterval), probeDue{})
	if l.zab.Stats().Learners > 0 {
		c.Request(l.o.Tree, &tree.GetDigest{})
	}
}
