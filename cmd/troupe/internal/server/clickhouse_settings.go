package server

import (
	"context"
	"slices"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors"
	"troupe/actors/admin/monitor"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
)

// restrictUmask adds the umask from a ClickHouse Keeper configuration to the process's umask.
func restrictUmask(bits int) {
	if bits != 0 {
		syscall.Umask(bits | syscall.Umask(0o777))
	}
}

const (
	leadershipCheckInterval = time.Second
	// transferBackoff is the pause between leadership transfers. It limits the elections if a transfer fails, or if the
	// servers' configurations disagree about priorities.
	transferBackoff = 10 * time.Second
)

// avoidLeadership implements priority 0 of a Keeper configuration: whenever this server leads, it transfers leadership
// to a healthy voter with another priority. It still takes part in elections, because it may be the only server with
// the latest writes.
func avoidLeadership(ctx context.Context, f *monitor.ServerInfo, s *actors.Server, events *event.Bus, log zerolog.Logger) {
	never := f.Config.Keeper.PriorityZeroServers
	if !slices.Contains(never, f.Config.MyID) {
		return
	}
	for wait := leadershipCheckInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = leadershipCheckInterval
		if f.Mode() != state.RoleLeader {
			continue
		}
		r := f.Health()
		for _, m := range r.Members {
			if _, err := r.LeadershipTransferTarget(m.ID); err == nil && !slices.Contains(never, m.ID) {
				event.TransferByPriority.Emit(events, log).Int64("to", int64(m.ID)).
					Msg("transferring leadership, because this server has priority 0 in its ClickHouse Keeper configuration")
				s.HandOverTo(m.ID)
				wait = transferBackoff
				break
			}
		}
	}
}
