package session

import "sync"

const (
	initialBuffer   = 4 << 10  // size of a connection's first buffer
	maxPooledBuffer = 64 << 10 // size of the largest pooled buffer
)

// buffer is a read buffer. Most connections are idle, so a connection holds one only while it contains data.
type buffer struct{ bytes []byte }

// bufferPools holds unused buffers by size class: powers of two from initialBuffer to maxPooledBuffer.
var bufferPools = [...]sync.Pool{{}, {}, {}, {}, {}}

// bufferSizeClass returns the index in bufferPools for a buffer size. kept is false if that size is not pooled.
func bufferSizeClass(size int) (i int, kept bool) {
	for i = range bufferPools {
		if initialBuffer<<i == size {
			return i, true
		}
	}
	return 0, false
}

// getBuffer returns a buffer of the given size, from a pool if possible.
func getBuffer(size int) *buffer {
	if i, kept := bufferSizeClass(size); kept {
		if b, is := bufferPools[i].Get().(*buffer); is {
			return b
		}
	}
	return &buffer{make([]byte, size)}
}

// putBuffer returns a buffer to its pool.
func putBuffer(b *buffer) {
	if i, kept := bufferSizeClass(len(b.bytes)); kept {
		bufferPools[i].Put(b)
	}
}
