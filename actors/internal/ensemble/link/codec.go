package link

import (
	"bytes"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// codec is a faster equivalent of protobuf's codec, which copies every outgoing message once more and zeroes each
// buffer.
type codec struct {
	lastSent, lastReceived *atomic.Pointer[batchNames]
}

// batchNames caches the part of a MessageBatch that lists its type names, targets and senders. That part is the same in
// all batches of a stream, so it is encoded and decoded once and shared. It must not be modified.
type batchNames struct {
	encoded []byte
	decoded remote.MessageBatch
}

func newCodec() codec {
	return codec{new(atomic.Pointer[batchNames]), new(atomic.Pointer[batchNames])}
}

// Protobuf field numbers in the messages of Proto.Actor's remote.
const (
	fieldBatch    = 1 // field number in RemoteMessage
	fieldEnvelope = 3 // field number in MessageBatch
	fieldData     = 2 // field number in MessageEnvelope
)

// encode appends the protobuf encoding of m to parts, in pieces. It does not copy a batch's data. The bytes around
// the data are appended to heads.
func (c codec) encode(parts [][]byte, heads []byte, m *remote.RemoteMessage) ([][]byte, error) {
	batch := m.GetMessageBatch()
	if batch == nil {
		whole, err := proto.Marshal(m)
		return append(parts, whole), err
	}
	names, err := c.encodeNames(batch)
	if err != nil {
		return nil, err
	}
	first := len(parts)
	size := len(names)
	parts = append(parts, nil, names)
	for _, e := range batch.Envelopes {
		var fields []byte
		if e.TypeId|e.Target|e.Sender|e.SerializerId != 0 || e.TargetRequestId|e.SenderRequestId != 0 || e.MessageHeader != nil {
			fields, err = proto.Marshal(&remote.MessageEnvelope{TypeId: e.TypeId, Target: e.Target, Sender: e.Sender, SerializerId: e.SerializerId,
				MessageHeader: e.MessageHeader, TargetRequestId: e.TargetRequestId, SenderRequestId: e.SenderRequestId})
			if err != nil {
				return nil, err
			}
		}
		from := len(heads)
		heads = appendFieldHead(heads, fieldEnvelope, len(fields)+protowire.SizeTag(fieldData)+protowire.SizeBytes(len(e.MessageData)))
		heads = appendFieldHead(append(heads, fields...), fieldData, len(e.MessageData))
		parts = append(parts, heads[from:], e.MessageData)
		size += len(heads) - from + len(e.MessageData)
	}
	parts[first] = appendFieldHead(heads[len(heads):], fieldBatch, size)
	return parts, nil
}

// encodeNames encodes the type names, targets and senders of a batch. The result must not be modified.
func (c codec) encodeNames(b *remote.MessageBatch) ([]byte, error) {
	samePID := func(a, b *actor.PID) bool { return a.Equal(b) }
	if last := c.lastSent.Load(); last != nil && slices.Equal(last.decoded.TypeNames, b.TypeNames) &&
		slices.EqualFunc(last.decoded.Targets, b.Targets, samePID) && slices.EqualFunc(last.decoded.Senders, b.Senders, samePID) {
		return last.encoded, nil
	}
	names := &batchNames{decoded: remote.MessageBatch{TypeNames: b.TypeNames, Targets: b.Targets, Senders: b.Senders}}
	var err error
	names.encoded, err = proto.Marshal(&names.decoded)
	if err == nil {
		c.lastSent.Store(names)
	}
	return names.encoded, err
}

// appendFieldHead appends the tag and the length of a length-delimited protobuf field.
func appendFieldHead(b []byte, number protowire.Number, size int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.BytesType), uint64(size))
}

// batchMemory has room for a decoded batch with one envelope, which is what a sender writes.
type batchMemory struct {
	content   remote.RemoteMessage_MessageBatch
	batch     remote.MessageBatch
	envelopes [1]*remote.MessageEnvelope
	first     remote.MessageEnvelope
}

// decode decodes a message. A batch is valid until memory is used again, and its payloads alias whole.
func (c codec) decode(whole []byte, m *remote.RemoteMessage, memory *batchMemory) error {
	if content, rest := leadingField(fieldBatch, whole); content != nil && len(rest) == 0 {
		if batch := c.readBatch(content, memory); batch != nil {
			memory.content.MessageBatch = batch
			m.MessageType = &memory.content
			return nil
		}
	}
	return proto.Unmarshal(whole, m)
}

// readBatch decodes a batch whose envelopes come last, as Marshal writes it. It returns nil for any
// other encoding, and for data that is no batch.
func (c codec) readBatch(b []byte, memory *batchMemory) *remote.MessageBatch {
	head, envelopes := splitAtField(fieldEnvelope, b)
	names := c.lastReceived.Load()
	if names == nil || !bytes.Equal(names.encoded, head) {
		names = &batchNames{encoded: bytes.Clone(head)}
		if proto.Unmarshal(head, &names.decoded) != nil || len(names.decoded.ProtoReflect().GetUnknown()) > 0 {
			return nil
		}
		c.lastReceived.Store(names)
	}
	*memory = batchMemory{}
	m := &memory.batch
	m.TypeNames = names.decoded.TypeNames
	m.Targets = names.decoded.Targets
	m.Senders = names.decoded.Senders
	m.Envelopes = memory.envelopes[:0]
	for len(envelopes) > 0 {
		var content []byte
		content, envelopes = leadingField(fieldEnvelope, envelopes)
		if content == nil {
			return nil
		}
		e := &memory.first
		if len(m.Envelopes) > 0 {
			e = new(remote.MessageEnvelope)
		}
		rest, data := splitAtField(fieldData, content)
		if len(rest) > 0 && proto.Unmarshal(rest, e) != nil {
			return nil
		}
		if len(data) > 0 {
			e.MessageData, data = leadingField(fieldData, data)
			if e.MessageData == nil || len(data) > 0 {
				return nil
			}
		}
		m.Envelopes = append(m.Envelopes, e)
	}
	return m
}

// leadingField returns the content of the first protobuf field in b, or nil unless it is length-delimited and has this
// number.
func leadingField(number protowire.Number, b []byte) (content, rest []byte) {
	is, kind, tag := protowire.ConsumeTag(b)
	if tag < 0 || is != number || kind != protowire.BytesType {
		return nil, b
	}
	content, n := protowire.ConsumeBytes(b[tag:])
	if n < 0 {
		return nil, b
	}
	return content, b[tag+n:]
}

// splitAtField splits a protobuf message before the first field with this number, or before malformed bytes.
func splitAtField(number protowire.Number, b []byte) (head, tail []byte) {
	for at := 0; at < len(b); {
		is, _, n := protowire.ConsumeField(b[at:])
		if n < 0 || is == number {
			return b[:at], b[at:]
		}
		at += n
	}
	return b, nil
}
