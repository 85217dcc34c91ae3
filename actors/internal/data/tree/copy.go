package tree

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/znode"
)

// sliceBytes limits the data in one part of a copy.
const sliceBytes = 1 << 20

// copyState is the state of a copy of the whole tree, from which the server rewrites its damaged files. The copy needs
// the changes that checkpoints would otherwise consume, so none begins until EndCopy.
type copyState struct {
	active    bool
	waiter    *actor.PID        // the sender of an unanswered CaptureChanges
	capturing bool              // the capture in progress is for the copy, not for a checkpoint
	captured  []*znode.Snapshot // what the next checkpoint must include if the copy fails
}

func (t *Tree) onCopyNodes(c actor.Context, m *CopyNodes) {
	t.copy.active = true
	t.respond(c, t.o.Tree.Copy(m.From, sliceNodes, sliceBytes))
}

func (t *Tree) onCaptureChanges(c actor.Context) {
	if t.o.Tree.IsCapturing() { // a checkpoint from before the copy; try again once it is captured
		c.RequestWithCustomSender(c.Self(), &CaptureChanges{}, t.sender)
		return
	}
	if !t.copy.active {
		return
	}
	t.copy.waiter, t.copy.capturing = t.sender, true
	t.o.Tree.BeginSnapshot()
	c.Send(c.Self(), &captureChunk{})
}

func (t *Tree) onChangesCaptured(c actor.Context, s *znode.Snapshot) {
	t.copy.capturing, t.copy.captured = false, append(t.copy.captured, s)
	c.Send(t.copy.waiter, s)
}

func (t *Tree) onEndCopy(c actor.Context, m *EndCopy) {
	if t.copy.capturing {
		c.Send(c.Self(), m)
		return
	}
	if !m.Stored {
		for _, s := range t.copy.captured {
			t.o.Tree.MarkUnsaved(s)
		}
	}
	t.copy = copyState{}
	if !t.pendingCheckpoint && len(t.checkpointWaiters) > 0 {
		t.startCheckpoint(c)
	}
}
