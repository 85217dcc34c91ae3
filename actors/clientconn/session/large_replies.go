package session

import (
	"net"
	"sync"
	"time"
	"weak"

	"troupe/wire"
)

// Large values and long lists of children are written to the socket from memory that all connections share, so that
// only the kernel copies them. TLS and compression need a copy anyway, and use the connection's encoder.

const (
	// maxSharedWrite is the approximate maximum number of bytes of a large reply in one write to the socket.
	maxSharedWrite = 256 << 10
	// maxUncontendedWrite replaces it for a value while no other client waits for its turn.
	maxUncontendedWrite = 1 << 20
	// minSharedNames is the minimum number of children for which the tree returns one shared slice of names to all
	// clients, instead of a copy.
	minSharedNames = 1000
	// maxCachedLists bounds the bytes in a listCache, and listCacheLifetime how long they stay there.
	maxCachedLists, listCacheLifetime = 16 << 20, time.Second
)

// listCache caches the wire encoding of long child lists, in chunks, so that a list that many clients request is
// encoded once. It relies on the tree never modifying a list that it has returned. Chunks are separate allocations, so
// that a client that stops reading retains only a few of them.
type listCache struct {
	mu     sync.Mutex
	chunks map[chunkKey]listChunk // nil while the cache is empty
	bytes  int
}

// chunkKey identifies a chunk of a child list by the list's address and length and the chunk's position. The pointer is
// weak, so that the cache does not keep the list alive.
type chunkKey struct {
	first         weak.Pointer[string]
	names, offset int
}

// listChunk is an encoded part of a child list, with the position at which the next part starts.
type listChunk struct {
	bytes []byte
	next  int
}

// appendChunks appends about maxSharedWrite bytes of the encoded child list to parts, starting at the given cursor. It
// returns the next cursor, which is negative at the end of the list.
func (lc *listCache) appendChunks(parts net.Buffers, names []string, at int) (_ net.Buffers, next int) {
	key := chunkKey{weak.Make(&names[0]), len(names), at}
	for size := 0; key.offset >= 0 && size < maxSharedWrite; {
		lc.mu.Lock()
		chunk, ok := lc.chunks[key]
		lc.mu.Unlock()
		if !ok {
			const longName = 1 << 10
			e := wire.NewEncoder(make([]byte, 0, wire.ChunkSize+longName))
			chunk.next = (&wire.NamesReply{Names: names}).EncodeChunk(e, key.offset)
			chunk.bytes = e.Bytes()
			lc.add(key, chunk)
		}
		parts, size, key.offset = append(parts, chunk.bytes), size+len(chunk.bytes), chunk.next
	}
	return parts, key.offset
}

func (lc *listCache) add(key chunkKey, chunk listChunk) {
	lc.mu.Lock()
	defer lc.mu.Unlock()
	if lc.chunks == nil {
		lc.chunks = make(map[chunkKey]listChunk)
		time.AfterFunc(listCacheLifetime, func() {
			lc.mu.Lock()
			defer lc.mu.Unlock()
			lc.chunks, lc.bytes = nil, 0
		})
	}
	if lc.bytes+cap(chunk.bytes) <= maxCachedLists {
		lc.chunks[key], lc.bytes = chunk, lc.bytes+cap(chunk.bytes)
	}
}

// isShared reports whether a reply is written to the socket without copying, from memory that all connections share.
// That applies to large data and long child lists on connections without TLS or compression.
func (s *Session) isShared(r *wire.Reply) (is bool) {
	switch b := r.Body.(type) {
	case *wire.DataReply:
		is = len(b.Data) >= minSharedBytes
	case *wire.NamesReply:
		is = len(b.Names) >= minSharedNames
	case *wire.NamesStatReply:
		is = len(b.Names) >= minSharedNames
	}
	return is && r.Err == wire.OK && s.out.isPlain()
}

// nextShared returns the buffers for the next write of the first queued reply, which must satisfy isShared. It dequeues
// the reply after its last bytes. The first and the last buffer (header and stat) point into the encoder; the others
// point into memory that all connections share.
func (s *Session) nextShared(e *wire.Encoder) net.Buffers {
	r := &s.queue[0]
	if s.chunkProgress == 0 {
		size := r.Body.(wire.ChunkedBody).Size()
		s.recordReplySize(wire.ReplyHeaderSize + size)
		e.BeginReply(&r.ReplyHeader, size)
	}
	parts := make(net.Buffers, 1, 3+maxSharedWrite/wire.ChunkSize)
	var stat *wire.Stat
	switch b := r.Body.(type) {
	case *wire.DataReply:
		if s.chunkProgress == 0 {
			e.Int32(int32(len(b.Data)))
		}
		limit := maxUncontendedWrite
		if s.o.SharedLimits.IsContended() {
			limit = maxSharedWrite
		}
		end := min(s.chunkProgress+limit, len(b.Data))
		parts, stat = append(parts, b.Data[s.chunkProgress:end]), &b.Stat
		s.chunkProgress = end % len(b.Data)
	case *wire.NamesReply:
		parts, s.chunkProgress = s.o.SharedLimits.lists.appendChunks(parts, b.Names, s.chunkProgress)
	case *wire.NamesStatReply:
		parts, s.chunkProgress = s.o.SharedLimits.lists.appendChunks(parts, b.Names, s.chunkProgress)
		stat = &b.Stat
	}
	head := e.Len()
	if s.isLastChunk() {
		if stat != nil {
			e.Stat(stat)
		}
		s.dequeue()
	}
	parts[0] = e.Bytes()[:head]
	return append(parts, e.Bytes()[head:])
}
