package members

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"troupe/cluster/health"
	"troupe/cluster/membership"
)

var errStandalone = errors.New("this server is standalone: to add more servers, first restart it with standaloneEnabled=false, " +
	"reconfigEnabled=true and a server.N line of its own")

// Add makes a server a member, given as N=host:port:port[:role][;clientPort]. The server gets its vote only once it
// follows the leader. changed is false if it was a member with that line already.
func (e *Ensemble) Add(ctx context.Context, line string) (s membership.Server, changed bool, err error) {
	typed, err := e.parse(line)
	if err != nil {
		return typed, false, err
	}
	err = e.run(ctx, func(ctx context.Context) error { return e.add(ctx, typed) })
	s, _ = e.member(typed.ID)
	initial, _ := e.initial.Server(typed.ID)
	return s, !s.Equal(initial), err
}

func (e *Ensemble) add(ctx context.Context, s membership.Server) error {
	if _, listed := e.membership.Groups.Of[s.ID]; e.membership.Groups.IsHierarchical() && !listed && s.IsVoter() {
		return fmt.Errorf("the ensemble uses hierarchical quorum groups, and server %d is not in any group: "+
			"give the complete membership, including the groups, with 'reconfig -members' in 'troupe cli'", s.ID)
	}
	if len(e.membership.Servers) == 1 { // the last member of an ensemble keeps that membership when it runs standalone
		if r, _ := e.leaderReport(ctx); r.Standalone {
			return errStandalone
		}
	}
	current, isMember := e.member(s.ID)
	if isMember && (current.SharesAddress(s) || isOtherName(ctx, current, s)) {
		return e.finishLine(ctx, withClientAddressOf(current, s))
	}
	if isMember && !e.isMistypedLine(ctx, current, s) {
		return fmt.Errorf("server %d is already a member, at %s: to give its place to another server, use 'troupe ensemble replace'",
			s.ID, current.QuorumAddress())
	}
	delete(e.clientAddresses, s.ID)
	follows, err := e.checkNewServer(ctx, s)
	if err != nil {
		return err
	}
	if follows && !isMember {
		return e.addOrUpdate(ctx, s)
	}
	// Without reconfigEnabled=true, only members may sync. As an observer, the server cannot cost the quorum.
	observer := s
	observer.Role = membership.Observer
	if err := e.writeUnverified(ctx, observer); err != nil {
		return err
	}
	return e.finishLine(ctx, s)
}

// isMistypedLine reports whether a member's line is left over from an attempt to add the same server with a wrong quorum
// address. Being down does not show that, since a member may be rebooting: the server must have the line's client address.
func (e *Ensemble) isMistypedLine(ctx context.Context, current, typed membership.Server) bool {
	there := clientAddresses(e.withClientPort(current))
	delete(e.clientAddresses, current.ID) // it says nothing about the typed address
	if current.Role != membership.Observer || !slices.Equal(there, clientAddresses(e.withClientPort(typed))) {
		return false
	}
	if state := e.leaderState(ctx, current.ID); state != health.Unknown {
		return state == health.Down
	}
	return !e.askOne(ctx, e.withClientPort(current)).serves()
}

// writeUnverified writes the line of a server that cannot follow the leader without it. If the command fails before the
// server follows, the line is taken back.
func (e *Ensemble) writeUnverified(ctx context.Context, s membership.Server) error {
	s = e.completeLine(ctx, s)
	e.unverified = &s
	return e.addOrUpdate(ctx, s)
}

// finishLine waits until a member follows the leader, and then gives it the role and the client address in s.
func (e *Ensemble) finishLine(ctx context.Context, s membership.Server) error {
	if err := e.awaitFollower(ctx, e.withClientPort(s)); err != nil {
		return err
	}
	e.unverified = nil
	if err := e.refresh(ctx); err != nil {
		return err
	}
	if current, _ := e.member(s.ID); current.Equal(e.completeLine(ctx, s)) {
		return nil
	}
	return e.addOrUpdate(ctx, s)
}

// withClientAddressOf fills in the client addresses of a line that was typed without any.
func withClientAddressOf(current, typed membership.Server) membership.Server {
	if typed.HasClientPort() {
		return typed
	}
	return typed.WithClientPortsOf(current)
}
