//go:build integration

package actors

import (
	"errors"
	"os"
	"testing"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/importer"
	"troupe/actors/ensemble/logreplay"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/persistence/zookeeper"
	"troupe/wire"
)

// restore gives a stopped server an empty backup that ends at a zxid.
func (e *ensemble) restore(i int, at wire.Zxid) {
	e.Helper()
	r := importer.RestoredTree{Restorer: znode.NewRestorer(zookeeper.SessionPassword), Zxid: at, MaxClientSeenZxid: at, AcceptedEpoch: at.Epoch() + 5}
	if _, err := r.Store(e.configs[i], persistence.Options{}); err != nil {
		e.Fatal(err)
	}
}

// TestEnsemble_LeaderThatFailsRightAfterARestoreCanRejoin covers the first leader after a restore, which assigns a
// cluster id and fails before the other servers have stored it. The others then choose a different id, and the former
// leader must still be able to join them.
func TestEnsemble_LeaderThatFailsRightAfterARestoreCanRejoin(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	for i := range e.configs {
		e.restore(i, wire.MakeZxid(1, 5))
	}
	e.start(1, 2)
	wait.Until(t, "a first leader is elected", func() bool { return e.mode(2) == "leader" || e.mode(1) == "leader" })
	first := 2
	if e.mode(1) == "leader" {
		first = 1
	}
	e.stop(first)
	e.start(0)
	e.leader()
	c := e.dial(0)
	if _, err := c.Create(wait.Context(t), "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.start(first)
	e.leader()
}

// TestEnsemble_SingleRestoredServerDoesNotReplaceLiveData covers a server restored to the ensemble's current zxid. It
// has the highest id but no sessions, so the tree of the other two must win.
func TestEnsemble_SingleRestoredServerDoesNotReplaceLiveData(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.restore(0, wire.MakeZxid(1, 5))
	e.restore(1, wire.MakeZxid(1, 5))
	e.start(0, 1)
	e.leader()
	c := e.dial(0)
	if _, err := c.Create(wait.Context(t), "/e", nil, wire.OpenACL, wire.ModeEphemeral); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the session from the backup has ended", func() bool {
		_, err := c.Exists(wait.Context(t), "/e", false)
		return err == nil && c.LastZxid().Counter() == 3
	})
	e.restore(2, c.LastZxid())
	e.stop(0)
	e.stop(1)
	e.start(2, 1, 0)
	e.leader()
	d := e.dial(2)
	if err := d.Sync(wait.Context(t), "/"); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Exists(wait.Context(t), "/e", false); err != nil {
		t.Errorf("the ephemeral of a live session is gone: %v", err)
	}
}

// TestEnsemble_ServerRestoredTwiceRejoins restores one of three servers again. It gets the others' data, and remains
// their member even while they have no leader.
func TestEnsemble_ServerRestoredTwiceRejoins(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	for i := range e.configs {
		e.restore(i, wire.MakeZxid(1, 5))
	}
	e.startAll()
	e.leader()
	if _, err := e.dial(1).Create(wait.Context(t), "/later", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.stop(0)
	before, err := logreplay.ReadOfflineData(e.configs[0], persistence.Options{}, zerolog.Nop())
	if err := errors.Join(err, os.RemoveAll(e.configs[0].StateDir())); err != nil {
		t.Fatal(err)
	}
	e.restore(0, wire.MakeZxid(1, 5))
	if err := metadata.SetRetiredClusterIDs(e.configs[0].DataDir, nil, before.ClusterIDs); err != nil || len(before.ClusterIDs) != 1 {
		t.Fatalf("cluster ids = %q, %v, want one", before.ClusterIDs, err)
	}
	e.start(0)
	e.leader()
	for i := range e.servers {
		e.stop(i)
	}
	e.start(0, 1)
	e.leader()
	if _, err := e.dial(0).Exists(wait.Context(t), "/later", false); err != nil {
		t.Error(err)
	}
}
