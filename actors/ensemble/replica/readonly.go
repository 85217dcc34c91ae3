package replica

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/peer"
)

// Messages to the parent.
type (
	// ServingReadOnly says that there is no leader, and that Role serves read-only clients until the next Serving, Suspended or
	// Ended.
	ServingReadOnly struct{ Tree, Role *actor.PID }
)

// minReadOnlyDelay is the shortest time without a leader after which a server serves reads.
const minReadOnlyDelay = 2 * time.Second

// readOnlyOptions returns the settings of read-only mode.
func (r *Replica) readOnlyOptions() peer.ReadOnlyOptions {
	if !r.o.Config.ReadOnlyMode {
		return peer.ReadOnlyOptions{}
	}
	return peer.ReadOnlyOptions{LeaderlessDelay: max(r.o.Config.TickTime, minReadOnlyDelay), OnStart: r.o.State.SetReadOnly}
}
