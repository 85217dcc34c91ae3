package recipe_test

import (
	"iter"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/servertest/inmemory"
	"troupe/wire"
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
