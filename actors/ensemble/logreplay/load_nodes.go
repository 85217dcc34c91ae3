package logreplay

import (
	"fmt"
	"runtime"

	"troupe/actors/data/tree/znode"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// A checkpoint is loaded in chunks (type part) of up to chunkNodes znodes, or up to chunkBytes of values and paths.
const (
	chunkNodes = 2048
	chunkBytes = 1 << 20
)

// chunk is a chunk of a checkpoint's nodes. One goroutine reads parts, one per CPU decodes them and computes digests,
// and one inserts them into the tree in the order in which they were read.
type chunk struct {
	bytes   []byte // the encoded values of the znodes, concatenated
	paths   []byte
	nodes   []loadingNode
	err     error
	decoded chan struct{} // signaled once the znodes are decoded and hashed, or decoding has failed
}

// loadingNode is a node that is being loaded.
type loadingNode struct {
	path     string
	valueEnd int // end offset of the node's value in part.bytes
	pathEnd  int // end offset of the node's path in part.paths
	znode    schema.Znode
	digest   uint64
}

// chunkChannels holds the channels of the checkpoint loading pipeline. The reader sends each chunk both to the decoders and to
// the inserting goroutine, which recycles the chunk once its znodes are in the tree.
type chunkChannels struct {
	undecoded, read, free chan *chunk
	stop                  chan struct{} // closed when the loading has ended or failed
	err                   error         // the error that ended the reading; valid once read is closed
}

// loadNodes loads all nodes into the tree, and the sessions into a map.
func loadNodes(state *snapshot.Snapshot, l *znode.Loader, sessions map[wire.SessionID]schema.Session, newest *lastWrite) error {
	workers := runtime.GOMAXPROCS(0)
	most := 2*workers + batchesAhead
	p := &chunkChannels{undecoded: make(chan *chunk, most), read: make(chan *chunk, most), free: make(chan *chunk, most), stop: make(chan struct{})}
	for range most {
		p.free <- &chunk{decoded: make(chan struct{}, 1)}
	}
	for range workers {
		go func() {
			for chunk := range p.undecoded {
				chunk.err = chunk.decode()
				chunk.decoded <- struct{}{}
			}
		}()
	}
	go p.readAll(state, sessions)
	defer func() { // stop the reader even if inserting into the tree panics
		close(p.stop)
		for range p.read { // drain the channel until the reader has exited
		}
	}()
	for chunk := range p.read {
		<-chunk.decoded
		if chunk.err != nil {
			return chunk.err
		}
		for i := range chunk.nodes {
			newest.observe(chunk.nodes[i].path, &chunk.nodes[i].znode)
		}
		if err := chunk.insert(l); err != nil {
			return err
		}
		p.free <- chunk
	}
	return p.err
}

// readAll reads all nodes, by path in byte order, and all sessions.
func (c *chunkChannels) readAll(state *snapshot.Snapshot, sessions map[wire.SessionID]schema.Session) {
	defer close(c.read)
	defer close(c.undecoded)
	now := <-c.free
	c.err = state.LoadZeroCopy(func(path, value []byte) error {
		now.add(path, value)
		if len(now.nodes) < chunkNodes && len(now.bytes)+len(now.paths) < chunkBytes {
			return nil
		}
		c.dispatch(now)
		select {
		case now = <-c.free:
			return nil
		case <-c.stop:
			return errAbandoned
		}
	}, unpackSession(sessions))
	if c.err == nil {
		c.dispatch(now)
	}
}

// dispatch sends a filled part to the decoding goroutines and to the inserting goroutine. It never blocks, since both
// channels have capacity for all parts.
func (c *chunkChannels) dispatch(now *chunk) {
	c.undecoded <- now
	c.read <- now
}

// add appends a copy of a znode's path and encoded value to the part.
func (c *chunk) add(path, value []byte) {
	c.bytes = append(c.bytes, value...)
	c.paths = append(c.paths, path...)
	c.nodes = append(c.nodes, loadingNode{valueEnd: len(c.bytes), pathEnd: len(c.paths)})
}

// decode decodes the nodes and computes their digests. Their values alias c.bytes, and their paths share one string.
func (c *chunk) decode() error {
	paths := string(c.paths)
	begin := 0
	from := 0
	for i := range c.nodes {
		n := &c.nodes[i]
		n.path = paths[from:n.pathEnd]
		if err := n.znode.Unpack(c.bytes[begin:n.valueEnd]); err != nil {
			return fmt.Errorf("%w: cannot load znode %s from the checkpoint: %w", persistence.ErrDamaged, n.path, err)
		}
		n.digest = znode.Digest(n.path, &n.znode)
		begin = n.valueEnd
		from = n.pathEnd
	}
	return nil
}

// insert inserts copies of the part's znodes into the tree, and resets the part for reuse.
func (c *chunk) insert(l *znode.Loader) error {
	for i := range c.nodes {
		if n := &c.nodes[i]; !l.AddNodeWithDigest(n.path, &n.znode, n.digest) {
			return fmt.Errorf("%w: the checkpoint contains znode %s, but its parent is missing", persistence.ErrDamaged, n.path)
		}
	}
	if cap(c.bytes)+cap(c.paths) > 2*chunkBytes { // do not keep buffers that a very large znode has grown
		c.bytes = nil
		c.paths = nil
	}
	c.bytes = c.bytes[:0]
	c.paths = c.paths[:0]
	c.nodes = c.nodes[:0]
	return nil
}
