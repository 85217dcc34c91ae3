package election

import (
	"cmp"
	"time"

	"troupe/cluster/origin"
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
		Announced      origin.Announced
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
	// repair or a recovery has left this server empty, so the server knows that the ensemble exists.
	StartElection struct {
		LogPosition                                         peermsg.LogPosition
		Config                                              quorum.Config
		Ineligible, UnverifiedImport, HasServed, WasEmptied bool
		Slow                                                bool // the server leads only if no other one can
		Stored                                              origin.Stored
	}
	// PeerProbeResult reports what is known about a server that sends no notifications. Listening means that its quorum
	// port accepts connections, so it may be loading its data. HasData means that its Hello or its client port revealed
	// data, and HasOlderData that the data predates this server's ensemble. HasData and HasOlderData stay set until the
	// peer reports its position.
	PeerProbeResult struct {
		Peer                             wire.ServerID
		Listening, HasData, HasOlderData bool
	}
	// ZooKeeperProbed says whether Apache ZooKeeper runs in the place of a silent voter.
	ZooKeeperProbed struct {
		Peer wire.ServerID
		Runs bool
	}
	// ClientSawData says that a client has come for which origin.ClientShowsData holds.
	ClientSawData struct{}
	// TookOver says that this server's imported data are those of a live migration, and so end at its cutover.
	TookOver struct{}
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
	// Elected ends an election: this server leads if it is Leader, and otherwise joins Leader. See origin.Verdict for Absent.
	Elected struct {
		Leader wire.ServerID
		Absent []wire.ServerID
	}
	// Waiting says why the election does not end. Once it has, only AllVotesCount remains: see origin.Verdict.
	Waiting struct {
		origin.Wait
		AllVotesCount  bool
		SawOtherVoters bool // see PeerConnected.HasOtherVoters
	}
	// LeaderLost says that this server must start a new election, because its chosen leader, ReportedBy, has stopped
	// leading or will not lead after all. If ReportedBy is this server, a quorum follows another leader.
	LeaderLost struct{ ReportedBy wire.ServerID }
	// StartFinalizeTimer asks for a TimerExpired with the same TimerID after FinalizeWait.
	StartFinalizeTimer struct{ TimerID uint64 }
	// AwaitAbsentVoters asks for a TimerExpired with the same TimerID after one period of waiting for silent
	// voters, which lasts initLimit.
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
func (ZooKeeperProbed) event()     {}
func (ClientSawData) event()       {}
func (TookOver) event()            {}
func (Send) effect()               {}
func (Elected) effect()            {}
func (Waiting) effect()            {}
func (LeaderLost) effect()         {}
func (StartFinalizeTimer) effect() {}
func (AwaitAbsentVoters) effect()  {}

// Elector is the state machine that runs fast leader election on one server.
type Elector struct {
	self            wire.ServerID
	isVoter         bool
	config          quorum.Config
	quorum          quorum.Quorum // the quorum rule of config
	ownNotification peermsg.Notification
	ineligible      bool
	unverified      bool
	slow            bool                                    // see standIfNeeded
	peers           map[wire.ServerID]*peermsg.Notification // latest notification of each connected peer; nil until the first
	peerOrder       []wire.ServerID                         // keys of peers; iterating over it keeps simulations deterministic
	lastTimerID     uint64                                  // id of the last timer that was started
	finalizeTimerID uint64                                  // id of the last finalize timer
	finalizeStarted bool                                    // a finalize timer was started for the current votes
	finalizeExpired bool                                    // the finalize timer has expired
	origins
}

// New returns a server's elector. It does not vote before StartElection.
func New(self wire.ServerID, c quorum.Config) *Elector {
	e := &Elector{self: self, peers: make(map[wire.ServerID]*peermsg.Notification),
		origins: origins{announced: make(map[wire.ServerID]origin.Announced), known: make(map[wire.ServerID]origin.Server)}}
	e.ownNotification = peermsg.Notification{State: peermsg.Observing, Leader: wire.Nobody}
	e.configure(c)
	return e
}

func (e *Elector) configure(c quorum.Config) {
	e.config = c
	e.quorum = c.Quorum()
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
		e.announced[ev.Peer] = ev.Announced
		e.noteSilent(ev.Peer, true)
		what := e.ownNotification
		out = append(out, Send{ev.Peer, &what})
	case PeerDisconnected:
		e.noteSilent(ev.Peer, false)
		delete(e.peers, ev.Peer)
		e.peerOrder = without(e.peerOrder, ev.Peer)
	case Received:
		if last, up := e.peers[ev.From]; up {
			e.peers[ev.From] = ev.Notification
			e.noteReport(ev.From, ev.Notification)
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
		e.stored = ev.Stored
		e.hasServed = ev.HasServed
		e.wasEmptied = ev.WasEmptied
	case TookOver:
		e.tookOver = true
	case ZooKeeperProbed:
		s := e.known[ev.Peer]
		s.RunsZooKeeper = ev.Runs && !s.Answers
		e.known[ev.Peer] = s
	case ClientSawData:
		e.clientSawData = true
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
	out = e.reportWait(out)
	if elected != wire.Nobody {
		out = append(out, Elected{Leader: elected, Absent: e.absentVoters(elected, before.Leader)})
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
	case e.view().Servers[e.self].Kind == origin.Recovered && e.judge(e.self).Wait.Cause != origin.NoWait:
		return false // it would take the votes from an equal disk that has reached all voters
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
	// A worse candidate gets no vote either: it would vote for the better one, and each would wait for the other.
	if best := e.ownNotification.Leader; e.abstains() || best != wire.Nobody && e.judge(best).Veto {
		e.ownNotification.Leader = wire.Nobody
	}
	if !e.isVoter && e.ownNotification.Leader != e.self { // an observer only announces its vote, which counts if a newer membership has made it a voter
		return wire.Nobody, out
	}
	ready := false
	awaitsLinks := false
	if candidate := e.ownNotification.Leader; candidate != wire.Nobody {
		verdict := e.judge(candidate)
		hasVotes := e.quorumAgrees(verdict) && !e.awaitsListedVoters()
		if hasVotes && verdict.Wait.Cause == origin.SilentVoters {
			out = e.startWaitPeriod(out)
		}
		ready = hasVotes && verdict.Wait.Cause == origin.NoWait
		awaitsLinks = verdict.AwaitsLinks
	}
	if !ready {
		e.finalizeStarted = false
		e.finalizeExpired = false
		return wire.Nobody, out
	}
	votesMayChange := awaitsLinks || len(e.dissenters()) > 0
	if votesMayChange && !e.finalizeExpired {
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
	if e.ownNotification.Electable {
		best = e.self
		has = e.ownNotification.LogPosition
	}
	for _, id := range e.peerOrder {
		n := e.peers[id]
		if n == nil || !n.Electable {
			continue
		}
		isCandidate := n.State == peermsg.Looking || e.isAhead(n)
		if !isCandidate {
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

// quorumAgrees reports whether a quorum that includes the candidate votes as this server does.
func (e *Elector) quorumAgrees(verdict origin.Verdict) bool {
	votes := e.agreeingServers()
	if !votes[e.ownNotification.Leader] {
		return false
	}
	for id := range votes {
		votes[id] = votes[id] && (verdict.AllVotesCount || !e.known[id].LostLog)
	}
	return e.quorum.IsQuorum(votes)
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
