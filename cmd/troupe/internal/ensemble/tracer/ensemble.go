package tracer

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/wire"
)

const (
	// refreshInterval is how often a trace looks for members that have joined or left.
	refreshInterval = 3 * time.Second
	// requestTimeout leaves time to try two more entries before a server ends a trace that is not read.
	requestTimeout = 3 * time.Second
)

// entry has one of its two fields.
type entry struct {
	admin *remote.AdminClient
	local *target.Target // its socket is dialed for each request, because its key changes when the server restarts
}

// use runs a request. Its error has the code Unreachable if another entry may do better.
func (e entry) use(ctx context.Context, request func(context.Context, *remote.AdminClient) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if e.local != nil {
		if e.admin, err = e.local.OwnAdmin(ctx); err != nil {
			return output.WithCode(output.Unreachable, err)
		}
		defer e.admin.Close()
	}
	err = request(ctx, e.admin)
	if errors.Is(err, context.DeadlineExceeded) {
		return output.Errorf(output.Unreachable, "no answer within %v", requestTimeout)
	}
	if failed, is := errors.AsType[*url.Error](err); is { // the URL has the trace's id, which tells a user nothing
		return output.Errorf(output.Unreachable, "%w: %w", remote.ErrNoAnswer, failed.Err)
	}
	return err
}

// ensemble is the members, and the ways to reach them.
type ensemble struct {
	report   health.Report
	entries  []entry       // the first is the selected server
	selected wire.ServerID // its id, once it has answered a refresh
	// searched has the members that were tried as entries. The trace begins without waiting for that search.
	searched []wire.ServerID
}

func findEnsemble(ctx context.Context, t *target.Target) (e ensemble, err error) {
	if _, e.report, err = t.Health(ctx); err != nil {
		return e, err
	}
	if t.LocalConfig() != nil {
		e.entries = []entry{{local: t}}
	}
	admin, err := t.Admin(ctx) // of another member, if the selected server is down
	e.entries = append(e.entries, entry{admin: admin})
	e.selected = wire.Nobody
	return e, err
}

// refresh returns the ensemble as it is now. What no server tells stays as it was.
func (e ensemble) refresh(ctx context.Context, t *target.Target, anyUnheard bool) ensemble {
	for i, entry := range e.entries {
		var r health.Report
		if entry.use(ctx, func(ctx context.Context, admin *remote.AdminClient) (err error) {
			r, err = admin.Health(ctx)
			return err
		}) != nil {
			continue
		}
		if i == 0 {
			e.selected = r.ReportedBy
		}
		if r.LeaderID != wire.Nobody && len(r.Members) > 0 {
			e.report = r
			break
		}
	}
	var running []wire.ServerID
	for _, m := range e.report.Members {
		if m.State != health.Down {
			running = append(running, m.ID)
		}
	}
	if e.report.Standalone || !anyUnheard && slices.Equal(running, e.searched) {
		return e
	}
	others := slices.DeleteFunc(slices.Clone(e.report.Members), func(m health.Member) bool { return m.ID == e.selected })
	e.entries = []entry{e.entries[0]}
	for _, admin := range t.DirectAdmins(ctx, others) {
		e.entries = append(e.entries, entry{admin: admin})
	}
	e.searched = running
	return e
}

// closeEntries closes only idle connections, so it does not disturb a poll.
func (e ensemble) closeEntries() {
	for _, entry := range e.entries {
		if entry.admin != nil {
			entry.admin.Close()
		}
	}
}
