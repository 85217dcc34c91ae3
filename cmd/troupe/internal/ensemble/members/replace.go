package members

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// Replacement is the outcome of Replace. The ids differ in a self-managed ensemble, which assigns each disk a new one.
type Replacement struct {
	Old, New membership.Server
	// OnlyRole is true if the member has kept its address, and has the role and client ports that were asked for.
	OnlyRole bool
	// OnlyAddress is true if the member has kept its disk, and has another name for its address, or no wildcard any more.
	OnlyAddress bool
	// Gone is true if the old server had left a self-managed ensemble before, so that its successor is not known.
	Gone bool
}

// replaceRequest is the argument of 'troupe ensemble replace'.
type replaceRequest struct {
	line             membership.Server // only its ID is set unless hasLine
	hasLine, hasRole bool
}

var roleInLine = regexp.MustCompile(`(?i)^[^;]*:\s*(participant|observer)\s*([;|]|$)`)

// Replace replaces a failed server by a new one, and returns when the new server serves clients. lineOrID is a server line
// as for Add, or only the id if the address stays the same. The role changes only if the line names one.
func (e *Ensemble) Replace(ctx context.Context, lineOrID string) (r Replacement, err error) {
	var q replaceRequest
	if id, notID := strconv.ParseInt(lineOrID, 10, 64); notID == nil {
		q.line.ID = wire.ServerID(id)
	} else {
		q = replaceRequest{hasLine: true, hasRole: roleInLine.MatchString(lineOrID)}
		if q.line, err = e.parse(lineOrID); err != nil {
			return r, err
		}
	}
	err = e.run(ctx, func(ctx context.Context) (err error) {
		r, err = e.replace(ctx, q)
		return err
	})
	if stored, isMember := e.member(r.New.ID); isMember && err == nil {
		r.New = stored
	}
	return r, err
}

// target returns the line that is to take the place of a member's.
func (q replaceRequest) target(old membership.Server) membership.Server {
	if !q.hasLine {
		return old
	}
	s := q.line
	if !q.hasRole {
		s.Role = old.Role
	}
	if s.SharesAddress(old) || s.Corrects(old) && old.HasWildcard() {
		return withClientAddressOf(old, s)
	}
	return s
}

func (e *Ensemble) replace(ctx context.Context, q replaceRequest) (r Replacement, err error) {
	old, wasMember := e.initial.Server(q.line.ID)
	if !wasMember {
		return e.findEarlierSuccessor(ctx, q)
	}
	r = Replacement{Old: old, New: q.target(old)}
	// A self-managed member announces its own name, and a new disk at its address gets another id.
	if r.OnlyAddress = !e.isSelfManaged() && isOtherName(ctx, old, r.New); r.OnlyAddress {
		return r, e.finishLine(ctx, withClientAddressOf(old, r.New))
	}
	if r.OnlyAddress = r.New.Corrects(old) && e.followsAt(ctx, r.New); r.OnlyAddress {
		return r, e.finishLine(ctx, r.New)
	}
	if current, isMember := e.member(old.ID); isMember && !current.SharesAddress(r.New) {
		if err := e.move(ctx, current, r.New); err != nil {
			return r, err
		}
	}
	if _, err := e.awaitState(ctx, e.withClientPort(r.New), ServerState.serves); err != nil {
		return r, err
	}
	if err := e.refresh(ctx); err != nil {
		return r, err
	}
	if successor, joined := e.successorOf(r.New); joined {
		if old.IsVoter() || q.hasRole {
			successor.Role = r.New.Role
		}
		r.New = successor
		return r, e.succeed(ctx, successor, old.ID)
	}
	if _, isMember := e.member(old.ID); !isMember {
		return r, fmt.Errorf("server %d has been removed from the ensemble meanwhile: use 'troupe ensemble add'", old.ID)
	}
	if err := e.finishLine(ctx, r.New); err != nil {
		return r, err
	}
	if !r.New.SharesAddress(old) {
		return r, nil
	}
	replaced, known := e.wasReplaced(ctx, old.ID)
	r.OnlyRole = !replaced && e.isStored() && (q.hasRole || r.New.ClientPart() != old.ClientPart())
	switch {
	case replaced, r.OnlyRole:
		return r, nil
	case known:
		return r, notReplacedError(old)
	}
	return r, fmt.Errorf("server %d serves, but no member has told whether it is a new server or the old one: "+
		"run the command on another member with its zoo.cfg, or add hlth to 4lw.commands.whitelist", old.ID)
}

// followsAt reports whether the member with the id of s follows this ensemble, and answers at the client address of s.
func (e *Ensemble) followsAt(ctx context.Context, s membership.Server) bool {
	s = e.withClientPort(s)
	return e.askOne(ctx, s).serves() && e.leaderState(ctx, s.ID) != health.Down && e.verifyFollower(ctx, s) == nil
}

func notReplacedError(s membership.Server) error {
	advice := "to replace it, stop it, and start the new server with an empty disk"
	if s.Role == membership.Observer {
		advice += "; to give it a vote, use 'troupe ensemble add'"
	}
	return fmt.Errorf("server %d is a live member, and no other member has seen it come back with an empty disk or at a new address: %s", s.ID, advice)
}

// wasReplaced asks the other members whether they have seen a server replaced, and if none of them tells, that server
// itself. known is false if nobody tells.
func (e *Ensemble) wasReplaced(ctx context.Context, id wire.ServerID) (replaced, known bool) {
	own, ok := e.leaderReport(ctx)
	reports := []health.Report{own}
	for _, s := range e.membership.Servers {
		m, _ := own.Member(s.ID)
		mayTell := !ok || m.State == health.Serving
		if mayTell && s.ID != id {
			if r, err := e.askMemberHealth(ctx, s); err == nil && r.ReportedBy == s.ID {
				reports = append(reports, r)
			}
		}
	}
	denied := false
	for _, r := range reports {
		switch m, _ := r.Member(id); {
		case m.Replaced == nil, r.ReportedBy == id:
		case *m.Replaced:
			return true, true
		default:
			denied = true
		}
	}
	if self, _ := own.Member(id); !denied && self.Replaced != nil {
		return *self.Replaced, true
	}
	return false, denied
}

// findEarlierSuccessor finishes the replacement of a server that a self-managed ensemble has already removed.
func (e *Ensemble) findEarlierSuccessor(ctx context.Context, q replaceRequest) (Replacement, error) {
	r := Replacement{Old: q.line}
	if e.isSelfManaged() && e.mayHaveBeenMember(q.line.ID) {
		if successor, joined := e.successorOf(q.line); joined && q.hasLine {
			if q.hasRole {
				successor.Role = q.line.Role
			}
			r.New = successor
			return r, e.finishLine(ctx, successor)
		}
		hasLaterMember := slices.ContainsFunc(e.membership.Servers, func(s membership.Server) bool { return s.ID > q.line.ID })
		if r.Gone = hasLaterMember && !q.hasLine; r.Gone {
			return r, nil
		}
	}
	return r, fmt.Errorf("no member matches the id %d: see 'troupe ensemble members' for the server ids", q.line.ID)
}

// succeed gives a server that has joined under a new id its role, and removes its predecessor in the same step.
func (e *Ensemble) succeed(ctx context.Context, successor membership.Server, old wire.ServerID) error {
	current, _ := e.member(successor.ID)
	if _, remains := e.member(old); !remains {
		if current.Equal(successor) {
			return nil
		}
		return e.addOrUpdate(ctx, successor)
	}
	if err := e.awaitGone(ctx, old); err != nil {
		return err
	}
	return e.addOrUpdate(ctx, successor, old)
}

// move gives a member's id to the server at another address, unless that server joins by itself. The role stays.
func (e *Ensemble) move(ctx context.Context, current, s membership.Server) error {
	if _, taken := e.otherMemberAt(s); taken && !e.isSelfManaged() {
		return fmt.Errorf("another member has the address %s: give the new server's address", s.QuorumAddress())
	}
	// At the new server's own client address, an earlier attempt has mistyped only the quorum port.
	there := e.withClientPort(current)
	delete(e.clientAddresses, s.ID) // that was the old server's address
	if isOther := !slices.Equal(clientAddresses(e.withClientPort(s)), clientAddresses(there)); isOther && e.runsAt(ctx, there) {
		return stillRunsError(there)
	}
	if err := e.awaitGone(ctx, current.ID); err != nil {
		return err
	}
	state, err := e.awaitNewServer(ctx, s)
	if err != nil {
		return err
	}
	if err := e.refresh(ctx); err != nil {
		return err
	}
	if _, joined := e.successorOf(s); joined {
		return nil
	}
	if state.serves() { // it may belong to another ensemble
		if err := e.awaitFollower(ctx, e.withClientPort(s)); err != nil {
			return err
		}
	}
	s.Role = current.Role
	return e.writeUnverified(ctx, s)
}

func stillRunsError(s membership.Server) error {
	return fmt.Errorf("the old server %d still runs at %s: stop it before you replace it. "+
		"If the new address leads to that same server, use 'troupe ensemble remove' and then 'add' instead", s.ID, strings.Join(clientAddresses(s), " and "))
}

// awaitGone waits until a member is not connected to the leader, which takes peerTimeout if its machine has failed.
func (e *Ensemble) awaitGone(ctx context.Context, id wire.ServerID) error {
	s, _ := e.member(id)
	for connected := false; ; connected = true {
		state := e.leaderState(ctx, id)
		if connected && ctx.Err() != nil {
			return stillRunsError(e.withClientPort(s))
		}
		if state == health.Down || state == health.Unknown {
			return nil
		}
		if st := e.askOne(ctx, e.withClientPort(s)); st.serves() {
			return stillRunsError(st.Server)
		}
		_ = ctxtime.Sleep(ctx, pollInterval)
	}
}

// isSelfManaged reports whether an autopilot has written the membership.
func (e *Ensemble) isSelfManaged() bool { return e.membership.LastID != 0 }

// successorOf returns the member that has joined a self-managed ensemble at a server's address, under another id.
func (e *Ensemble) successorOf(s membership.Server) (successor membership.Server, joined bool) {
	successor, joined = e.otherMemberAt(s)
	return successor, joined && e.isSelfManaged() && successor.ID > s.ID
}

func (e *Ensemble) otherMemberAt(s membership.Server) (other membership.Server, found bool) {
	i := slices.IndexFunc(e.membership.Servers, func(o membership.Server) bool { return o.ID != s.ID && o.QuorumAddress() == s.QuorumAddress() })
	if i < 0 {
		return other, false
	}
	return e.membership.Servers[i], true
}
