package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/actors/config/serverlist"
	"troupe/wire"
	"troupe/wire/client"
)

// Add adds a server, given as N=host:port:port[:role];clientPort. It first waits until the server follows the
// ensemble, so that the server can vote at once.
func (e *Ensemble) Add(ctx context.Context, line string) (serverlist.Server, error) {
	s, err := parse(line)
	if err != nil {
		return s, err
	}
	if slices.ContainsFunc(e.list.Servers, func(o serverlist.Server) bool { return o.ID == s.ID }) {
		return s, fmt.Errorf("server %d is already a member: to change its address or disk, use 'troupe ensemble replace'", s.ID)
	}
	if _, listed := e.list.Groups.Of[s.ID]; e.list.Groups.IsHierarchical() && !listed && s.Role == serverlist.Participant {
		return s, fmt.Errorf("the ensemble uses hierarchical quorum groups, and server %d is not in any group: give the complete membership, including the groups, with 'reconfig -members' in 'troupe cli'", s.ID)
	}
	if err := e.awaitFollower(ctx, s); err != nil {
		return s, err
	}
	next := serverlist.Membership{Servers: append(slices.Clone(e.list.Servers), s), Groups: e.list.Groups}
	if err := e.checkQuorum(ctx, next, wire.Nobody); err != nil {
		return s, err
	}
	return s, e.reconfig(ctx, next, &wire.Reconfig{Joining: strings.TrimSpace(serverlist.FormatServers([]serverlist.Server{s}))})
}

// Remove removes servers.
func (e *Ensemble) Remove(ctx context.Context, ids []wire.ServerID) error {
	rest, leaving := slices.Clone(e.list.Servers), ""
	for _, id := range ids {
		before := len(rest)
		if rest = slices.DeleteFunc(rest, func(s serverlist.Server) bool { return s.ID == id }); len(rest) == before {
			return fmt.Errorf("server %d is not a member of the ensemble", id)
		}
		leaving += fmt.Sprintf("%d,", id)
	}
	next := serverlist.Membership{Servers: rest, Groups: e.list.Groups.Without(ids)}
	if err := e.checkQuorum(ctx, next, wire.Nobody); err != nil {
		return err
	}
	return e.reconfig(ctx, next, &wire.Reconfig{Leaving: leaving[:len(leaving)-1]})
}

// Replace replaces a failed server by a new one with the same id, and returns when the new server serves clients. The
// argument is a server line as for Add, or only the id if the address stays the same.
func (e *Ensemble) Replace(ctx context.Context, line string) error {
	s, err := parse(line)
	i := slices.IndexFunc(e.list.Servers, func(o serverlist.Server) bool { return fmt.Sprint(o.ID) == line || err == nil && o.ID == s.ID })
	if i < 0 {
		return errors.Join(fmt.Errorf("no member matches %q: see 'troupe ensemble members' for the server ids", line), err)
	}
	old := e.list.Servers[i]
	if err != nil { // the argument is only a server id, so keep the old address
		s = old
	}
	there := e.withClientPort(old)
	if err := e.checkQuorum(ctx, e.list, s.ID); err != nil {
		return err
	}
	if !s.Equal(old) {
		moves := !slices.Equal(clientAddresses(s), clientAddresses(there))
		if st := e.askOne(ctx, there); st.Err == nil && (moves || st.serves()) {
			return fmt.Errorf("the old server %d still runs at %s: stop it before you replace it", s.ID, strings.Join(clientAddresses(there), " and "))
		}
		if err := e.checkReplacement(ctx, s); err != nil {
			return err
		}
		next := serverlist.Membership{Servers: slices.Clone(e.list.Servers), Groups: e.list.Groups}
		next.Servers[i] = s
		if err := e.reconfig(ctx, next, &wire.Reconfig{Joining: strings.TrimSpace(serverlist.FormatServers([]serverlist.Server{s}))}); err != nil {
			return err
		}
	}
	return e.awaitFollower(ctx, e.withClientPort(s))
}

func parse(line string) (serverlist.Server, error) {
	servers, err := serverlist.ParseServers("server." + strings.TrimPrefix(line, "server."))
	if err != nil {
		return serverlist.Server{}, err
	}
	if servers[0].ClientPort == 0 {
		return servers[0], errors.New("the client port is missing from the server line: want N=host:quorumPort:electionPort[:observer];clientPort")
	}
	return servers[0], nil
}

// checkReplacement waits until a new server runs, and returns an error if it belongs to another ensemble. The new
// server may be unable to follow before the membership has its address.
func (e *Ensemble) checkReplacement(ctx context.Context, s serverlist.Server) error {
	state, err := e.awaitState(ctx, s, func(st ServerState) bool { return st.Err == nil })
	if err != nil || !state.serves() {
		return err
	}
	return e.awaitFollower(ctx, s)
}

// awaitState polls a server's state until the callback accepts it.
func (e *Ensemble) awaitState(ctx context.Context, s serverlist.Server, enough func(ServerState) bool) (ServerState, error) {
	for {
		state := e.askOne(ctx, s)
		if enough(state) {
			return state, nil
		}
		if errors.Is(state.Err, ErrNoClientPort) {
			return state, fmt.Errorf("server %d: %w", s.ID, state.Err)
		}
		select {
		case <-time.After(200 * time.Millisecond):
		case <-ctx.Done():
			if state.Err != nil {
				return state, fmt.Errorf("the new server %d cannot be reached: %w; start it first, with a zoo.cfg that lists the current members and the new server", s.ID, state.Err)
			}
			return state, fmt.Errorf("server %d is running at %s, but has not synced with the ensemble's leader yet: run 'troupe status' on that server for the reason", s.ID, strings.Join(clientAddresses(s), " and "))
		}
	}
}

// awaitFollower waits until a server follows this ensemble. To check that, it moves the client's session to that server:
// another ensemble would not know the session.
func (e *Ensemble) awaitFollower(ctx context.Context, s serverlist.Server) error {
	if _, err := e.awaitState(ctx, s, ServerState.serves); err != nil {
		return err
	}
	o := e.options
	o.Servers, o.Session, o.Password = clientAddresses(s), e.conn.SessionID(), e.conn.Password()
	there, err := client.Dial(ctx, o)
	if errors.Is(err, client.ErrSessionExpired) {
		return fmt.Errorf("server %d is standalone or belongs to another ensemble: stop it, move its data away and start it with this ensemble's server.N lines in its zoo.cfg", s.ID)
	}
	if err != nil {
		return err
	}
	if id := e.serverIDAt(ctx, o.Servers); id != s.ID && id != wire.Nobody {
		err = fmt.Errorf("the client address %s belongs to server %d, not to server %d: correct the host or client port in the server line", strings.Join(o.Servers, " and "), id, s.ID)
		return errors.Join(err, there.Close(ctx))
	}
	err = authenticate(ctx, there, e.auth)
	if err == nil {
		err = there.Sync(ctx, "/")
	}
	if err != nil {
		return errors.Join(err, there.Close(ctx))
	}
	e.conn.Abandon()
	e.conn = there
	return nil
}

// reconfig sends a reconfig request for the membership version that was last read. With hierarchical quorum groups it
// sends the complete new membership, because the leader then rejects incremental changes.
func (e *Ensemble) reconfig(ctx context.Context, next serverlist.Membership, q *wire.Reconfig) error {
	if next.Groups.IsHierarchical() {
		q = &wire.Reconfig{NewMembers: strings.TrimSpace(next.String())}
	}
	q.ConfigID = e.version
	_, _, err := e.conn.Reconfig(ctx, q)
	var code wire.ErrorCode
	if !errors.As(err, &code) {
		return err
	}
	if _, why := serverlist.Reconfigure(e.list.String(), q, serverlist.Rules{StandaloneEnabled: true}); code == wire.BadArguments && why != nil {
		return fmt.Errorf("%w: %w", err, why) // the leader's reply has only the error code, so the local check supplies the reason
	}
	return fmt.Errorf("%w: %s", err, advice[code])
}

// advice explains the error codes of a reconfig.
var advice = map[wire.ErrorCode]string{
	wire.ReconfigDisabled:   "set reconfigEnabled=true on all servers; all of them must run this version of Troupe",
	wire.NoAuth:             "this needs write permission on /zookeeper/config: authenticate as the super user, with --auth-file or --auth digest:super",
	wire.BadVersion:         "the membership was changed concurrently: see 'troupe ensemble members', and try again",
	wire.NewConfigNoQuorum:  "a majority of the new voters must be running",
	wire.ReconfigInProgress: "another membership change is in progress",
	wire.BadArguments:       "the leader rejected the new membership; see its log for the reason",
}
