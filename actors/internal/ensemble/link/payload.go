package link

import (
	"errors"

	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/runtime/protoiface"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"troupe/wire/peermsg"
)

// Proto.Actor's remote sees a frame as a protobuf BytesValue. Its default codec would copy each frame twice, into
// zeroed memory. This file avoids those copies on both the sending and the receiving side.

// fieldValue is the number of a BytesValue's one field.
const fieldValue = 1

// encodedPayload is a BytesValue that is already encoded.
type encodedPayload struct {
	protoreflect.Message // an empty BytesValue, which supplies the protobuf type name
	encoded              []byte
}

var emptyValue = new(wrapperspb.BytesValue).ProtoReflect()

// beginPayload returns the start of a BytesValue, with room for the frame that has to be appended.
func (p *peerConn) beginPayload(frameSize int) []byte {
	return appendFieldHead(p.spare.take(1+maxUvarint+frameSize), fieldValue, frameSize)
}

// encodePayload concatenates the parts of a frame, and encodes the result as a BytesValue.
func (p *peerConn) encodePayload(frame ...[]byte) []byte {
	return peermsg.Parts(frame).AppendTo(p.beginPayload(peermsg.Parts(frame).Len()))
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
func (frameSerializer) Deserialize(_ string, b []byte) (any, error) {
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
func (frameSerializer) GetTypeName(any) (string, error) {
	return string(emptyValue.Descriptor().FullName()), nil
}
