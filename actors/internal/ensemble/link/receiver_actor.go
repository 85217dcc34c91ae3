package link

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/protoactor"
	"troupe/actors/supervise"
)

// receiverID is the name of the actor to which servers address their frames.
const receiverID = "quorum"

// receiverActor is the actor that receives the frames of all peers from the remote. The guard passes on a stream's next frame
// only after the actor has acknowledged the previous one.
//
// Invariant: the mailbox has at most one frame per stream. Further frames stay in the socket, which applies
// backpressure to the peer.
type receiverActor struct{}

// frameHandled acknowledges a frame. The alternative response is an error, which closes the stream.
type frameHandled struct{}

// spawnReceiver starts the receiver actor. While that actor is idle, a frame is handled inline, on the goroutine that has
// read it.
func (n *Network) spawnReceiver() (err error) {
	props := supervise.Props(n.o.Log, receiverID, func() actor.Actor { return receiverActor{} })
	n.receiverActor, err = n.o.System.Root.SpawnNamed(protoactor.WithInlineDelivery(props), receiverID)
	return err
}

// Receive implements actor.Actor.
func (receiverActor) Receive(c actor.Context) {
	f, isFrame := c.Message().(frame)
	data, isChunk := c.Message().(chunk)
	if isChunk {
		f = frame(data)
	} else if !isFrame {
		return
	}
	in := streamOf(c)
	if in == nil {
		return // the network was closed while the frame waited
	}
	defer func() {
		if p := recover(); p != nil { // one peer's input must not take down the links to the others
			supervise.RecordFailure(c, supervise.Name{Kind: receiverID})
			c.Respond(fmt.Errorf("panic: %v", p))
			supervise.RecordAction(c, c.Self(), supervise.ClosedConnection)
		}
	}()
	in.onFrame(f, isChunk)
	c.Respond(frameHandled{})
}

// streamOf returns the inbound stream that delivered the current frame, or nil if that stream has ended.
func streamOf(c actor.Context) *inboundStream {
	sender, _ := c.ActorSystem().ProcessRegistry.GetLocal(c.Sender().Id)
	in, _ := sender.(*inboundStream)
	return in
}
