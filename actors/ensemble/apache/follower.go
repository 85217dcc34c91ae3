package apache

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/ensemble/reason"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/peer"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/cluster/apache"
	"troupe/cluster/sessions"
	"troupe/cluster/startup"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Options configure a Follower.
type Options struct {
	OldEnsemble     *OldEnsemble
	LeaderHandshake *LeaderHandshake // the initial connection to the old ZooKeeper leader
	Log, Tree       *actor.PID
	SetRole         func(mode state.Role) // reports the server's mode: "observer", or "" while there is no leader
	WasVoter        bool                  // this server has been a voting follower of the old leader before
}

// Bounds of the backoff before searching for the old ensemble's leader again, if the last connection was short-lived.
const (
	minBackoff = 20 * time.Millisecond
	maxBackoff = 2 * time.Second
)

// Follower is the actor that follows the old ensemble's leader.
type Follower struct {
	o                       Options
	leaderConn              *leaderConn // nil while there is no leader
	learner                 *apache.Learner
	backoff                 time.Duration // backoff before the next search for a leader
	packer                  *schema.Packer
	unlogged                []wire.Zxid // zxids that are not durable yet; each holds a slot of the backpressure semaphore
	entries                 []schema.Entry
	committed               wire.Zxid // the commit point in the log, which may be ahead of the tree
	records                 []schema.Record
	serving                 bool
	since                   time.Time
	lifetime                context.Context    // ends when this actor stops
	stopWatcher             context.CancelFunc // ends lifetime
	stopPeers               context.CancelFunc // stops watching the other new servers
	stop                    context.CancelFunc // ends the search for a leader, or the check of its election ports
	position                *txlog.Flushed     // the log's last zxid and epochs, while searching for a leader
	leaderlessFor           time.Duration      // how long clients have been served without a leader
	retiredFor              time.Duration      // how long another new server has known of the cutover
	peerObstacleFor         time.Duration      // how long another new server has been an obstacle to the cutover
	sinceAdmissionCheck     time.Duration      // how long ago the check has begun that keeps this server from serving
	acceptedConn            *leaderConn        // the last connection whose epoch has been accepted
	sawLocalSession         bool
	unreachableElectionPort string // a finding of checkElectionPorts
	cutover
	cutoverDone bool       // the cutover has happened: the old ZooKeeper ensemble no longer orders writes
	newRole     *actor.PID // this server's leader or follower in its own ensemble; nil until it has one
	buffered    []any      // client requests buffered until there is a leader, old or new, to forward them to
}

// New returns a Follower actor.
func New(o Options) *Follower {
	return &Follower{o: o, packer: schema.NewPacker(), since: time.Now(), stop: func() {}, stopPeers: func() {}, isVoter: o.WasVoter}
}

// Receive implements actor.Actor.
func (f *Follower) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *packetReceived:
		f.onPacket(c, m)
	case *txlog.Durable:
		f.onDurable(c, m)
	case *sessions.Submit, *sessions.Admit, *responder.Sync, *responder.Revalidate, *responder.DryRun, *tree.Drain, *sessions.Touch:
		f.forward(c, m)
	case *RoleStarted:
		f.onNewRole(c, m)
	case *tree.GetStats:
		c.Forward(f.o.Tree)
	case *StartTakeover:
		f.onStartTakeover(c, m)
	case *caughtUp:
		f.onCaughtUp(c, m)
	case *outcomeKnown:
		f.onOutcomeKnown(c)
	case *CancelTakeover:
		f.onWithdraw()
	case *retryReconfig:
		f.askToReconfigure(c)
	case *heartbeat:
		if f.onHeartbeat(c) {
			f.scheduleHeartbeat(c)
		}
	case *dryRun:
		f.onDryRun(c, m)
	case *voterConnDialed:
		f.onVoterConnDialed(c, m)
	case *checkAdmissionAgain:
		f.startAdmissionCheck(c)
	case *testSessionOpened:
		f.onTestSessionOpened(c)
	case *admissionChecked:
		f.onAdmissionChecked(c, m)
	case *electionPortsChecked:
		f.unreachableElectionPort = m.finding
	case *txlog.AcceptedEpochSet:
		f.onEpochAccepted(c)
	case *leaderLost:
		f.onLost(c, m)
	case *txlog.Flushed:
		f.position = m
		c.Request(f.o.Tree, &tree.ListSessions{})
	case *responder.SessionList:
		f.findLeader(c, m)
	case *joinFinished:
		f.onJoined(c, m)
	case *peer.Shutdown:
		c.Send(c.Parent(), &peer.Stopped{})
	case *actor.Started:
		f.onStarted(c)
	case *actor.Stopping:
		f.stopWatcher()
		f.disconnect()
		f.closeVoterConn()
		if !f.cutoverDone {
			f.o.OldEnsemble.setPhase(peermsg.MigrationJoining, 0)
			f.o.OldEnsemble.setWarnings(nil, "")
		}
	}
}

func (f *Follower) onStarted(c actor.Context) {
	e := f.o.OldEnsemble
	f.lifetime, f.stopWatcher = context.WithCancel(context.Background())
	var untilCutover context.Context
	untilCutover, f.stopPeers = context.WithCancel(f.lifetime)
	e.watchPeers(untilCutover)
	go e.watchOldServer(untilCutover)
	go e.watchRequests(f.lifetime, c.ActorSystem().Root, c.Self())
	f.startFollowing(c, f.o.LeaderHandshake)
	f.o.LeaderHandshake = nil
	f.scheduleHeartbeat(c)
}

// disconnect closes the connection to the leader, or cancels the search for one.
func (f *Follower) disconnect() {
	f.stop()
	if f.leaderConn != nil {
		f.leaderConn.close()
		f.leaderConn = nil
	}
}

// startFollowing starts following the old leader after the handshake: a goroutine reads its packets, and sends them to the
// actor.
func (f *Follower) startFollowing(c actor.Context, j *LeaderHandshake) {
	f.leaderConn = j.leaderConn
	f.learner = j.learner
	f.unlogged = nil
	f.leaderConn.readTimeout = ticksToDuration(f.o.OldEnsemble.config, f.o.OldEnsemble.config.SyncLimit, defaultSync)
	self := c.Self()
	root := c.ActorSystem().Root
	l := j.leaderConn
	f.handingOver = false
	f.learner.ExpectSchemes(f.o.OldEnsemble.expectSchemes())
	for _, p := range j.proposals {
		f.step(c, p)
	}
	f.step(c, j.syncPacket)
	go func() {
		for {
			h, err := l.next()
			if err != nil {
				root.Send(self, &leaderLost{l, err})
				return
			}
			if h.Txn != nil {
				select {
				case l.unsyncedSlots <- struct{}{}: // backpressure: the slot is released once the transaction is durable
				case <-l.closed:
				}
			}
			root.Send(self, &packetReceived{l, h})
		}
	}()
}

func (f *Follower) onDurable(c actor.Context, m *txlog.Durable) {
	for f.leaderConn != nil && len(f.unlogged) > 0 && f.unlogged[0] <= m.Zxid {
		f.unlogged = f.unlogged[1:]
		<-f.leaderConn.unsyncedSlots
	}
	f.step(c, apache.Logged{Zxid: m.Zxid})
}

func (f *Follower) step(c actor.Context, e apache.Event) {
	if f.leaderConn == nil {
		return // drop the event: the session actors already know that there is no leader
	}
	for _, x := range f.learner.Step(e) {
		f.perform(c, x)
	}
	f.oldClientActivity.record(f.learner.OldClientWrite())
	f.sawLocalSession = f.sawLocalSession || f.learner.SawLocalSession()
	f.flush(c)
	f.rejoinWhenIdle(c)
}

// onPacket handles a packet from the old leader. A transaction occupies a slot of the leaderConn.slots semaphore until
// it is durable, which provides backpressure.
func (f *Follower) onPacket(c actor.Context, m *packetReceived) {
	if m.from != f.leaderConn {
		return
	}
	if m.packet.Txn != nil {
		f.unlogged = append(f.unlogged, m.packet.Txn.Zxid)
	}
	f.step(c, m.packet)
}

func (f *Follower) perform(c actor.Context, x apache.Effect) {
	switch x := x.(type) {
	case apache.SendPacket:
		f.leaderConn.send(&x.Packet)
		return
	case apache.Append:
		f.entries = append(f.entries, schema.Entry{Zxid: x.Zxid, Data: f.packer.PackRecord(nil, &x.Record)})
		f.committed = max(f.committed, x.Committed)
		return
	case apache.Commit:
		f.records = append(f.records, x.Record)
		if x.HasDigest {
			f.o.OldEnsemble.digestChecker.expect(x.Zxid, x.Digest)
		}
		return
	}
	f.flush(c) // records batched so far must reach the log and the tree before any other effect
	switch x := x.(type) {
	case apache.OldMembership:
		f.onOldMembership(x.Config)
	case apache.Truncate:
		c.Send(f.o.Log, &txlog.Truncate{After: x.After})
	case apache.Answer:
		f.forwardResponse(c, x.Answer)
	case apache.Serve:
		c.Send(f.o.Log, &txlog.SetAcceptedEpoch{Epoch: x.Epoch, ReplyTo: c.Self()})
	case apache.RejoinAsVoter:
		f.dialAsVoter(c)
	case apache.VoteMarkerCreated:
		c.Send(c.Self(), &retryReconfig{})
	case apache.ReconfigDenied:
		f.onDenied(c, x)
	case apache.Cutover:
		f.onCutover(c, x)
	case apache.RoleEnded:
		f.onOver(c, x)
	}
}

func (f *Follower) onOldMembership(list string) {
	e := f.o.OldEnsemble
	f.handingOver = isCutoverMembership(list, successorIDs(e.config))
	if f.handingOver {
		e.state.SetUnavailableReason(reason.TakeoverStalled.New())
	} else {
		e.setOldMembership(parseOldMembership(list, f.leaderConn.address))
	}
}

// forwardResponse passes the old ZooKeeper leader's response to a client request on to the tree. Responses to the syncs that
// this actor sends during a takeover are handled here instead.
func (f *Follower) forwardResponse(c actor.Context, a sessions.Answer) {
	if r, ok := a.(sessions.AwaitZxid); ok {
		switch m := r.Request.(type) {
		case *caughtUp, *outcomeKnown, *testSessionOpened:
			c.Send(c.Self(), m)
			return
		}
	}
	clients.SendToTree(c, f.o.Tree, a)
}

// flush sends the records that have been collected to the log and to the tree.
func (f *Follower) flush(c actor.Context) {
	if len(f.entries) > 0 {
		c.Send(f.o.Log, &txlog.Append{Entries: f.entries, CommittedZxid: f.committed, ReplyTo: c.Self()})
		f.entries = nil
	}
	if len(f.records) > 0 {
		c.Send(f.o.Tree, &tree.Commit{Records: f.records})
		f.records = nil
	}
}

// onEpochAccepted starts serving clients once the old leader's epoch is persisted. Persisting it guarantees that this
// server starts a higher epoch if it takes over later.
func (f *Follower) onEpochAccepted(c actor.Context) {
	if !f.hasOldLeader() {
		return // the leader of that epoch has been lost since, or is handing over
	}
	if f.serving { // the server has rejoined as a voting follower
		f.o.OldEnsemble.setPhase(peermsg.MigrationFollowing, f.learner.Epoch())
		f.resolveOutcome(c)
		f.onRejoined(c)
		return
	}
	f.onProbed(c)
	f.acceptedConn = f.leaderConn
	// Only the first check is awaited: a change of the old leader must not keep the clients waiting for another.
	if isChecking := f.startAdmissionCheck(c); !isChecking || f.o.OldEnsemble.hasAdmission() {
		f.serveIfAdmitted(c)
	}
}

// serve begins to serve clients under the old leader.
func (f *Follower) serve(c actor.Context) {
	// The server may have reconnected as a voter before it served any client. Stop buffering requests, and drop the
	// buffered ones: no session waits for a reply while the server is not serving.
	if f.isVoter {
		f.rejoining = false
		f.buffered = nil
	}
	f.serving = true
	if f.handoverRequested {
		f.resolveOutcome(c)
	} else if f.isVoter { // a slow rejoin has suspended the clients, but not the takeover
		f.since = time.Now()
		f.askToReconfigure(c)
	}
	f.o.OldEnsemble.setPhase(peermsg.MigrationFollowing, f.learner.Epoch())
	f.publishFindings(0)
	f.o.SetRole(state.RoleObserver)
	f.o.OldEnsemble.log.Info().Str("code", "takeover_following").Uint32("epoch", uint32(f.learner.Epoch())).
		Stringer("zxid", f.learner.AppliedZxid()).Dur("took_ms", time.Since(f.since)).
		Msg("following the old ensemble; this server serves clients, and forwards their writes to the old leader")
	c.Send(c.Parent(), &peer.Serving{Role: c.Self(), Leader: sessions.LeaderInfo{IsZooKeeper: true}})
}

// onProbed uses what the learner has found out about a new leader.
func (f *Follower) onProbed(c actor.Context) {
	e := f.o.OldEnsemble
	found := f.learner.Capabilities()
	isMissing := func(scheme string) bool { return slices.Contains(found.MissingSchemes, scheme) }
	e.expectSchemes(slices.DeleteFunc(slices.Clone(probedSchemes), isMissing)...)
	f.unreachableElectionPort = ""
	if found.ReconfigErr != wire.OK || e.preparation != nil {
		return
	}
	var ctx context.Context
	f.stop()
	ctx, f.stop = context.WithCancel(f.lifetime)
	self := c.Self()
	root := c.ActorSystem().Root
	go checkElectionPorts(ctx, e.oldMembership().electionAddresses(), func(finding string) { root.Send(self, &electionPortsChecked{finding}) })
}

func (f *Follower) onOver(c actor.Context, x apache.RoleEnded) {
	if x.NeedSnapshot {
		f.o.OldEnsemble.log.Warn().Str("code", "takeover_resync").Str("why", x.Reason).
			Msg("this server must resynchronize with the old ZooKeeper ensemble, and fetches a new snapshot")
		f.requestEmptyRestart(c)
		return
	}
	f.onLost(c, &leaderLost{f.leaderConn, fmt.Errorf("%s", x.Reason)})
}

// requestEmptyRestart asks the replica to restart this actor with an empty tree, so that it gets a new snapshot from the leader.
func (f *Follower) requestEmptyRestart(c actor.Context) {
	f.disconnect()
	c.Send(c.Parent(), &peer.RestartFromSnapshot{Finish: func() error { return nil }})
}

// onLost handles the loss of the old leader by searching for the next one. Clients stay connected, and wait.
func (f *Follower) onLost(c actor.Context, m *leaderLost) {
	if f.leaderConn == nil || m.from != f.leaderConn {
		return
	}
	event.Event{Type: event.TakeoverLeaderLost, Detail: f.leaderConn.address}.Emit(f.o.OldEnsemble.events, f.o.OldEnsemble.log).
		Err(m.err).Stringer("zxid", f.learner.AppliedZxid()).
		Msg("lost the leader of the old ensemble; looking for the next one")
	f.disconnect()
	f.backoff = min(2*f.backoff+minBackoff, maxBackoff)
	if time.Since(f.since) > maxBackoff {
		f.backoff = 0
	}
	f.since = time.Now()
	f.closeVoterConn()
	f.handingOver = false
	f.suspend(c)
	if !f.handoverRequested {
		f.failTakeover("the old ensemble has just lost its leader; try again once it has a new one")
	}
	c.Request(f.o.Log, &txlog.Flush{})
}

// suspend stops serving while there is no leader. It drops buffered requests, since each session tracks its own
// unanswered ones.
func (f *Follower) suspend(c actor.Context) {
	f.rejoining = false
	f.buffered = nil
	if f.serving {
		f.serving = false
		f.o.SetRole(state.RoleNone)
		f.o.OldEnsemble.setPhase(peermsg.MigrationJoining, 0)
		c.Send(c.Parent(), &peer.Suspended{})
	}
	if f.handingOver {
		f.o.OldEnsemble.state.SetUnavailableReason(reason.TakeoverStalled.New())
	}
}

// findLeader searches for the next leader in a goroutine, and joins it.
func (f *Follower) findLeader(c actor.Context, m *responder.SessionList) {
	o := apache.Options{IsVoter: f.isVoter, OldClientWrite: f.oldClientActivity.OldClientWrite, AcceptedEpoch: f.position.AcceptedEpoch,
		CurrentEpoch: f.position.LastZxid.Epoch(), LastZxid: f.position.LastZxid, CommittedZxid: f.learner.AppliedZxid(),
		UnappliedTxns: f.learner.UnappliedTxns(), Sessions: m.Sessions, AttachedSessions: m.AttachedSessions, Capabilities: f.learner.Capabilities()}
	conn := f.voterConn
	dialedBeside := f.dialingAsVoter
	f.voterConn = nil
	ctx, cancel := context.WithCancel(f.lifetime)
	f.stop = cancel
	self := c.Self()
	root := c.ActorSystem().Root
	pause := f.backoff
	go func() {
		_ = ctxtime.Sleep(ctx, pause)
		f.o.OldEnsemble.prepareToVote(ctx, o.IsVoter)
		var j *LeaderHandshake
		var err error
		if conn != nil {
			j = f.o.OldEnsemble.rejoin(ctx, conn, dialedBeside.address, o)
		}
		if j == nil {
			j, err = f.o.OldEnsemble.Join(ctx, o)
		}
		m := &joinFinished{LeaderHandshake: j, err: err}
		if err == nil {
			m.keep = context.AfterFunc(ctx, j.Close) // closes the connection if this actor stops before it receives the message
		}
		root.Send(self, m)
	}()
}

func (f *Follower) onJoined(c actor.Context, m *joinFinished) {
	switch {
	case errors.Is(m.err, ErrTakenOver):
		f.requestEmptyRestart(c)
	case m.err != nil || !m.keep(): // this actor has canceled the search for a leader
	case m.Offer().NeedsSnapshot(max(f.learner.AppliedZxid(), f.committed)):
		m.Close()
		f.requestEmptyRestart(c)
	default:
		f.startFollowing(c, m.LeaderHandshake)
	}
}

// onCutover completes the takeover: it disconnects from the old leader, starts a new epoch, and buffers unanswered
// requests for the new ensemble's leader.
func (f *Follower) onCutover(c actor.Context, x apache.Cutover) {
	event.Event{Type: event.TakeoverHandedOver, Detail: "zxid " + x.Zxid.String()}.Emit(f.o.OldEnsemble.events, f.o.OldEnsemble.log).
		Stringer("zxid", x.Zxid).Int("passed_on", len(x.UnansweredRequests)).
		Msg("the old ZooKeeper ensemble has handed over to this ensemble; stop the old servers, because writes to them are no longer replicated")
	f.cutoverDone = true
	f.cutoverZxid = x.Zxid
	f.disconnect()
	f.closeVoterConn()
	f.stopPeers()
	f.o.SetRole(state.RoleNone)
	for _, request := range x.UnansweredRequests {
		switch r := request.(type) {
		case *caughtUp, *outcomeKnown, *testSessionOpened:
			continue
		case *schema.Record:
			request = &sessions.Submit{Requests: []schema.Record{*r}}
		}
		f.buffered = append(f.buffered, request)
	}
	plan := startup.AtCutover(x.Zxid, f.o.OldEnsemble.ElectionAddresses != nil)
	c.Send(f.o.Log, &txlog.SetAcceptedEpoch{Epoch: plan.FirstEpoch, ReplyTo: c.Self()})
	c.Send(f.o.Log, &txlog.SetCurrentEpoch{Epoch: plan.FirstEpoch, ReplyTo: c.Self()})
	f.o.OldEnsemble.SetHandedOver(x.Zxid)
	c.Send(c.Parent(), &TakeoverDone{x.Zxid, x.Sessions, plan})
	if f.result != nil {
		f.result <- takeoverResult{Zxid: x.Zxid}
		f.result = nil
	}
}
