package link

import (
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/remote"
)

// The TCP transport reuses the buffers of outbound frames, and of inbound fragments. A reused buffer need not be zeroed,
// is often still in the CPU's cache, and makes no garbage.

// spareBuffer keeps the memory of the last payload that was written to a peer, for the next one. A buffer has one owner
// at a time: the sender that has taken it, then the remote, and then the transport, which puts it back.
type spareBuffer struct {
	mu     sync.Mutex
	buffer []byte
}

// take returns an empty buffer with room for size bytes.
func (s *spareBuffer) take(size int) []byte {
	s.mu.Lock()
	b := s.buffer
	s.buffer = nil
	s.mu.Unlock()
	return slices.Grow(b[:0], size)
}

// put takes the payloads out of a batch that has been written.
func (s *spareBuffer) put(b *remote.MessageBatch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range b.GetEnvelopes() {
		s.buffer = e.MessageData
		e.MessageData = nil
	}
}

// frameBuffer has room for the largest frame, and for the encodings around it.
type frameBuffer [fragmentSize + 1<<10]byte

var frameBuffers = sync.Pool{New: func() any { return new(frameBuffer) }}

// asFrameBuffer returns the frameBuffer that begins with b, or nil if b is in other memory.
func asFrameBuffer(b []byte) *frameBuffer {
	if cap(b) != len(frameBuffer{}) {
		return nil
	}
	return (*frameBuffer)(b[:cap(b)])
}

// newPacketBody returns memory for the body of an inbound packet. Only full fragments get a frameBuffer, because a
// message that is not fragmented keeps its memory.
func newPacketBody(size int) []byte {
	if size > fragmentSize && size <= len(frameBuffer{}) {
		return frameBuffers.Get().(*frameBuffer)[:size]
	}
	return make([]byte, size)
}

// fragmentBuffers tracks the buffers of the fragments that a connection has read. They are unused once the last
// fragment has been handled, because reassembly copies them.
type fragmentBuffers struct {
	lent     []*frameBuffer
	complete bool // the last packet was a message's last fragment
}

// maxLentBuffers is how many buffers of one message are reused. The rest is left to the garbage collector.
const maxLentBuffers = 32

// onPacket takes a packet that has been read, and its decoded content.
func (f *fragmentBuffers) onPacket(body []byte, m *remote.RemoteMessage) {
	kind := firstFrameKind(m)
	isFragment := kind == kindFragment || kind == kindLastFragment
	if !isFragment || len(m.GetMessageBatch().GetEnvelopes()) != 1 {
		return
	}
	if buffer := asFrameBuffer(body); buffer != nil && len(f.lent) < maxLentBuffers {
		f.lent = append(f.lent, buffer)
	}
	f.complete = kind == kindLastFragment
}

// recycle reuses the buffers of a reassembled message. All packets so far must have been handled.
func (f *fragmentBuffers) recycle() {
	if !f.complete {
		return
	}
	for _, buffer := range f.lent {
		frameBuffers.Put(buffer)
	}
	*f = fragmentBuffers{}
}
