package peer

import (
	"errors"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/leader"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/role"
	"troupe/actors/telemetry/event"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// checkVersion wraps the handshake check next, which may be nil. The result also refuses servers that do not support
// the active cluster version.
func (p *Peer) checkVersion(next func(peermsg.Hello) error) func(peermsg.Hello) error {
	return func(h peermsg.Hello) error {
		if why := zab.UnsupportedVersionReason(h.Server, h.ClusterVersions.High, uint8(p.clusterVersion.Load())); why != "" {
			return errors.New(why)
		}
		if next == nil {
			return nil
		}
		return next(h)
	}
}

// onClusterVersionChanged records and logs a new cluster version. It closes the links to servers that do not support it, so that
// checkVersion refuses them on reconnect. Otherwise they would retry joining the leader forever, and older releases
// stop backing off after a minute.
func (p *Peer) onClusterVersionChanged(c actor.Context, m *role.ClusterVersionChanged) {
	p.clusterVersion.Store(uint32(m.To))
	for _, id := range p.outdatedServers(m.To) {
		if slices.Contains(p.servers().AllServers(), id) { // a member keeps its link actor, for when it is upgraded
			c.Send(p.links[id], &link.Disconnect{Reason: zab.UnsupportedVersionReason(id, p.clusterVersions[id], m.To)})
		} else {
			c.Stop(p.links[id])
		}
	}
	switch {
	case p.isPartOfBootstrap(m.From):
		p.o.Logger.Info().Str("code", "cluster_version_raised").Uint8("evaluation_version", m.To).Uint8("before", m.From).
			Msg("the cluster version is raised: servers of releases that lack it can no longer join")
	case m.From > schema.ClusterVersionFirst:
		event.Event{Type: event.VersionRaised, Detail: fmt.Sprint(m.To), Key: fmt.Sprint("version ", m.To)}.Emit(p.o.Events, p.o.Logger).
			Uint8("evaluation_version", m.To).Uint8("before", m.From).
			Msg("the upgrade is finalized and the cluster version is raised: servers of releases that lack it can no longer join")
	}
}

// isPartOfBootstrap reports whether leaving a cluster version is no upgrade, and so no event for the history. New, imported and
// restored data begin at the first version, and stay at their initial one until the last member has started.
func (p *Peer) isPartOfBootstrap(from uint8) bool {
	if from == schema.ClusterVersionOfNewEnsembles && !p.o.Leader.Zab.PinClusterVersion {
		return zab.HasBootstrapMark(p.localState().StoredClusterID)
	}
	return from == schema.ClusterVersionFirst
}

// onSettings records the settings from another server's Hello, and updates the leader's record flags.
func (p *Peer) onSettings(c actor.Context, m *linkUp) {
	was := p.recordFlags()
	p.checksACLs[m.peer] = m.checksACLs
	if now := p.recordFlags(); now != was && p.isLeader() {
		c.Send(p.role, &leader.SetRecordFlags{Flags: now})
	}
}

// recordFlags returns the flags of the records that this server proposes as leader. FlagSkipACL, which widens clients'
// rights, is set only if no member is known to check ACLs. The setting can thus be changed in a rolling restart.
func (p *Peer) recordFlags() schema.RecordFlags {
	f := p.o.Leader.Zab.Flags
	for _, id := range p.servers().AllServers() {
		if id != p.o.Self && p.checksACLs[id] {
			f &^= schema.FlagSkipACL
		}
	}
	return f
}

// outdatedServers returns the connected servers that do not support a cluster version.
func (p *Peer) outdatedServers(clusterVersion uint8) (ids []wire.ServerID) {
	for id, latest := range p.clusterVersions {
		if p.links[id] != nil && zab.UnsupportedVersionReason(id, latest, clusterVersion) != "" {
			ids = append(ids, id)
		}
	}
	return ids
}
