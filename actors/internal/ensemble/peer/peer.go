package peer

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/elector"
	"troupe/actors/internal/ensemble/follower"
	"troupe/actors/internal/ensemble/leader"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/state"
	"troupe/actors/supervise"
	"troupe/actors/telemetry/event"
	"troupe/cluster/handshake"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/cluster/silence"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Options configure a Peer.
type Options struct {
	Self          wire.ServerID
	Ensemble      Ensemble         // nil for a standalone server
	Leader        leader.Options   // template for the leader's options, completed after each election
	Follower      follower.Options // template for the follower's options, completed after each election
	Log           *actor.PID
	LocalSessions *clients.LocalSessions // the local sessions; nil if they are disabled
	RecoveredLog  zab.RetainedState      // the last applied zxid and the uncommitted records, from recovery
	// TrustEmptyServers makes this server's vote count even if its disk was emptied and it may have lost acknowledged writes
	// (trustEmptyServers=true).
	TrustEmptyServers bool
	Recovered         bool // see zab.Position
	TookOver          bool // see election.TookOver
	Logger            zerolog.Logger
	Events            *event.Bus
	OnRoleChange      func(state.Role)
	OnElected         func(wire.ServerID)        // called with the elected leader, and with wire.Nobody before each election
	OnDigestMismatch  func()                     // called on a digest mismatch
	OnLostWrites      func([]peermsg.LostWrites) // performs node.ReportLostWrites; nil for a standalone server
	OnLeftBehind      func(bool)                 // called with node.Machine.IsLeftBehind; may be nil
	RoleMayBeStale    func() bool                // see stall.Verdict; any goroutine may call it; may be nil
	ClientWithData    func() *origin.Client      // see state.Server; may be nil
	OnCutOff          func(health.Reason)        // called with why the server is cut off, and with the zero Reason when it no longer is
	PeerTimeout       time.Duration
	MaxSilence        time.Duration // see silence.Options
	ReadOnlyOptions   ReadOnlyOptions
	Node              node.Options // options of the node state machine; the peer sets the server id and the read-only delay
}

// Peer is the actor that drives a server's roles, like ZooKeeper's QuorumPeer.
type Peer struct {
	o                 Options
	links             map[wire.ServerID]*actor.PID
	optionalLinks     sync.Map                  // a set of server ids: see optional_links.go
	senders           *role.Senders             // for each other server, its link's sender
	route             atomic.Pointer[actor.PID] // the leader or follower that gets peer messages directly, or nil
	reachable         map[wire.ServerID]bool
	recoveries        map[wire.ServerID]*peermsg.Recovery  // the recovery that each reachable server's data descend from
	listedRules       map[wire.ServerID]peermsg.ListedRule // the quorum rule in the file of each reachable server
	checksACLs        map[wire.ServerID]bool               // whether each server checks ACLs, according to its last Hello
	elector           *actor.PID
	role              *actor.PID
	servingPosition   peermsg.LogPosition // this server's log position when it started serving
	readOnly          *actor.PID          // serves reads while there is no leader; nil once it has stopped
	offlineSessions   []wire.SessionID    // sessions created while not serving, to be marked as global
	position          zab.Position
	node              *node.Machine               // decides whether this server votes, leads and serves
	status            atomic.Pointer[node.Status] // the latest status of node, for the links' goroutines
	unavailableSince  time.Time                   // when this server stopped serving, or started; zero while it serves
	divergence        string                      // how this server's log has diverged from the ensemble's; "" if it has not
	standaloneMembers map[wire.ServerID]time.Time // members found running standalone, and when that was last logged
	deadlines         role.Deadlines              // from when this server last led; dropped once it serves again
	clientWait        node.ClientWait
	silences          *link.Silences
	started           time.Time
	bootstrapState
}

// New returns a Peer.
func New(o Options) *Peer {
	o.Node.Self = o.Self
	o.Node.ReadOnlyDelay = o.ReadOnlyOptions.LeaderlessDelay
	p := &Peer{o: o, links: make(map[wire.ServerID]*actor.PID), senders: &role.Senders{},
		reachable: make(map[wire.ServerID]bool), checksACLs: make(map[wire.ServerID]bool),
		standaloneMembers: make(map[wire.ServerID]time.Time), listedRules: make(map[wire.ServerID]peermsg.ListedRule),
		recoveries:     make(map[wire.ServerID]*peermsg.Recovery),
		bootstrapState: newBootstrapState(), node: node.New(o.Node),
		clientWait: node.ClientWait{PeerTimeout: o.PeerTimeout, MaxWait: o.MaxSilence}, started: time.Now()}
	p.silences = link.NewSilences(silence.Options{Self: o.Self, PeerTimeout: o.PeerTimeout, MaxSilence: o.MaxSilence})
	p.position.RestoreRetainedState(o.RecoveredLog)
	return p
}

// Receive implements actor.Actor.
func (p *Peer) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *messageReceived:
		p.onPeerMessage(c, m)
	case *linkUp:
		p.onUp(c, m)
	case *linkDown:
		p.onDown(c, m)
	case *helloReceived:
		p.onHello(c, m)
	case *rejectedAsNonMember:
		p.awaitPeer(c, m.peer, false)
	case *clientPortProbed:
		p.onAsked(c, m)
	case *checkStandalone:
		p.onCheckStandalone(c)
		p.disconnectUnlisted(c)
	case *standaloneChecked:
		p.onAnswered(m)
	case *portStatus:
		c.Send(p.elector, &elector.PeerProbeResult{Peer: m.peer, Listening: m.open})
	case *txlog.Flushed:
		p.onFlushed(c, m)
	case *elector.Elected:
		p.perform(c, p.node.Elected(m.ElectionID, m.Leader, m.Absent...))
	case *elector.Waiting:
		p.onWaiting(c, m)
	case *elector.ZooKeeperProbed:
		delete(p.seekingZooKeeper, m.Peer)
		c.Send(p.elector, m)
	case *elector.LeaderLost:
		if p.role != nil && m.ReportedBy == p.node.Leader() {
			c.Send(p.role, &role.PeerDisconnected{Peer: m.ReportedBy})
		}
	case *role.Serving:
		p.onServing(c, m)
	case *role.LogDiverged:
		if m.Role.Equal(p.role) {
			p.divergence = m.Reason
			p.perform(c, p.node.OnLogDiverged(p.localState(), m.Zxid, time.Now().UnixMilli()))
		}
	case *role.ConfigChanged:
		p.onConfigured(c, m)
	case *role.QuorumRulesChanged:
		p.onQuorumRulesChanged(c, m.Config)
	case *UnknownPeer:
		p.onUnknownPeer(c, m)
	case *LinkRequested:
		p.onLinkRequested(c, m.ID)
	case *requestedLinkDue:
		p.dropUnneededLink(c, m.id)
	case *role.TurnAwayClients:
		c.Send(c.Parent(), m)
	case *role.Ended:
		p.onRoleEnded(c, m)
	case *role.SnapshotReceived:
		// The leader's quorum rules must be durable before its snapshot is.
		c.Send(p.o.Log, &txlog.Barrier{To: c.Parent(), Message: &RestartFromSnapshot{Finish: m.Finish}})
	case *timer, *silenceChanged, *probeAnswered, *queryAnswered, *addressesDiscovered, *probeReceived, *bandwidthProbed, *actor.Stopping:
		p.receiveNode(c)
	case *statusReportDue:
		p.onStatusReport(c, m)
	case *StepDown, *RequestLeadership, *role.StepDown, *leader.MembershipRequest:
		p.receiveLeadership(c)
	case *Shutdown:
		p.perform(c, p.node.Shutdown())
	case *actor.Terminated:
		p.onTerminated(c, m)
	case *supervise.ChildFailed:
		m.Escalate()
	case *actor.Started:
		p.onStarted(c)
	}
}

// receiveNode feeds timers and probe results to the node state machine.
func (p *Peer) receiveNode(c actor.Context) {
	switch m := c.Message().(type) {
	case *timer:
		p.perform(c, m.event())
		p.reviewOptionalLinks(c)
	case *silenceChanged:
		p.perform(c, nil)
	case *probeAnswered:
		p.onProbeAnswered(c, m)
	case *bandwidthProbed:
		p.node.OnBandwidthProbe(m.passed)
	case *queryAnswered:
		p.perform(c, p.node.OnQueryResult(p.localState(), m.member, m.lineage))
	case *addressesDiscovered:
		p.perform(c, p.node.OnSeedsResolved(p.localState(), m.addresses))
	case *probeReceived:
		p.onProbeReceived(c, m)
	case *actor.Stopping:
		if p.o.Ensemble != nil {
			p.o.Ensemble.OnProbe(nil)
		}
	}
}

func (p *Peer) onStarted(c actor.Context) {
	p.elector = p.spawn(c, "elector", func() actor.Actor { return elector.New(p.o.Self, p.servers(), p.senders, p.o.Leader.Zab.InitTimeout) })
	p.perform(c, p.node.Start(p.localState()))
	p.connect(c)
	p.answerProbes(c)
	p.checkStandalone(c)
}

func (p *Peer) spawn(c actor.Context, kind string, producer actor.Producer) *actor.PID {
	return c.SpawnPrefix(supervise.Props(p.o.Logger, kind, producer), kind)
}

func (p *Peer) send(to wire.ServerID, m peermsg.PeerMessage) {
	role.NewOutbox(p.senders).SendNow(to, m)
}

func (p *Peer) onUp(c actor.Context, m *linkUp) {
	p.reachable[m.peer] = true
	p.recoveries[m.peer] = m.hello.Recovery()
	p.listedRules[m.peer] = handshake.ListedRule(m.hello)
	p.perform(c, p.node.PeerConnected(m.peer, m.processID, m.isLeader))
	if m.lineage != nil {
		lineage := *m.lineage
		lineage.ProcessID = m.processID
		p.perform(c, p.node.OnLinkLineage(p.localState(), m.peer, lineage))
	}
	delete(p.servesWithoutThisServer, m.peer)
	delete(p.standaloneMembers, m.peer)
	p.o.Ensemble.SetPeerWarning(m.peer, health.Reason{})
	p.onSettings(c, m)
	c.Send(p.elector, &elector.PeerConnected{Peer: m.peer, Announced: origin.FromHello(m.hello),
		HasOtherVoters: handshake.HasOtherVoters(p.servers(), m.hello)})
	p.findMissingAddresses(c)
	if m.hello.OptionalLink && p.isOptional(m.peer) {
		p.endOptionalLink(c, m.peer)
	}
}

func (p *Peer) onDown(c actor.Context, m *linkDown) {
	delete(p.reachable, m.peer)
	delete(p.recoveries, m.peer)
	delete(p.listedRules, m.peer)
	if m.shutDown {
		p.node.PeerShutDown(m.peer)
	}
	p.node.PeerDisconnected(m.peer)
	p.perform(c, nil)
	c.Send(p.elector, &elector.PeerDisconnected{Peer: m.peer})
	if p.role != nil && !p.role.Equal(m.notified) {
		c.Send(p.role, &role.PeerDisconnected{Peer: m.peer})
	}
	m.pendingDisconnects.Add(-1)
	p.dropUnneededLink(c, m.peer)
}
