package recipe_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/recipe"
)

// A waiter that sees its predecessor leave may skip listing the queue only if that predecessor held a mutex.
func TestLock_DepartureOfOnePredecessorAdmitsNobodyPastAnother(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	two := recipe.WithLimit(2)
	// The waiter's reaction to a departure is not observable, so each case runs often enough for a wrong grant to show.
	for range 20 {
		first, second := lock(t, c, two), lock(t, c, two)
		mutex := enqueue(t.Context(), t, c)
		expectHolders(t, c, 2)
		unlock(t, second)
		expectHolders(t, c, 1)
		unlock(t, first)
		holder := wait.Receive(t, mutex)

		ctx, giveUp := context.WithCancel(t.Context())
		leaving := enqueue(ctx, t, c, two)
		staying := enqueue(t.Context(), t, c, two)
		expectHolders(t, c, 1)
		giveUp()
		wait.Receive(t, leaving)
		expectHolders(t, c, 1)
		unlock(t, holder)
		unlock(t, wait.Receive(t, staying))
	}
}

// expectHolders counts the contenders that have recorded a grant, whatever their place in the queue.
func expectHolders(t *testing.T, c *recipe.Client, want int) {
	t.Helper()
	holders := 0
	for _, contender := range contenders(t, c) {
		_, stat, err := conn(t, c).Get(wait.Context(t), contender.Path, false)
		if !errors.Is(err, wire.NoNode) {
			require.NoError(t, err)
		}
		holders += min(int(stat.Version), 1)
	}
	if holders != want {
		t.Fatalf("%d contenders hold the lock, want %d", holders, want)
	}
}

func TestLock_WaiterWhoseZnodeIsDeletedJoinsAtTheEnd(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	holder := lock(t, c)
	deleted := enqueue(t.Context(), t, c)
	next := enqueue(t.Context(), t, c)
	remove(t, c, contenders(t, c)[1].Path)
	unlock(t, holder)
	holder = wait.Receive(t, next)
	wait.Until(t, "the waiter is back", func() bool { return len(contenders(t, c)) == 2 })
	expectHolders(t, c, 1)
	unlock(t, holder)
	if l := wait.Receive(t, deleted); l == nil || l.Token() <= holder.Token() {
		t.Errorf("got %+v, want a grant with a token above %d", l, holder.Token())
	}
}

func TestLock_IgnoresChildrenThatAreNoContenders(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	for _, path := range []string{"/locks", lockPath, lockPath + "/README"} {
		create(t, c, path, "")
	}
	_, err := c.TryLock(wait.Context(t), lockPath)
	require.NoError(t, err)
}

func TestUnlock_ReportsAZnodeThatItCannotDelete(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	holder := lock(t, c)
	_, err := conn(t, c).SetACL(wait.Context(t), lockPath, wire.ReadACL, -1)
	require.NoError(t, err)
	if err := holder.Unlock(wait.Context(t)); !errors.Is(err, wire.NoAuth) {
		t.Errorf("Unlock = %v, want NoAuth", err)
	}
}

func TestLock_RenewalsMoveTheDeadline(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr(), recipe.WithSessionTimeout(2*time.Second))
	var holder *recipe.Lock
	var first time.Time
	wait.Until(t, "the lease counts from a ping instead of the handshake", func() bool {
		if holder == nil || holder.Context().Err() != nil { // the test was stalled
			holder = lock(t, c)
			first = holder.Deadline()
		}
		return holder.Deadline().Sub(first) > 50*time.Millisecond
	})
}

func TestWatches_YieldAChangeThatKeepsTheShape(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	expectValue := follow(t, c.WatchValue(t.Context(), "/web"))
	expectInstances := follow(t, c.WatchInstances(t.Context(), "/web"))
	expectValue(recipe.Value{})
	create(t, c, "/web", "")
	expectValue(recipe.Value{Exists: true, Data: []byte{}})

	create(t, c, "/web/a", "1")
	expectInstances([]recipe.Instance{{Name: "a", Data: []byte("1")}})
	set(t, c, "/web/a", "2")
	expectInstances([]recipe.Instance{{Name: "a", Data: []byte("2")}})
	_, err := conn(t, c).Multi(wait.Context(t), &wire.Delete{Path: "/web/a", Version: -1},
		&wire.Create{Kind: wire.OpCreate, Path: "/web/b", Data: []byte("2"), ACL: wire.OpenACL})
	require.NoError(t, err)
	expectInstances([]recipe.Instance{{Name: "b", Data: []byte("2")}})
}

func TestWatchLeader_YieldsADirectHandover(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	holder := lock(t, c, recipe.WithLabel("old"))
	enqueue(t.Context(), t, c, recipe.WithLabel("new"))
	expect := follow(t, func(yield func(string, error) bool) {
		for leader, err := range c.WatchLeader(t.Context(), lockPath) {
			if leader != nil {
				yield(leader.Label, err)
			}
		}
	})
	expect("old")
	unlock(t, holder)
	expect("new")
}
