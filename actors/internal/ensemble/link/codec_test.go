package link

import (
	"bytes"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
)

// messages returns one of each kind of message that Proto.Actor's remote sends, including a batch with all fields set.
func messages(size int) map[string]*remote.RemoteMessage {
	big := bytes.Repeat([]byte{'x'}, size)
	return map[string]*remote.RemoteMessage{
		"connect": {MessageType: &remote.RemoteMessage_ConnectRequest{ConnectRequest: &remote.ConnectRequest{
			ConnectionType: &remote.ConnectRequest_ServerConnection{ServerConnection: &remote.ServerConnection{SystemId: "s", Address: "a"}}}}},
		"empty batch": {MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: &remote.MessageBatch{}}},
		"batch": {MessageType: &remote.RemoteMessage_MessageBatch{MessageBatch: &remote.MessageBatch{
			TypeNames: []string{"one", "two"},
			Targets:   []*actor.PID{actor.NewPID("server-1", "quorum")},
			Senders:   []*actor.PID{actor.NewPID("server-2", "x")},
			Envelopes: []*remote.MessageEnvelope{
				{MessageData: big},
				{TypeId: 1, Target: 3, Sender: 4, SerializerId: 5, TargetRequestId: 6, SenderRequestId: 7,
					MessageData: []byte("small"), MessageHeader: &remote.MessageHeader{HeaderData: map[string]string{"k": "v"}}},
				{MessageData: nil},
			}}}},
	}
}

// FuzzCodec_Unmarshal: the codec decodes and refuses the same bytes as protobuf, with the same results.
func FuzzCodec_Unmarshal(f *testing.F) {
	for _, m := range messages(20) {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		f.Add(append(b, b...))
	}
	c := newCodec()
	f.Fuzz(func(t *testing.T, b []byte) {
		var ours, theirs remote.RemoteMessage
		err := c.decode(b, &ours)
		if want := proto.Unmarshal(b, &theirs); (err == nil) != (want == nil) || err == nil && !proto.Equal(&ours, &theirs) {
			t.Errorf("the codec decodes %v, %v; protobuf decodes %v, %v", &ours, err, &theirs, want)
		}
	})
}

// TestCodec_IsCompatibleWithProtobuf: protobuf decodes what the codec has encoded, and the other way round.
func TestCodec_IsCompatibleWithProtobuf(t *testing.T) {
	c := newCodec()
	for name, m := range messages(100_000) {
		out, err := c.encode(m)
		if err != nil {
			t.Fatal(name, err)
		}
		var theirs remote.RemoteMessage
		if err := proto.Unmarshal(bytes.Join(out, nil), &theirs); err != nil || !proto.Equal(m, &theirs) {
			t.Errorf("%s: protobuf decoded %v, %v; want the original message", name, &theirs, err)
		}
		b, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(name, err)
		}
		var ours remote.RemoteMessage
		if err := c.decode(b, &ours); err != nil || !proto.Equal(m, &ours) {
			t.Errorf("%s: error = %v, want none and the original message", name, err)
		}
	}
}
