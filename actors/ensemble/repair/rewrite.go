package repair

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/checkpoint"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/data/tree"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

const (
	// rewriteBatchBytes is how much of the tree a rewrite holds in memory, and stores as one LevelDB table.
	rewriteBatchBytes = 3 << 20
	// nodeOverhead is the approximate memory of a copied znode, apart from its path and data.
	nodeOverhead = 128
	// treeTimeout is how long the tree actor may take to answer.
	treeTimeout = 5 * time.Minute
)

// rewriter writes a new snapshot and log from the memory of a running server.
type rewriter struct {
	Replica
	packer *schema.Packer
	files  *persistence.Rewrite
}

// Rewrite replaces the replica's files by new ones that it writes from the tree, while the replica keeps serving. It
// reports whether the new files are active, and returns the directory that has the old ones, or "" if they were gone.
func (r Replica) Rewrite() (switched bool, quarantine string, err error) {
	w := &rewriter{Replica: r, packer: schema.NewPacker()}
	defer func() { r.Root.Send(r.Tree, &tree.EndCopy{Stored: switched}) }()
	first, err := ask[*znode.CopyPart](r, &tree.CopyNodes{})
	if err != nil {
		return false, "", err
	}
	w.files, err = r.Store.BeginRewrite(first.LiveBytes)
	if err != nil {
		return false, "", err
	}
	err = w.write(first)
	quarantine, endErr := w.files.End()
	return err == nil, quarantine, errors.Join(err, endErr)
}

func (r *rewriter) write(first *znode.CopyPart) error {
	if err := r.copyTree(first); err != nil {
		return err
	}
	if err := r.storeChanges(); err != nil {
		return err
	}
	if err := verifyDigest(r.files.Snapshot); err != nil {
		return err
	}
	// The new log is filled from memory. Catching up once more keeps that short, however long the verification took.
	r.files.PinLog()
	if err := r.storeChanges(); err != nil {
		return err
	}
	return r.files.Switch()
}

func (r *rewriter) copyTree(part *znode.CopyPart) (err error) {
	var batch []znode.NodeValue
	sessions := part.Sessions
	size := 0
	for {
		batch = append(batch, part.Nodes...)
		for _, v := range part.Nodes {
			size += len(v.Path) + len(v.Znode.Data) + nodeOverhead
		}
		if size >= rewriteBatchBytes || part.Next.Done() {
			if err := r.storeBatch(batch, sessions, part.LiveBytes); err != nil || part.Next.Done() {
				return err
			}
			batch = nil
			sessions = nil
			size = 0
		}
		part, err = ask[*znode.CopyPart](r.Replica, &tree.CopyNodes{From: part.Next})
		if err != nil {
			return err
		}
	}
}

func (r *rewriter) storeBatch(batch []znode.NodeValue, sessions map[wire.SessionID]*schema.Session, liveBytes int64) error {
	slices.SortFunc(batch, func(a, b znode.NodeValue) int { return strings.Compare(a.Path, b.Path) })
	nodes := func(yield func(string, *schema.Znode) bool) {
		for _, v := range batch {
			if !yield(v.Path, v.Znode) {
				return
			}
		}
	}
	return r.files.Snapshot.Commit(checkpoint.Encode(r.packer, &znode.Snapshot{Nodes: nodes, Sessions: sessions, LiveBytes: liveBytes}))
}

// storeChanges brings the new snapshot up to the tree's present zxid.
func (r *rewriter) storeChanges() error {
	changes, err := ask[*znode.Snapshot](r.Replica, &tree.CaptureChanges{})
	if err != nil {
		return err
	}
	return r.files.Snapshot.Commit(checkpoint.Encode(r.packer, changes))
}

// verifyDigest reads a snapshot back, and compares the digest of its content with the one that the tree has maintained
// write by write. They differ if the memory or the disk is faulty.
func verifyDigest(s *snapshot.Snapshot) error {
	var sum uint64
	err := s.Load(func(path string, value []byte) error {
		var z schema.Znode
		err := z.Unpack(value)
		if err == nil {
			sum += znode.Digest(path, &z)
		}
		return err
	}, func(id int64, value []byte) error {
		session, err := schema.UnpackSession(value)
		if err == nil {
			sum += znode.SessionDigest(wire.SessionID(id), session)
		}
		return err
	})
	if zxid, want := s.ZxidAndDigest(); err == nil && sum != want {
		return fmt.Errorf("the new snapshot has the digest %x, but the tree had %x at zxid %v: check this machine's memory", sum, want, zxid)
	}
	return err
}

// ask sends a request to the tree actor, and waits for the reply or for the end of the replica.
func ask[T any](r Replica, request any) (reply T, err error) {
	type result struct {
		message any
		err     error
	}
	future := r.Root.RequestFuture(r.Tree, request, treeTimeout)
	done := make(chan result, 1)
	go func() {
		message, err := future.Result()
		done <- result{message, err}
	}()
	select {
	case <-r.Store.Interrupted():
		r.Root.Send(future.PID(), &actor.DeadLetterResponse{}) // ends the goroutine
		return reply, persistence.ErrClosed
	case res := <-done:
		if res.err != nil {
			return reply, fmt.Errorf("cannot read the tree: %w", res.err)
		}
		return res.message.(T), nil
	}
}
