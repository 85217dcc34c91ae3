// Package protoactor has everything that Troupe changes in Proto.Actor.
//
// Proto.Actor provides the actor system, PIDs, contexts, spawning and stopping, futures, the supervision hierarchy, and
// the remote: its endpoint actors, its serialization and its delivery to a PID. Troupe replaces four parts:
//
//   - The mailbox (mailbox.go), which is small while it is empty, and lets a sender run an idle receiver.
//   - The dispatcher (dispatcher.go), which reuses goroutines.
//   - The mailbox of the remote's endpoint actors (remote.go), so that the sender's goroutine writes to the stream.
//   - The remote's listener. StartRemote captures the remote's gRPC service, and package link passes it the streams of
//     authenticated peers. With the race detector, that takes go:linkname (remote_start_race.go).
//
// # Ways to send
//
// All of them queue the message at once, so one sender's messages keep their order however they are sent. They differ
// only in which goroutine runs an idle receiver. All but the first need a receiver that was made with Props.
//
//	Context.Send   a pooled goroutine               the default
//	SendInline     the sender's, at once            the sender has nothing else to do, and the receiver is quick
//	SendNext       the sender's, once it is idle    the last thing that an actor does, to a receiver that may take long
//	Broadcast      one goroutine per CPU            thousands of receivers, as in a watch fan-out
//
// Use Context.Send unless a benchmark shows a gain. .github/contributing/optimizations.md has the gain of each.
//
// # Actors that run inline
//
// The receiver of SendInline, or an actor with WithInlineDelivery, holds up its sender, which may be the reader of a
// socket. It must never wait: not for a disk, a socket, a channel, a future, or a lock that its sender may
// hold. The sender in turn must hold no lock that the receiver, or an actor that runs inline below it, takes.
//
// assumptions_test.go checks what this package relies on beyond Proto.Actor's documented interfaces.
package protoactor
