package members

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// Until the first change, each server reports the server.N lines of its own zoo.cfg, in which its own address may be a
// wildcard. The leader stores the addresses that the others dial. The command works them out too, to name the line that
// prevents a change.

// fileVersion is the version of a membership that comes from the zoo.cfg of a server with reconfigEnabled=true.
const fileVersion = 1 << 32

// isStored reports whether a change has stored the membership.
func (e *Ensemble) isStored() bool { return e.version != 0 && e.version != fileVersion }

// checkAgainstLeader checks a membership from one server's zoo.cfg, whose lines may not be in effect: a new server lists
// itself, and an edit may have reached only some servers.
func (e *Ensemble) checkAgainstLeader(ctx context.Context) error {
	if e.isStored() {
		return nil
	}
	r, _ := e.leaderReport(ctx) // without a report, the membership stands
	e.membership.Servers = slices.DeleteFunc(e.membership.Servers, func(s membership.Server) bool { return slices.Contains(r.NonMembers, s.ID) })
	if len(r.NeedRestart) == 0 && !r.EditPending {
		return nil
	}
	if voters := r.VoterIDs(); !slices.Equal(voters, e.membership.QuorumConfig().Voters) {
		return fmt.Errorf("the server.N lines of this server are not in effect: the voters are %s. "+
			"Finish or undo the edit of the lines, or run the command on a server that lists those voters", quorum.JoinIDs(voters, ","))
	}
	return nil
}

// findHosts finds out where the members are that the membership lists at a wildcard.
func (e *Ensemble) findHosts(ctx context.Context) {
	for _, s := range e.membership.Servers {
		if !e.membership.IsUnreachableWildcard(s) || e.hosts[s.ID] != "" {
			continue
		}
		host, _, _ := net.SplitHostPort(e.conn.Server()) // it has been dialed, so it is valid
		if e.isStored() {
			r, _ := e.leaderReport(ctx) // without a report, the host stays unknown
			m, _ := r.Member(s.ID)
			host = m.Host
		}
		if !membership.IsWildcard(host) && host != health.Hidden {
			e.hosts[s.ID] = host
		}
	}
}

// listings returns the membership as each member reports it. It leaves out those that do not answer.
func (e *Ensemble) listings(ctx context.Context) membership.Listings {
	if e.knownListings != nil {
		return e.knownListings
	}
	r, _ := e.leaderReport(ctx)                           // without a report, every member is asked
	ctx, cancel := context.WithTimeout(ctx, 4*askTimeout) // a silent member takes only askTimeout
	defer cancel()
	lists := make([]membership.Membership, len(e.membership.Servers))
	var asking sync.WaitGroup
	for i, s := range e.membership.Servers {
		if m, _ := r.Member(s.ID); m.State != health.Down {
			asking.Go(func() { lists[i] = e.listingOf(ctx, e.withClientPort(s)) })
		}
	}
	asking.Wait()
	e.knownListings = make(membership.Listings)
	for i, s := range e.membership.Servers {
		if len(lists[i].Servers) > 0 {
			e.knownListings[s.ID] = lists[i]
		}
	}
	return e.knownListings
}

// listingOf returns the membership as a member reports it, which is empty after any error.
func (e *Ensemble) listingOf(ctx context.Context, s membership.Server) (list membership.Membership) {
	if !e.askOne(ctx, s).serves() {
		return list
	}
	there, err := e.dialFollower(ctx, clientAddresses(s))
	if err != nil {
		return list
	}
	defer closeQuietly(ctx, there)
	text, _, err := there.Get(ctx, "/zookeeper/config", false)
	if needsAuth(err) && authenticate(ctx, there, e.auth) == nil {
		text, _, _ = there.Get(ctx, "/zookeeper/config", false)
	}
	if list, err = membership.Parse(string(text)); err != nil {
		return membership.Membership{}
	}
	return list
}

// withReachableAddresses returns the next membership with the addresses at which the others reach each server. differs
// is true if the leader may have other lines, so that the request must state them all.
func (e *Ensemble) withReachableAddresses(
	ctx context.Context, next membership.Membership, stated []wire.ServerID,
) (reachable membership.Membership, differs bool, err error) {
	listings := e.listings(ctx)
	sameMembers := true
	for _, l := range listings {
		differs = differs || len(l.ServersNotIn(e.membership)) > 0
		sameMembers = sameMembers && slices.Equal(l.Voters(), e.membership.Voters()) && slices.Equal(l.Observers(), e.membership.Observers())
	}
	if !differs || len(listings) < 2 {
		return next, false, nil
	}
	reachable, err = membership.Change{From: e.membership, To: next, Stated: stated, FromFile: true}.Reachable(listings)
	return reachable, sameMembers, err // otherwise only the leader's file says who is a member
}

// checkTyped refuses a line that was copied from the server's own zoo.cfg with its wildcard.
func (e *Ensemble) checkTyped(s membership.Server) error {
	if e.membership.IsUnreachableWildcard(s) {
		return fmt.Errorf("the other servers cannot reach server %d at %s: give its host name or IP address instead of the wildcard; "+
			"this command has changed nothing", s.ID, s.QuorumAddress())
	}
	return nil
}
