package node

import (
	"maps"
	"slices"
	"time"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// A copy of a member's disk has the member's id. Each link admits one process per id, but two peers could admit
// different ones, and form two quorums with them. So each process checks for itself that it is the only one:
//
//  1. Before its first vote, it waits for a link to each running member. A self-managed server also probes its own
//     committed address. The wait ends after startupCheckTimeout, or once the leader is linked.
//  2. It withholds its vote while a member reports a link to another process with its id. That may be its own
//     predecessor, whose death the member has not noticed yet.
//  3. It fences itself if the other process answers, and either has the committed address or is linked to a member that
//     serves. It stays fenced if that process stops, because its own disk is stale from then on.
//
// A copy that starts while its original restarts finds no other process. So the peers of a member that has shut down
// refuse, for RestartGrace, a process at another address that lacks records which the member said it had. A
// member that was lagging is therefore not mistaken for a copy.
//
// Only members of this server's own configuration are believed, and only if their history includes this server's. A
// process that serves never withdraws. So neither another ensemble nor a group of clones can silence a member.

const (
	// startupCheckTimeout bounds the wait before the first vote, which an unreachable member would otherwise prolong.
	startupCheckTimeout = time.Second
	// claimTimeout is how long a member's report of another process counts, unless the member repeats it.
	claimTimeout = 3 * time.Second
	// RestartGrace is how long the id of a member that has shut down is kept from older copies of its disk.
	RestartGrace = 30 * time.Second
)

// duplicateCheck is the state of the search for another process with this server's id.
type duplicateCheck struct {
	awaited map[wire.ServerID]string         // addresses of the members, this one included, that the first vote waits for
	claims  map[wire.ServerID]duplicateClaim // by the member that has reported the other process

	restarting map[wire.ServerID]restartingMember

	fencedCopyUntil time.Duration // until when a fenced copy of a member is reported; 0 if none is
}

// restartingMember is a member whose process has just ended.
type restartingMember struct {
	hadZxid wire.Zxid // the member itself has said that it had this record
	expires time.Duration
}

// duplicateClaim is a member's report that it is linked to another process with this server's id.
type duplicateClaim struct {
	peermsg.LinkedProcess
	reporterServes bool
	expires        time.Duration
}

// withholdsVote reports whether this server stays out of elections, because it may be a duplicate.
func (m *Machine) withholdsVote() bool { return len(m.awaited) > 0 || len(m.claims) > 0 }

// beginDuplicateCheck makes the first vote wait for the other voters. A server without a cluster id has no vote that a
// copy could share.
func (m *Machine) beginDuplicateCheck(f LocalState) {
	if m.o.ProcessID == 0 || f.StoredClusterID == "" || f.Imported {
		return
	}
	for _, id := range f.Config.AllVoters() {
		if _, linked := m.peers[id]; id != m.o.Self && !linked {
			m.awaited[id] = f.Addresses[id]
		}
	}
	if address := f.CommittedAddresses[m.o.Self]; address != "" {
		m.awaited[m.o.Self] = address
	}
}

// probeDuplicates probes the addresses at which another process with this server's id may run.
func (m *Machine) probeDuplicates(f LocalState) (out []Effect) {
	if m.fence != nil && m.fence.Duplicate && !m.inFlight[m.fence.Peer.Address] { // so that the original warns too
		m.inFlight[m.fence.Peer.Address] = true
		return []Effect{Probe{m.fence.Peer.Address}}
	}
	if m.o.ProcessID == 0 || m.serving || m.fence != nil {
		return nil
	}
	var addresses []string
	if !m.hasServed {
		addresses = append(addresses, f.CommittedAddresses[m.o.Self])
	}
	for _, id := range slices.Sorted(maps.Keys(m.claims)) {
		addresses = append(addresses, m.claims[id].Address)
	}
	for _, address := range addresses {
		if address != "" && !m.inFlight[address] {
			m.inFlight[address] = true
			out = append(out, Probe{address})
		}
	}
	return out
}

// checkDuplicate handles the reply to a probe that this server has sent to address. peer is nil if nobody has answered.
func (m *Machine) checkDuplicate(f LocalState, address string, peer *peermsg.SplitBrainInfo) []Effect {
	withheld := m.withholdsVote()
	self := m.Status().Lineage(f)
	sameCluster := peer != nil && !peer.Fenced && isOfOwnEnsemble(f, self, *peer)
	// A member that has answered is awaited until its link is up, so that the election includes it.
	maps.DeleteFunc(m.awaited, func(id wire.ServerID, at string) bool {
		memberAnswered := sameCluster && id == peer.Server && id != m.o.Self
		return at == address && !memberAnswered
	})
	switch {
	case !sameCluster || m.serving || m.o.ProcessID == 0:
	case peer.Server == m.o.Self:
		if m.isDuplicateOf(self, *peer, address) {
			other := *peer
			other.Address = address // a static server may call itself 0.0.0.0
			return m.Fence(Fence{Self: self, Peer: &other, Duplicate: true})
		}
	case f.Addresses[peer.Server] == address:
		m.noteClaim(self, *peer)
	}
	return m.reconsiderVote(withheld)
}

// isOfOwnEnsemble reports whether peer belongs to the ensemble that this server's disk comes from.
//
// A disk that was copied before the first write, or before the first write after a restore, announces no cluster id. It has
// a provisional one if it has had a leader. Otherwise only its membership tells: both must list a member at the same
// address. The peer itself does not count, because a server of another ensemble may have taken over its address.
func isOfOwnEnsemble(f LocalState, self, peer peermsg.SplitBrainInfo) bool {
	switch {
	case peer.ClusterID != "" && peer.ClusterID == f.StoredClusterID:
		return true
	case self.ClusterID != "" || !SameCluster(f.ClusterID(), peer.ClusterID):
		return false
	}
	for id, address := range self.CommittedAddresses {
		if id != peer.Server && address != "" && address == peer.CommittedAddresses[id] {
			return true
		}
	}
	return false
}

// isDuplicateOf reports whether this process must leave its id to the process that has answered at address.
func (m *Machine) isDuplicateOf(self, other peermsg.SplitBrainInfo, address string) bool {
	for _, c := range m.claims {
		if c.reporterServes && c.ProcessID == other.ProcessID {
			return true
		}
	}
	return !m.hasServed && address == self.CommittedAddresses[m.o.Self] && includesHistoryOf(other, self)
}

// noteClaim records whether a member is linked to another process with this server's id.
func (m *Machine) noteClaim(self, member peermsg.SplitBrainInfo) {
	delete(m.claims, member.Server)
	other, linked := member.LinkedProcesses[m.o.Self]
	// A member that serves without this server's history belongs to a group of clones.
	isClone := member.Serving && !includesHistoryOf(member, self)
	if linked && other.ProcessID != m.o.ProcessID && !diverged(self, member) && !isClone {
		m.claims[member.Server] = duplicateClaim{other, member.Serving, m.uptime + claimTimeout}
	}
}

// onMemberLinked ends the wait for a member whose link is up.
func (m *Machine) onMemberLinked(id wire.ServerID, leads bool) []Effect {
	withheld := m.withholdsVote()
	delete(m.claims, id)
	delete(m.restarting, id)
	delete(m.awaited, id)
	if leads {
		maps.DeleteFunc(m.awaited, func(member wire.ServerID, _ string) bool { return member != m.o.Self })
	}
	return m.reconsiderVote(withheld)
}

// PeerShutDown says that a member has closed its link, as it does when its process ends. PeerDisconnected follows. After
// a timeout, the member's machine may have lost power, and with it the end of its log.
func (m *Machine) PeerShutDown(id wire.ServerID) {
	if member := m.queried[id]; member != nil && m.o.SelfManaged && m.o.ProcessID != 0 {
		m.restarting[id] = restartingMember{member.hadZxid, m.uptime + RestartGrace}
	}
}

// isOldCopy reports whether peer runs from an old copy of the disk of a member that is restarting.
func isOldCopy(self, peer peermsg.SplitBrainInfo) bool {
	if acceptsWrites(peer) || !SameCluster(self.ClusterID, peer.ClusterID) {
		return false
	}
	return peer.LastZxid < self.RestartingMembers[peer.Server] && peer.Address != self.CommittedAddresses[peer.Server]
}

// expireDuplicateCheck ends the waits whose time is up.
func (m *Machine) expireDuplicateCheck() []Effect {
	maps.DeleteFunc(m.restarting, func(_ wire.ServerID, r restartingMember) bool { return m.uptime > r.expires })
	withheld := m.withholdsVote()
	if m.uptime >= startupCheckTimeout {
		clear(m.awaited)
	}
	maps.DeleteFunc(m.claims, func(_ wire.ServerID, c duplicateClaim) bool { return m.uptime > c.expires })
	return m.reconsiderVote(withheld)
}

// reconsiderVote enters or leaves the election, if withholdsVote has changed from withheld.
func (m *Machine) reconsiderVote(withheld bool) []Effect {
	switch {
	case withheld == m.withholdsVote() || !m.looking || m.halted:
		return nil
	case withheld:
		return []Effect{FlushLog{}}
	}
	m.lastElectionID++ // invalidates any election result that is still in flight
	return []Effect{ResignLeadership{}}
}

// claimedAddress returns the address of another process with this server's id, or "" if no member reports one.
func (m *Machine) claimedAddress() string {
	if len(m.claims) == 0 {
		return ""
	}
	return m.claims[slices.Min(slices.Collect(maps.Keys(m.claims)))].Address
}

// OnProbeByFencedCopy handles a probe by a process that is fenced as a duplicate. A restart would lift that fence, so
// operators are warned while it runs. The caller need not be trusted, because nothing else follows.
func (m *Machine) OnProbeByFencedCopy(f LocalState, caller peermsg.SplitBrainInfo) []Effect {
	if m.fence != nil || !SameCluster(f.ClusterID(), caller.ClusterID) || !slices.Contains(f.Config.AllServers(), caller.Server) {
		return nil
	}
	isReported := m.fencedCopyUntil != 0
	m.fencedCopyUntil = m.uptime + conflictTimeout
	if isReported {
		return nil
	}
	return []Effect{ReportFencedCopy{&caller}}
}

// expireFencedCopy withdraws the warning about a copy that no longer probes this server.
func (m *Machine) expireFencedCopy() []Effect {
	if m.fencedCopyUntil == 0 || m.uptime <= m.fencedCopyUntil {
		return nil
	}
	m.fencedCopyUntil = 0
	return []Effect{ReportFencedCopy{}}
}
