package server

import (
	"context"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/migration/retire"
	"troupe/wire"
)

// watchZooKeeper keeps warnings in the status and the health while a replaced ZooKeeper still answers, could start again, or
// has a package that controls this server's files.
func watchZooKeeper(ctx context.Context, cfg *config.Config, info *monitor.ServerInfo) {
	hasOwnLeader := func() bool { return info.HasQuorum() && info.Health().LeaderID != wire.Nobody }
	go retire.WatchLeftovers(ctx, cfg, hasOwnLeader, &info.State.Leftovers)
	go retire.WatchOldServers(ctx, cfg, hasOwnLeader, func(warning health.Reason) { info.State.Warnings.Set(state.MigrationKey, warning) })
}
