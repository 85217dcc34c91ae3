package apache

import (
	"context"
	"fmt"
	"maps"
	"time"

	"troupe/cluster/apache"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

const (
	// splitBrainCheckInterval is how often, after the takeover, this server checks whether the old ZooKeeper ensemble has a leader
	// again.
	splitBrainCheckInterval = 2 * time.Second
	// leaderlessChecks is how many checks in a row must find no leader before a split brain has ended. They outlast an election.
	leaderlessChecks = 5
	// expirySlack is the margin, beyond twice its timeout, after which an abandoned session must have expired in the
	// old ZooKeeper ensemble. A session that lives longer still has a client there.
	expirySlack = 2 * time.Second
)

// SessionTimeouts are sessions of the old ensemble, with their timeouts in milliseconds.
type SessionTimeouts map[wire.SessionID]int32

// overdueSession returns a session that the old ZooKeeper ensemble should have expired by now, or 0 if there is none.
// unrenewedFor is the time since the new servers stopped renewing these sessions, so the client of such a session must be
// connected to an old server.
func (s SessionTimeouts) overdueSession(unrenewedFor time.Duration) wire.SessionID {
	for id, timeout := range s {
		if !apache.IsMarkerSession(id, apache.MarkerCutover) && !apache.IsMarkerSession(id, apache.MarkerBecomeVoter) &&
			unrenewedFor > 2*time.Duration(timeout)*time.Millisecond+expirySlack {
			return id
		}
	}
	return 0
}

// WatchForSplitBrain monitors the old ensemble after the cutover, until ctx ends. Clients can still reach it if a port
// was left open, or if its servers are restarted. A client write there is a split brain, but a session is not.
//
// It calls report with a description of such a write whenever the old ensemble has a leader again, and with "" once it has
// had none for a while. The zxid is the old ensemble's last one before the cutover. The sessions are used to warn about
// clients that only read there.
func (e *OldEnsemble) WatchForSplitBrain(ctx context.Context, cutover wire.Zxid, sessions SessionTimeouts, report func(string)) {
	at := cutover
	sessions = maps.Clone(sessions) // copy, because the learner deletes the sessions that end
	var write apache.OldClientWrite
	for leaderless := 1; ctx.Err() == nil; leaderless++ {
		for _, address := range e.servers {
			o := e.options()
			o.Sessions = sessions
			o.Self = watcherID
			o.AcceptedEpoch = cutover.Epoch()
			o.CurrentEpoch = cutover.Epoch()
			o.LastZxid = at
			o.CommittedZxid = at
			j, err := e.tryJoin(ctx, address, o)
			if err != nil {
				continue // that old server is down, or is not the leader
			}
			leaderless = 0
			onWrite := func(seen apache.OldClientWrite) {
				write = seen
				report(fmt.Sprintf("%v; the old ensemble's leader is at %s", seen, address))
			}
			if write.Zxid != 0 {
				onWrite(write)
			}
			at = e.watchForWrites(ctx, j, at, sessions, onWrite)
		}
		if leaderless == leaderlessChecks && ctx.Err() == nil {
			report("")
		}
		_ = ctxtime.Sleep(ctx, splitBrainCheckInterval)
	}
}

// watchForWrites follows the old leader without storing anything, until the connection ends. It calls onWrite at most once,
// and returns the last zxid that it has seen.
func (e *OldEnsemble) watchForWrites(ctx context.Context, j *LeaderHandshake, at wire.Zxid, sessions SessionTimeouts,
	onWrite func(apache.OldClientWrite)) wire.Zxid {
	defer context.AfterFunc(ctx, func() { _ = j.conn.Close() })()
	defer j.close()
	if j.Offer().NeedsSnapshot(at) { // the leader's log no longer reaches back to the last zxid seen
		return j.syncPacket.Zxid
	}
	began := time.Now()
	ended := false
	err := error(nil)
	// Once a reconfiguration has removed all old servers, the old leader cannot acknowledge any write. Later
	// transactions in its log were merely in flight when it lost its quorum, and do not prove that a client is still
	// writing. The leader sends its membership only after those transactions, so they are judged when the membership
	// arrives.
	from := at
	listed := false
	retired := false
	reported := false
	for h := j.syncPacket; err == nil; h, err = j.next() {
		if h.Kind == peermsg.PacketNewLeader {
			listed = true
			retired = isCutoverMembership(string(h.Data), successorIDs(e.config))
		}
		for events := []apache.Event{h}; len(events) > 0; events = events[1:] {
			for _, x := range j.learner.Step(events[0]) {
				switch x := x.(type) {
				case apache.SendPacket:
					j.send(&x.Packet)
				case apache.Append:
					at = x.Zxid
					events = append(events, apache.Logged{Zxid: at})
				case apache.RoleEnded, apache.Cutover:
					ended = true
				}
			}
		}
		if seen := j.learner.OldClientChange(); seen.Zxid != 0 && listed && !retired && !reported {
			reported = true
			onWrite(seen)
		}
		if id := sessions.overdueSession(time.Since(began)); id != 0 {
			e.log.Warn().Str("code", "takeover_stale_client").Stringer("session", id).Uint64("began_at", uint64(id)>>56).
				Msg("a client is still connected to an old server, and reads stale data; stop the old servers")
			clear(sessions)
		}
		if ended {
			break
		}
	}
	if !listed { // without the membership these transactions cannot be judged, so fetch them again next time
		at = from
	}
	return at
}
