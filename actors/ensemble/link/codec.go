package link

import (
	"bytes"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/grpc/encoding"
	protocodec "google.golang.org/grpc/encoding/proto"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// codec is a faster equivalent of gRPC's protobuf codec, which copies every outgoing message once more and zeroes each
// buffer.
type codec struct {
	encoding.CodecV2
	last *atomic.Pointer[batchNames] // the type names, targets and senders of the last decoded batch
}

// batchNames caches the part of a MessageBatch that lists its type names, targets and senders. That part is the same in
// all batches from peers, so it is decoded once and shared. It must not be modified.
type batchNames struct {
	encoded string
	decoded remote.MessageBatch
}

func newCodec() codec {
	return codec{encoding.GetCodecV2(protocodec.Name), new(atomic.Pointer[batchNames])}
}

// Protobuf field numbers in the messages of Proto.Actor's remote.
const (
	fieldBatch    = 1 // field number in RemoteMessage
	fieldEnvelope = 3 // field number in MessageBatch
	fieldData     = 2 // field number in MessageEnvelope
)

// Marshal implements encoding.CodecV2. It does not copy a batch's data.
func (c codec) Marshal(v any) (mem.BufferSlice, error) {
	m, _ := v.(*remote.RemoteMessage)
	batch := m.GetMessageBatch()
	if batch == nil {
		return c.CodecV2.Marshal(v)
	}
	names, err := proto.Marshal(&remote.MessageBatch{TypeNames: batch.TypeNames, Targets: batch.Targets, Senders: batch.Senders})
	if err != nil {
		return nil, err
	}
	out, size := mem.BufferSlice{nil, mem.SliceBuffer(names)}, len(names)
	for _, e := range batch.Envelopes {
		rest, err := proto.Marshal(&remote.MessageEnvelope{TypeId: e.TypeId, Target: e.Target, Sender: e.Sender, SerializerId: e.SerializerId,
			MessageHeader: e.MessageHeader, TargetRequestId: e.TargetRequestId, SenderRequestId: e.SenderRequestId})
		if err != nil {
			return nil, err
		}
		rest = protowire.AppendTag(rest, fieldData, protowire.BytesType)
		rest = protowire.AppendVarint(rest, uint64(len(e.MessageData)))
		head := protowire.AppendTag(nil, fieldEnvelope, protowire.BytesType)
		head = protowire.AppendVarint(head, uint64(len(rest)+len(e.MessageData)))
		head = append(head, rest...)
		out = append(out, mem.SliceBuffer(head), mem.SliceBuffer(e.MessageData))
		size += len(head) + len(e.MessageData)
	}
	out[0] = mem.SliceBuffer(protowire.AppendVarint(protowire.AppendTag(nil, fieldBatch, protowire.BytesType), uint64(size)))
	return out, nil
}

// Unmarshal implements encoding.CodecV2. To avoid a copy, the payloads of a decoded batch alias the buffer in which the
// gRPC message was assembled.
func (c codec) Unmarshal(data mem.BufferSlice, v any) error {
	m, ok := v.(*remote.RemoteMessage)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}
	parts := make([][]byte, len(data))
	for i, part := range data {
		parts[i] = part.ReadOnlyData()
	}
	whole := bytes.Join(parts, nil)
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
	names := c.last.Load()
	if names == nil || names.encoded != string(head) {
		names = &batchNames{encoded: string(head)}
		if proto.Unmarshal(head, &names.decoded) != nil || len(names.decoded.ProtoReflect().GetUnknown()) > 0 {
			return nil
		}
		c.last.Store(names)
	}
	m := &remote.MessageBatch{TypeNames: names.decoded.TypeNames, Targets: names.decoded.Targets, Senders: names.decoded.Senders}
	for len(envelopes) > 0 {
		var content []byte
		if content, envelopes = leadingField(fieldEnvelope, envelopes); content == nil {
			return nil
		}
		e := new(remote.MessageEnvelope)
		rest, data := splitAtField(fieldData, content)
		if len(rest) > 0 && proto.Unmarshal(rest, e) != nil {
			return nil
		}
		if len(data) > 0 {
			if e.MessageData, data = leadingField(fieldData, data); e.MessageData == nil || len(data) > 0 {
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
