package target

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/actors/admin/adminapi"
	"troupe/cluster/health"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
)

// AskTimeout limits running one admin command on all members.
const AskTimeout = 10 * time.Second

// MemberAdmin is the admin API of one member, or the reason why it is out of reach.
type MemberAdmin struct {
	health.Member
	IsTarget bool
	Admin    *remote.AdminClient
	Err      error
}

// MemberAdmins returns the admin API of every member of the target's ensemble. The target relays requests to the others over
// the quorum port. If it cannot, because it is down, the member's own admin
// port is used. The caller closes the clients.
func (t *Target) MemberAdmins(ctx context.Context) ([]MemberAdmin, error) {
	self, r, err := t.Health(ctx)
	if err != nil {
		return nil, err
	}
	return t.AdminsOf(ctx, self, r), nil
}

// AdminsOf is MemberAdmins for the members of a health report. self is the id of the selected server.
func (t *Target) AdminsOf(ctx context.Context, self wire.ServerID, r health.Report) []MemberAdmin {
	entry, mayBeOther, entryErr := t.entryAdmin(ctx)
	all := make([]MemberAdmin, len(r.Members))
	var probing sync.WaitGroup
	for i, m := range r.Members {
		all[i] = MemberAdmin{Member: m, IsTarget: m.ID == self || r.Standalone, Admin: entry, Err: entryErr}
		if !r.Standalone && (m.ID != self || mayBeOther) {
			probing.Go(func() { all[i].Admin, all[i].Err = t.reachMember(ctx, entry, m) })
		}
	}
	probing.Wait()
	return all
}

// reachMember returns a client of a member's admin API. entry is the target's, or nil.
func (t *Target) reachMember(ctx context.Context, entry *remote.AdminClient, m health.Member) (*remote.AdminClient, error) {
	var relayErr error
	if entry != nil {
		ctx, cancel := context.WithTimeout(ctx, 2*remote.HealthTimeout)
		defer cancel()
		relayed := entry.Member(m.ID)
		_, _, relayErr = relayed.GetUnauthenticated(ctx, relayed.CommandPath("log_level"))
		if relayErr == nil {
			return relayed, nil
		}
	}
	direct, err := t.adminOf(m)
	if err != nil {
		return nil, cmp.Or(relayErr, err)
	}
	return direct, nil
}

// AskMembers runs an admin command on members concurrently, and closes their clients. It fails only if none answers.
func AskMembers[T any](ctx context.Context, members []MemberAdmin, method, command string) (answers []T, servers []adminapi.MemberResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, AskTimeout)
	defer cancel()
	answers, servers = make([]T, len(members)), make([]adminapi.MemberResult, len(members))
	var all sync.WaitGroup
	for i := range members {
		if m := &members[i]; m.Err == nil {
			all.Go(func() {
				defer m.Admin.Close()
				m.Err = m.Admin.Command(ctx, method, command, &answers[i])
			})
		}
	}
	all.Wait()
	for i, m := range members {
		servers[i].ID = m.ID
		if m.Err == nil {
			continue
		}
		servers[i].Error = m.Err.Error()
		if err == nil || explainsMore(m, err) {
			err = m.Err
		}
	}
	if slices.ContainsFunc(servers, func(s adminapi.MemberResult) bool { return s.Error == "" }) {
		err = nil
	}
	return answers, servers, err
}

// explainsMore reports whether a member's error is more useful than another's. A refusal says more than that a server is down.
func explainsMore(m MemberAdmin, other error) bool {
	isDown := func(err error) bool {
		return output.CodeOf(err) == output.Unreachable || output.CodeOf(err) == output.NotRunning
	}
	if isDown(m.Err) != isDown(other) {
		return isDown(other)
	}
	return m.IsTarget
}

// MissingServers returns a line for each server that has not answered.
func MissingServers(all []adminapi.MemberResult) (lines []string) {
	for _, s := range all {
		if s.Error != "" {
			lines = append(lines, fmt.Sprintf("server %d is not included: %s\n", s.ID, output.QuoteIfUnprintable(s.Error)))
		}
	}
	return lines
}
