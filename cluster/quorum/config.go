package quorum

import (
	"slices"

	"troupe/wire"
)

// Config is an ensemble's membership. Server ids are sorted.
type Config struct {
	Voters, Observers []wire.ServerID
	Groups            Groups // the voters' groups and weights
	// Next is the incoming configuration during a reconfiguration, otherwise nil. See Quorum.
	Next *Config
	// Former holds earlier static configurations whose quorums are still required, while a change is in progress.
	Former []Config
	// Static is nil unless the membership follows the configuration files.
	Static *Static
	// CommitMayBeUnknown is true if this server may be the only one that knows that the configuration is active. It may then
	// lead even if it has been removed, because the others may need its longer log.
	CommitMayBeUnknown bool
}

// IsSoleQuorum reports whether a server is a quorum by itself.
func (c Config) IsSoleQuorum(id wire.ServerID) bool {
	return len(c.Voters) > 0 && c.Quorum().IsQuorum(map[wire.ServerID]bool{id: true})
}

// Quorum returns the configuration's quorum rule. It requires a quorum of Next and of each of Former too (joint
// consensus), so that any two quorums intersect, whichever of these configurations a server knows.
func (c Config) Quorum() Quorum {
	var mine Quorum = Majority{c.Voters}
	if c.Groups.IsHierarchical() {
		mine = c.Groups.quorum(c.Voters)
	}
	for _, f := range c.Former {
		mine = Joint{mine, f.Quorum()}
	}
	if c.Next == nil {
		return mine
	}
	return Joint{mine, c.Next.Quorum()}
}

// IsVoter reports whether a server votes in this, a former or the next configuration.
func (c Config) IsVoter(id wire.ServerID) bool {
	return slices.Contains(c.Voters, id) || slices.ContainsFunc(c.otherConfigs(), func(o Config) bool { return o.IsVoter(id) })
}

// BothObserve reports whether two servers are observers that vote in no former or next configuration either.
func (c Config) BothObserve(a, b wire.ServerID) bool {
	return slices.Contains(c.Observers, a) && slices.Contains(c.Observers, b) && !c.IsVoter(a) && !c.IsVoter(b)
}

// MayLead reports whether a server is a voter with nonzero weight in this, a former or the next configuration. As in
// Apache ZooKeeper, a voter of weight 0 never leads: operators give that weight to remote servers.
func (c Config) MayLead(id wire.ServerID) bool {
	hasWeight := slices.Contains(c.Voters, id) && c.Groups.weight(id) > 0
	return hasWeight || slices.ContainsFunc(c.otherConfigs(), func(o Config) bool { return o.MayLead(id) })
}

// otherConfigs returns the former configurations and the next one.
func (c Config) otherConfigs() []Config {
	if c.Next == nil {
		return c.Former
	}
	return append(slices.Clip(c.Former), *c.Next)
}

// AllVoters returns the voters of this, the former and the next configuration.
func (c Config) AllVoters() []wire.ServerID {
	all := c.Voters
	for _, o := range c.otherConfigs() {
		all = union(all, o.AllVoters())
	}
	return all
}

// AllServers returns the voters and observers of this, the former and the next configuration.
func (c Config) AllServers() []wire.ServerID {
	all := union(c.Voters, c.Observers)
	for _, o := range c.otherConfigs() {
		all = union(all, o.AllServers())
	}
	return all
}

func union(a, b []wire.ServerID) []wire.ServerID {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// Joint is a joint quorum: it requires a quorum under each of two rules.
type Joint [2]Quorum

// Committed implements Quorum.
func (j Joint) Committed(acked map[wire.ServerID]wire.Zxid) wire.Zxid {
	return min(j[0].Committed(acked), j[1].Committed(acked))
}

// IsQuorum implements Quorum.
func (j Joint) IsQuorum(votes map[wire.ServerID]bool) bool {
	return j[0].IsQuorum(votes) && j[1].IsQuorum(votes)
}
