package link

import (
	"errors"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/runtime/protoiface"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"troupe/wire/peermsg"
)

// Proto.Actor's remote sees a frame as a protobuf BytesValue, and a chunk as a message of a type of its own, whose encoding
// is the chunk itself. Its default codec would copy each twice, into zeroed memory. This file avoids those copies on both
// the sending and the receiving side.

// fieldValue is the number of a BytesValue's one field.
const fieldValue = 1

// The protobuf type names of a frame and of a chunk.
const (
	frameTypeName = "google.protobuf.BytesValue"
	chunkTypeName = "troupe.Chunk"
)

// encodedPayload is a frame or a chunk that is already encoded. It never changes.
type encodedPayload struct {
	protoreflect.Message // frameType or chunkType, which supplies the type name
	encoded              []byte
}

var (
	frameType = new(wrapperspb.BytesValue).ProtoReflect()
	chunkType = chunkMessage{frameType}
)

type (
	chunkMessage    struct{ protoreflect.Message }
	chunkDescriptor struct{ protoreflect.MessageDescriptor }
)

// Descriptor implements protoreflect.Message.
func (m chunkMessage) Descriptor() protoreflect.MessageDescriptor {
	return chunkDescriptor{m.Message.Descriptor()}
}

// FullName implements protoreflect.Descriptor.
func (chunkDescriptor) FullName() protoreflect.FullName { return chunkTypeName }

// beginPayload returns the start of a BytesValue, with room for the frame that has to be appended.
func beginPayload(frameSize int) []byte {
	return appendFieldHead(make([]byte, 0, 1+maxUvarint+frameSize), fieldValue, frameSize)
}

// encodePayload concatenates the parts of a frame, and encodes the result as a BytesValue.
func encodePayload(frame ...[]byte) *encodedPayload {
	return &encodedPayload{frameType, peermsg.Parts(frame).AppendTo(beginPayload(peermsg.Parts(frame).Len()))}
}

// ProtoReflect implements proto.Message.
func (p *encodedPayload) ProtoReflect() protoreflect.Message { return p }

// ProtoMethods implements protoreflect.Message.
func (*encodedPayload) ProtoMethods() *protoiface.Methods { return payloadMethods }

var payloadMethods = &protoiface.Methods{
	Marshal: func(in protoiface.MarshalInput) (protoiface.MarshalOutput, error) {
		return protoiface.MarshalOutput{Buf: in.Message.(*encodedPayload).encoded}, nil
	},
	CheckInitialized: func(protoiface.CheckInitializedInput) (out protoiface.CheckInitializedOutput, err error) {
		return out, nil
	},
}

// frameSerializer is a remote.Serializer that delivers frames without decoding them.
type frameSerializer struct{}

// framesID is the id that Proto.Actor's remote has assigned to the frames serializer. RegisterSerializer does not
// return the id, so it is found by trying each one.
var framesID = func() (id int32) {
	remote.RegisterSerializer(frameSerializer{})
	for {
		if _, _, err := remote.Serialize(frame(nil), id); err == nil {
			return id
		}
		id++
	}
}()

// Deserialize implements remote.Serializer. It does not validate b, because inbound.check has already done so.
func (frameSerializer) Deserialize(typeName string, b []byte) (any, error) {
	if typeName == chunkTypeName {
		return chunk(b), nil
	}
	value, _ := leadingField(fieldValue, b)
	return frame(value), nil
}

// Serialize implements remote.Serializer. It is called only to find framesID: outbound frames use the protobuf
// serializer of Proto.Actor's remote.
func (frameSerializer) Serialize(message any) ([]byte, error) {
	if f, ok := message.(frame); ok {
		return f, nil
	}
	return nil, errors.New("bug: cannot serialize a message that is not part of the quorum protocol")
}

// GetTypeName implements remote.Serializer.
func (frameSerializer) GetTypeName(any) (string, error) { return frameTypeName, nil }
