//go:build faults

package link

import (
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/inject"
)

// TestPanic_LinkReconnectsAfterItsActorIsRestarted: after a panic in the link's actor, the peer sees the link go down,
// and come up again with the next actor.
func TestPanic_LinkReconnectsAfterItsActorIsRestarted(t *testing.T) {
	_, a, b := pair(t, setup{})
	a.system.Root.Send(a.links[2].pid, &inject.Crash{Reason: "a test"})
	wait.Until(t, "the failure is logged", func() bool { return strings.Contains(a.log.String(), "actor failed") })
	a.system.Root.Stop(a.links[2].pid)
	receive(t, "down there", b.links[1].downs)
	a.link(2, setup{})
	awaitLinkUp(t, a, b)
	exchange(t, a, b)
}
