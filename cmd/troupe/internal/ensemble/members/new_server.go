package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// This file finds out who answers at an address that an operator has typed.

// joinGrace is how long a new server gets to sync as a non-member, before the command changes the membership for it.
const joinGrace = 3 * time.Second

// parse parses a server line. The line may lack the client port if withClientPort can supply it.
func (e *Ensemble) parse(line string) (membership.Server, error) {
	servers, err := membership.ParseServers("server." + strings.TrimPrefix(line, "server."))
	if err != nil {
		return membership.Server{}, err
	}
	s := servers[0]
	if err := e.checkTyped(s); err != nil {
		return s, err
	}
	known := s
	if current, isMember := e.member(s.ID); isMember && current.SharesAddress(s) {
		known = withClientAddressOf(current, s)
	}
	if e.withClientPort(known).ClientPort == 0 {
		return s, errors.New("the client port is missing from the server line: want N=host:quorumPort:electionPort[:observer];clientPort")
	}
	return s, nil
}

// checkNewServer waits until a new server runs, and reports whether it follows this ensemble within joinGrace. It
// returns an error if the server belongs to another ensemble.
func (e *Ensemble) checkNewServer(ctx context.Context, s membership.Server) (follows bool, err error) {
	if _, err := e.awaitNewServer(ctx, s); err != nil {
		return false, err
	}
	s = e.withClientPort(s)
	grace, cancel := context.WithTimeout(ctx, joinGrace)
	defer cancel()
	if _, late := e.awaitState(grace, s, ServerState.serves); late != nil && ctx.Err() == nil {
		return false, nil
	}
	return true, e.awaitFollower(ctx, s)
}

// awaitNewServer waits until a server answers at its client address.
func (e *Ensemble) awaitNewServer(ctx context.Context, s membership.Server) (ServerState, error) {
	state, err := e.awaitState(ctx, e.withClientPort(s), func(st ServerState) bool { return st.Err == nil })
	if err != nil || state.serves() || e.isSelfManaged() {
		return state, err
	}
	// A server with another id would only wait to be added. One that does not answer hlth gets its chance.
	if its, err := e.askMemberHealth(ctx, s); err == nil && its.ReportedBy != s.ID && its.ReportedBy > 0 {
		return state, fmt.Errorf("the server at %s has the id %d, not %d: correct its myid file, or the server line",
			strings.Join(clientAddresses(state.Server), " and "), its.ReportedBy, s.ID)
	}
	return state, nil
}

// awaitState polls a server's state until the callback accepts it.
func (e *Ensemble) awaitState(ctx context.Context, s membership.Server, enough func(ServerState) bool) (ServerState, error) {
	for answered := false; ; {
		state := e.askOne(ctx, s)
		if enough(state) {
			return state, nil
		}
		if errors.Is(state.Err, ErrNoClientPort) {
			return state, fmt.Errorf("server %d: %w", s.ID, state.Err)
		}
		if ctx.Err() == nil { // a question that was cut short says nothing about the server
			answered = state.Err == nil
		}
		switch {
		case ctxtime.Sleep(ctx, pollInterval) == nil:
		case answered || state.Err == nil:
			return state, fmt.Errorf("a server is running at %s, but has not synced with the ensemble's leader as server %d: %s",
				strings.Join(clientAddresses(s), " and "), s.ID, e.whyNotSynced(ctx, s))
		default:
			return state, fmt.Errorf("the new server %d cannot be reached: %w; "+
				"start it first, with a zoo.cfg that lists the current members and the new server", s.ID, state.Err)
		}
	}
}

// whyNotSynced asks a server why it has no leader, even if ctx has ended. It must precede the rollback of the server's
// line, after which the members refuse the server for not being listed.
func (e *Ensemble) whyNotSynced(ctx context.Context, s membership.Server) string {
	const advice = "check the address, and run 'troupe status' on that server for the reason"
	its, err := e.askMemberHealth(context.WithoutCancel(ctx), s)
	if err != nil || its.LeaderID != wire.Nobody || len(its.Problems) == 0 {
		return advice
	}
	return fmt.Sprintf("%s; it reports %.600q", advice, its.Problems[0])
}

// awaitFollower waits until a server follows this ensemble, and returns an error if it follows another, or has another id.
func (e *Ensemble) awaitFollower(ctx context.Context, s membership.Server) error {
	if _, err := e.awaitState(ctx, s, ServerState.serves); err != nil {
		return err
	}
	return e.verifyFollower(ctx, s)
}

// verifyFollower returns an error unless a server follows this ensemble with the given id.
func (e *Ensemble) verifyFollower(ctx context.Context, s membership.Server) error {
	addresses := clientAddresses(s)
	where := strings.Join(addresses, " and ")
	there, err := e.dialFollower(ctx, addresses)
	if errors.Is(err, errOtherEnsemble) {
		return fmt.Errorf("the server at %s is standalone or belongs to another ensemble: check the address. "+
			"The new server %d needs an empty dataDir, and this ensemble's server.N lines in its zoo.cfg", where, s.ID)
	}
	if err != nil {
		return err
	}
	defer closeQuietly(ctx, there)
	if id := e.serverIDAt(ctx, addresses); id != s.ID && id != wire.Nobody {
		return fmt.Errorf("the client address %s belongs to server %d, not to server %d: correct the host or client port in the server line",
			where, id, s.ID)
	}
	if err := authenticate(ctx, there, e.auth); err != nil {
		return err
	}
	return there.Sync(ctx, "/")
}

// runsAt reports whether a member's own process answers at its client address. After a mistyped address, the server
// that answers may be another member, or belong to another ensemble.
func (e *Ensemble) runsAt(ctx context.Context, s membership.Server) bool {
	s = e.withClientPort(s)
	state := e.askOne(ctx, s)
	switch {
	case state.Err != nil:
		return false
	case state.serves():
		return e.leaderState(ctx, s.ID) != health.Down && e.verifyFollower(ctx, s) == nil
	}
	its, err := e.askMemberHealth(ctx, s)
	return err == nil && its.ReportedBy == s.ID && slices.ContainsFunc(its.Members, func(m health.Member) bool {
		peer, isMember := e.member(m.ID)
		mayBeSame := m.Host == health.Hidden || slices.Contains(clientAddresses(e.withClientPort(peer)), m.ClientAddress)
		return isMember && m.ID != s.ID && mayBeSame
	})
}

// askMemberHealth returns the ensemble's health as the server at a member's client address sees it.
func (e *Ensemble) askMemberHealth(ctx context.Context, s membership.Server) (health.Report, error) {
	if s = e.withClientPort(s); s.ClientPort == 0 {
		return health.Report{}, ErrNoClientPort
	}
	return remote.FetchHealth(ctx, e.options.TLS, clientAddresses(s))
}
