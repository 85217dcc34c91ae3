//go:build integration

package actors

import (
	"testing"

	"troupe/actors/actortest/wait"
)

// TestStepDown_TransfersLeadership also checks that the former leader follows the new one.
func TestStepDown_TransfersLeadership(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	first := e.leader()
	e.servers[first].Yield()
	wait.Until(t, "the former leader is a follower", func() bool { return e.roles[first].Role() == "follower" })
	if next := e.leader(); next == first {
		t.Error("the same server is still the leader after stepping down")
	}
}

// TestRequestLeadership_WorksForEveryFollower checks that a follower can take over leadership whatever its server id.
func TestRequestLeadership_WorksForEveryFollower(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	for range 4 {
		next := (e.leader() + 1) % 3
		e.servers[next].RequestLead()
		wait.Until(t, "the requesting server is the leader", func() bool { return e.roles[next].Role() == "leader" })
	}
}
