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

// encode returns the protobuf encoding of m, in parts. It does not copy a batch's data.
func (c codec) encode(m *remote.RemoteMessage) ([][]byte, error) {
	batch := m.GetMessageBatch()
	if batch == nil {
		whole, err := proto.Marshal(m)
		return [][]byte{whole}, err
	}
	names, err := c.encodeNames(batch)
	if err != nil {
		return nil, err
	}
	size := len(names)
	parts := append(make([][]byte, 0, 4), nil, names)
	heads := make([]byte, 0, 16) // the bytes around the data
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
	parts[0] = appendFieldHead(heads[len(heads):], fieldBatch, size)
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

// decode decodes a message. The payloads of a batch alias whole.
func (c codec) decode(whole []byte, m *remote.RemoteMessage) error {
	if content, rest := leadingField(fieldBatch, whole); content != nil && len(rest) == 0 {
		if batch := c.readBatch(content); batch != nil {
			m.MessageType = &remote.RemoteMessage_MessageBatch{MessageBatch: batch}
			return nil
		}
	}
	return proto.Unmarshal(whole, m)
}

// readBatch decodes a batch whose envelopes come last, as Marshal writes it. It returns nil for any
// other encoding, and for data that is no batch.
func (c codec) readBatch(b []byte) *remote.MessageBatch {
	head, envelopes := splitAtField(fieldEnvelope, b)
	names := c.lastReceived.Load()
	if names == nil || !bytes.Equal(names.encoded, head) {
		names = &batchNames{encoded: bytes.Clone(head)}
		if proto.Unmarshal(head, &names.decoded) != nil || len(names.decoded.ProtoReflect().GetUnknown()) > 0 {
			return nil
		}
		c.lastReceived.Store(names)
	}
	m := &remote.MessageBatch{TypeNames: names.decoded.TypeNames, Targets: names.decoded.Targets, Senders: names.decoded.Senders}
	for len(envelopes) > 0 {
		var content []byte
		content, envelopes = leadingField(fieldEnvelope, envelopes)
		if content == nil {
			return nil
		}
		e := new(remote.MessageEnvelope)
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
