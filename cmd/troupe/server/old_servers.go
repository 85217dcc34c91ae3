package server

import (
	"context"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cmd/troupe/retire"
	"troupe/wire"
)

// warnOfOldServers keeps a warning in the status and the health while ZooKeeper still answers after the cutover.
func warnOfOldServers(ctx context.Context, cfg *config.Config, info *monitor.ServerInfo) {
	hasOwnLeader := func() bool { return info.HasQuorum() && info.Health(nil).LeaderID != wire.Nobody }
	retire.WatchOldServers(ctx, cfg, hasOwnLeader, func(warning health.Reason) { info.State.Warnings.Set(state.MigrationKey, warning) })
}
