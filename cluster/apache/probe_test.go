package apache

import (
	"reflect"
	"slices"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

func TestLearner_ProbesTheLeaderBeforeItServes(t *testing.T) {
	o := Options{LastZxid: z, CommittedZxid: z, Probe: &Probe{Members: "server.9=a:1:2", Schemes: []string{"digest", "sasl", "x509"}}}
	newLeader := Received{Packet: &peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: z, Data: []byte("server.1=a:1:2")}}
	handshake := []Event{packet(peermsg.PacketLeaderInfo, z), packet(peermsg.PacketDiff, z), newLeader, packet(peermsg.PacketUpToDate, 0)}
	s := begin(t, o)
	s.tell(handshake...)
	id := s.probeSession
	created := opens(z+1, id)
	created.Cxid = forwardedBit
	s.tell(txn(peermsg.PacketInform, created))
	for i, code := range []wire.ErrorCode{wire.ReconfigDisabled, wire.InvalidACL, wire.NoNode, wire.InvalidACL} {
		s.tell(txn(peermsg.PacketInform, schema.Record{Zxid: z + 2 + wire.Zxid(i), Op: wire.OpError, Session: id, Cxid: wire.Xid(i+1) | forwardedBit,
			Body: schema.FailedWrite{Codes: []wire.ErrorCode{code}}.Bytes()}))
	}
	s.tell(Logged{z + 5})
	if s.Serving() {
		t.Error("the learner serves before the probe has ended")
	}
	s.tell(txn(peermsg.PacketInform, schema.Record{Zxid: z + 6, Op: wire.OpCloseSession, Session: id}), Logged{z + 6})
	want := Capabilities{Epoch: z.Epoch(), ReconfigErr: wire.ReconfigDisabled, MissingSchemes: []string{"digest", "x509"}}
	if got := s.Capabilities(); !s.Serving() || !reflect.DeepEqual(got, want) || s.OldClientWrite().Zxid != 0 {
		t.Errorf("serving = %t with %+v and the client write %v, want to serve with %+v and none", s.Serving(), got, s.OldClientWrite(), want)
	}

	o.Capabilities = want
	s = begin(t, o)
	s.tell(handshake...)
	if !slices.Contains(s.done, "Serve") {
		t.Errorf("effects with the same leader = %q, want Serve without another probe", s.done)
	}
}

func TestLearner_FailsWritesThatWouldLoseAnACLEntry(t *testing.T) {
	both := []wire.ID{{Scheme: "sasl", ID: "app"}, {Scheme: "x509", ID: "CN=app"}}
	creator := &wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}}
	for _, c := range []struct {
		name     string
		request  wire.Request
		expected []string
		fails    bool
	}{
		{"the creator's ACL", creator, []string{"x509"}, true},
		{"the same in a multi", &wire.Multi{Ops: []wire.Request{creator}}, []string{"x509"}, true},
		{"an explicit ACL", &wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: wire.OpenACL}, []string{"x509"}, false},
		{"an old ensemble that never had TLS", creator, nil, false},
		{"a scheme that the leader still has", creator, []string{"sasl"}, false},
	} {
		l := New(Options{Capabilities: Capabilities{MissingSchemes: []string{"x509"}}})
		l.ExpectSchemes(c.expected)
		var e wire.Encoder
		e.EncodeRequest(c.request)
		if got := l.identitiesFor(&schema.Record{Op: c.request.Op(), Body: e.Bytes(), Auth: both}); (got == nil) != c.fails {
			t.Errorf("%s is forwarded as %v, want a failure = %t", c.name, got, c.fails)
		}
	}
}

func TestLearner_ProbeIgnoresTransientReconfigErrors(t *testing.T) {
	for _, code := range []wire.ErrorCode{wire.NewConfigNoQuorum, wire.ReconfigInProgress} {
		s := begin(t, Options{LastZxid: z, CommittedZxid: z, Probe: &Probe{Members: "server.9=a:1:2"}})
		newLeader := Received{Packet: &peermsg.Packet{Kind: peermsg.PacketNewLeader, Zxid: z, Data: []byte("server.1=a:1:2")}}
		s.tell(packet(peermsg.PacketLeaderInfo, z), packet(peermsg.PacketDiff, z), newLeader, packet(peermsg.PacketUpToDate, 0))
		id := s.probeSession
		failed := schema.Record{Zxid: z + 2, Op: wire.OpError, Session: id, Cxid: reconfigXid, Body: schema.FailedWrite{Codes: []wire.ErrorCode{code}}.Bytes()}
		s.tell(txn(peermsg.PacketInform, opens(z+1, id)), txn(peermsg.PacketInform, failed),
			txn(peermsg.PacketInform, schema.Record{Zxid: z + 3, Op: wire.OpCloseSession, Session: id}), Logged{z + 3})
		if got := s.Capabilities(); got.Epoch != z.Epoch() || got.ReconfigErr != wire.OK {
			t.Errorf("capabilities after %v = %+v, want no obstacle to a reconfiguration", code, got)
		}
	}
}

func TestLearner_SendsNoReconfigProbeToVersion34(t *testing.T) {
	s := begin(t, Options{LastZxid: z, CommittedZxid: z, Probe: &Probe{Members: "server.9=a:1:2"}})
	s.tell(packet(peermsg.PacketLeaderInfo, z), packet(peermsg.PacketDiff, z), packet(peermsg.PacketNewLeader, z))
	s.done = nil
	s.tell(packet(peermsg.PacketUpToDate, 0))
	s.want("send 3 0x200000000", "send 1 0xffffffffffffffff", "send 1 0xffffffffffffffff") // only the session's creation and close
	s.tell(txn(peermsg.PacketInform, opens(z+1, s.probeSession)),
		txn(peermsg.PacketInform, schema.Record{Zxid: z + 2, Op: wire.OpCloseSession, Session: s.probeSession}), Logged{z + 2})
	if got := s.Capabilities().ReconfigErr; got != wire.Unimplemented {
		t.Errorf("a reconfiguration would fail with %v, want Unimplemented", got)
	}
}
