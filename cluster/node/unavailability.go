package node

import (
	"maps"
	"slices"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// UnavailableCause is why a member is unavailable. For each cause, package reason has a message with a remedy, which
// the simulator's operator also follows.
type UnavailableCause int

// The causes of unavailability.
const (
	Electing                UnavailableCause = iota // a quorum is reachable, and has not elected a leader yet
	Syncing                                         // the leader has not brought this server up to date yet
	ProbingForEnsemble                              // a sole voter waits to be probed by a possible ensemble
	NoQuorum                                        // too few voters are reachable
	NotMember                                       // too few voters are reachable, and this server is not in its own configuration
	QuorumDataLost                                  // too few of the reachable voters have their data
	FormerQuorumLost                                // the voters are a quorum of the edited zoo.cfg, but not of the old one
	LeaderUnreachable                               // the others have a leader, to which this server has no link
	Removed                                         // an ensemble is serving, and its membership does not list this server
	LogsDiverged                                    // a quorum would need servers that have committed different writes
	DigestMismatch                                  // digest mismatch: no quorum has the same tree
	StandaloneDataDiffers                           // a voter has different standalone data
	StandaloneDataRejected                          // the ensemble does not accept this server's standalone data
	StaleConfig                                     // another member has a later configuration
	JoinOnly                                        // this server is empty, and must not bootstrap
	Fenced                                          // this server has yielded to another ensemble
	DuplicateID                                     // another process runs with this server's id
	PeersDataDiffer                                 // this server is empty, and two voters have different standalone data
	LeaderStillLooking                              // this server has elected a leader, which is still in its own election
	RecoveryAwaitsVoters                            // the first election after a recovery needs the unreachable voters
	RecoveredDiskCannotLead                         // the newest recovered disk is that of an observer, or of a voter of weight 0
	FirstElectionWaits                              // Diagnosis.Wait says for what
	PeerHasOtherVoters                              // this server is empty, and a peer has had a leader under other voters
)

// maxRejections is how many consecutive attempts to lead or follow may fail before the diagnosis names this server's
// data as the cause.
const maxRejections = 4

// Diagnosis says why a member is unavailable.
type Diagnosis struct {
	UnavailableCause         UnavailableCause
	Unreachable, EmptyVoters []wire.ServerID // the voters that are unreachable, and the reachable ones without their data
	QuorumSize               int             // 0 if groups, weights or former configurations apply
	Wait                     origin.Wait     // for FirstElectionWaits
	DifferingVoters          []wire.ServerID // for PeersDataDiffer
	Leader                   wire.ServerID
	Peer                     wire.ServerID // the conflicting peer, for StandaloneDataDiffers, StandaloneDataRejected and RecoveredDiskCannotLead
	Address                  string        // address of the member with the later configuration, for StaleConfig, or of the other process, for DuplicateID
}

// Diagnose returns why this server is unavailable. p is its log position and configuration.
func (m *Machine) Diagnose(p *zab.Position) Diagnosis {
	servers := p.LatestConfig()
	if servers.DiffersFromFile() && servers.IsSoleQuorum(m.o.Self) { // such a server waits for the voters of its file
		servers = servers.Static.File
	}
	d := Diagnosis{Leader: wire.Nobody}
	if !servers.Groups.IsHierarchical() && servers.Former == nil {
		d.QuorumSize = len(servers.AllVoters())/2 + 1
	}
	reached := make(map[wire.ServerID]bool)
	whole := make(map[wire.ServerID]bool)
	someHaveData := p.LastZxid != 0 && servers.IsVoter(m.o.Self)
	for _, id := range servers.AllVoters() {
		switch n := m.peers[id]; {
		case id != m.o.Self && n == nil:
			d.Unreachable = append(d.Unreachable, id)
			if m.differentData[id] {
				d.UnavailableCause = StandaloneDataDiffers
				d.Peer = id
			}
		case id == m.o.Self && p.LostLog, id != m.o.Self && n.LostLog:
			d.EmptyVoters = append(d.EmptyVoters, id)
			reached[id] = true
			someHaveData = someHaveData || n != nil && n.LastZxid != 0
		default:
			someHaveData = true
			reached[id] = true
			whole[id] = true
		}
	}
	rule := servers.Quorum()
	fileHasQuorum := servers.DiffersFromFile() && m.reachesQuorumOf(servers.Static.File)
	differing := m.votersWithDifferentData(whole)
	wait := m.waiting.Wait
	switch {
	case m.fence != nil && m.fence.Duplicate, m.fence == nil && m.claimedAddress() != "":
		d.UnavailableCause = DuplicateID
		d.Address = m.claimedAddress()
	case m.fence != nil:
		d.UnavailableCause = Fenced
	case m.halted:
		d.UnavailableCause = DigestMismatch
	case wait.Cause == origin.RecoveryNeedsAll && len(d.Unreachable) > 0:
		d.UnavailableCause = RecoveryAwaitsVoters
		d.QuorumSize = len(servers.AllVoters())
	case wait.Cause == origin.NewestCannotLead && m.recoveries[wait.Servers[0]].IsPending():
		d.UnavailableCause = RecoveredDiskCannotLead
		d.Peer = wait.Servers[0]
	case m.hasLeader() && (p.Origin().Kind == origin.Recovered || p.LostLog && m.recoveries[m.leader].IsPending()):
		d.UnavailableCause = Syncing
		d.Leader = m.leader
	case d.UnavailableCause == StandaloneDataDiffers && !m.hasRole():
		if member := m.ServingMember(); member != wire.Nobody { // the choice has been made
			d.UnavailableCause = StandaloneDataRejected
			d.Peer = member
		}
	case differing != nil && p.LastZxid == 0 && !m.hasLeader() && m.ServingMember() == wire.Nobody:
		d.UnavailableCause = PeersDataDiffer
		d.DifferingVoters = differing
	case m.isExcluded():
		d.UnavailableCause = Removed
	case fileHasQuorum && !rule.IsQuorum(whole):
		d.UnavailableCause = FormerQuorumLost
	case !rule.IsQuorum(reached) && !slices.Contains(servers.AllServers(), m.o.Self):
		d.UnavailableCause = NotMember
	case !rule.IsQuorum(reached):
		d.UnavailableCause = NoQuorum
	case someHaveData && !rule.IsQuorum(whole) && !m.waiting.AllVotesCount && wait.Cause != origin.ImportNeedsAll:
		d.UnavailableCause = QuorumDataLost
	default:
		m.diagnoseElection(&d)
	}
	return d
}

// ServingMember returns a member that served in an ensemble at its last handshake or probe, or wire.Nobody.
func (m *Machine) ServingMember() wire.ServerID {
	for _, id := range slices.Sorted(maps.Keys(m.lineages)) {
		if l := m.lineages[id]; l.Serving && l.ClusterID != "" {
			return id
		}
	}
	return wire.Nobody
}

// LastLineage returns what a member has said of itself in its last handshake or probe.
func (m *Machine) LastLineage(id wire.ServerID) peermsg.SplitBrainInfo { return m.lineages[id] }

// hasLeader reports whether this server has elected a leader that has ended its own election too. A candidate with
// other quorum rules may never do so.
func (m *Machine) hasLeader() bool {
	n := m.peers[m.leader]
	isLooking := n != nil && n.State == peermsg.Looking
	return m.hasRole() && !isLooking
}

// votersWithDifferentData returns two of the voters whose standalone data differ, or nil.
func (m *Machine) votersWithDifferentData(voters map[wire.ServerID]bool) []wire.ServerID {
	ids := slices.Sorted(maps.Keys(voters))
	for i, a := range ids {
		for _, b := range ids[i+1:] {
			if standaloneLogsDiffer(m.lineages[a], m.lineages[b]) {
				return []wire.ServerID{a, b}
			}
		}
	}
	return nil
}

// onlyObserversWithData returns the linked servers that have data, if this server has none and none of them is a voter
// that could lead.
func (m *Machine) onlyObserversWithData() (observers []wire.ServerID) {
	for _, id := range slices.Sorted(maps.Keys(m.peers)) {
		switch n := m.peers[id]; {
		case n == nil || n.LastZxid == 0:
		case m.disk.LastZxid != 0:
			return nil
		case n.Voter && !n.Electable && m.hasStaleConfig(id): // it stands back for a server that may never stand
		case n.Voter:
			return nil
		default:
			observers = append(observers, id)
		}
	}
	return observers
}

// hasStaleConfig reports whether a linked peer has a later configuration than the given one.
func (m *Machine) hasStaleConfig(peer wire.ServerID) bool {
	for _, version := range m.peerConfigs {
		if version > m.peerConfigs[peer] {
			return true
		}
	}
	return false
}

// reachesQuorumOf reports whether this server and its linked peers are a quorum of c.
func (m *Machine) reachesQuorumOf(c quorum.Config) bool {
	reached := map[wire.ServerID]bool{m.o.Self: true}
	for id, n := range m.peers {
		reached[id] = n != nil
	}
	return c.Quorum().IsQuorum(reached)
}

// diagnoseElection completes a diagnosis for a server that reaches a quorum.
func (m *Machine) diagnoseElection(d *Diagnosis) {
	for _, id := range slices.Sorted(maps.Keys(m.peers)) {
		if n := m.peers[id]; n != nil && n.State != peermsg.Looking && n.Leader != wire.Nobody && n.Leader != m.o.Self && m.peers[n.Leader] == nil {
			d.Leader = n.Leader
		}
	}
	switch {
	case m.rejections >= maxRejections:
		d.UnavailableCause = StandaloneDataRejected
		d.Peer = m.rejectedBy
		d.Leader = wire.Nobody
	// This server's imported data has been rejected repeatedly. The leader may replace such data only if it has a
	// quorum without this server, so report what that quorum lacks.
	case m.disk.Imported && m.failedAttempts >= maxRejections && len(d.Unreachable) > 0:
		d.UnavailableCause = NoQuorum
		d.Leader = wire.Nobody
	case m.disk.Imported && m.failedAttempts >= maxRejections && len(d.EmptyVoters) > 0:
		d.UnavailableCause = QuorumDataLost
		d.Leader = wire.Nobody
	// An empty voter whose disk predates a change of the membership wins each election, and then yields to the data.
	case m.failedAttempts >= maxRejections && len(m.onlyObserversWithData()) > 0:
		d.UnavailableCause = FirstElectionWaits
		d.Wait = origin.Wait{Cause: origin.OnlyObserver, Servers: m.onlyObserversWithData()}
		d.Leader = wire.Nobody
	case m.diverged:
		d.UnavailableCause = LogsDiverged
		d.Leader = wire.Nobody
	case m.hasRole() && !m.hasLeader():
		d.UnavailableCause = LeaderStillLooking
		d.Leader = m.leader
	case m.hasRole():
		d.UnavailableCause = Syncing
		d.Leader = m.leader
	// The leader is reachable but has not linked to this server, although it dials all its members.
	case d.Leader != wire.Nobody && !slices.Contains(d.Unreachable, d.Leader):
		d.UnavailableCause = Removed
	case d.Leader != wire.Nobody:
		d.UnavailableCause = LeaderUnreachable
	case m.superseded != nil:
		d.UnavailableCause = StaleConfig
		d.Address = m.superseded.Address
	case m.awaitingProbes || m.withholdsVote():
		d.UnavailableCause = ProbingForEnsemble
	case m.waiting.Cause == origin.MustJoin && m.o.AwaitsRecovery:
		d.UnavailableCause = FirstElectionWaits
		d.Wait = origin.Wait{Cause: origin.MustJoin, Servers: d.Unreachable}
	case m.waiting.Cause == origin.MustJoin && m.waiting.SawOtherVoters: // no setting of this server overrides that
		d.UnavailableCause = PeerHasOtherVoters
	case m.waiting.Cause == origin.MustJoin, m.mustNotBootstrap() && (m.o.JoinOnly || m.waiting.Cause == origin.NoWait):
		d.UnavailableCause = JoinOnly
	case m.waiting.Cause != origin.NoWait:
		d.UnavailableCause = FirstElectionWaits
		d.Wait = m.waiting.Wait
	}
}
