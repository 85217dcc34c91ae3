package actors

import (
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/leader"
	"troupe/wire"
)

// The functions in this file fast-forward the expiry of sessions, containers and TTL nodes. Only the test server
// ("troupe test-server", package zktest) calls them.

// ErrNotLeading is returned when this server is not the leader, or is not serving as leader yet.
var ErrNotLeading = errors.New("the server is not the leader")

// localRequestTimeout is the timeout of a request to a local actor, which answers immediately unless it is stopping.
const localRequestTimeout = time.Second

// leaderActors holds the leader and tree actors of a server that is the leader.
type leaderActors struct {
	*Server
	leader, tree *actor.PID
}

func (s *Server) findLeaderActors() (*leaderActors, error) {
	leaders, trees := s.pidsOfKind("leader"), s.pidsOfKind("tree")
	if len(leaders) != 1 || len(trees) != 1 { // the replica may be restarting
		return nil, ErrNotLeading
	}
	return &leaderActors{s, leaders[0], trees[0]}, nil
}

// requestActor sends a request to an actor and waits for the reply. An actor that is stopping does not reply.
func requestActor[A any](l *leaderActors, who *actor.PID, question any) (answer A, err error) {
	a, err := l.current().system.Root.RequestFuture(who, question, localRequestTimeout).Result()
	answer, ok := a.(A)
	if err != nil || !ok {
		return answer, ErrNotLeading
	}
	return answer, nil
}

// Expire expires the given session or, if session is 0, every session whose timeout does not exceed the duration `by`.
// It returns the expired sessions once they are removed from this server's tree.
func (s *Server) Expire(session wire.SessionID, by time.Duration) (over []wire.SessionID, err error) {
	l, err := s.findLeaderActors()
	if err != nil {
		return nil, err
	}
	e, err := requestActor[*leader.Expired](l, l.leader, &leader.ExpireSessions{Session: session, MaxTimeout: by})
	if err != nil || e.NotReady {
		return nil, ErrNotLeading
	}
	for there := true; there; time.Sleep(time.Millisecond) {
		d, err := requestActor[*responder.TreeStats](l, l.tree, &tree.GetStats{Lists: responder.ListSessions})
		if err != nil {
			return nil, err
		}
		there = slices.ContainsFunc(e.Sessions, func(id wire.SessionID) bool { _, still := d.SessionTimeouts[id]; return still })
	}
	return e.Sessions, nil
}

// Reap deletes the containers and TTL nodes that count as expired at the given wall-clock time. It returns once they
// are removed from this server's tree.
func (s *Server) Reap(now time.Time, neverUsed time.Duration) error {
	l, err := s.findLeaderActors()
	if err != nil {
		return err
	}
	for {
		due, err := requestActor[*responder.ExpiredNodes](l,
			l.tree, &responder.FindExpiredNodes{NowMillis: now.UnixMilli(), Max: 1 << 20, NeverUsedMillis: neverUsed.Milliseconds()})
		if err != nil || len(due.Nodes) == 0 {
			return err
		}
		before, err := requestActor[*responder.TreeStats](l, l.tree, &tree.GetStats{})
		if err != nil {
			return err
		}
		l.current().system.Root.Send(l.leader, due)
		for after := before; after.AppliedZxid == before.AppliedZxid; time.Sleep(time.Millisecond) {
			after, err = requestActor[*responder.TreeStats](l, l.tree, &tree.GetStats{})
			if err != nil {
				return err
			}
		}
	}
}
