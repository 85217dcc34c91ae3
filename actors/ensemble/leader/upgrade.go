package leader

import (
	"fmt"
	"time"

	"troupe/actors/ensemble/role"
	"troupe/wire"
	"troupe/wire/schema"
)

// upgradeLogDelay is how long the same servers may block a cluster version upgrade before the leader logs their ids. It is
// long enough for a server to restart.
const upgradeLogDelay = 15 * time.Second

// upgradeBlockers records which servers keep the cluster version from being raised.
type upgradeBlockers struct {
	servers    string // ids of the servers that the upgrade waits for
	since      time.Duration
	logged     bool
	holdLogged bool // the wait for an operator to finalize the upgrade has been logged
}

// announcedVersions returns the highest cluster version of each member that has announced one.
func (o *Options) announcedVersions() map[wire.ServerID]uint8 {
	if o.PeerClusterVersion == nil {
		return nil
	}
	all := make(map[wire.ServerID]uint8)
	for _, id := range o.Position.LatestConfig().AllServers() {
		if v := o.PeerClusterVersion(id); v != 0 {
			all[id] = v
		}
	}
	return all
}

// watchUpgrade logs once which servers keep the cluster version from being raised.
func (l *Leader) watchUpgrade() {
	u := &l.upgrade
	clusterVersion, earlier, absent := l.zab.ProposalClusterVersion()
	if len(earlier)+len(absent) == 0 {
		held := clusterVersion < schema.MaxClusterVersion && l.zab.ClusterVersionPinned()
		if held && !u.holdLogged {
			l.o.Logger.Info().Str("code", "cluster_version_held").Uint8("evaluation_version", clusterVersion).Uint8("later", schema.MaxClusterVersion).
				Msg("the upgrade is not finalized, because upgrade.autoFinalize=false: " +
					"you can roll back to a release with a lower cluster version until you run 'troupe ensemble finalize'")
		}
		*u = upgradeBlockers{holdLogged: held}
		return
	}
	if servers := fmt.Sprint(earlier, absent); servers != u.servers {
		*u = upgradeBlockers{servers: servers, since: l.now()}
	}
	if u.logged || l.now()-u.since < upgradeLogDelay {
		return
	}
	u.logged = true
	l.o.Logger.Info().Str("code", "upgrade_waiting").Ints64("earlier_version", role.ServerIDsForLog(earlier)).Ints64("absent", role.ServerIDsForLog(absent)).
		Uint8("evaluation_version", clusterVersion).Uint8("later", schema.MaxClusterVersion).
		Msg("the latest cluster version is not active yet: it needs every member to run this release, and to serve")
}
