package recipe_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/recipe"
)

func TestLock_ServesWaitersInOrderWithGrowingTokens(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	c := connect(t, server.Addr())
	holder := lock(t, c, recipe.WithLabel("first"))
	var grants []<-chan *recipe.Lock
	for range 5 {
		grants = append(grants, enqueue(t.Context(), t, connect(t, server.Addr())))
	}
	queue := contenders(t, c)
	if first := queue[0]; len(queue) != 6 || !first.Holding || queue[1].Holding || first.PID != os.Getpid() || first.Label != "first" {
		t.Fatalf("contenders = %+v, want this process's holder and five waiters", queue)
	}
	if _, err := c.TryLock(t.Context(), lockPath); !errors.Is(err, recipe.ErrLocked) {
		t.Fatalf("TryLock: %v, want ErrLocked", err)
	}
	for i, granted := range grants {
		if slices.ContainsFunc(grants[i:], func(g <-chan *recipe.Lock) bool { return len(g) > 0 }) {
			t.Fatalf("a waiter was granted the lock while contender %d holds it", i)
		}
		unlock(t, holder)
		next := wait.Receive(t, granted)
		if next.Token() <= holder.Token() || next.Token() != queue[i+1].Token {
			t.Errorf("token %d follows %d, want the listed %d", next.Token(), holder.Token(), queue[i+1].Token)
		}
		holder = next
	}
	unlock(t, holder)
	wait.Until(t, "the empty directories are deleted", func() bool {
		server.Advance(0)
		_, err := conn(t, c).Exists(t.Context(), "/locks", false)
		return errors.Is(err, wire.NoNode)
	})
	if again := lock(t, c); again.Token() <= holder.Token() {
		t.Errorf("token %d in the new directory, want more than %d", again.Token(), holder.Token())
	}
}

func TestLock_WaiterThatGivesUpDoesNotLetItsSuccessorIn(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	holder := lock(t, c)
	ctx, giveUp := context.WithCancel(t.Context())
	middle, last := enqueue(ctx, t, c), enqueue(t.Context(), t, c)
	set(t, c, contenders(t, c)[1].Path, "an operator's note") // a change of data is no grant
	giveUp()
	if wait.Receive(t, middle) != nil {
		t.Fatal("the cancelled waiter was granted the lock")
	}
	wait.Until(t, "the cancelled waiter has left", func() bool { return len(contenders(t, c)) == 2 })
	unlock(t, holder)
	next := wait.Receive(t, last)
	granted, err := conn(t, c).Exists(t.Context(), next.Path(), false)
	require.NoError(t, err)
	dir, err := conn(t, c).Exists(t.Context(), lockPath, false)
	require.NoError(t, err)
	if granted.Mzxid < dir.Pzxid {
		t.Errorf("granted at zxid %v, before the release at %v", granted.Mzxid, dir.Pzxid)
	}
}

func TestLock_HandoverDoesNotListTheQueue(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var net network
	c := connect(t, server.Addr())
	holder := lock(t, c)
	next := enqueue(t.Context(), t, connect(t, server.Addr(), net.option(), recipe.WithSessionTimeout(time.Hour)))
	const waiters = 100
	for range waiters {
		enqueue(t.Context(), t, c)
	}
	before := net.received.Load()
	unlock(t, holder)
	wait.Receive(t, next)
	if got, listing := net.received.Load()-before, int64(waiters*len("_c_00000000-0000-0000-0000-000000000000-lock-0000000000")); got >= listing {
		t.Errorf("the next holder has received %d bytes, want less than a listing's %d", got, listing)
	}
}

func TestLock_LostReplyLeavesNoOrphan(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var net network
	c, other := connect(t, server.Addr(), net.option()), connect(t, server.Addr())
	create(t, other, "/locks", "")
	create(t, other, lockPath, "")
	for _, request := range []string{`"held":false`, `"held":true`} { // the create, and the write of the grant
		net.loseReply(request)
		l := lock(t, c)
		if all := contenders(t, other); !net.hasLostReply() || len(all) != 1 {
			t.Fatalf("contenders = %+v after losing the reply to %s, want one", all, request)
		}
		net.loseReply(l.Path())
		unlock(t, l)
		if all := contenders(t, other); len(all) != 0 {
			t.Fatalf("contenders = %+v after Unlock, want none", all)
		}
	}
}

func TestLock_WaiterCancelledDuringOutageLeavesAfterwards(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var net network
	c, other := connect(t, server.Addr(), net.option(), recipe.WithSessionTimeout(20*time.Second)), connect(t, server.Addr())
	lock(t, other)
	ctx, giveUp := context.WithCancel(t.Context())
	waiter, session := enqueue(ctx, t, c), sessionOf(t, c)
	net.partitioned.Store(true)
	conn(t, c).Abandon()
	giveUp()
	wait.Receive(t, waiter)
	net.partitioned.Store(false)
	wait.Until(t, "the waiter's znode is gone", func() bool { return len(contenders(t, other)) == 1 })
	if sessionOf(t, c) != session {
		t.Error("the znode went with its session, want it deleted by the client")
	}
}

func TestLock_HolderStopsBeforeTheNextGrant(t *testing.T) {
	t.Parallel()
	for name, partition := range map[string]func(*network, *zktest.Server){
		"the holder is partitioned":   func(n *network, _ *zktest.Server) { n.partitioned.Store(true) },
		"its follower is partitioned": func(_ *network, s *zktest.Server) { s.CutOff() },
		"its follower hangs":          func(_ *network, s *zktest.Server) { s.Pause() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ensemble := inmemory.Ensemble(t, 3, zktest.Config("peerTimeout=10000"))
			leader := ensemble.Leader()
			follower := ensemble.Servers[(slices.Index(ensemble.Servers, leader)+1)%3]
			var net network
			other := connect(t, leader.Addr())
			holder := lock(t, connect(t, follower.Addr(), net.option(), recipe.WithSessionTimeout(time.Second)))
			select {
			case <-holder.Renewed():
			case <-holder.Context().Done(): // the test was stalled
			}
			partition(&net, follower)
			lock(t, other)
			grantedAt := time.Now()
			wait.Receive(t, holder.Context().Done())
			if cause := context.Cause(holder.Context()); !errors.Is(cause, recipe.ErrLost) {
				t.Errorf("cause = %v, want ErrLost", cause)
			}
			if grantedAt.Before(holder.Deadline()) {
				t.Errorf("the next grant came %v before the end of the holder's lease", holder.Deadline().Sub(grantedAt))
			}
		})
	}
}

func TestLock_SurvivesFailover(t *testing.T) {
	t.Parallel()
	ensemble := inmemory.Ensemble(t, 3)
	c := connect(t, ensemble.ConnectString())
	holder := lock(t, c)
	waiter := enqueue(t.Context(), t, connect(t, ensemble.ConnectString()))
	ensemble.Leader().Kill()
	for len(holder.Renewed()) > 0 { // a renewal from before the failover
		<-holder.Renewed()
	}
	select {
	case <-holder.Renewed():
	case <-holder.Context().Done():
		t.Fatalf("the failover has cost the lock: %v", context.Cause(holder.Context()))
	}
	unlock(t, holder)
	if wait.Receive(t, waiter) == nil {
		t.Error("the waiter has failed")
	}
}

func TestLock_IsLostWithItsSessionOrZnode(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	c, other := connect(t, server.Addr()), connect(t, server.Addr())
	for _, takeAway := range []func(*recipe.Lock){
		func(*recipe.Lock) { server.EndSession(sessionOf(t, c)) },
		func(l *recipe.Lock) { remove(t, other, l.Path()) },
	} {
		l := lock(t, c)
		takeAway(l)
		wait.Receive(t, l.Context().Done())
		if cause := context.Cause(l.Context()); !errors.Is(cause, recipe.ErrLost) {
			t.Errorf("cause = %v, want ErrLost", cause)
		}
		unlock(t, l)
	}
}

func TestLock_WaiterJoinsAgainAfterItsSessionExpired(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	c, other := connect(t, server.Addr()), connect(t, server.Addr())
	holder := lock(t, other)
	waiter := enqueue(t.Context(), t, c)
	server.EndSession(sessionOf(t, c))
	wait.Until(t, "the waiter is back", func() bool { return len(contenders(t, other)) == 2 })
	unlock(t, holder)
	if l := wait.Receive(t, waiter); l == nil || l.Context().Err() != nil {
		t.Error("the waiter does not hold the lock")
	}
}

func TestSemaphore_AdmitsTheNextWaiterWhenAnyHolderLeaves(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	three := recipe.WithLimit(3)
	holders := []*recipe.Lock{lock(t, c, three), lock(t, c, three), lock(t, c, three)}
	var waiters []<-chan *recipe.Lock
	for range 3 {
		waiters = append(waiters, enqueue(t.Context(), t, c, three))
	}
	for i, leaving := range []int{1, 0, 2} {
		if len(waiters[i]) > 0 {
			t.Fatal("four holders")
		}
		unlock(t, holders[leaving])
		wait.Receive(t, waiters[i])
	}
}

func TestSemaphore_NeverExceedsTheLimitOfAnyHolder(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var mu sync.Mutex
	var limits []int // of the current holders
	var workers sync.WaitGroup
	var grants atomic.Int32
	for _, limit := range []int{1, 2, 2, 3, 3, 3} {
		c := connect(t, server.Addr())
		workers.Go(func() {
			for grants.Add(1) < 200 {
				l, err := c.Lock(t.Context(), lockPath, recipe.WithLimit(limit))
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				limits = append(limits, limit)
				if len(limits) > slices.Min(limits) {
					t.Errorf("holders with the limits %v at once", limits)
				}
				mu.Unlock()
				_, err = c.Contenders(t.Context(), lockPath) // some work
				mu.Lock()
				i := slices.Index(limits, limit)
				limits = slices.Delete(limits, i, i+1)
				mu.Unlock()
				if err := errors.Join(err, l.Unlock(t.Context())); err != nil {
					t.Error(err)
				}
			}
		})
	}
	workers.Wait()
}

func TestLock_RefusesBadArgumentsAtOnce(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	c := connect(t, server.Addr())
	_, err := conn(t, c).Create(t.Context(), "/readonly", nil, wire.ReadACL, wire.ModePersistent)
	require.NoError(t, err)
	for name, try := range map[string]func(context.Context) (*recipe.Lock, error){
		"relative path": func(ctx context.Context) (*recipe.Lock, error) { return c.Lock(ctx, "job") },
		"no holders":    func(ctx context.Context) (*recipe.Lock, error) { return c.Lock(ctx, "/job", recipe.WithLimit(0)) },
		"no permission": func(ctx context.Context) (*recipe.Lock, error) { return c.Lock(ctx, "/readonly/job") },
		"no chroot": func(ctx context.Context) (*recipe.Lock, error) {
			return connect(t, server.Addr()+"/none").Lock(ctx, "/job")
		},
	} {
		if _, err := try(wait.Context(t)); err == nil || errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s: %v, want a refusal", name, err)
		}
	}
}

func TestParseLockName(t *testing.T) {
	for _, c := range []struct {
		name     string
		sequence int64
		limit    int // 0 for no contender
	}{
		{"_c_5f0c7d1e-0000-4000-8000-000000000000-lock-0000000007", 7, 1},
		{"_c_5f0c7d1e-0000-4000-8000-000000000000-limit12-lock-0000000008", 8, 12},
		{"9b1f__lock__0000000009", 9, 1},
		{"instance-app-1-4711-0000000001", 0, 0},
		{"1700000000", 0, 0},
		{"lock-", 0, 0},
	} {
		if sequence, limit, ok := recipe.ParseLockName(c.name); sequence != c.sequence || limit != c.limit || ok != (c.limit > 0) {
			t.Errorf("ParseLockName(%q) = %d, %d, %v, want %d, %d", c.name, sequence, limit, ok, c.sequence, c.limit)
		}
	}
}
