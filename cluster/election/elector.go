package election

import (
	"cmp"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// FinalizeWait is how long a candidate that has a quorum waits for the remaining reachable voters, like ZooKeeper's
// finalizeWait.
const FinalizeWait = 200 * time.Millisecond

// Event is an event that an elector handles.
type Event interface{ event() }

// Effect is an action for the elector's driver.
type Effect interface{ effect() }

type (
	// PeerConnected says that another server can be reached. HasOtherVoters means that the peer has had a leader
	// under other voters than this empty server's file lists, so that this server must join, and not bootstrap.
	PeerConnected struct {
		Peer           wire.ServerID
		HasOtherVoters bool
	}
	// PeerDisconnected says that another server is no longer reachable.
	PeerDisconnected struct{ Peer wire.ServerID }
	// Received is a notification from another server.
	Received struct {
		From         wire.ServerID
		Notification *peermsg.Notification
	}
	// StartElection enters the Looking state, with this server's log position and the membership according to its log.
	//
	// An Ineligible server must not become leader. UnverifiedImport means that the tree comes from a backup or another
	// implementation; the server then defers to any reachable candidate that has all its records and has served
	// clients. HasServed means that this process has already served clients under some leader. WasEmptied means that a
	// repair has discarded this server's data, so the server knows that the ensemble exists.
	StartElection struct {
		LogPosition                                         peermsg.LogPosition
		Config                                              quorum.Config
		Ineligible, UnverifiedImport, HasServed, WasEmptied bool
		Slow                                                bool // the server leads only if no other one can
		HasStandaloneData                                   bool // see the method of zab.Position
		RecoveryIsPending                                   bool // see recovery.go
	}
	// PeerProbeResult reports what is known about a server that sends no notifications. Listening means that its quorum
	// port accepts connections, so it may be loading its data. HasData means that its Hello or its client port revealed
	// data, and HasOlderData that the data predates this server's ensemble. HasData and HasOlderData stay set until the
	// peer connects.
	PeerProbeResult struct {
		Peer                             wire.ServerID
		Listening, HasData, HasOlderData bool
	}
	// ConfigChanged says that the membership has changed while this server follows or leads.
	ConfigChanged struct{ Config quorum.Config }
	// PositionChanged updates this server's log position while it follows or leads.
	PositionChanged struct{ LogPosition peermsg.LogPosition }
	// SteppedDown says that this server has stopped leading but has not started an election yet, so that no peer tries
	// to follow it.
	SteppedDown struct{}
	// TimerExpired says that the timer of a StartFinalizeTimer or AwaitAbsentVoters has fired.
	TimerExpired struct{ TimerID uint64 }
)

type (
	// Send sends a notification to another server.
	Send struct {
		To           wire.ServerID
		Notification *peermsg.Notification
	}
	// Elected ends an election: this server leads if it is Leader, and otherwise joins Leader.
	Elected struct{ Leader wire.ServerID }
	// LeaderLost says that this server must start a new election, because its chosen leader, ReportedBy, has stopped
	// leading or will not lead after all. If ReportedBy is this server, a quorum follows another leader.
	LeaderLost struct{ ReportedBy wire.ServerID }
	// StartFinalizeTimer asks for a TimerExpired with the same TimerID after FinalizeWait.
	StartFinalizeTimer struct{ TimerID uint64 }
	// AwaitAbsentVoters asks for a TimerExpired with the same TimerID after one period of waiting for unreachable
	// voters. A quorum of empty servers waits like this before it bootstraps without them: see maxWaitPeriods.
	AwaitAbsentVoters struct{ TimerID uint64 }
)

func (PeerConnected) event()       {}
func (PeerDisconnected) event()    {}
func (Received) event()            {}
func (StartElection) event()       {}
func (PositionChanged) event()     {}
func (ConfigChanged) event()       {}
func (SteppedDown) event()         {}
func (TimerExpired) event()        {}
func (PeerProbeResult) event()     {}
func (Send) effect()               {}
func (Elected) effect()            {}
func (LeaderLost) effect()         {}
func (StartFinalizeTimer) effect() {}
func (AwaitAbsentVoters) effect()  {}

// Elector is the state machine that runs fast leader election on one server.
type Elector struct {
	self              wire.ServerID
	isVoter           bool
	config            quorum.Config
	quorum            quorum.Quorum // the quorum rule of config
	ownNotification   peermsg.Notification
	ineligible        bool
	unverified        bool
	recoveryIsPending bool
	slow              bool                                    // see standIfNeeded
	peers             map[wire.ServerID]*peermsg.Notification // latest notification of each connected peer; nil until the first
	peerOrder         []wire.ServerID                         // keys of peers; iterating over it keeps simulations deterministic
	lastTimerID       uint64                                  // id of the last timer that was started
	finalizeTimerID   uint64                                  // id of the last finalize timer
	finalizeStarted   bool                                    // a finalize timer was started for the current votes
	finalizeExpired   bool                                    // the finalize timer has expired
	bootstrapState
}

// New returns a server's elector. It does not vote before StartElection.
func New(self wire.ServerID, c quorum.Config) *Elector {
	e := &Elector{self: self, peers: make(map[wire.ServerID]*peermsg.Notification),
		bootstrapState: bootstrapState{lastProbes: make(map[wire.ServerID]PeerProbeResult), departedLogs: make(map[wire.ServerID]wire.Zxid)}}
	e.ownNotification = peermsg.Notification{State: peermsg.Observing, Leader: wire.Nobody}
	e.configure(c)
	return e
}

func (e *Elector) configure(c quorum.Config) {
	e.config = c
	e.quorum = c.Quorum()
	if c.FileRelaxesQuorum() { // the nominee decides whether the smaller quorum will do
		e.quorum = c.Static.File.Quorum()
	}
	e.isVoter = c.IsVoter(e.self)
	e.ownNotification.Voter = e.isVoter
}

// State returns this server's current election notification: its state, vote and log position.
func (e *Elector) State() peermsg.Notification { return e.ownNotification }

// Step handles an event, and appends the resulting effects to out.
func (e *Elector) Step(ev Event, out []Effect) []Effect {
	before := e.ownNotification
	switch ev := ev.(type) {
	case PeerConnected:
		if _, known := e.peers[ev.Peer]; !known {
			e.peerOrder = append(e.peerOrder, ev.Peer)
		}
		e.peers[ev.Peer] = nil
		e.sawOtherVoters = e.sawOtherVoters || ev.HasOtherVoters
		delete(e.lastProbes, ev.Peer)
		what := e.ownNotification
		out = append(out, Send{ev.Peer, &what})
	case PeerDisconnected:
		if n := e.peers[ev.Peer]; n != nil && n.LastZxid != 0 {
			e.lastProbes[ev.Peer] = PeerProbeResult{Peer: ev.Peer, HasData: true}
			if isStandaloneLog(n.LogPosition) {
				e.departedLogs[ev.Peer] = n.LastZxid
			}
		}
		delete(e.peers, ev.Peer)
		e.peerOrder = without(e.peerOrder, ev.Peer)
	case Received:
		if last, up := e.peers[ev.From]; up {
			e.peers[ev.From] = ev.Notification
			if !e.isSilent(ev.From) {
				delete(e.departedLogs, ev.From)
			}
			if e.ownNotification.State != peermsg.Looking && e.ownNotification.Leader == ev.From && hasSteppedDown(ev.From, last, ev.Notification) {
				out = append(out, LeaderLost{ev.From})
			}
			if e.ownNotification.State == peermsg.Leading && e.quorumFollowsOther() {
				out = append(out, LeaderLost{e.self})
			}
		}
	case StartElection:
		e.configure(ev.Config)
		e.ownNotification.LogPosition = ev.LogPosition
		e.ownNotification.State = peermsg.Looking
		e.ownNotification.Leader = wire.Nobody
		e.ineligible = ev.Ineligible
		e.slow = ev.Slow
		e.unverified = ev.UnverifiedImport
		e.finalizeStarted = false
		e.finalizeExpired = false
		e.recoveryIsPending = ev.RecoveryIsPending
		e.hasServed = ev.HasServed
		e.wasEmptied = ev.WasEmptied
		e.hasStandaloneData = ev.HasStandaloneData
	case PeerProbeResult:
		e.onProbeResult(ev)
	case PositionChanged:
		e.ownNotification.LogPosition = ev.LogPosition
	case ConfigChanged:
		e.configure(ev.Config)
	case SteppedDown:
		e.ownNotification.State = peermsg.Observing
		e.ownNotification.Leader = wire.Nobody
	case TimerExpired:
		if e.finalizeStarted && ev.TimerID == e.finalizeTimerID {
			e.finalizeExpired = true
		}
		e.onWaitPeriodEnd(ev.TimerID)
	}
	if !e.reachesQuorum() {
		e.resetWait()
	}
	e.standIfNeeded()
	e.ownNotification.Electable = e.isElectable()
	elected := wire.Nobody
	if e.ownNotification.State == peermsg.Looking {
		elected, out = e.chooseVote(out)
	}
	if e.ownNotification != before {
		for _, id := range e.peerOrder {
			what := e.ownNotification
			out = append(out, Send{id, &what})
		}
	}
	if elected != wire.Nobody {
		out = append(out, Elected{elected})
	}
	return out
}

// isElectable reports whether this server may be a candidate.
func (e *Elector) isElectable() bool {
	switch {
	case !e.config.MayLead(e.self) && !e.config.CommitMayBeUnknown:
		return false
	case e.ineligible, e.slow:
		return false
	case e.recoveryIsPending && !e.hasNewestDisk():
		return false
	case e.unverified && e.reachesServedCandidate():
		return false
	}
	return e.reachesQuorum()
}

// hasSteppedDown reports whether the last two notifications of this server's chosen leader show that it has stopped leading,
// or will not lead after all. That leader cannot be relied on to send Leave, since it may not know of this follower.
func hasSteppedDown(id wire.ServerID, last, now *peermsg.Notification) bool {
	if now.State == peermsg.Leading {
		return false
	}
	wasLeading := last != nil && last.State == peermsg.Leading
	return wasLeading || now.Leader != id
}

func without(ids []wire.ServerID, id wire.ServerID) []wire.ServerID {
	kept := ids[:0]
	for _, x := range ids {
		if x != id {
			kept = append(kept, x)
		}
	}
	return kept
}

// chooseVote chooses this server's vote. If the election is over, it returns the leader.
func (e *Elector) chooseVote(out []Effect) (wire.ServerID, []Effect) {
	if l := e.claimedLeader(); l != wire.Nobody {
		e.finish(l)
		return l, out
	}
	e.ownNotification.Leader = e.bestCandidate()
	if e.abstains() || e.lacksDepartedWrites(e.ownNotification.Leader) {
		e.ownNotification.Leader = wire.Nobody
	}
	if !e.isVoter && e.ownNotification.Leader != e.self { // an observer only announces its vote, which counts if a newer membership has made it a voter
		return wire.Nobody, out
	}
	ready := e.ownNotification.Leader != wire.Nobody && e.quorumAgrees() && !e.awaitsListedVoters()
	if ready {
		ready, out = e.mayBootstrap(out)
	} else if e.growsFromStandalone() {
		ready, out = e.awaitVoters(peermsg.LogPosition{}, out)
	}
	if !ready {
		e.finalizeStarted = false
		e.finalizeExpired = false
		return wire.Nobody, out
	}
	if !e.isUnanimous() && !e.finalizeExpired {
		if !e.finalizeStarted {
			e.finalizeStarted = true
			e.lastTimerID++
			e.finalizeTimerID = e.lastTimerID
			out = append(out, StartFinalizeTimer{e.finalizeTimerID})
		}
		return wire.Nobody, out
	}
	l := e.ownNotification.Leader
	e.finish(l)
	return l, out
}

// finish ends the election and sets this server's state to Leading, Following or Observing.
func (e *Elector) finish(leader wire.ServerID) {
	e.ownNotification.Leader = leader
	e.ownNotification.State = peermsg.Following
	switch {
	case leader == e.self:
		e.ownNotification.State = peermsg.Leading
	case !e.isVoter:
		e.ownNotification.State = peermsg.Observing
	}
}

// claimedLeader returns the peer that claims to lead, or Nobody. Of several, it picks the one with the best log position. The
// peer need not be a voter in this server's membership, which may be stale.
func (e *Elector) claimedLeader() wire.ServerID {
	best := wire.Nobody
	for _, id := range e.peerOrder {
		n := e.peers[id]
		if n == nil || n.State != peermsg.Leading {
			continue
		}
		if best == wire.Nobody || isBetterCandidate(n.LogPosition, id, e.peers[best].LogPosition, best) {
			best = id
		}
	}
	return best
}

// quorumFollowsOther reports whether a quorum follows another leader. While servers start or reconnect, two candidates can each
// have had a quorum of votes at different moments.
func (e *Elector) quorumFollowsOther() bool {
	leader := e.claimedLeader()
	with := map[wire.ServerID]bool{leader: true}
	for id, n := range e.peers {
		if n != nil && n.State == peermsg.Following && n.Leader == leader {
			with[id] = true
		}
	}
	return leader != wire.Nobody && e.quorum.IsQuorum(with)
}

func (e *Elector) reachesQuorum() bool {
	reached := map[wire.ServerID]bool{e.self: true}
	for id := range e.peers {
		reached[id] = true
	}
	return e.quorum.IsQuorum(reached)
}

// reachesServedCandidate reports whether a reachable candidate has a tree that has been served to clients. Such a candidate
// should win over this server's imported tree; otherwise the higher id would win between logs that end at the same
// zxid. A candidate with a shorter log is ignored, because it could not lead this server, which may be needed for the
// quorum. A candidate that is neither looking nor following this server is ignored too, because it may be waiting for
// an operator.
func (e *Elector) reachesServedCandidate() bool {
	for _, n := range e.peers {
		if n == nil || !n.Electable || !n.LogIntact || n.LastZxid == 0 || quorum.ComparePositions(n.LogPosition, e.ownNotification.LogPosition) < 0 {
			continue
		}
		followsSelf := n.State == peermsg.Following && n.Leader == e.self
		if n.State == peermsg.Looking || followsSelf {
			return true
		}
	}
	return false
}

// bestCandidate returns the server to vote for, or Nobody. It need not be a voter in this server's membership, which may be
// stale.
func (e *Elector) bestCandidate() wire.ServerID {
	best := wire.Nobody
	var has peermsg.LogPosition
	if e.ownNotification.Electable && !e.wouldIgnoreData(e.ownNotification.LogPosition) {
		best = e.self
		has = e.ownNotification.LogPosition
	}
	for _, id := range e.peerOrder {
		n := e.peers[id]
		if n == nil || !n.Electable {
			continue
		}
		isCandidate := n.State == peermsg.Looking || e.isAhead(n)
		if !isCandidate || e.wouldIgnoreData(n.LogPosition) || e.lacksRecoveredData(n.LogPosition) {
			continue
		}
		if best == wire.Nobody || isBetterCandidate(n.LogPosition, id, has, best) {
			best = id
			has = n.LogPosition
		}
	}
	return best
}

// isAhead reports whether a peer with a more recent history still follows this server, which has stopped leading. The
// peer is about to start an election too, so it already counts as a candidate.
func (e *Elector) isAhead(n *peermsg.Notification) bool {
	return n.State == peermsg.Following && n.Leader == e.self && isBetterCandidate(n.LogPosition, 0, e.ownNotification.LogPosition, 0)
}

// isBetterCandidate reports whether a is a better candidate than b. A server that may have lost its log ranks last; otherwise the
// more recent history wins, then the higher id.
func isBetterCandidate(a peermsg.LogPosition, aID wire.ServerID, b peermsg.LogPosition, bID wire.ServerID) bool {
	if a.LostLog != b.LostLog {
		return b.LostLog
	}
	return cmp.Or(quorum.ComparePositions(a, b), cmp.Compare(aID, bID)) > 0
}

// votesForSameCandidate reports whether a peer votes for this server's candidate.
func (e *Elector) votesForSameCandidate(id wire.ServerID) bool {
	n := e.peers[id]
	if n == nil || n.Leader != e.ownNotification.Leader {
		return false
	}
	return n.State == peermsg.Looking || n.State == peermsg.Following
}

// quorumAgrees reports whether a quorum that includes the candidate votes as this server does. A server that may have lost
// its log counts only at bootstrap.
func (e *Elector) quorumAgrees() bool {
	intact := make(map[wire.ServerID]bool)
	all := make(map[wire.ServerID]bool)
	note := func(id wire.ServerID, c peermsg.LogPosition) {
		all[id] = true
		if !c.LostLog {
			intact[id] = true
		}
	}
	note(e.self, e.ownNotification.LogPosition)
	known := []peermsg.LogPosition{e.ownNotification.LogPosition}
	for _, id := range e.peerOrder {
		n := e.peers[id]
		if n == nil || !e.config.IsVoter(id) {
			continue
		}
		known = append(known, n.LogPosition)
		if e.votesForSameCandidate(id) {
			note(id, n.LogPosition)
		}
	}
	if e.ownNotification.Leader != e.self && !e.votesForSameCandidate(e.ownNotification.Leader) {
		return false
	}
	if quorum.MayBootstrap(len(known) == len(e.config.AllVoters()), known...) {
		return e.quorum.IsQuorum(all)
	}
	return e.quorum.IsQuorum(intact)
}

// awaitsListedVoters reports whether a sole voter lacks the votes of a quorum of its edited file. It does not lead without
// them, because its disk may be a copy from before the ensemble grew. The votes of empty servers count.
func (e *Elector) awaitsListedVoters() bool {
	if e.config.Static == nil || !e.config.IsSoleQuorum(e.self) {
		return false
	}
	return !e.config.Static.File.Quorum().IsQuorum(e.agreeingServers())
}

// agreeingServers returns the servers that vote as this one does, whether their logs are intact or not.
func (e *Elector) agreeingServers() map[wire.ServerID]bool {
	votes := map[wire.ServerID]bool{e.self: true}
	for id := range e.peers {
		votes[id] = e.votesForSameCandidate(id)
	}
	return votes
}

// isUnanimous reports whether all reachable voters vote as this server does.
func (e *Elector) isUnanimous() bool {
	for _, id := range e.peerOrder {
		if e.config.IsVoter(id) && !e.votesForSameCandidate(id) {
			return false
		}
	}
	return true
}
