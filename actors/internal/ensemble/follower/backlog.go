package follower

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/role"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// A follower logs the records that it has missed much faster than its tree applies them, and a client would wait behind
// all of them. So the follower reports that it serves only once the tree has caught up.

// maxServingBacklog is how long the tree may take for its backlog when the server begins to serve.
const maxServingBacklog = time.Second

// backlogWait is the wait for the tree to apply what was committed when the wait began.
type backlogWait struct {
	epoch    wire.Epoch
	began    time.Duration
	previous time.Duration // how long the previous round took; 0 in the first
}

func (f *Follower) awaitBacklog(c actor.Context, w backlogWait) {
	w.began = f.now()
	f.backlog = &w
	c.Send(f.o.Tree, &responder.AwaitZxid{Request: &tree.Drain{Actor: c.Self()}, Zxid: f.zab.AppliedZxid()})
}

// onBacklogApplied waits for the records that have arrived meanwhile, as long as the backlog is large and shrinks.
func (f *Follower) onBacklogApplied(c actor.Context) {
	w := f.backlog
	if w == nil {
		return
	}
	took := f.now() - w.began
	shrinks := w.previous == 0 || took < w.previous
	if took > maxServingBacklog && shrinks {
		f.awaitBacklog(c, backlogWait{epoch: w.epoch, previous: took})
		return
	}
	f.backlog = nil
	c.Send(c.Parent(), &role.Serving{Role: c.Self(), LogPosition: peermsg.LogPosition{CurrentEpoch: w.epoch, LastZxid: f.zab.AppliedZxid()}})
}
