package zookeeper

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// LearnerStream reads what an Apache ZooKeeper leader sends to a learner: quorum packets, and a snapshot after a SNAP
// packet.
type LearnerStream struct{ s *stream }

// NewLearnerStream returns a LearnerStream that reads from r. It reads ahead, so nothing else may read from r.
func NewLearnerStream(r io.Reader) *LearnerStream { return &LearnerStream{newStream(r)} }

// Next returns the next packet, which shares no memory with the LearnerStream. Where r ends, it returns io.EOF.
func (r *LearnerStream) Next() (*peermsg.Packet, error) {
	s := r.s
	p := &peermsg.Packet{Kind: peermsg.PacketKind(s.int32()), Zxid: wire.Zxid(s.int64()), Data: bytes.Clone(s.buffer())}
	for range s.count() {
		s.buffer()
		s.buffer()
		if s.err != nil {
			break
		}
	}
	if errors.Is(s.err, errShort) {
		return nil, io.EOF
	}
	return p, s.err
}

// stateEnd is the marker that ZooKeeper's leader sends after a snapshot.
const stateEnd = "BenWasHere"

// FuzzySnapshot is a fuzzy snapshot received from ZooKeeper's leader. It is consistent only after all transactions before the
// NEWLEADER packet were added.
type FuzzySnapshot struct {
	replay  *replay
	Zxid    wire.Zxid // the last transaction added
	Nodes   int       // znodes in the snapshot as it was sent
	differs wire.Zxid // first zxid at which the tree's digest differed from the leader's; 0 if none
}

// ReadSnapshot reads the snapshot that follows a SNAP packet with the given zxid into the empty tree t. It calls the
// progress callback periodically.
func (r *LearnerStream) ReadSnapshot(at wire.Zxid, t Tree, progress func(bytes int64, nodes int)) (*FuzzySnapshot, error) {
	c := &FuzzySnapshot{replay: newReplay(t), Zxid: at}
	nodes, _ := c.replay.content(r.s, progress)
	if end := r.s.buffer(); r.s.err == nil && string(end) != stateEnd {
		r.s.err = errors.New("the snapshot from the ZooKeeper leader has a malformed end marker")
	}
	if r.s.err == nil && nodes == 0 {
		r.s.err = errors.New("the snapshot from the ZooKeeper leader has no root znode")
	}
	c.Nodes = nodes
	return c, r.s.err
}

// ApplyTxn applies a transaction that the leader has sent after the snapshot. The snapshot may already contain its effects.
func (c *FuzzySnapshot) ApplyTxn(txn []byte) error {
	t, err := decodeTxn(txn)
	if err != nil {
		return err
	}
	if t.Zxid <= c.Zxid {
		return nil
	}
	c.replay.apply(t)
	c.Zxid = t.Zxid
	switch {
	case !t.HasDigest:
	case t.Digest == c.replay.digest:
		c.differs = 0
	case c.differs == 0:
		c.differs = t.Zxid
	}
	return nil
}

// Verify returns an error if the tree differs from the leader's. Call it once the copy is consistent.
func (c *FuzzySnapshot) Verify() error {
	if c.differs != 0 {
		return fmt.Errorf("digest mismatch: after zxid %v this server's tree differs from the leader's", c.differs)
	}
	return nil
}

// DigestFunc returns a function that computes a znode's contribution to ZooKeeper's tree digest.
func DigestFunc() func(path string, z *schema.Znode) uint64 {
	s := new(digestCalculator)
	return func(path string, z *schema.Znode) uint64 { return s.digest(path, z, ownerOf(z)) }
}
