//go:build integration

package actors

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/supervise"
	"troupe/wire"
)

// find returns the PID of a server's actor of the given kind.
func (s *Server) find(kind string) *actor.PID {
	for _, shard := range s.current().system.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, id := range shard.Keys() {
			if supervise.ActorKind(id) == kind {
				return actor.NewPID(s.current().system.Address(), id)
			}
		}
	}
	return nil
}

// describe returns the statistics of a server's tree, or nil while the replica restarts. Its timeout is short, since a
// stopping tree never replies.
func (e *ensemble) describe(i int) *responder.TreeStats {
	pid := e.servers[i].find("tree")
	if pid == nil {
		return nil
	}
	d, err := e.servers[i].current().system.Root.RequestFuture(pid, &tree.GetStats{}, time.Second).Result()
	if err != nil {
		return nil
	}
	return d.(*responder.TreeStats)
}

// awaitEqualTrees waits until all servers have the same tree.
func (e *ensemble) awaitEqualTrees() {
	e.Helper()
	wait.Until(e.T, "all trees are the same", func() bool {
		var first *responder.TreeStats
		for i, s := range e.servers {
			if s == nil {
				continue
			}
			d := e.describe(i)
			switch {
			case d == nil:
				return false
			case first == nil:
				first = d
			case d.AppliedZxid != first.AppliedZxid || d.Digest != first.Digest:
				return false
			}
		}
		return true
	})
}

// TestEnsemble_WipedServerRejoins wipes one server while the others have all data.
func TestEnsemble_WipedServerRejoins(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	c := e.dial(l)
	if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	wiped := (l + 1) % 3
	e.stop(wiped)
	if err := os.RemoveAll(filepath.Join(e.configs[wiped].DataDir, "troupe")); err != nil {
		t.Fatal(err)
	}
	e.start(wiped)
	e.awaitEqualTrees()
}

// TestEnsemble_WipedServerDoesNotCountForQuorum checks that one intact and one wiped server do not serve, since both
// may lack an acknowledged write. With the third server they do.
func TestEnsemble_WipedServerDoesNotCountForQuorum(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	l := e.leader()
	ctx := wait.Context(t)
	away, wiped, kept := l, (l+1)%3, (l+2)%3
	c := e.dial(wiped)
	if _, err := c.Create(ctx, "/on-all", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.awaitEqualTrees() // wait for replication: an ensemble without any data would look like a first start
	e.stop(kept)
	e.leader()
	if _, err := c.Create(ctx, "/only-on-two", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.stop(away)
	e.stop(wiped)
	if err := os.RemoveAll(filepath.Join(e.configs[wiped].DataDir, "troupe")); err != nil {
		t.Fatal(err)
	}
	e.start(wiped, kept)
	for over := time.After(time.Second); ; {
		select {
		case <-time.After(time.Millisecond):
			if m := e.mode(wiped) + e.mode(kept); m != "" {
				t.Fatalf("the two servers serve as %s, want them to wait", m)
			}
			continue
		case <-over:
		}
		break
	}
	e.start(away)
	e.leader()
	d := e.dial(wiped)
	if err := d.Sync(ctx, "/"); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Exists(ctx, "/only-on-two", false); err != nil {
		t.Fatalf("an acknowledged write was lost: %v", err)
	}
}
