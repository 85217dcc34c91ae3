package history

import (
	"time"

	"troupe/wire"
)

// This file has the operations on znodes that the servers delete by themselves: TTL znodes when they expire, and
// containers when their last child is deleted.

// Paths of the expiring znodes, and the TTL.
const (
	TTLAndContainerRoot = Root + "/passing"
	ContainerChildName  = "/child" // name of a container's child
	TTL                 = 3 * time.Second
)

// createExpiring returns the create request for a TTL znode or a container.
func (o *Op) createExpiring() wire.Request {
	c := &wire.Create{Kind: wire.OpCreateTTL, Path: o.Path, ACL: wire.OpenACL, Mode: wire.ModeTTL, TTL: TTL.Milliseconds()}
	if o.Kind == CreateContainer {
		c.Kind, c.Mode, c.TTL = wire.OpCreateContainer, wire.ModeContainer, 0
	}
	return c
}

// nextExpiring returns the next operation on expiring znodes: it creates or reads a TTL znode, creates a container, or
// creates or deletes the container's child.
func (w *worker) nextExpiring() Op {
	switch {
	case !w.passes:
		return w.staleReadOp()
	case w.rnd.IntN(2) == 0 && w.lastTTLCreate.Path != "":
		return Op{Kind: ReadTTL, Path: w.lastTTLCreate.Path}
	case w.lastContainerOp.Kind == CreateContainer:
		return Op{Kind: CreateInContainer, Path: w.lastContainerOp.Path + ContainerChildName}
	case w.lastContainerOp.Kind == CreateInContainer:
		return Op{Kind: DeleteInContainer, Path: w.lastContainerOp.Path}
	case w.rnd.IntN(2) == 0:
		return Op{Kind: CreateContainer, Path: TTLAndContainerRoot + "/" + w.newText()}
	}
	return Op{Kind: CreateTTL, Path: TTLAndContainerRoot + "/" + w.newText()}
}

// recordExpiring remembers the outcome of an operation on a TTL znode or a container, which decides the worker's next
// such operation.
func (w *worker) recordExpiring(o *Op) {
	switch o.Kind {
	case CreateTTL:
		w.lastTTLCreate = Op{}
		if o.Outcome == Succeeded {
			w.lastTTLCreate = *o
		}
	case CreateContainer, CreateInContainer, DeleteInContainer:
		w.lastContainerOp = Op{}
		if o.Outcome == Succeeded {
			w.lastContainerOp = *o
		}
	}
}
