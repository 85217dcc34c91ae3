package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/checkpoint"
	"troupe/wire"
)

// startCheckpoint begins to capture a snapshot for a checkpoint.
func (t *Tree) startCheckpoint(c actor.Context) {
	t.pendingCheckpoint = true
	t.sinceCheckpoint = checkpoint.Replay{}
	t.o.Tree.BeginSnapshot()
	c.Send(c.Self(), &captureChunk{})
}

// onSave handles a SaveCheckpoint request. The reply is sent once a checkpoint contains everything applied so far.
func (t *Tree) onSave(c actor.Context) {
	now := t.o.Tree.AppliedZxid()
	if !t.pendingCheckpoint && t.sinceCheckpoint.Records == 0 {
		t.respond(c, &CheckpointSaved{now})
		return
	}
	t.checkpointWaiters = append(t.checkpointWaiters, zxidWaiter{t.sender, now})
	if !t.pendingCheckpoint && !t.copy.active {
		t.startCheckpoint(c)
	}
}

// onSaved answers the SaveCheckpoint requests that the finished checkpoint covers, and starts another for those that
// arrived after it began.
func (t *Tree) onSaved(c actor.Context, at wire.Zxid) {
	for len(t.checkpointWaiters) > 0 && t.checkpointWaiters[0].zxid <= at {
		c.Send(t.checkpointWaiters[0].pid, &CheckpointSaved{at})
		t.checkpointWaiters = t.checkpointWaiters[1:]
	}
	if len(t.checkpointWaiters) > 0 && !t.copy.active {
		t.startCheckpoint(c)
	}
}

// answerChangeReaders answers the GetUnsavedChanges requests, unless a checkpoint or a copy has taken changes that are
// not on disk yet.
func (t *Tree) answerChangeReaders(c actor.Context) {
	if t.pendingCheckpoint || t.copy.active {
		return
	}
	for _, reader := range t.changeReaders {
		c.Send(reader, t.o.Tree.UnsavedChanges())
	}
	t.changeReaders = nil
}
