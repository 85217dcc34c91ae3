package link

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/remote"

	"troupe/wire/peermsg"
)

// A large message travels in several frames, so that the backlog can be measured within it:
//
//	announcement (900,060 bytes), chunk (60), chunk (262,144), ..., chunk (113,568), last fragment (empty)
//
// A chunk is a frame without a header, so it can be a slice of the sender's message, which nobody copies: not the remote,
// the transport, the socket's queue, or the bytes retained for a resumption. The receiver allocates the message at the
// announcement, and the transport reads each chunk into its place.
//
// A chunk takes the next sequence number without carrying it. If one is lost, the last fragment shows the gap before
// the message is delivered.
//
// Before link version 5, there are no announcements and chunks. The message is copied into fragments.
const minVersionForChunks = 5

// sendAnnounced sends a large message by reference.
func (p *peerConn) sendAnnounced(m peermsg.Parts) {
	p.frameLocked(p.next(kindAnnouncement), binary.AppendUvarint(nil, uint64(m.Len())))
	for _, part := range m {
		for data := range slices.Chunk(part, fragmentSize) {
			p.out.sent++
			p.sendFrameLocked(&encodedPayload{chunkType, data}, len(data))
		}
	}
	p.frameLocked(p.next(kindLastFragment))
}

// sendFragments sends a large message to a peer that knows no chunks.
func (p *peerConn) sendFragments(m peermsg.Parts) {
	frame := make([][]byte, 1, 8) // the first element is for the header
	free := fragmentSize
	for _, part := range m {
		for len(part) > free {
			frame[0] = p.next(kindFragment)
			p.frameLocked(append(frame, part[:free])...)
			part = part[free:]
			frame = frame[:1]
			free = fragmentSize
		}
		frame = append(frame, part)
		free -= len(part)
	}
	frame[0] = p.next(kindLastFragment)
	p.frameLocked(frame...)
}

// chunkOf returns the chunk in a message of the remote, or nil if the message is something else.
func chunkOf(m *remote.RemoteMessage) []byte {
	b := m.GetMessageBatch()
	if len(b.GetEnvelopes()) != 1 || len(b.TypeNames) != 1 || b.TypeNames[0] != chunkTypeName {
		return nil
	}
	return b.Envelopes[0].GetMessageData()
}

// setChunk is the inverse of chunkOf.
func setChunk(m *remote.RemoteMessage, data []byte) {
	batch := &remote.MessageBatch{TypeNames: []string{chunkTypeName}, Envelopes: []*remote.MessageEnvelope{{MessageData: data}}}
	m.MessageType = &remote.RemoteMessage_MessageBatch{MessageBatch: batch}
}

// maxReservedBytes is how much memory an announcement alone can take. It suffices for a full batch of Zab. The memory of a
// larger message grows with the bytes that have arrived.
const maxReservedBytes = 8 << 20

// reassembly collects a large message. Each one gets new memory, because its records are passed on by reference.
type reassembly struct {
	announced int    // the size of the message; 0 without an announcement
	message   []byte // the chunks so far

	fragments     [][]byte // of a message without an announcement
	fragmentBytes int
}

func errTooLarge(limit uint64) error {
	return fmt.Errorf("a message from the peer exceeds the size limit of %d bytes", limit)
}

// announce begins a message, given the payload of its announcement.
func (r *reassembly) announce(payload []byte, limit uint64) error {
	size, used := binary.Uvarint(payload)
	switch {
	case used != len(payload) || size == 0 || r.announced > 0 || r.fragments != nil:
		return errBadFrame
	case size > limit:
		return errTooLarge(limit)
	}
	r.announced = int(size)
	r.message = make([]byte, 0, min(size, maxReservedBytes))
	return nil
}

// placeOfChunk returns the memory in which the next chunk belongs, or nil if no chunk of that size is due.
func (r *reassembly) placeOfChunk(size int) []byte {
	start := len(r.message)
	if size == 0 || start+size > r.announced {
		return nil
	}
	if start+size > cap(r.message) {
		r.message = append(make([]byte, 0, min(2*(start+size), r.announced)), r.message...)
	}
	return r.message[start : start+size]
}

// addChunk appends a chunk, which usually is in its place already.
func (r *reassembly) addChunk(data []byte) error {
	place := r.placeOfChunk(len(data))
	if place == nil {
		return errBadFrame
	}
	if &place[0] != &data[0] {
		copy(place, data)
	}
	r.message = r.message[:len(r.message)+len(data)]
	return nil
}

// addFragment appends to a message without an announcement.
func (r *reassembly) addFragment(data []byte, limit uint64) error {
	switch {
	case len(data) == 0 || r.announced > 0:
		return errBadFrame
	case uint64(r.fragmentBytes+len(data)) > limit:
		return errTooLarge(limit)
	}
	r.fragments = append(r.fragments, data)
	r.fragmentBytes += len(data)
	return nil
}

// finish returns the message, given its last fragment, and resets r for the next one.
func (r *reassembly) finish(last []byte, limit uint64) ([]byte, error) {
	if r.announced == 0 {
		if err := r.addFragment(last, limit); err != nil {
			return nil, err
		}
		r.message = bytes.Join(r.fragments, nil)
	} else if len(last) > 0 || len(r.message) != r.announced {
		return nil, errBadFrame
	}
	message := r.message
	*r = reassembly{}
	return message, nil
}

// chunkMemory returns the memory into which the transport reads a chunk. An unexpected chunk gets its own, and is left to
// onChunk.
func (s *inboundState) chunkMemory(size int) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if place := s.fragments.placeOfChunk(size); place != nil {
		return place
	}
	return make([]byte, size)
}
