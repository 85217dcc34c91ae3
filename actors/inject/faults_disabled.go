//go:build !faults

package inject

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// Actor returns the given actor unchanged. With the build tag "faults", it wraps the actor for fault injection.
func Actor(_ string, a actor.Actor) actor.Actor { return a }

// Lost reports whether fault injection drops a message. Without the build tag "faults", it never does.
func Lost(string) bool { return false }

// Wall returns the wall-clock time, which tests can shift with the build tag faults.
func Wall() time.Time { return time.Now() }
