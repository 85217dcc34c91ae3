package recipe_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire/recipe"
)

// This test is not parallel, because it advances the clock of all leases.
func TestLock_LeaseCountsTheTimeOfASuspendedMachine(t *testing.T) {
	server := inmemory.Start(t, zktest.Config("maxSessionTimeout=36000000"))
	c := connect(t, server.Addr(), recipe.WithSessionTimeout(10*time.Hour))
	holder := lock(t, c)
	recipe.SimulateSuspension(11 * time.Hour)
	if remaining := time.Until(holder.Deadline()); remaining > 0 {
		t.Errorf("the lease has %v left after a longer suspension", remaining)
	}
	wait.Receive(t, holder.Context().Done())
	if cause := context.Cause(holder.Context()); !errors.Is(cause, recipe.ErrLost) {
		t.Errorf("cause = %v, want ErrLost", cause)
	}
	if next := lock(t, c); time.Until(next.Deadline()) < time.Hour {
		t.Errorf("a lock that was acquired after the suspension ends at %v, want a full lease", next.Deadline())
	}
}
