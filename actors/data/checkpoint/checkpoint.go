// Package checkpoint is the actor that writes checkpoints of the tree to the snapshot on disk, one at a time and each
// atomically. After each, it lets the log trim the records up to the previous checkpoint. It blocks on the disk, and no
// actor waits for it.
//
//	tree --Save--> checkpoint --Saved--> tree
//	checkpoint --Barrier, Trim--> txlog
package checkpoint

import (
	"fmt"
	"iter"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/data/txlog"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// Messages that the checkpoint writer accepts.
type (
	// Save asks the checkpoint writer to write a captured snapshot to disk. Sent by the tree; answered by Saved.
	Save struct {
		Snapshot *znode.Snapshot
		ReplyTo  *actor.PID
	}
)

// Messages that the checkpoint writer sends.
type (
	// Saved says that a checkpoint at Zxid is on disk.
	Saved struct{ Zxid wire.Zxid }
)

// Messages that the checkpoint writer sends to itself.
type (
	// walSynced says that the WAL has synced every record that a pending checkpoint covers, so the checkpoint may be
	// written. It is delivered by a txlog.Barrier.
	walSynced struct{ *Save }
)

// Disk is the part of snapshot.Snapshot that the actor uses.
type Disk interface {
	Commit(*snapshot.Checkpoint) error
}

// Writer is the actor that writes checkpoints.
type Writer struct {
	disk      Disk
	log       *actor.PID
	diskUsers *sync.WaitGroup
	packer    *schema.Packer
	lastZxid  wire.Zxid // zxid of the last checkpoint
}

// New returns the checkpoint writer. last is the zxid of the checkpoint on disk. The caller must wait on busy, which
// counts writes in progress, before closing disk.
func New(disk Disk, log *actor.PID, last wire.Zxid, busy *sync.WaitGroup) *Writer {
	return &Writer{disk: disk, log: log, diskUsers: busy, packer: schema.NewPacker(), lastZxid: last}
}

// Receive implements actor.Actor.
func (w *Writer) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *Save: // a checkpoint must never be ahead of the WAL, but the tree can be, so flush the WAL first
		c.Send(w.log, &txlog.Barrier{To: c.Self(), Message: walSynced{m}})
	case *txlog.Barrier: // from the tree, which does not know the log
		c.Send(w.log, m)
	case walSynced:
		w.onSave(c, m.Save)
	}
}

func (w *Writer) onSave(c actor.Context, m *Save) {
	w.diskUsers.Add(1)
	defer w.diskUsers.Done()
	if err := w.disk.Commit(Encode(w.packer, m.Snapshot)); err != nil {
		panic(fmt.Errorf("cannot write the checkpoint at zxid %v: %w", m.Snapshot.Zxid, err))
	}
	// The log keeps the records between the last two checkpoints, so that a slightly lagging learner can catch up
	// without a snapshot transfer.
	c.Send(w.log, &txlog.Trim{Below: w.lastZxid + 1})
	w.lastZxid = m.Snapshot.Zxid
	c.Send(m.ReplyTo, &Saved{m.Snapshot.Zxid})
}

// Encode returns the stored form of captured changes. The result uses packer until it is committed.
func Encode(packer *schema.Packer, s *znode.Snapshot) *snapshot.Checkpoint {
	out := &snapshot.Checkpoint{Zxid: s.Zxid, Digest: s.Digest, ClusterVersion: s.ClusterVersion, LiveBytes: s.LiveBytes, Nodes: encodeNodes(packer, s.Nodes),
		Sessions: make([]snapshot.SessionValue, 0, len(s.Sessions))}
	for id, ses := range s.Sessions {
		v := snapshot.SessionValue{ID: int64(id)}
		if ses != nil {
			v.Value = packer.PackSession(nil, ses)
		}
		out.Sessions = append(out.Sessions, v)
	}
	return out
}

// encodeNodes returns an iterator that encodes the znodes lazily into one reused buffer, so that only one encoded znode is in
// memory at a time.
func encodeNodes(packer *schema.Packer, all iter.Seq2[string, *schema.Znode]) iter.Seq2[string, []byte] {
	if all == nil {
		return nil
	}
	return func(yield func(string, []byte) bool) {
		var value []byte
		for path, z := range all {
			if z == nil {
				if !yield(path, nil) {
					return
				}
				continue
			}
			value = packer.PackZnode(value[:0], z)
			if !yield(path, value) {
				return
			}
		}
	}
}
