package actors

import (
	"testing"
	"time"
)

// TestStepDown_TransfersLeadership also checks that the former leader follows the new one.
func TestStepDown_TransfersLeadership(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	first := e.leader()
	e.servers[first].Yield()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if e.roles[first].Role() == "follower" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("the server that led is %q", e.roles[first].Role())
		}
	}
	if next := e.leader(); next == first {
		t.Error("the same server leads")
	}
}

// TestRequestLeadership_WorksForEveryFollower checks that the server id does not matter.
func TestRequestLeadership_WorksForEveryFollower(t *testing.T) {
	e := newEnsemble(t, 3)
	e.startAll()
	for range 4 {
		next := (e.leader() + 1) % 3
		e.servers[next].RequestLead()
		for deadline := time.Now().Add(20 * time.Second); e.roles[next].Role() != "leader"; time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the server that asked for the lead is %q", e.roles[next].Role())
			}
		}
	}
}
