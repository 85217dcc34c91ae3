package ensemblecmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
	"troupe/wire/ctxtime"
	"troupe/wire/peermsg"
)

// requestRemoval repeats a request to remove a member until the ensemble has applied it. id is wire.Nobody for the
// server that is asked. The error says whether the membership has changed.
func requestRemoval(ctx context.Context, admin *remote.AdminClient, request peermsg.MembershipRequest, id wire.ServerID) error {
	err := requestMembership(ctx, admin, request)
	if code := output.CodeOf(err); code != output.Timeout && code != output.Unreachable {
		return err
	}
	unknown := fmt.Errorf("%w; the removal may have been applied: run the command again", err)
	if !errors.Is(err, errNotYet) {
		return unknown
	}
	// The leader may carry out the last request until that expires.
	const settle = membership.RequestTTL + time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settle+remote.HealthTimeout)
	defer cancel()
	for began := time.Now(); ; {
		expired := time.Since(began) > settle
		report, failed := admin.Health(ctx)
		if failed != nil {
			return unknown
		}
		if id == wire.Nobody {
			id = report.ReportedBy
		}
		if _, isMember := report.Member(id); !isMember {
			if requestMembership(ctx, admin, request) != nil {
				return fmt.Errorf("%w; server %d has been removed, but may still be needed: run the command again before you stop it", err, id)
			}
			return nil
		}
		if expired && report.LeaderID != wire.Nobody {
			return fmt.Errorf("%w; server %d is still a member, and the request has lapsed", err, id)
		}
		if expired || ctxtime.Sleep(ctx, target.PollInterval) != nil {
			return unknown
		}
	}
}
