package election

import (
	"slices"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// maxAwaits bounds how many AwaitAbsentVoters periods a bootstrap waits for voters that have not answered.
//
// A quorum of empty servers proves nothing about the other voters: one of them may hold all the data and start a moment
// later. So an empty leader is elected only after every voter has reported that it is empty too, or has been waited
// for. An unreachable voter gets one period. A voter whose quorum port accepts connections may still be loading its
// data, and gets up to maxAwaits periods, with one more if it restarts meanwhile. A voter that is known to have data is
// waited for indefinitely.
const maxAwaits = 10

// bootstrapState is the elector's state while no reachable voter has data, so that the ensemble may have to bootstrap.
type bootstrapState struct {
	served  bool                              // see StartElection.HasServed
	probed  map[wire.ServerID]PeerProbeResult // latest probe of each server; cleared when it connects
	await   uint64                            // id of the pending AwaitAbsentVoters; 0 if there is none
	awaited int                               // periods completed since a quorum became reachable
	reading int                               // the last period in which a voter seemed to be loading its data; 0 if none
}

// mayBootstrap reports whether this server's candidate may be elected although some voters have not answered. A
// candidate with data always may. For an empty one, it starts an AwaitAbsentVoters period if needed.
func (e *Elector) mayBootstrap(out []Effect) (bool, []Effect) {
	candidate := e.mine.LogPosition
	if e.mine.Leader != e.self {
		candidate = e.peers[e.mine.Leader].LogPosition
	}
	if !e.bootstraps(candidate) {
		return true, out
	}
	enough := 0
	for _, id := range e.config.AllVoters() {
		n, up := e.peers[id]
		o := e.probed[id]
		switch hasData := o.HasData || n != nil && n.LastZxid != 0; {
		case id == e.self || hasData && begun(candidate) && !o.HasOlderData:
			// the candidate's own ensemble wrote the data
		case hasData:
			return false, out
		case n != nil && n.State != peermsg.Observing: // an Observing voter is still loading its data, or has just stepped down
		case up, o.Listening:
			enough = maxAwaits
		default:
			enough = max(enough, min(e.reading+1, maxAwaits))
		}
	}
	if e.awaited >= enough || e.isFollowed() {
		return true, out
	}
	if e.await == 0 {
		e.waits++
		e.await = e.waits
		out = append(out, AwaitAbsentVoters{e.await})
	}
	return false, out
}

// wouldIgnoreData reports whether electing a candidate would bootstrap an empty ensemble although this server knows of
// existing data. Other voters may not know of that data, so this server must withhold its vote.
func (e *Elector) wouldIgnoreData(candidate peermsg.LogPosition) bool {
	if !e.bootstraps(candidate) {
		return false
	}
	return slices.ContainsFunc(e.config.AllServers(), func(id wire.ServerID) bool {
		o, n := e.probed[id], e.peers[id]
		observed := n != nil && n.LastZxid != 0 && !e.config.IsVoter(id) // a connected voter with data wins the election anyway
		return (o.HasData || observed) && (o.HasOlderData || !begun(candidate))
	})
}

// bootstraps reports whether electing this candidate would start a new, empty ensemble.
func (e *Elector) bootstraps(candidate peermsg.LogPosition) bool {
	return candidate.LastZxid == 0 && !(e.served && begun(e.mine.LogPosition))
}

// begun reports whether an empty server has entered an epoch that it has not had to reset (zab.DiskState.ResetEpochs).
// If so, the server knows of no data that predate its ensemble.
func begun(c peermsg.LogPosition) bool { return !c.LostLog && (c.LogIntact || c.CurrentEpoch != 0) }

// onProbeResult records a probe of a server that is not connected.
func (e *Elector) onProbeResult(o PeerProbeResult) {
	was := e.probed[o.Peer]
	if was.Listening && !o.Listening && e.reading > 0 && e.await != 0 {
		e.reading = e.awaited + 1
	}
	o.HasData, o.HasOlderData = o.HasData || was.HasData, o.HasOlderData || was.HasOlderData
	e.probed[o.Peer] = o
}

// onAwaited counts an AwaitAbsentVoters period that has expired.
func (e *Elector) onAwaited(wait uint64) {
	if e.await == 0 || wait != e.await {
		return
	}
	e.await = 0
	e.awaited++
	for id, o := range e.probed {
		if o.Listening && e.config.IsVoter(id) {
			e.reading = e.awaited
		}
	}
}

// isFollowed reports whether a voter already follows this server. That voter has then done the waiting for absent
// voters.
func (e *Elector) isFollowed() bool {
	return slices.ContainsFunc(e.order, func(id wire.ServerID) bool {
		n := e.peers[id]
		return n != nil && n.Voter && n.State == peermsg.Following && n.Leader == e.self
	})
}
