package link

import (
	"iter"
	"sync"
)

const retainedChunkSize = 64 << 10

type retainedChunk [retainedChunkSize]byte

var retainedChunks = sync.Pool{New: func() any { return new(retainedChunk) }}

// retainedBytes holds the bytes of a stream from the offset start to the offset end. The byte at offset n lies at
// n%retainedChunkSize in its chunk, so nothing is ever moved.
type retainedBytes struct {
	start, end uint64
	chunks     []*retainedChunk // the first one is that of start
}

// skip counts bytes without retaining them. Nothing may be retained at that time.
func (r *retainedBytes) skip(n int) {
	r.end += uint64(n)
	r.dropBefore(r.end)
}

func (r *retainedBytes) append(b []byte) {
	for len(b) > 0 {
		i := int(r.end/retainedChunkSize - r.start/retainedChunkSize)
		if i == len(r.chunks) {
			r.chunks = append(r.chunks, retainedChunks.Get().(*retainedChunk))
		}
		n := copy(r.chunks[i][r.end%retainedChunkSize:], b)
		r.end += uint64(n)
		b = b[n:]
	}
}

// dropBefore forgets the bytes before an offset, which must not exceed end.
func (r *retainedBytes) dropBefore(offset uint64) {
	if offset <= r.start {
		return
	}
	n := min(int(offset/retainedChunkSize-r.start/retainedChunkSize), len(r.chunks))
	for _, chunk := range r.chunks[:n] {
		retainedChunks.Put(chunk)
	}
	kept := copy(r.chunks, r.chunks[n:])
	clear(r.chunks[kept:])
	r.chunks = r.chunks[:kept]
	r.start = offset
}

// parts yields the retained bytes in order.
func (r *retainedBytes) parts() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i, at := 0, r.start; at < r.end; i++ {
			from := at % retainedChunkSize
			size := min(retainedChunkSize-from, r.end-at)
			if !yield(r.chunks[i][from : from+size]) {
				return
			}
			at += size
		}
	}
}
