package sim

import (
	"fmt"
	"strings"
	"time"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/znode"
	"troupe/cluster/election"
	"troupe/cluster/membership"
	lifecycle "troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// tickInterval is the tick interval of the state machines.
const tickInterval = 100 * time.Millisecond

// node is a simulated server. It drives the same state machines as the actors of a real server.
type node struct {
	w           *world
	slot        int // index in world.nodes
	id          wire.ServerID
	voter       bool
	file        quorum.Config // the membership in the configuration file
	startedWith quorum.Config // the file as the running process has read it
	view        membership.View
	admission   *membership.Admission
	disk        *disk
	port        port

	alive           bool
	incarnation     int        // incremented at each crash; events for an earlier incarnation are dropped
	pauseCount      int        // number of faults that pause the server at present
	heldEvents      []func()   // events that wait for the end of the pause
	stuck           *stuckPart // nil unless a part of the server is stuck
	mailboxes       [numParts]mailbox
	clockRate       float64 // speed of the monotonic clock
	wallClockOffset int64   // how far the wall clock is ahead, in milliseconds

	tree           *znode.Tree
	nextApplyIndex int                  // index of the next record to apply, in the global committed history
	delivered      deliveredRecord      // the last record applied
	responder      *responder.Responder // applies records to the server's tree, and answers reads
	corrupt        bool
	beganAsImport  bool // see startup.ImportTraces.Origin
	importedZxid   wire.Zxid
	fingerprint    peermsg.LogFingerprint

	elector              *election.Elector
	lastElectorMessageAt time.Duration             // when the elector's last message arrives
	streams              map[wire.ServerID]*stream // this server's view of the link to each peer; nil if it is down
	machine              *lifecycle.Machine
	started              bool                // the server's state machine has been started
	wantedElectionID     uint64              // id of the latest election that the server has asked for
	lastElectionID       uint64              // id of the latest election that the elector has started
	servingPosition      peermsg.LogPosition // the server's log position when it became ready to serve as leader or follower
	tail                 []*zab.Batch
	syncAttempts         zab.SyncAttempts
	diverged             bool       // the disk has committed records that the other servers have lost: see planStaleDisk
	highestAccepted      wire.Epoch // for the checker: the highest epoch that any disk of this server has durably accepted
	highestCurrent       wire.Epoch // likewise, the highest durable current epoch
	discoveredEpoch      wire.Epoch // for the checker: the epoch with which this server last ended discovery as leader
	wasAbsent            bool       // for the checker: an election has gone on without this server, and stored a warning
	trustsEmptyServers   bool       // the server was started with trustEmptyServers

	roleID         int // incremented with each role; events for an earlier role are dropped
	roleBeganAt    time.Duration
	expectsLeader  bool // new sessions wait for the next leader
	clientWait     lifecycle.ClientWait
	freezes        connection.FreezeMeter
	leaderID       wire.ServerID
	leader         *zab.Leader
	follower       *zab.Follower
	serving        bool
	flushing       bool
	receiving      bool
	pendingDigests []wire.Zxid           // zxids of requested digests that are not applied yet
	joinAttempt    peermsg.JoinAttemptID // id of the attempt to follow the leader; 0 if this server leads

	localEnabled, upgradingEnabled bool             // localSessionsEnabled, localSessionsUpgradingEnabled
	localSessions                  *sessions.Local  // nil without local sessions
	upgradedOffline                []wire.SessionID // sessions upgraded to global while no role was serving

	lastHadLeaderAt time.Duration              // when the server last had a leader
	reader          *sessions.ReadOnlySessions // nil unless the server serves only reads

	sessions       *sessions.Leader // nil unless this server leads
	clients        *sessions.Clients
	scheduler      *scheduledWrites
	closesProposed map[wire.SessionID]bool // sessions whose close this leader has proposed
	deadlines      *sessions.Deadlines     // from when this server last led
	ledUntil       time.Duration           // when the deadlines were taken
	ledEpoch       wire.Epoch              // for the checker: the last epoch in which this process has led; 0 if there is none
	wasEstablished bool                    // for the checker: this server's latest leadership has served
	silentTicks    map[wire.SessionID]int  // ticks since this leader last heard from each session

	// State that only planted bugs use.
	late    wire.ServerID // LearnerMissesFirstProposal: the server that misses the next record
	counted struct {      // CommitOldEpochByMajority: the last record that each server is known to have, under this leader
		term int
		has  map[wire.ServerID]wire.Zxid
	}
	lastSessionTick      time.Duration     // time of the last session tick; for the planted bugs ExpireSessionsAfterPause and RestartTimeoutsAfterPause
	earlierSyncReplies   map[any]wire.Zxid // earlier sync replies; for the planted bug ReuseStaleSyncReply
	logBeforeTruncation  staleLogView      // the log's state before its last truncation
	leaderPositionAtJoin staleLogView      // the leader's log position when this server joined; for the planted bug VoteWithLeadersZxid
	deafSince            int               // the incarnation that drops all votes; for the planted bug IgnoreVotesAfterBadMessage

	treeConfig   treeConfig
	loggedView   loggedView
	activeConfig *parsedConfig
	configKey    *membership.Server // identifies the membership of activeConfig

	machineConfig
	refusedBy             *node                   // the last server whose handshake with this one was rejected
	winner                string                  // the address of the server that has fenced this one
	duplicate             bool                    // this process is fenced, because another one has its id
	startedBesideOriginal bool                    // this process runs from a copy of a disk whose server went on serving
	conflict              *peermsg.SplitBrainInfo // the peer on the other side of the split brain that this server reports

	bootstrapState
	linkWatch
	memberRuntime
	apacheFollowState

	tickQueuedFor int // 1 + the roleID whose tick has not been handled yet; 0 if there is none

	conns []*conn
	next  time.Duration // when the next tick is due
}

// machineConfig is the operator's configuration of a server, apart from its server.N lines.
type machineConfig struct {
	host            int                      // index of the machine's address: see addressOf
	selfManaged     bool                     // the server is self-managed: it has ensemble.servers instead of server.N lines
	standalone      bool                     // the server has neither ensemble.servers nor server.N lines
	idle            bool                     // while the server is standalone, only health checks connect to it
	decommissioned  bool                     // the operator has stopped the server permanently, as its status advised
	uninstalled     bool                     // the machine has no configuration file yet
	isClone         bool                     // the server was started from a volume snapshot of another machine
	isBystander     bool                     // the server belongs to the second ensemble
	believedAddress string                   // the address that a copy of a sole voter takes for its own; "" for any other server
	staleUntil      time.Duration            // until this time, DNS returns only this server's own address
	listedAt        map[wire.ServerID]string // the addresses in the server.N lines, where they are not the default
	seeds           []string                 // the server's ensemble.servers; nil stands for the DNS name that resolves to all servers
}

func newNode(w *world, id wire.ServerID, voter bool) *node {
	n := &node{w: w, slot: int(id), host: int(id), selfManaged: w.o.Scenario == SelfManagedScaling, id: id,
		leaderID: wire.Nobody, late: wire.Nobody, voter: voter, file: w.current,
		clockRate: 1 + (w.rnd.Float64()-0.5)/20, wallClockOffset: w.rnd.Int64N(5000)}
	n.disk = newDisk(w, n)
	n.localEnabled, n.upgradingEnabled = w.params.localOdds > 0 && w.oneIn(w.params.localOdds), w.oneIn(4) != w.params.upgradesLocalSessions
	return n
}

func (n *node) String() string { return fmt.Sprintf("server %d", n.id) }

func (n *node) tracef(format string, args ...any) {
	if n.w.tracing() {
		n.w.tracef("%d: %s", n.id, fmt.Sprintf(format, args...))
	}
}

// now returns the time of the server's monotonic clock, and wall that of its wall clock.
func (n *node) now() time.Duration { return time.Duration(float64(n.w.now) * n.clockRate) }
func (n *node) wall() int64        { return 1_700_000_000_000 + n.w.now.Milliseconds() + n.wallClockOffset }

// acceptsConnections reports whether the server accepts connections.
func (n *node) acceptsConnections() bool { return n.alive && n.pauseCount == 0 }

// runUnlessPaused calls f now or, if the server is paused, when it resumes. It drops f if the server has crashed since incarnation
// inc.
func (n *node) runUnlessPaused(inc int, f func()) {
	switch {
	case n.incarnation != inc || !n.alive:
	case n.pauseCount > 0:
		n.heldEvents = append(n.heldEvents, f)
	default:
		f()
	}
}

// after calls a function later, unless the server crashes first.
func (n *node) after(d time.Duration, f func()) {
	inc := n.incarnation
	n.w.after(d, func() { n.runUnlessPaused(inc, f) })
}

// pause suspends the server's process for d, like SIGSTOP.
func (n *node) pause(d time.Duration) {
	n.pauseCount++
	n.tracef("pauses for %v", d)
	n.w.after(d, func() {
		n.pauseCount--
		if n.pauseCount > 0 {
			return
		}
		n.tracef("goes on")
		for len(n.heldEvents) > 0 && n.pauseCount == 0 {
			f := n.heldEvents[0]
			n.heldEvents = n.heldEvents[1:]
			f()
		}
		n.w.eachLink(n, (*serverPair).reconnect)
	})
}

// startProcess rebuilds the server's state from its disk. A migrating server does so again once it has found the old leader.
func (n *node) startProcess() {
	wasAlive := n.alive
	w, d := n.w, n.disk
	n.alive = true
	n.loadMemberState()
	n.tree, n.nextApplyIndex, n.delivered = clone(d.state.tree), d.state.index, d.state.last
	n.responder = responder.New(n.tree, 0, "")
	n.responder.SetKeeperInfo(responder.KeeperInfo{Features: wire.AllFeatures})
	n.localSessions = nil
	if n.localEnabled {
		n.localSessions = sessions.NewLocal(n.id, 2*tickInterval, n.now(), n.wall())
	}
	n.loggedView = loggedView{}
	n.loadView()
	n.elector = election.New(n.id, n.servers())
	n.streams = make(map[wire.ServerID]*stream)
	n.machine = lifecycle.New(n.options())
	n.expectsLeader = false
	n.clientWait = lifecycle.ClientWait{PeerTimeout: n.w.params.peerTimeout}
	n.freezes = connection.FreezeMeter{Limits: n.connLimits()}
	n.startLinkWatch()
	n.deadlines = nil
	n.ledEpoch = 0
	n.clients, n.upgradedOffline = sessions.NewClients(0, false), nil
	n.clients.End()
	n.corrupt = false
	n.lastHadLeaderAt = n.now()
	last, _ := d.log.last()
	n.tracef("starts: %s", d)
	upTo := max(min(d.committed, last), d.state.zxid)
	for _, e := range d.log.entries[d.log.indexAfter(n.tree.AppliedZxid()):d.log.indexAfter(upTo)] {
		n.apply(&e.record)
	}
	n.tail = nil
	n.syncAttempts = nil
	if rest := d.log.entries[d.log.indexAfter(upTo):]; len(rest) > 0 {
		b := &zab.Batch{}
		for _, e := range rest {
			b.Records = append(b.Records, e.record)
			b.Entries = append(b.Entries, schema.Entry{Zxid: e.zxid, Data: e.data})
		}
		n.tail = []*zab.Batch{b}
	}
	n.recoverOrigin()
	n.computeFingerprint()
	if wasAlive {
		return
	}
	w.eachLink(n, func(p *serverPair) {
		if p.stream != nil {
			p.stream.sever([2]time.Duration{w.randUpTo(5 * time.Millisecond), w.randUpTo(5 * time.Millisecond)})
		}
		p.reconnect()
	})
	n.next = n.now() + tickInterval
	n.after(tickInterval, n.tick)
	n.after(leaseCheckInterval, n.enforceLeases)
	n.after(w.randUpTo(heartbeatInterval), n.watchLinks)
}

func (d *disk) String() string {
	last, _ := d.log.last()
	return fmt.Sprintf("log (%v, %v], committed %v, accepted %d, current %d, intact %v, checkpoint %v", d.log.trimmedZxid, last, d.committed,
		d.accepted, d.current, d.logIntact, d.state.zxid)
}

// endIncarnation discards the state of the server's process. Only what is on disk survives.
func (n *node) endIncarnation() {
	n.tracef("dies")
	n.disk.crash()
	n.alive, n.started, n.winner, n.conflict, n.refusedBy = false, false, "", nil, nil
	n.duplicate, n.startedBesideOriginal = false, false
	n.incarnation++
	n.roleID++
	n.heldEvents = nil
	for p := range n.mailboxes {
		n.mailboxes[p].events = nil
	}
	if n.stuck != nil {
		n.stuck.held = nil
	}
	n.leader, n.follower, n.sessions, n.serving, n.flushing = nil, nil, nil, false, false
	n.pendingDigests, n.receiving, n.reader = nil, false, nil
	if n.apacheConn != nil {
		n.apacheConn.closed = true
	}
	n.apacheFollowState = apacheFollowState{followRemovedEarly: n.followRemovedEarly}
	for _, c := range n.conns {
		c.onServerCrash(n.w.randUpTo(10 * time.Millisecond))
	}
	n.conns = nil
}

// crash kills the server's process, which breaks its links at once, or cuts its power, which peers notice only by
// timeout.
func (n *node) crash(power bool) {
	n.endIncarnation()
	if !power {
		n.severAll()
	}
}

func (n *node) severAll() {
	n.w.eachLink(n, func(p *serverPair) {
		if p.stream != nil {
			p.stream.sever([2]time.Duration{n.w.randUpTo(5 * time.Millisecond), n.w.randUpTo(5 * time.Millisecond)})
		}
	})
}

// restartFromSnapshot restarts the server from a snapshot that it has received.
func (n *node) restartFromSnapshot() {
	n.w.result.SnapshotTransfers++
	n.endIncarnation()
	n.severAll()
	n.boot()
}

// onHeartbeatsArrived records session heartbeats that have reached this server, even while it is paused.
func (n *node) onHeartbeatsArrived(from wire.ServerID, m peermsg.PeerMessage) {
	if t, ok := m.(*peermsg.TouchSessions); ok {
		for _, id := range t.Sessions {
			n.w.history.onHeartbeatArrived(id, n)
		}
	}
}

// onPeerMessage handles a peer's message.
func (n *node) onPeerMessage(from wire.ServerID, m peermsg.PeerMessage) {
	if n.w.tracing() {
		n.tracef("<- %d %s", from, formatMessage(m))
	}
	if m, ok := m.(*peermsg.Notification); ok {
		// the link is no longer allowed: one of the two servers has received data since the handshake
		if s := n.streams[from]; n.w.operatorState != nil && n.rejectsPeer(s.pair.nodes[1-s.pair.side(n)]) {
			s.sever([2]time.Duration{})
			return
		}
		if n.w.o.PlantedBug.dropsVote(n) {
			return
		}
		n.stepElector(election.Received{From: from, Notification: m})
	}
	pass, answer := n.machine.Received(from, m)
	if _, votes := m.(*peermsg.Notification); votes {
		n.reviewSilence()
	}
	if answer != nil {
		n.send(answer.To, answer.Message)
	}
	if pass {
		n.forwardToRole(from, m)
	}
}

// forwardToRole forwards a peer's message to the leader or follower role.
func (n *node) forwardToRole(from wire.ServerID, m peermsg.PeerMessage) {
	if n.isRoleStuck(func() { n.forwardToRole(from, m) }) {
		return
	}
	if n.leader != nil {
		n.leaderReceived(from, m)
	} else {
		n.followerReceived(from, m)
	}
}

func (n *node) send(to wire.ServerID, m peermsg.PeerMessage) {
	m = n.w.o.PlantedBug.alterMessage(n, to, n.w.o.Scenario.alterMessage(n, to, m))
	if m == nil {
		return
	}
	if n.w.tracing() {
		n.tracef("-> %d %s", to, formatMessage(m))
	}
	n.w.send(n, to, m)
}

// formatMessage returns a message as text for the trace.
func formatMessage(m peermsg.PeerMessage) string {
	switch m := m.(type) {
	case *peermsg.Propose:
		last := wire.Zxid(0)
		if k := len(m.Entries); k > 0 {
			last = m.Entries[k-1].Zxid
		}
		return fmt.Sprintf("Propose{%d to %v, committed %v}", len(m.Entries), last, m.Committed)
	case *peermsg.SubmitRequest:
		var s strings.Builder
		s.WriteString("SubmitRequest{")
		for _, r := range m.Requests {
			fmt.Fprintf(&s, "%v of %v, %d; ", r.Op, r.Session, r.Cxid)
		}
		return s.String() + "}"
	}
	return fmt.Sprintf("%T%+v", m, m)
}

// tick advances the clocks of the state machines. Some ticks are late.
func (n *node) tick() {
	late := time.Duration(0)
	if n.w.oneIn(20) {
		late = n.w.randUpTo(3 * tickInterval)
	}
	n.next += tickInterval
	if n.next < n.now() {
		n.next = n.now()
	}
	n.after(max(0, n.next-n.now())+late, n.tick)
	if n.tickQueuedFor == n.roleID+1 { // an actor sets its next timer when it handles a tick
		return
	}
	n.tickQueuedFor = n.roleID + 1
	n.onTick()
}

func (n *node) onTick() {
	if n.isRoleStuck(n.onTick) {
		return
	}
	n.tickQueuedFor = 0
	n.reportBacklogs()
	n.stepRole(zab.Tick{Now: n.now()})
	if n.serving && n.apacheConn == nil {
		n.disk.noteCommitted(n.tree.AppliedZxid())
	}
	n.stepRole(n.memoryUsage())
	n.reviewClientWait()
	n.tickSessions()
	n.runAutopilot()
}
