package election

import (
	"slices"

	"troupe/cluster/origin"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// origins is what the elector collects for package origin: what it has learned of each server, and how long it has waited.
type origins struct {
	stored         origin.Stored // of this server
	hasServed      bool
	wasEmptied     bool
	sawOtherVoters bool
	clientSawData  bool
	tookOver       bool
	announced      map[wire.ServerID]origin.Announced // the last handshake of each server
	known          map[wire.ServerID]origin.Server    // outlives the link, so that a voter's data are not forgotten when it stops
	waitTimerID    uint64                             // id of the running timer for silent voters; 0 if there is none
	waited         int                                // periods that have elapsed since a quorum became reachable
	lastLoading    int                                // see origin.View
	reported       Waiting
}

// view returns what this server knows now.
func (e *Elector) view() origin.View {
	e.known[e.self] = origin.Server{Origin: origin.Of(e.ownNotification.LogPosition, e.stored), Answers: true}
	// A backup has a history, and ZooKeeper's data have none.
	hasFiles := e.known[e.self].Kind == origin.Imported && len(e.stored.History) == 0 && !e.tookOver
	return origin.View{Self: e.self, Config: e.config, Servers: e.known, EnsembleExists: e.wasEmptied || e.sawOtherVoters,
		HasServed: e.hasServed, ClientHasSeenData: e.clientSawData, HasImportedFiles: hasFiles, Waited: e.waited, LastLoading: e.lastLoading}
}

func (e *Elector) judge(candidate wire.ServerID) origin.Verdict { return e.view().Judge(candidate) }

// noteReport records a linked server's position. One that reports Observing and no data may still be loading them.
func (e *Elector) noteReport(id wire.ServerID, n *peermsg.Notification) {
	if n.State == peermsg.Observing && n.LastZxid == 0 {
		e.noteSilent(id, true)
		return
	}
	p := n.LogPosition
	// A server that has begun to serve reports only its epoch and its zxid, and so looks like an import. Only its handshake
	// tells the two apart.
	if n.State != peermsg.Looking && p.CurrentEpoch != 0 && !p.LostLog && !e.announced[id].IsImportAt(p.LastZxid) {
		p.LogIntact = true
	}
	e.known[id] = origin.Server{Origin: e.announced[id].At(p), Answers: true,
		WithholdsVote: n.State == peermsg.Looking && n.Leader == wire.Nobody}
}

func (e *Elector) noteSilent(id wire.ServerID, loading bool) {
	s := e.known[id]
	s.Answers = false
	s.WithholdsVote = false
	s.Loading = loading
	e.known[id] = s
}

// onProbeResult records a probe of a server that does not answer.
func (e *Elector) onProbeResult(p PeerProbeResult) {
	s := e.known[p.Peer]
	if s.Answers {
		return
	}
	if s.Loading && !p.Listening && e.lastLoading > 0 && e.waitTimerID != 0 {
		e.lastLoading = e.waited + 1
	}
	_, isLinked := e.peers[p.Peer]
	s.Loading = p.Listening || isLinked
	s.HasUnseenData = s.HasUnseenData || p.HasData
	s.HasOlderData = s.HasOlderData || p.HasOlderData
	e.known[p.Peer] = s
}

// startWaitPeriod starts a period of waiting for the silent voters, unless one is running.
func (e *Elector) startWaitPeriod(out []Effect) []Effect {
	if e.waitTimerID != 0 {
		return out
	}
	e.lastTimerID++
	e.waitTimerID = e.lastTimerID
	return append(out, AwaitAbsentVoters{e.waitTimerID})
}

func (e *Elector) onWaitPeriodEnd(timerID uint64) {
	if e.waitTimerID == 0 || timerID != e.waitTimerID {
		return
	}
	e.waitTimerID = 0
	e.waited++
	if slices.ContainsFunc(e.config.AllVoters(), func(id wire.ServerID) bool { return e.known[id].Loading }) {
		e.lastLoading = e.waited
	}
}

// resetWait forgets how long the silent voters have been waited for.
func (e *Elector) resetWait() {
	e.waitTimerID = 0
	e.waited = 0
	e.lastLoading = 0
}

// absentVoters returns the voters of which this server must warn, now that it has a leader. A follower may merely lack its
// other links yet. So it warns only if it is no member, and under a member only if its vote has helped to elect that leader.
func (e *Elector) absentVoters(leader, lastVote wire.ServerID) []wire.ServerID {
	self := e.view().Servers[e.self]
	if leader != e.self {
		hasVoted := lastVote == leader || e.peers[leader].State != peermsg.Leading
		hasHelped := hasVoted && !self.LostLog
		if self.Kind == origin.Member || e.known[leader].Kind == origin.Member && !hasHelped {
			return nil
		}
	}
	return e.judge(leader).Absent
}

// reportWait says why the election does not end, whenever that changes.
func (e *Elector) reportWait(out []Effect) []Effect {
	now := Waiting{AllVotesCount: e.reported.AllVotesCount}
	if e.ownNotification.State == peermsg.Looking {
		now = e.currentWait()
	}
	was := e.reported
	isSameWait := now.Cause == was.Cause && slices.Equal(now.Servers, was.Servers)
	if isSameWait && now.AllVotesCount == was.AllVotesCount && now.SawOtherVoters == was.SawOtherVoters {
		return out
	}
	e.reported = now
	return append(out, now)
}

// currentWait judges this server's candidate or, if it has none, the server that should become one.
func (e *Elector) currentWait() Waiting {
	candidate := e.ownNotification.Leader
	hasVoted := candidate != wire.Nobody
	if !hasVoted {
		candidate = e.likelyCandidate()
	}
	verdict := e.judge(candidate)
	w := Waiting{Wait: verdict.Wait, AllVotesCount: verdict.AllVotesCount, SawOtherVoters: e.sawOtherVoters}
	switch {
	case w.Cause != origin.NoWait && w.Cause != origin.SilentVoters:
	case !hasVoted && candidate != e.self:
		w.Wait = origin.Wait{Cause: origin.OtherElection, Servers: []wire.ServerID{candidate}}
	case !hasVoted:
		w.Wait = origin.Wait{}
	case !e.quorumAgrees(verdict): // no timer runs, so the wait for the silent voters would never end
		w.Wait = origin.Wait{Cause: origin.OtherElection, Servers: e.dissenters()}
	}
	if w.Cause == origin.OtherElection && len(w.Servers) == 0 {
		w.Wait = origin.Wait{}
	}
	return w
}

// likelyCandidate returns the best of the servers that answer and may lead, or this server if there is none.
func (e *Elector) likelyCandidate() wire.ServerID {
	best := e.self
	known := e.view().Servers
	for _, id := range e.peerOrder {
		isBetter := !e.config.MayLead(best) || isBetterCandidate(known[id].LogPosition, id, known[best].LogPosition, best)
		if known[id].Answers && e.config.MayLead(id) && isBetter {
			best = id
		}
	}
	return best
}

// dissenters returns the linked voters that do not vote as this server does.
func (e *Elector) dissenters() []wire.ServerID {
	return slices.DeleteFunc(slices.Sorted(slices.Values(e.peerOrder)), func(id wire.ServerID) bool {
		return !e.config.IsVoter(id) || e.votesForSameCandidate(id)
	})
}
