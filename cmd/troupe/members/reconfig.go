package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/config/serverlist"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	// joinGrace is how long a new server gets to sync as a non-member, or to join a self-managed ensemble, before the
	// command changes the membership for it.
	joinGrace = 3 * time.Second
	// undoTimeout limits the removal of a server whose addition has failed.
	undoTimeout = 10 * time.Second
)

// ErrNotOwner means that Ensemble.ReconfigAsOwner has not requested the change.
var ErrNotOwner = errors.New("the local admin socket does not accept the membership change")

// Add adds a server, given as N=host:port:port[:role][;clientPort]. It first waits until the server follows the
// ensemble, so that the server can vote at once.
func (e *Ensemble) Add(ctx context.Context, line string) (serverlist.Server, error) {
	s, err := e.parse(line)
	if err != nil {
		return s, err
	}
	if _, isMember := e.member(s.ID); isMember {
		return s, fmt.Errorf("server %d is already a member: to change its address, role or disk, use 'troupe ensemble replace'", s.ID)
	}
	if _, listed := e.membership.Groups.Of[s.ID]; e.membership.Groups.IsHierarchical() && !listed && s.Role == serverlist.Participant {
		return s, fmt.Errorf("the ensemble uses hierarchical quorum groups, and server %d is not in any group: "+
			"give the complete membership, including the groups, with 'reconfig -members' in 'troupe cli'", s.ID)
	}
	follows, err := e.checkNewServer(ctx, s)
	switch {
	case err != nil:
		return s, err
	case follows:
		return s, e.addOrUpdate(ctx, s)
	}
	return s, e.addAsObserverFirst(ctx, s)
}

// addAsObserverFirst adds a server that does not follow yet: without reconfigEnabled=true, only members may sync. As an
// observer it cannot cost the quorum. If it does not catch up, it is removed again.
func (e *Ensemble) addAsObserverFirst(ctx context.Context, s serverlist.Server) error {
	observer := s
	observer.Role = serverlist.Observer
	if err := e.addOrUpdate(ctx, observer); err != nil {
		return err
	}
	err := e.awaitFollower(ctx, e.withClientPort(s))
	if err == nil && s.Role == serverlist.Participant {
		return e.addOrUpdate(ctx, s)
	}
	if err != nil {
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
		defer cancel()
		if failed := e.Remove(undo, []wire.ServerID{s.ID}); failed != nil {
			return fmt.Errorf("%w; server %d stays in the membership as an observer: %w", err, s.ID, failed)
		}
	}
	return err
}

// addOrUpdate adds a server to the membership or changes its line, and removes the given other servers in the same step.
func (e *Ensemble) addOrUpdate(ctx context.Context, s serverlist.Server, leaving ...wire.ServerID) error {
	others := slices.DeleteFunc(slices.Clone(e.membership.Servers), func(o serverlist.Server) bool { return o.ID == s.ID || slices.Contains(leaving, o.ID) })
	next := serverlist.Membership{Servers: append(others, s), Groups: e.membership.Groups.Without(leaving)}
	if err := e.checkQuorum(ctx, next, wire.Nobody); err != nil {
		return err
	}
	if s.ClientPort == 0 { // as in ZooKeeper, an incremental request needs a plaintext client port
		return e.reconfig(ctx, next, &wire.Reconfig{NewMembers: strings.TrimSpace(next.String())})
	}
	return e.reconfig(ctx, next, &wire.Reconfig{Joining: strings.TrimSpace(serverlist.FormatServers([]serverlist.Server{s})), Leaving: joinIDs(leaving)})
}

func joinIDs(ids []wire.ServerID) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}

func (e *Ensemble) member(id wire.ServerID) (s serverlist.Server, isMember bool) {
	i := slices.IndexFunc(e.membership.Servers, func(o serverlist.Server) bool { return o.ID == id })
	if i < 0 {
		return s, false
	}
	return e.membership.Servers[i], true
}

// Remove removes servers.
func (e *Ensemble) Remove(ctx context.Context, ids []wire.ServerID) error {
	rest := slices.Clone(e.membership.Servers)
	for _, id := range ids {
		before := len(rest)
		rest = slices.DeleteFunc(rest, func(s serverlist.Server) bool { return s.ID == id })
		if len(rest) == before {
			return fmt.Errorf("server %d is not a member of the ensemble", id)
		}
	}
	next := serverlist.Membership{Servers: rest, Groups: e.membership.Groups.Without(ids)}
	if err := e.checkQuorum(ctx, next, wire.Nobody); err != nil {
		return err
	}
	return e.reconfig(ctx, next, &wire.Reconfig{Leaving: joinIDs(ids)})
}

// Replacement is the outcome of Replace. The ids differ in a self-managed ensemble, which assigns each disk a new one.
type Replacement struct{ Old, New serverlist.Server }

// Replace replaces a failed server by a new one, and returns when the new server serves clients. The argument is a
// server line as for Add, or only the id if the address stays the same.
func (e *Ensemble) Replace(ctx context.Context, line string) (r Replacement, err error) {
	id, notID := strconv.ParseInt(line, 10, 64)
	if notID != nil {
		r.New, err = e.parse(line)
		if err != nil {
			return r, err
		}
		id = int64(r.New.ID)
	}
	var isMember bool
	r.Old, isMember = e.member(wire.ServerID(id))
	if !isMember {
		return r, fmt.Errorf("no member matches %q: see 'troupe ensemble members' for the server ids", line)
	}
	if notID == nil {
		r.New = r.Old
	}
	if err := e.checkQuorum(ctx, e.membership, r.Old.ID); err != nil {
		return r, err
	}
	if !r.New.Equal(r.Old) {
		if err := e.changeLine(ctx, r.Old, r.New); err != nil {
			return r, err
		}
	}
	if _, err := e.awaitState(ctx, e.withClientPort(r.New), ServerState.serves); err != nil {
		return r, err
	}
	successor, joined, err := e.successorOf(ctx, r.New)
	if err != nil {
		return r, err
	}
	if !joined {
		return r, e.awaitFollower(ctx, e.withClientPort(r.New))
	}
	r.New = successor
	if r.Old.Role == serverlist.Participant {
		r.New.Role = serverlist.Participant
	}
	if _, remains := e.member(r.Old.ID); !remains && r.New.Role == successor.Role {
		return r, nil
	}
	return r, e.addOrUpdate(ctx, r.New, r.Old.ID)
}

// changeLine puts a new server's line in the place of the old one's, unless the new server joins by itself.
func (e *Ensemble) changeLine(ctx context.Context, old, s serverlist.Server) error {
	there := e.withClientPort(old)
	moves := !slices.Equal(clientAddresses(e.withClientPort(s)), clientAddresses(there))
	if st := e.askOne(ctx, there); st.Err == nil && (moves || st.serves()) {
		return fmt.Errorf("the old server %d still runs at %s: stop it before you replace it", s.ID, strings.Join(clientAddresses(there), " and "))
	}
	if _, taken := e.otherMemberAt(s); taken && !e.isSelfManaged() {
		return fmt.Errorf("another member has the address %s: give the new server's address", s.QuorumAddress())
	}
	delete(e.clientAddresses, s.ID) // that was the old server's address
	state, err := e.awaitState(ctx, e.withClientPort(s), func(st ServerState) bool { return st.Err == nil })
	if err != nil {
		return err
	}
	if _, joined, err := e.successorOf(ctx, s); joined || err != nil {
		return err
	}
	if state.serves() { // it may belong to another ensemble
		if err := e.awaitFollower(ctx, e.withClientPort(s)); err != nil {
			return err
		}
	}
	return e.addOrUpdate(ctx, s)
}

// isSelfManaged reports whether an autopilot has written the membership.
func (e *Ensemble) isSelfManaged() bool { return e.membership.LastID != 0 }

// successorOf reads the membership again, and returns the member that has joined a self-managed ensemble at a server's
// address, under another id.
func (e *Ensemble) successorOf(ctx context.Context, s serverlist.Server) (successor serverlist.Server, joined bool, err error) {
	if err := e.refresh(ctx); err != nil {
		return successor, false, err
	}
	successor, joined = e.otherMemberAt(s)
	return successor, joined && e.isSelfManaged() && successor.ID > s.ID, nil
}

func (e *Ensemble) otherMemberAt(s serverlist.Server) (other serverlist.Server, found bool) {
	i := slices.IndexFunc(e.membership.Servers, func(o serverlist.Server) bool { return o.ID != s.ID && o.QuorumAddress() == s.QuorumAddress() })
	if i < 0 {
		return other, false
	}
	return e.membership.Servers[i], true
}

// refresh reads the membership, including every change that the leader has committed.
func (e *Ensemble) refresh(ctx context.Context) error {
	if err := e.conn.Sync(ctx, "/"); err != nil {
		return err
	}
	return e.read(ctx)
}

// parse parses a server line. The line may lack the client port if withClientPort can supply it.
func (e *Ensemble) parse(line string) (serverlist.Server, error) {
	servers, err := serverlist.ParseServers("server." + strings.TrimPrefix(line, "server."))
	if err != nil {
		return serverlist.Server{}, err
	}
	if e.withClientPort(servers[0]).ClientPort == 0 {
		return servers[0], errors.New("the client port is missing from the server line: want N=host:quorumPort:electionPort[:observer];clientPort")
	}
	return servers[0], nil
}

// checkNewServer waits until a new server runs, and reports whether it follows this ensemble within joinGrace. It
// returns an error if the server belongs to another ensemble.
func (e *Ensemble) checkNewServer(ctx context.Context, s serverlist.Server) (follows bool, err error) {
	s = e.withClientPort(s)
	if _, err := e.awaitState(ctx, s, func(st ServerState) bool { return st.Err == nil }); err != nil {
		return false, err
	}
	grace, cancel := context.WithTimeout(ctx, joinGrace)
	defer cancel()
	if _, late := e.awaitState(grace, s, ServerState.serves); late != nil && ctx.Err() == nil {
		return false, nil
	}
	return true, e.awaitFollower(ctx, s)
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
				return state, fmt.Errorf("the new server %d cannot be reached: %w; "+
					"start it first, with a zoo.cfg that lists the current members and the new server", s.ID, state.Err)
			}
			return state, fmt.Errorf("server %d is running at %s, but has not synced with the ensemble's leader yet: "+
				"run 'troupe status' on that server for the reason", s.ID, strings.Join(clientAddresses(s), " and "))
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
		return fmt.Errorf("server %d is standalone or belongs to another ensemble: "+
			"stop it, move its data away and start it with this ensemble's server.N lines in its zoo.cfg", s.ID)
	}
	if err != nil {
		return err
	}
	if id := e.serverIDAt(ctx, o.Servers); id != s.ID && id != wire.Nobody {
		err = fmt.Errorf("the client address %s belongs to server %d, not to server %d: correct the host or client port in the server line",
			strings.Join(o.Servers, " and "), id, s.ID)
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
	err := e.sendReconfig(ctx, q)
	if err == nil {
		return e.followChange(ctx, next)
	}
	var code wire.ErrorCode
	if !errors.As(err, &code) {
		return err
	}
	if _, why := serverlist.Reconfigure(e.membership.String(), q, serverlist.Rules{StandaloneEnabled: true}); code == wire.BadArguments && why != nil {
		return fmt.Errorf("%w: %w", err, why) // the leader's reply has only the error code, so the local check supplies the reason
	}
	return fmt.Errorf("%w: %s", err, reconfigAdvice[code])
}

// sendReconfig sends a reconfig as the server's OS user if that is possible, and otherwise in the session.
func (e *Ensemble) sendReconfig(ctx context.Context, q *wire.Reconfig) error {
	if e.ReconfigAsOwner != nil {
		err := e.ReconfigAsOwner(ctx, q)
		if !errors.Is(err, ErrNotOwner) && !errors.Is(err, wire.NoAuth) && !errors.Is(err, wire.ReconfigDisabled) {
			return err
		}
	}
	_, _, err := e.conn.Reconfig(ctx, q)
	if errors.Is(err, wire.ReconfigDisabled) {
		_, _, err = e.conn.Reconfig(ctx, q.ByOperator())
	}
	return err
}

// followChange reads the membership after a change, for the version on which a further change is conditional. A
// removal ends the command, and may have removed the session's server or the leader, so it is not followed.
func (e *Ensemble) followChange(ctx context.Context, next serverlist.Membership) error {
	if len(next.Servers) < len(e.membership.Servers) {
		return nil
	}
	if err := e.refresh(ctx); err != nil {
		return fmt.Errorf("the membership has changed, but cannot be read back: %w", err)
	}
	return nil
}

const becomeSuper = "run the command on a server as its user or root, with its zoo.cfg, or authenticate with --auth-file or --auth digest:super"

// reconfigAdvice explains the error codes of a reconfig.
var reconfigAdvice = map[wire.ErrorCode]string{
	wire.ReconfigDisabled: "without reconfigEnabled=true, only a super user can change the membership, and the leader must run Troupe 0.3.0 or later: " +
		becomeSuper,
	wire.NoAuth:             "this needs write permission on /zookeeper/config: " + becomeSuper,
	wire.BadVersion:         "the membership was changed concurrently: see 'troupe ensemble members', and try again",
	wire.NewConfigNoQuorum:  "a majority of the new voters must be running",
	wire.ReconfigInProgress: "another membership change is in progress",
	wire.BadArguments:       "the leader rejected the new membership; see its log for the reason",
}
