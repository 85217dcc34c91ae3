package httpapi

import (
	"bytes"
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

// TestWALStream_RedactsOnlySessionPasswords: only the password of a new session is cleared.
func TestWALStream_RedactsOnlySessionPasswords(t *testing.T) {
	secret := []byte("sixteen secret b")
	var body wire.Encoder
	body.Int32(4000)
	body.Buffer(secret)
	for _, op := range []wire.OpCode{wire.OpCreateSession, wire.OpSetData} {
		r := schema.Record{Zxid: 7, ClusterVersion: 1, Op: op, Time: 5, Session: 3, Body: body.Bytes()}
		e := schema.Entry{Zxid: 7, Data: schema.NewPacker().PackRecord(nil, &r)}
		after, err := schema.UnpackRecord(withoutPassword(e).Data)
		if err != nil || after.Session != 3 || len(after.Body) != len(r.Body) {
			t.Fatalf("record = %+v (%v), want the same session and body length", after, err)
		}
		if kept := bytes.Contains(after.Body, secret); kept != (op == wire.OpSetData) {
			t.Errorf("%v: password kept = %v, want true only for setData", op, kept)
		}
		if req, err := wire.DecodeRequest(op, after.Body); op == wire.OpCreateSession && (err != nil || req.(*wire.CreateSession).Timeout != 4000) {
			t.Errorf("request = %+v (%v), want the timeout unchanged", req, err)
		}
	}
}

func TestWithoutPassword_ClearsThatOfAnAbandonedSession(t *testing.T) {
	password := []byte("sixteen-byte-key")
	record := schema.NewAbandonedSession(7, password)
	record.ClusterVersion = schema.ClusterVersionFirst
	if e := withoutPassword(schema.Entry{Data: schema.NewPacker().PackRecord(nil, &record)}); bytes.Contains(e.Data, password) {
		t.Errorf("the record still has the password: %q", e.Data)
	}
}
