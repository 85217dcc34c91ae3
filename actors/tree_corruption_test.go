//go:build integration && faults

package actors

import (
	"fmt"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/responder"
	"troupe/actors/inject"
	"troupe/actors/internal/data/tree"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// corrupt changes one server's tree without a transaction.
func (e *ensemble) corrupt(i int, path string) {
	e.servers[i].current().system.Root.Send(e.servers[i].find("tree"), &inject.RunOnActor{Do: func(a actor.Actor) { a.(*tree.Tree).Corrupt(path, []byte("wrong")) }})
}

// TestCorrupt_ADivergedTreeIsReplaced corrupts a follower's tree and the leader's. The other two servers agree, and are
// a quorum.
func TestCorrupt_ADivergedTreeIsReplaced(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "digest_mismatch", "data_quarantined")
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			e := newEnsemble(t, 3)
			e.startAll()
			l := e.leader()
			ctx := wait.Context(t)
			c := e.dial((l + 1) % 3)
			for i := range 20 {
				if _, err := c.Create(ctx, fmt.Sprintf("/n%d", i), []byte("right"), wire.OpenACL, wire.ModePersistent); err != nil {
					t.Fatal(err)
				}
			}
			e.awaitEqualTrees()
			bad := l
			if who == "follower" {
				bad = (l + 2) % 3
			}
			var right *responder.TreeStats
			wait.Until(t, "the correct tree's statistics are available", func() bool { right = e.describe((l + 1) % 3); return right != nil })
			e.corrupt(bad, "/n3")
			wait.Until(t, "the corrupt tree has changed or is being replaced", func() bool {
				d := e.describe(bad)
				return d == nil || d.Digest != right.Digest || e.roles[bad].Ensemble.DigestMismatches.Load() > 0
			})
			e.awaitEqualTrees()
			e.leader()
			d := e.dial(bad)
			if data, _, err := d.Get(ctx, "/n3", false); err != nil || string(data) != "right" {
				t.Errorf(`/n3 = %q, %v, want "right"`, data, err)
			}
			if e.roles[bad].Ensemble.DigestMismatches.Load() == 0 {
				t.Error("digest_mismatches_count = 0, want more")
			}
		})
	}
}
