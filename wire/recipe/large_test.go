package recipe_test

import (
	"errors"
	"iter"
	"path"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/recipe"
)

func TestLongQueue_IsDescribedInOrderAndNotListedForEachCandidate(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	c, candidates := connect(t, server), connect(t, server)
	leader := lock(t, candidates)
	join := &wire.Create{Path: lockPath + "/lock-", ACL: wire.OpenACL, Mode: wire.ModeEphemeralSequential}
	var ops []wire.Request
	for range 1200 {
		ops = append(ops, join)
	}
	_, err := conn(t, candidates).Multi(t.Context(), ops...)
	require.NoError(t, err)
	all := contenders(t, c)
	if len(all) != 1+len(ops) || all[0].Path != leader.Path() || all[len(ops)].Path != lockPath+"/lock-0000001200" {
		t.Fatalf("got %d contenders, want %d in the order of their arrival", len(all), 1+len(ops))
	}

	next, stop := iter.Pull2(c.WatchLeader(wait.Context(t), lockPath))
	defer stop()
	_, err, _ = next()
	require.NoError(t, err)
	if err := conn(t, c).CheckWatches(t.Context(), lockPath, wire.WatcherChildren); err == nil {
		t.Error("the queue is watched, so each candidate makes the watcher list it")
	}
	unlock(t, leader)
	if second, err, _ := next(); err != nil || second.Path != all[1].Path {
		t.Errorf("the next leader is %v, %v; want %s", second, err, all[1].Path)
	}
}

func TestSemaphore_HandoversDoNotListTheQueue(t *testing.T) {
	t.Parallel()
	const waiters = 150
	var net network
	c := connect(t, inmemory.Start(t).Addr(), net.option(), recipe.WithSessionTimeout(time.Hour))
	three := recipe.WithLimit(3)
	lock(t, c, three) // holds the semaphore throughout
	holders := []*recipe.Lock{lock(t, c, three), lock(t, c, three)}
	var grants []<-chan *recipe.Lock
	for range waiters {
		grants = append(grants, enqueue(t.Context(), t, c, three))
	}
	net.received.Store(0)
	for i, granted := range grants {
		unlock(t, holders[i%2])
		holders[i%2] = wait.Receive(t, granted)
	}
	const averageListing = waiters / 2 * len("_c_00000000-0000-0000-0000-000000000000-limit3-lock-0000000000")
	if got := int(net.received.Load()) / waiters; got >= averageListing {
		t.Errorf("a handover has received %d bytes, want less than a listing's %d", got, averageListing)
	}
}

func TestWrites_AboveALoweredLimitFail(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t, zktest.Config("jute.maxbuffer=4096"))
	c, ctx, large := connect(t, server.Addr()), wait.Context(t), make([]byte, 5000)
	entry, err := c.Register(ctx, "/web", []byte("small"))
	require.NoError(t, err)
	for name, write := range map[string]func() error{
		"Create":              func() error { return c.Create(ctx, "/z", large) },
		"Lock":                func() error { _, err := c.Lock(ctx, lockPath, recipe.WithLabel(string(large))); return err },
		"Register":            func() error { _, err := c.Register(ctx, "/api", large); return err },
		"Registration.Update": func() error { return entry.Update(ctx, large) },
	} {
		if err := write(); !errors.Is(err, recipe.ErrTooLarge) {
			t.Errorf("%s: got %v, want ErrTooLarge", name, err)
		}
	}
	remove(t, c, entry.Path())
	follow(t, c.WatchInstances(t.Context(), "/web"))([]recipe.Instance{{Name: path.Base(entry.Path()), Data: []byte("small")}})
}

func TestCreate_ReportsAnExistingZnodeThatItMayNotCreate(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	require.NoError(t, c.Create(t.Context(), "/readonly/z", nil))
	_, err := conn(t, c).SetACL(t.Context(), "/readonly", wire.ReadACL, -1)
	require.NoError(t, err)
	for znode, want := range map[string]error{"/readonly/z": wire.NodeExists, "/readonly/other": wire.NoAuth} {
		if err := c.Create(wait.Context(t), znode, nil); !errors.Is(err, want) {
			t.Errorf("Create(%s) = %v, want %v", znode, err, want)
		}
	}
}
