package node

import (
	"slices"
	"time"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// trustEmptyServers can force an edit of the server.N lines, if a quorum of the stored voters is lost. The server keeps
// its stored rules and its links to those voters. Only its election counts by the file, and only while they are unreachable.

// maxOverrideDelay bounds how long the stored voters must be unreachable. It outlasts the restart of a server.
const maxOverrideDelay = 10 * time.Second

// ruleOverride is the state of that decision.
type ruleOverride struct {
	overridesRules bool
	storedQuorumAt time.Duration                   // the uptime at which the stored voters could last have formed a quorum
	heardAt        map[wire.ServerID]time.Duration // when each member of this cluster last sent its lineage
}

// reconsiderOverride restarts the election when the override begins or ends.
func (m *Machine) reconsiderOverride(f LocalState) []Effect {
	if !m.o.MayOverrideRules {
		return nil
	}
	if m.hasServed || !f.Config.DiffersFromFile() || !m.storedQuorumSeemsLost(f.Config) {
		m.storedQuorumAt = m.uptime
	}
	overrides := m.uptime-m.storedQuorumAt > min(m.o.InitTimeout, maxOverrideDelay)
	if overrides == m.overridesRules {
		return nil
	}
	m.overridesRules = overrides
	return m.restartIfIdle()
}

// storedQuorumSeemsLost reports whether nothing suggests that the stored voters can still elect a leader.
func (m *Machine) storedQuorumSeemsLost(c quorum.Config) bool {
	reached := make(map[wire.ServerID]bool)
	absent := make(map[wire.ServerID]bool)
	for _, id := range c.AllVoters() {
		_, linked := m.peers[id]
		at, heard := m.heardAt[id]
		answers := heard && m.uptime <= at+claimTimeout
		absent[id] = id != m.o.Self && !linked && !answers
		isEmpty := m.peers[id] != nil && m.peers[id].LostLog // it runs again, but its vote does not count
		reached[id] = !absent[id] && !isEmpty
	}
	for _, n := range m.peers {
		hasLeader := n != nil && n.State != peermsg.Looking && n.Leader != wire.Nobody
		if hasLeader && absent[n.Leader] {
			return false
		}
	}
	// A file that only adds voters does not say that any is lost. The absent ones may be serving behind a partition.
	file := c.Static.File
	oldest := c
	if len(c.Former) > 0 {
		oldest = c.Former[0]
	}
	removesVoter := slices.ContainsFunc(oldest.Voters, func(id wire.ServerID) bool { return !file.IsVoter(id) })
	onlyGrows := !removesVoter && len(file.Voters) > len(oldest.Voters)
	if onlyGrows && oldest.Quorum().IsQuorum(absent) {
		return false
	}
	return !c.Quorum().IsQuorum(reached)
}

// Electorate returns the configuration by which the election counts votes, given the one in effect.
func (e StartElection) Electorate(c quorum.Config) quorum.Config {
	if e.OverridesRules && c.Static != nil {
		return c.Static.File
	}
	return c
}

// OverridesRules returns the value of zab.Options.OverridesRules for a leader that starts now.
func (m *Machine) OverridesRules() bool { return m.overridesRules }
