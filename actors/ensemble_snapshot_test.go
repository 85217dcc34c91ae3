//go:build integration

package actors

import (
	"os"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
)

// TestEnsemble_EmptyServerGetsSnapshotThenLog checks that the leader sends its last checkpoint, followed by the later
// WAL entries.
func TestEnsemble_EmptyServerGetsSnapshotThenLog(t *testing.T) {
	t.Parallel()
	e, ctx := newEnsemble(t, 3, func(c *config.Config) { c.SnapCount = 20 }), wait.Context(t)
	e.startAll()
	c := e.dial(e.leader())
	for range 50 {
		if _, err := c.Create(ctx, "/n", nil, wire.OpenACL, wire.ModePersistentSequential); err != nil {
			t.Fatal(err)
		}
	}
	e.awaitEqualTrees() // let all servers catch up now, while there still is a quorum
	const emptied = 0
	for i, r := range e.roles {
		wait.Until(t, "the server has a checkpoint", func() bool { last, _, ok := r.Checkpoint.Last(); return ok && last > 0 })
		e.stop(i) // a restart empties the in-memory log, so the next leader must send a snapshot
	}
	if err := os.RemoveAll(filepath.Join(e.configs[emptied].DataDir, "troupe")); err != nil {
		t.Fatal(err)
	}
	e.startAll()
	e.awaitEqualTrees()
	leader := e.roles[e.leader()]
	wait.Until(t, "the leader has sent a snapshot", func() bool { return leader.Ensemble.SnapshotsSent.Load() > 0 })
}
