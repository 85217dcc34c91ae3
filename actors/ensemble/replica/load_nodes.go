package replica

import (
	"fmt"
	"runtime"

	"troupe/actors/data/tree/znode"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// A checkpoint is loaded in chunks (type part) of up to partNodes znodes, or up to partBytes of values and paths.
const (
	partNodes = 2048
	partBytes = 1 << 20
)

// part is a chunk of a checkpoint's nodes. One goroutine reads parts, one per CPU decodes them and computes digests,
// and one inserts them into the tree in the order in which they were read.
type part struct {
	bytes   []byte // the encoded values of the znodes, concatenated
	paths   []byte
	nodes   []loading
	err     error
	checked chan struct{} // signaled once the znodes are decoded and hashed, or decoding has failed
}

// loading is a node that is being loaded.
type loading struct {
	path   string
	ends   int // end offset of the node's value in part.bytes
	named  int // end offset of the node's path in part.paths
	z      schema.Znode
	digest uint64
}

// parts holds the channels of the checkpoint loading pipeline. The reader sends each chunk both to the decoders and to
// the inserting goroutine, which recycles the chunk once its znodes are in the tree.
type parts struct {
	unchecked, read, spare chan *part
	stop                   chan struct{} // closed when the loading has ended or failed
	err                    error         // the error that ended the reading; valid once read is closed
}

// loadNodes loads all nodes into the tree, and the sessions into a map.
func loadNodes(state *snapshot.Snapshot, l *znode.Loader, sessions map[wire.SessionID]schema.Session) error {
	workers := runtime.GOMAXPROCS(0)
	most := 2*workers + batchesAhead
	p := &parts{unchecked: make(chan *part, most), read: make(chan *part, most), spare: make(chan *part, most), stop: make(chan struct{})}
	for range most {
		p.spare <- &part{checked: make(chan struct{}, 1)}
	}
	for range workers {
		go func() {
			for part := range p.unchecked {
				part.err = part.check()
				part.checked <- struct{}{}
			}
		}()
	}
	go p.readAll(state, sessions)
	defer func() { // stop the reader even if inserting into the tree panics
		close(p.stop)
		for range p.read { // drain the channel until the reader has exited
		}
	}()
	for part := range p.read {
		if <-part.checked; part.err != nil {
			return part.err
		}
		if err := part.enter(l); err != nil {
			return err
		}
		p.spare <- part
	}
	return p.err
}

// readAll reads all nodes, by path in byte order, and all sessions.
func (p *parts) readAll(state *snapshot.Snapshot, sessions map[wire.SessionID]schema.Session) {
	defer close(p.read)
	defer close(p.unchecked)
	now := <-p.spare
	p.err = state.LoadBytes(func(path, value []byte) error {
		now.add(path, value)
		if len(now.nodes) < partNodes && len(now.bytes)+len(now.paths) < partBytes {
			return nil
		}
		p.hand(now)
		select {
		case now = <-p.spare:
			return nil
		case <-p.stop:
			return errAbandoned
		}
	}, unpackSession(sessions))
	if p.err == nil {
		p.hand(now)
	}
}

// hand sends a filled part to the decoding goroutines and to the inserting goroutine. It never blocks, since both
// channels have capacity for all parts.
func (p *parts) hand(now *part) {
	p.unchecked <- now
	p.read <- now
}

// add appends a copy of a znode's path and encoded value to the part.
func (p *part) add(path, value []byte) {
	p.bytes, p.paths = append(p.bytes, value...), append(p.paths, path...)
	p.nodes = append(p.nodes, loading{ends: len(p.bytes), named: len(p.paths)})
}

// check decodes the nodes and computes their digests. Their values alias p.bytes, and their paths share one string.
func (p *part) check() error {
	paths, begin, from := string(p.paths), 0, 0
	for i := range p.nodes {
		n := &p.nodes[i]
		n.path = paths[from:n.named]
		if err := n.z.Unpack(p.bytes[begin:n.ends]); err != nil {
			return fmt.Errorf("%w: checkpoint, %s: %w", errDamaged, n.path, err)
		}
		n.digest, begin, from = znode.Digest(n.path, &n.z), n.ends, n.named
	}
	return nil
}

// enter inserts copies of the part's znodes into the tree, and resets the part for reuse.
func (p *part) enter(l *znode.Loader) error {
	for i := range p.nodes {
		if n := &p.nodes[i]; !l.AddNodeWithDigest(n.path, &n.z, n.digest) {
			return fmt.Errorf("%w: checkpoint, %s: its parent is missing", errDamaged, n.path)
		}
	}
	if cap(p.bytes)+cap(p.paths) > 2*partBytes { // do not keep buffers that a very large znode has grown
		p.bytes, p.paths = nil, nil
	}
	p.bytes, p.paths, p.nodes = p.bytes[:0], p.paths[:0], p.nodes[:0]
	return nil
}
