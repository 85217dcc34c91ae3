package members

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
)

// ErrNotOwner means that Ensemble.ReconfigAsOwner has not requested the change.
var ErrNotOwner = errors.New("the local admin socket does not accept the membership change")

// addOrUpdate adds a server to the membership or changes its line, and removes the given other servers in the same step.
func (e *Ensemble) addOrUpdate(ctx context.Context, s membership.Server, leaving ...wire.ServerID) error {
	s = e.completeLine(ctx, s)
	others := slices.DeleteFunc(slices.Clone(e.membership.Servers), func(o membership.Server) bool { return o.ID == s.ID || slices.Contains(leaving, o.ID) })
	next := membership.Membership{Servers: append(others, s), Groups: e.membership.Groups.Without(leaving)}
	q := &wire.Reconfig{Joining: lineOf(s), Leaving: quorum.JoinIDs(leaving, ",")}
	next, completed := e.completeOthers(ctx, next)
	if completed || s.ClientPort == 0 { // as in ZooKeeper, an incremental request needs a plaintext client port
		q = allMembers(next)
	}
	if err := e.reconfig(ctx, next, q, s.ID); err != nil {
		return err
	}
	return e.refresh(ctx)
}

// allMembers returns the request that states a complete membership.
func allMembers(l membership.Membership) *wire.Reconfig {
	return &wire.Reconfig{NewMembers: strings.TrimSpace(l.String())}
}

func lineOf(s membership.Server) string {
	return strings.TrimSpace(membership.FormatServers([]membership.Server{s}))
}

// reconfig sends a reconfig request for the membership version that was last read. With hierarchical quorum groups it
// sends the complete new membership, because the leader then rejects incremental changes. stated has the server whose line
// the operator has given, if any.
func (e *Ensemble) reconfig(ctx context.Context, next membership.Membership, q *wire.Reconfig, stated ...wire.ServerID) error {
	if len(next.Voters()) == 0 {
		return errors.New("after this change the ensemble would have no voter left")
	}
	// The leader decides. Asking the same question first explains a refusal.
	if r, ok := e.leaderReport(ctx); ok && !r.Electorate().AllowsChange(e.membership.QuorumConfig(), next.QuorumConfig()) {
		return unsafeChangeError{r.Problems}
	}
	var filesDiffer bool
	if !e.isStored() && !e.isSelfManaged() {
		e.foundFiles = true
		var err error
		if next, filesDiffer, err = e.withReachableAddresses(ctx, next, stated); err != nil {
			return err
		}
	}
	if filesDiffer || next.Groups.IsHierarchical() {
		q = allMembers(next)
	}
	q.ConfigID = e.version
	err := e.sendReconfig(ctx, q)
	code, refused := errors.AsType[wire.ErrorCode](err)
	if !refused || client.OutcomeUnknown(err) {
		e.requested = true
		return err
	}
	switch {
	case code == wire.BadArguments:
		return fmt.Errorf("%w: %w", err, e.explainRejection(ctx, next, q, stated))
	case code == wire.NoAuth, code == wire.ReconfigDisabled:
		return fmt.Errorf("%w: %s%s", err, reconfigAdvice[code], cmp.Or(e.superUserAdvice, remote.UnknownSuperUser))
	}
	return fmt.Errorf("%w: %s", err, reconfigAdvice[code])
}

// explainRejection repeats the leader's checks of a new membership, because its reply has only the error code.
func (e *Ensemble) explainRejection(ctx context.Context, next membership.Membership, q *wire.Reconfig, stated []wire.ServerID) error {
	if _, why := membership.Reconfigure(e.membership, q, membership.Rules{StandaloneEnabled: true}); why != nil {
		return why
	}
	e.knownListings = nil // the leader may know a member that has not answered before
	if _, _, why := e.withReachableAddresses(ctx, next, stated); why != nil {
		return why
	}
	causes := []string{reconfigAdvice[wire.BadArguments]}
	for _, s := range next.SortedByID() {
		if old, _ := e.member(s.ID); slices.Contains(stated, s.ID) && !old.SharesAddress(s) {
			causes = append(causes, fmt.Sprintf("check that the leader reaches server %d at the host and quorum port in the line %s", s.ID, lineOf(s)))
		} else if next.IsUnreachableWildcard(s) {
			causes = append(causes, fmt.Sprintf("if no other server has the real address for the line %s, put it into that line", lineOf(s)))
		}
	}
	return errors.New(strings.Join(causes, "; "))
}

const cannotElect = "after this change, the healthy voters would not be a majority, or could not elect a leader"

// unsafeChangeError refuses a change, and names the problems in the ensemble's health report.
type unsafeChangeError struct{ problems []string }

func (u unsafeChangeError) Error() string {
	return strings.Join(append([]string{cannotElect}, u.problems...), "; ")
}

// Unwrap returns the code with which a leader refuses the change.
func (unsafeChangeError) Unwrap() error { return wire.NewConfigNoQuorum }

// sendReconfig sends a reconfig as the server's OS user if that is possible, and otherwise in the session.
func (e *Ensemble) sendReconfig(ctx context.Context, q *wire.Reconfig) error {
	if e.ReconfigAsOwner != nil {
		err := e.ReconfigAsOwner(ctx, q)
		if !errors.Is(err, ErrNotOwner) && !errors.Is(err, wire.NoAuth) && !errors.Is(err, wire.ReconfigDisabled) {
			return err
		}
	}
	_, _, err := e.conn.Reconfig(ctx, q.ByOperator())
	return err
}

// leaderReport returns the ensemble's health from a server that the operator has named, if one has a leader and tells.
func (e *Ensemble) leaderReport(ctx context.Context) (r health.Report, ok bool) {
	var err error
	if e.AdminHealth != nil {
		r, err = e.AdminHealth(ctx)
	}
	if e.AdminHealth == nil || err != nil {
		r, err = remote.FetchHealth(ctx, e.options.TLS, e.options.Servers)
	}
	return r, err == nil && r.LeaderID != wire.Nobody
}

// leaderState returns a member's state as the leader sees it.
func (e *Ensemble) leaderState(ctx context.Context, id wire.ServerID) health.State {
	r, ok := e.leaderReport(ctx)
	if m, found := r.Member(id); ok && found {
		return m.State
	}
	return health.Unknown
}

func (e *Ensemble) isSyncing(ctx context.Context, id wire.ServerID) bool {
	return e.leaderState(ctx, id) == health.Syncing
}

// becomeSuper is continued by the advice for the kind of super user that the servers have.
const becomeSuper = "run the command on a server as its user or root, with its zoo.cfg, or "

// reconfigAdvice explains the error codes of a reconfig.
var reconfigAdvice = map[wire.ErrorCode]string{
	wire.ReconfigDisabled:   "without reconfigEnabled=true, only a super user can change the membership: " + becomeSuper,
	wire.NoAuth:             "this needs write permission on /zookeeper/config, and a grant for it if the servers have grants: " + becomeSuper,
	wire.BadVersion:         "the membership was changed concurrently: see 'troupe ensemble members', and try again",
	wire.NewConfigNoQuorum:  cannotElect + ": see 'troupe ensemble health'",
	wire.ReconfigInProgress: "another membership change is in progress, or the leader is still waiting for an answer at a new address",
	wire.BadArguments:       "the leader rejected the new membership; see its log for the reason",
}
