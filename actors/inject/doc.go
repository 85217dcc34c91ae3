// Package inject injects faults into the actors of a running server, for tests. A
// server wraps its actors with Actor, filters the frames from other servers with
// Lost, and reads the wall clock with Wall. These have no effect unless the program
// is built with the tag faults.
//
//	go build -tags faults -o troupe-faults ./cmd/troupe
//
// A server has to tolerate the loss of messages from other servers, which are of the
// kind KindPeerFrame. It need not survive the loss of messages between its own actors, since
// these cannot be lost: an actor might block forever, or the server might diverge from
// the others. Such a loss can be injected anyway, as an experiment.
package inject

import "github.com/asynkron/protoactor-go/actor"

// KindPeerFrame is the kind of the messages that arrive from other servers. No actor has this kind.
const KindPeerFrame = "frame"

// Crash makes the receiving actor panic, in a build with the tag faults.
type Crash struct{ Reason string }

// RunOnActor calls Do with the receiving actor, on that actor's goroutine, in a build with the tag faults.
type RunOnActor struct{ Do func(actor.Actor) }
