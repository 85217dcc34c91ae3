package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/cluster/health"
	"troupe/cmd/troupe/output"
	"troupe/cmd/troupe/remote"
	"troupe/wire"
)

// askTimeout limits running one admin command on all members.
const askTimeout = 10 * time.Second

// memberAdmin is the admin API of one member, or the reason why it is out of reach.
type memberAdmin struct {
	health.Member
	isTarget bool
	admin    *remote.AdminClient
	err      error
}

// memberAdmins returns the admin API of every member of the target's ensemble. The target relays requests to the others over
// the quorum port. If it cannot, because it is down or either server runs an earlier release, the member's own admin
// port is used. The caller closes the clients.
func (t *target) memberAdmins(ctx context.Context) ([]memberAdmin, error) {
	self, r, err := t.health(ctx)
	if err != nil {
		return nil, err
	}
	entry, entryErr := t.admin(ctx)
	all := make([]memberAdmin, len(r.Members))
	var probing sync.WaitGroup
	for i, m := range r.Members {
		all[i] = memberAdmin{Member: m, isTarget: m.ID == self || r.Standalone, admin: entry, err: entryErr}
		if !r.Standalone && (m.ID != self || t.server != "") { // with --server, the entry may be another member than self
			probing.Go(func() { all[i].admin, all[i].err = t.reachMember(ctx, entry, m) })
		}
	}
	probing.Wait()
	return all, nil
}

// reachMember returns a client of a member's admin API. entry is the target's, or nil.
func (t *target) reachMember(ctx context.Context, entry *remote.AdminClient, m health.Member) (*remote.AdminClient, error) {
	var relayErr error
	if entry != nil {
		ctx, cancel := context.WithTimeout(ctx, 2*probeTimeout)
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

// serverAnswer says whether a member has answered.
type serverAnswer struct {
	ID    wire.ServerID `json:"id"`
	Error string        `json:"error,omitempty"`
}

// askMembers runs an admin command on members concurrently, and closes their clients. It fails only if none answers.
func askMembers[T any](ctx context.Context, members []memberAdmin, method, command string) (answers []T, servers []serverAnswer, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answers, servers = make([]T, len(members)), make([]serverAnswer, len(members))
	var all sync.WaitGroup
	for i := range members {
		if m := &members[i]; m.err == nil {
			all.Go(func() {
				defer m.admin.Close()
				m.err = m.admin.Command(ctx, method, command, &answers[i])
			})
		}
	}
	all.Wait()
	for i, m := range members {
		servers[i].ID = m.ID
		if m.err == nil {
			continue
		}
		servers[i].Error = m.err.Error()
		if err == nil || m.isTarget {
			err = m.err
		}
	}
	if slices.ContainsFunc(servers, func(s serverAnswer) bool { return s.Error == "" }) {
		err = nil
	}
	return answers, servers, err
}

// missingServers returns a line for each server that has not answered.
func missingServers(all []serverAnswer) (lines []string) {
	for _, s := range all {
		if s.Error != "" {
			lines = append(lines, fmt.Sprintf("server %d is not included: %s\n", s.ID, output.QuoteIfUnprintable(s.Error)))
		}
	}
	return lines
}
