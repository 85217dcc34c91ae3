package zookeeper

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"troupe/wire"
	"troupe/wire/peermsg"
)

// LearnerStream reads what an Apache ZooKeeper leader sends to a learner: quorum packets, and a snapshot after a SNAP
// packet.
type LearnerStream struct{ stream *juteStream }

// NewLearnerStream returns a LearnerStream that reads from r. It reads ahead, so nothing else may read from r.
func NewLearnerStream(r io.Reader) *LearnerStream { return &LearnerStream{newStream(r)} }

// Next returns the next packet, which shares no memory with the LearnerStream. At the end of the stream, it returns io.EOF.
func (l *LearnerStream) Next() (*peermsg.Packet, error) {
	s := l.stream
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

// snapshotEndMarker is the marker that ZooKeeper's leader sends after a snapshot.
const snapshotEndMarker = "BenWasHere"

// FuzzySnapshot is a fuzzy snapshot received from ZooKeeper's leader. It is consistent only after all transactions before the
// NEWLEADER packet were added.
type FuzzySnapshot struct {
	replay   *txnReplay
	Zxid     wire.Zxid // the last transaction added
	Nodes    int       // znodes in the snapshot as it was sent
	mismatch DigestMismatch
}

// ReadSnapshot reads the snapshot that follows a SNAP packet with the given zxid into the empty tree t. It calls the
// progress callback periodically.
func (l *LearnerStream) ReadSnapshot(at wire.Zxid, t Tree, progress func(bytes int64, nodes int)) (*FuzzySnapshot, error) {
	c := &FuzzySnapshot{replay: newReplay(t), Zxid: at}
	nodes, _ := c.replay.readContent(l.stream, progress)
	if end := l.stream.buffer(); l.stream.err == nil && string(end) != snapshotEndMarker {
		l.stream.err = errors.New("the snapshot from the ZooKeeper leader has a malformed end marker")
	}
	if l.stream.err == nil && nodes == 0 {
		l.stream.err = errors.New("the snapshot from the ZooKeeper leader has no root znode")
	}
	c.Nodes = nodes
	return c, l.stream.err
}

// ApplyTxn applies a transaction that the leader has sent after the snapshot. The snapshot may already contain its effects.
func (s *FuzzySnapshot) ApplyTxn(txn []byte) error {
	t, err := decodeTxn(txn)
	if err != nil {
		return err
	}
	if t.Zxid <= s.Zxid {
		return nil
	}
	s.replay.apply(t)
	s.Zxid = t.Zxid
	switch {
	case !t.HasDigest:
	case s.replay.digest.Matches(t.Digest): // until here, the snapshot may have been ahead
		s.mismatch = DigestMismatch{}
	default:
		s.mismatch.Compare(t.Zxid, &s.replay.digest, t.Digest)
	}
	return nil
}

// Verify returns an error if the tree differs from the leader's. Call it once the copy is consistent.
func (s *FuzzySnapshot) Verify() error {
	if s.mismatch.Zxid == 0 {
		return nil
	}
	text := fmt.Sprintf("digest mismatch: after zxid %v this server's tree differs from the leader's. %s", s.mismatch.Zxid, s.mismatch.CharsetAdvice())
	return errors.New(strings.TrimSuffix(text, ". "))
}
