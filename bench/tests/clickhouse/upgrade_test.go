package clickhouse

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestUpgrade_KeeperFeaturesAppearOnceAllServersAreUpgraded: a rolling upgrade from an earlier release runs while a
// client writes. The features appear only after the last server, a watch reports that, and Keeper requests then work on
// the older data.
func TestUpgrade_KeeperFeaturesAppearOnceAllServersAreUpgraded(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	for _, commit := range []string{"838eb4d", "2588b20"} {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			next := servertest.TroupeBinary(t)
			all := startEnsemble(t, servertest.ReleasedBinary(t, commit))
			events := make(chan wire.WatchEvent, 10)
			watcher := open(t, all.Addrs(), func(e wire.WatchEvent) { events <- e })
			wait.Succeeds(t, "the watch is set", func() error { return missing(watcher.Exists(wait.Context(t), flagsPath, true)) })
			goesOn := load(t, open(t, all.Addrs(), nil))
			for i, s := range all.Servers {
				goesOn()
				for _, s := range all.Servers {
					wait.Succeeds(t, "there are no features yet", func() error {
						return missing(connect(t, s.Addr, nil).Exists(wait.Context(t), flagsPath, false))
					})
				}
				if len(events) > 0 {
					t.Fatalf("with only %d servers upgraded, got the event %+v; want none", i, <-events)
				}
				require.NoError(t, s.Kill())
				s.SetBinary(next)
				require.NoError(t, s.Restart(wait.Context(t)))
			}
			select {
			case e := <-events:
				if e.Type != wire.EventNodeCreated || e.Path != flagsPath {
					t.Errorf("got the event %+v, want NodeCreated for the feature flags", e)
				}
			case <-wait.Context(t).Done():
				t.Fatal("the watch on the feature flags did not fire")
			}
			goesOn()
			for _, s := range all.Servers {
				awaitFeatures(t, s.Addr)
			}
			c := connect(t, all.Servers[0].Addr, nil)
			_, _, err := c.Get(wait.Context(t), flagsPath, false)
			require.NoError(t, err)
			if got := answerOf(t, c,
				&wire.Multi{Ops: []wire.Request{&wire.RemoveRecursive{Path: "/old", Limit: 2},
					&wire.CheckNotExists{Path: "/old/a", Version: -1}}}); strings.Contains(got, wire.OpError.String()) {
				t.Errorf("a multi of Keeper requests returned %s, want success", got)
			}
		})
	}
}

// missing returns an error unless an exists request found no znode.
func missing(_ wire.Stat, err error) error {
	if errors.Is(err, wire.NoNode) {
		return nil
	}
	return fmt.Errorf("want %v, got %v", wire.NoNode, err)
}

// open opens a session that fails over between the servers.
func open(t *testing.T, addrs string, onEvent func(wire.WatchEvent)) *client.Session {
	s, err := client.Open(client.Options{Servers: strings.Split(addrs, ","), SessionTimeout: 40 * time.Second, OnEvent: onEvent}, func(client.State) {})
	require.NoError(t, err)
	t.Cleanup(s.Abandon)
	return s
}

// load creates two znodes, and keeps writing to a third until the test ends. The returned function waits until more
// writes have succeeded.
func load(t *testing.T, s *client.Session) (goesOn func()) {
	for _, path := range []string{"/old", "/old/a", "/load"} {
		wait.Succeeds(t, path+" is created", func() error {
			if _, err := s.Create(wait.Context(t), path, nil, wire.OpenACL, wire.ModePersistent); !errors.Is(err, wire.NodeExists) {
				return err
			}
			return nil
		})
	}
	var done atomic.Int64
	go func(ctx context.Context) {
		for tick := time.Tick(5 * time.Millisecond); ctx.Err() == nil; <-tick {
			if _, err := s.Set(ctx, "/load", nil, -1); err == nil { // requests in flight fail when a server is killed
				done.Add(1)
			}
		}
	}(t.Context())
	return func() {
		goal := done.Load() + 20
		wait.Succeeds(t, "writes go on", func() error {
			if n := done.Load(); n < goal {
				return fmt.Errorf("%d writes have succeeded, want %d", n, goal)
			}
			return nil
		})
	}
}
