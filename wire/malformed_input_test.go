package wire

import (
	"bytes"
	"encoding/binary"
	"testing"

	"troupe/wire/internal/wiretest"
)

// allDecoders returns all decoders of this package, by name. The name of a decoder for one operation ends in that
// operation.
func allDecoders() map[string]func([]byte) {
	all := map[string]func([]byte){
		"connect request":  func(b []byte) { _, _ = DecodeConnectRequest(b) },
		"connect response": func(b []byte) { _, _ = DecodeConnectResponse(b) },
		"reply header":     func(b []byte) { NewDecoder(b).ReplyHeader() },
	}
	allOps(func(op OpCode) {
		all["request "+op.String()] = func(b []byte) { _, _ = DecodeRequest(op, b) }
		all["reply to "+op.String()] = func(b []byte) { _, _ = DecodeReply(op, NewDecoder(b)) }
	})
	return all
}

// encodings returns valid inputs for each decoder.
func encodings() map[string][][]byte {
	all := make(map[string][][]byte)
	for _, r := range sampleRequests() {
		name := "request " + r.Op().String()
		all[name] = append(all[name], encodeRequest(r))
	}
	for _, s := range sampleReplies() {
		name := "reply to " + s.op.String()
		all[name] = append(all[name], encodeBody(s.body))
	}
	var request, response Encoder
	request.ConnectRequestFrame(&ConnectRequest{Password: make([]byte, 16), HasReadOnly: true})
	response.ConnectResponseFrame(&ConnectResponse{Password: make([]byte, 16), HasReadOnly: true})
	all["connect request"] = [][]byte{request.Bytes()[4:]}
	all["connect response"] = [][]byte{response.Bytes()[4:]}
	return all
}

// TestDecoders_BoundAllocationOnBadLengths writes huge and negative lengths at every offset of every valid input, and
// also truncates the input after them.
func TestDecoders_BoundAllocationOnBadLengths(t *testing.T) {
	all := allDecoders()
	for name, frames := range encodings() {
		for _, frame := range frames {
			for at := 0; at+4 <= len(frame) && at < 400; at++ {
				for _, n := range wiretest.BadLengths {
					b := bytes.Clone(frame)
					binary.BigEndian.PutUint32(b[at:], n)
					wiretest.CheckAllocation(t, name, all[name], b)
					wiretest.CheckAllocation(t, name, all[name], b[:at+4])
				}
			}
		}
		if t.Failed() {
			return
		}
	}
}

// TestDecoders_BoundAllocationOnManyEmptyElements decodes the frames that take most memory for their length: they have
// many elements, all of them empty.
func TestDecoders_BoundAllocationOnManyEmptyElements(t *testing.T) {
	const size = 1 << 20
	vector := func(n int, rest []byte) []byte {
		return append(binary.BigEndian.AppendUint32(nil, uint32(n)), rest...)
	}
	zeros := make([]byte, size)
	member := []byte{0, 0, 0, byte(OpCheck), 0, 255, 255, 255, 255, 0, 0, 0, 0, 0, 0, 0, 0}
	result := []byte{0, 0, 0, byte(OpDelete), 0, 0, 0, 0, 0}
	end := []byte{255, 255, 255, 255, 1, 255, 255, 255, 255}
	for name, frame := range map[string][]byte{
		"request setWatches":   append(make([]byte, 8), vector(size/4, zeros)...),
		"request setACL":       append(make([]byte, 4), vector(size/12, zeros)...),
		"request multi":        append(bytes.Repeat(member, size/len(member)), end...),
		"reply to getChildren": vector(size/4, zeros),
		"reply to getACL":      vector(size/12, zeros),
		"reply to whoAmI":      vector(size/8, zeros),
		"reply to multi":       append(bytes.Repeat(result, size/len(result)), end...),
	} {
		wiretest.CheckAllocation(t, name, allDecoders()[name], frame)
	}
}
