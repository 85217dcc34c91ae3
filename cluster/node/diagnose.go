package node

import (
	"maps"
	"slices"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Cause is why a member is unavailable. Each has a reason with a remedy, which the simulator's operator carries out.
type Cause int

// The causes of unavailability.
const (
	Electing           Cause = iota // a quorum is reachable, and has not elected a leader yet
	Syncing                         // the leader has not brought this server up to date yet
	Listening                       // this server is a quorum by itself, and first waits for probes from other members
	NoQuorum                        // too few voters are reachable
	NotMember                       // too few voters are reachable, and this server is not in its own configuration
	QuorumDataLost                  // too few of the reachable voters have their data
	FormerQuorumLost                // the reachable voters are a quorum of the new configuration file, but not of the previous one
	LeaderUnreachable               // the others have a leader, to which this server has no link
	Removed                         // the serving ensemble does not have this server
	LogsDiverged                    // there is no quorum without one of two servers that have committed different writes
	TreesDiffer                     // digest mismatch: no quorum has the same tree
	StandaloneDiffers               // a voter has different standalone data
	StandaloneRejected              // the leader does not accept this server's standalone data
	StaleConfig                     // another member has a later configuration
	JoinOnly                        // this server is empty, and must not bootstrap
	Fenced                          // this server has lost a split brain
)

// maxRejections is how many consecutive terms may fail before the diagnosis blames this server's data.
const maxRejections = 4

// Diagnosis says why a member is unavailable.
type Diagnosis struct {
	Cause                      Cause
	Unreachable, Empty, Intact []wire.ServerID // the voters, by whether they are reachable and have their data
	Needed                     int             // size of a quorum; 0 if that differs by groups, weights or former configurations
	Missing                    []wire.ServerID // with FormerQuorumLost: the voters that the previous configuration needs
	Leader                     wire.ServerID
	Peer                       wire.ServerID // the conflicting peer, for StandaloneDiffers and StandaloneRejected
	Address                    string        // address of the member with the later configuration, for StaleConfig
}

// Diagnose returns why this server is unavailable. p is its log position and configuration.
func (m *Machine) Diagnose(p *zab.Position) Diagnosis {
	servers := p.Servers()
	d := Diagnosis{Leader: wire.Nobody}
	if !servers.Groups.Any() && servers.Former == nil {
		d.Needed = len(servers.AllVoters())/2 + 1
	}
	reached, whole := make(map[wire.ServerID]bool), make(map[wire.ServerID]bool)
	for _, id := range servers.AllVoters() {
		switch n := m.peers[id]; {
		case id != m.o.Self && n == nil:
			if d.Unreachable = append(d.Unreachable, id); m.mismatched[id] {
				d.Cause, d.Peer = StandaloneDiffers, id
			}
		case id == m.o.Self && p.LostLog, id != m.o.Self && n.LostLog:
			d.Empty, reached[id] = append(d.Empty, id), true
		default:
			d.Intact, reached[id], whole[id] = append(d.Intact, id), true, true
		}
	}
	quorum, settled := servers.Quorum(), servers.WithoutFormer().Quorum()
	switch {
	case m.fence != nil:
		d.Cause = Fenced
	case m.halted:
		d.Cause = TreesDiffer
	case d.Cause == StandaloneDiffers && !m.hasRole():
	case m.excluded():
		d.Cause = Removed
	case servers.Former != nil && !quorum.Won(reached) && settled.Won(reached):
		d.Cause, d.Missing = FormerQuorumLost, d.Unreachable
	case servers.Former != nil && !quorum.Won(whole) && settled.Won(whole):
		d.Cause, d.Missing = FormerQuorumLost, slices.Concat(d.Unreachable, d.Empty)
	case !quorum.Won(reached) && !slices.Contains(servers.All(), m.o.Self):
		d.Cause = NotMember
	case !quorum.Won(reached):
		d.Cause = NoQuorum
	case len(whole) > 0 && !quorum.Won(whole):
		d.Cause = QuorumDataLost
	default:
		m.diagnoseElection(&d)
	}
	return d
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
		d.Cause, d.Peer, d.Leader = StandaloneRejected, m.rejectedBy, wire.Nobody
	// Imported data that the leader cannot match with its log are replaced only by a quorum that has formed without this server.
	case m.disk.Imported && m.failed >= maxRejections && len(d.Unreachable) > 0:
		d.Cause, d.Leader = NoQuorum, wire.Nobody
	case m.disk.Imported && m.failed >= maxRejections && len(d.Empty) > 0:
		d.Cause, d.Leader = QuorumDataLost, wire.Nobody
	case m.split:
		d.Cause, d.Leader = LogsDiverged, wire.Nobody
	case m.hasRole():
		d.Cause, d.Leader = Syncing, m.leader
	case d.Leader != wire.Nobody && !slices.Contains(d.Unreachable, d.Leader): // a leader dials all its members
		d.Cause = Removed
	case d.Leader != wire.Nobody:
		d.Cause = LeaderUnreachable
	case m.superseded != nil:
		d.Cause, d.Address = StaleConfig, m.superseded.Address
	case m.listening:
		d.Cause = Listening
	case m.joinsOnly():
		d.Cause = JoinOnly
	}
}
