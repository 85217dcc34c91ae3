package election

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// maxWaitPeriods bounds how many AwaitAbsentVoters periods a bootstrap waits for voters that have not answered.
//
// A quorum of empty servers proves nothing about the other voters: one of them may hold all the data and start a moment
// later. So an empty leader is elected only after every voter has reported that it is empty too, or has been waited
// for. An unreachable voter gets one period. A voter whose quorum port accepts connections may still be loading its
// data, and gets up to maxWaitPeriods periods, with one more if it restarts meanwhile. A voter that is known to have data is
// waited for indefinitely.
const maxWaitPeriods = 10

// bootstrapState is the elector's state while no reachable voter has data, so that the ensemble may have to bootstrap.
type bootstrapState struct {
	hasServed         bool                              // this server has served clients since its process started
	wasEmptied        bool                              // a repair has discarded this server's data
	hasStandaloneData bool                              // see StartElection
	sawOtherVoters    bool                              // see PeerConnected.HasOtherVoters
	lastProbes        map[wire.ServerID]PeerProbeResult // latest probe of each server; cleared when it connects
	departedLogs      map[wire.ServerID]wire.Zxid       // end of the standalone log of each server that has disconnected
	waitTimerID       uint64                            // id of the running timer for absent voters; 0 if there is none
	periodsElapsed    int                               // waiting periods that have elapsed since a quorum became reachable
	lastLoadingPeriod int                               // the last waiting period in which a voter seemed to be loading its data
}

// mayBootstrap reports whether this server's candidate may be elected although some voters have not answered. A
// candidate with an ensemble's data always may. For another, it starts a period of waiting for the absent voters if
// needed.
func (e *Elector) mayBootstrap(out []Effect) (bool, []Effect) {
	candidate := e.ownNotification.LogPosition
	if e.ownNotification.Leader != e.self {
		candidate = e.peers[e.ownNotification.Leader].LogPosition
	}
	if e.hasStandaloneData && slices.ContainsFunc(e.config.AllVoters(), e.isSilent) {
		// A quorum of clones lacks the later writes of their original, which may also be the voter that refuses a link.
		hasUnseenData := func(id wire.ServerID) bool { return e.lastProbes[id].HasData }
		if candidate.CurrentEpoch == 0 && slices.ContainsFunc(e.config.AllVoters(), hasUnseenData) {
			e.resetWait() // once that voter links, it needs time to become a candidate
			return false, out
		}
		return e.awaitPeriods(1, out)
	}
	if e.hasStandaloneData && candidate.CurrentEpoch == 0 && e.knowsLongerLog(candidate) {
		return e.awaitPeriods(1, out) // the original is no candidate until it has links to a quorum
	}
	if !e.wouldBootstrap(candidate) {
		return true, out
	}
	return e.awaitVoters(candidate, out)
}

// growsFromStandalone reports whether a former standalone server has the votes of a quorum, if those of empty servers
// count. That bootstraps an ensemble too, so it waits for the other voters as an empty candidate does.
func (e *Elector) growsFromStandalone() bool {
	return e.hasStandaloneData && e.ownNotification.Leader == e.self && e.quorum.IsQuorum(e.agreeingServers())
}

// awaitVoters reports whether each voter has said that it has no other data than the candidate, or has been waited for.
func (e *Elector) awaitVoters(candidate peermsg.LogPosition, out []Effect) (bool, []Effect) {
	enough := 0
	for _, id := range e.config.AllVoters() {
		n, up := e.peers[id]
		o := e.lastProbes[id]
		announcesData := n != nil && n.LastZxid != 0
		hasData := o.HasData || announcesData
		hasCandidatesData := hasData && hasBootstrapped(candidate) && !o.HasOlderData
		switch {
		case id == e.self || hasCandidatesData:
			// No need to wait: the voter is this server, or the candidate's own ensemble wrote its data.
		case e.hasStandaloneData && announcesData && e.votesForSameCandidate(id) && n.LastZxid <= e.ownNotification.LastZxid:
			// The voter may be a clone of this server, which the leader checks.
		case hasData:
			return false, out
		// The voter has answered; one that reports Observing is still loading its data, or has just stepped down.
		case n != nil && n.State != peermsg.Observing:
		case up, o.Listening:
			enough = maxWaitPeriods
		default:
			enough = max(enough, min(e.lastLoadingPeriod+1, maxWaitPeriods))
		}
	}
	return e.awaitPeriods(enough, out)
}

// knowsLongerLog reports whether this server or a linked voter has records after the candidate's last.
func (e *Elector) knowsLongerLog(candidate peermsg.LogPosition) bool {
	return e.ownNotification.LastZxid > candidate.LastZxid || slices.ContainsFunc(e.config.AllVoters(), func(id wire.ServerID) bool {
		n := e.peers[id]
		return n != nil && n.LastZxid > candidate.LastZxid
	})
}

// lacksDepartedWrites reports whether a peer's standalone log is shorter than that of a voter that has disconnected. The
// peer may never have seen that voter, and would not wait for it, so this server must withhold its vote.
func (e *Elector) lacksDepartedWrites(peer wire.ServerID) bool {
	n := e.peers[peer]
	if n == nil || !isStandaloneLog(n.LogPosition) {
		return false
	}
	return slices.ContainsFunc(e.config.AllVoters(), func(id wire.ServerID) bool { return e.departedLogs[id] > n.LastZxid })
}

// isStandaloneLog reports whether a server has run, but never in an ensemble's epoch.
func isStandaloneLog(p peermsg.LogPosition) bool { return p.CurrentEpoch == 0 && p.LogIntact }

// isSilent reports whether another server has not reported its log position. One that reports Observing and no data may
// still be loading them.
func (e *Elector) isSilent(id wire.ServerID) bool {
	n := e.peers[id]
	if n == nil {
		return id != e.self
	}
	return n.State == peermsg.Observing && n.LastZxid == 0
}

// awaitPeriods reports whether the absent voters have been waited for long enough, and otherwise starts the next period.
func (e *Elector) awaitPeriods(enough int, out []Effect) (bool, []Effect) {
	if e.periodsElapsed >= enough || e.isFollowed() {
		return true, out
	}
	if e.waitTimerID == 0 {
		e.lastTimerID++
		e.waitTimerID = e.lastTimerID
		out = append(out, AwaitAbsentVoters{e.waitTimerID})
	}
	return false, out
}

// resetWait forgets how long the absent voters have been waited for.
func (e *Elector) resetWait() {
	e.waitTimerID = 0
	e.periodsElapsed = 0
	e.lastLoadingPeriod = 0
}

// wouldIgnoreData reports whether electing a candidate would bootstrap an empty ensemble although this server knows of
// existing data. Other voters may not know of that data, so this server must withhold its vote.
func (e *Elector) wouldIgnoreData(candidate peermsg.LogPosition) bool {
	if !e.wouldBootstrap(candidate) {
		return false
	}
	ensembleExists := e.wasEmptied || e.sawOtherVoters
	if ensembleExists && !hasBootstrapped(candidate) {
		return true
	}
	return slices.ContainsFunc(e.config.AllServers(), func(id wire.ServerID) bool {
		o := e.lastProbes[id]
		n := e.peers[id]
		// Only observers matter here, because a connected voter with data wins the election anyway.
		observed := n != nil && n.LastZxid != 0 && !e.config.IsVoter(id)
		hasData := o.HasData || observed
		predatesCandidate := o.HasOlderData || !hasBootstrapped(candidate)
		return hasData && predatesCandidate
	})
}

// wouldBootstrap reports whether electing this candidate would start a new, empty ensemble.
func (e *Elector) wouldBootstrap(candidate peermsg.LogPosition) bool {
	return candidate.LastZxid == 0 && !(e.hasServed && hasBootstrapped(e.ownNotification.LogPosition))
}

// hasBootstrapped reports whether a server with an empty log has already taken part in a bootstrap: it has entered an epoch, and
// has not had to reset it. Such a server knows of no data that is older than its ensemble.
func hasBootstrapped(c peermsg.LogPosition) bool {
	enteredEpoch := c.LogIntact || c.CurrentEpoch != 0
	return enteredEpoch && !c.LostLog
}

// onProbeResult records a probe of a server that is not connected.
func (e *Elector) onProbeResult(o PeerProbeResult) {
	was := e.lastProbes[o.Peer]
	if was.Listening && !o.Listening && e.lastLoadingPeriod > 0 && e.waitTimerID != 0 {
		e.lastLoadingPeriod = e.periodsElapsed + 1
	}
	o.HasData = o.HasData || was.HasData
	o.HasOlderData = o.HasOlderData || was.HasOlderData
	e.lastProbes[o.Peer] = o
}

// onWaitPeriodEnd handles the end of one period of waiting for absent voters before a bootstrap.
func (e *Elector) onWaitPeriodEnd(wait uint64) {
	if e.waitTimerID == 0 || wait != e.waitTimerID {
		return
	}
	e.waitTimerID = 0
	e.periodsElapsed++
	for id, o := range e.lastProbes {
		if o.Listening && e.config.IsVoter(id) {
			e.lastLoadingPeriod = e.periodsElapsed
		}
	}
}

// isFollowed reports whether a voter already follows this server. That voter has already waited for the absent voters,
// so this server need not. An empty voter does not wait before it follows a candidate with standalone data.
func (e *Elector) isFollowed() bool {
	return slices.ContainsFunc(e.peerOrder, func(id wire.ServerID) bool {
		n := e.peers[id]
		follows := n != nil && n.Voter && n.State == peermsg.Following && n.Leader == e.self
		return follows && (n.LastZxid != 0 || !e.hasStandaloneData)
	})
}
