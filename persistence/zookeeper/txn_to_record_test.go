package zookeeper

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// transaction encodes a transaction of session 7 at zxid 9, as ZooKeeper servers write it.
func transaction(op wire.OpCode, body func(*wire.Encoder), digest bool) []byte {
	var e wire.Encoder
	e.Int64(7)
	e.Int32(3)
	e.Int64(9)
	e.Int64(1000)
	e.Int32(int32(op))
	body(&e)
	if digest {
		e.Int32(digestVersion)
		e.Int64(55)
	}
	return e.Bytes()
}

func anyone(e *wire.Encoder) {
	e.Int32(1)
	e.Int32(31)
	e.String("world")
	e.String("anyone")
}

// createdSequential encodes the creation of a sequential ephemeral, the fifth child of /a.
func createdSequential(e *wire.Encoder) {
	e.String("/a/n-0000000004")
	e.Buffer([]byte("x"))
	anyone(e)
	e.Bool(true)
	e.Int32(5)
}

// part encodes an operation of a multi.
func part(e *wire.Encoder, op wire.OpCode, body func(*wire.Encoder)) {
	var p wire.Encoder
	body(&p)
	e.Int32(int32(op))
	e.Buffer(p.Bytes())
}

func TestTxnToRecord_HasSameEffectAsTransaction(t *testing.T) {
	code := func(c wire.ErrorCode) func(*wire.Encoder) { return func(e *wire.Encoder) { e.Int32(int32(c)) } }
	for _, c := range []struct {
		op   wire.OpCode
		body func(*wire.Encoder)
		want string
	}{
		{wire.OpCreate, createdSequential, "create {create /a/n-0000000004 x [{31 {world anyone}}] 1 0}"},
		{wire.OpCreateTTL, func(e *wire.Encoder) { e.String("/t"); e.Buffer(nil); anyone(e); e.Int32(1); e.Int64(90) },
			"createTTL {createTTL /t  [{31 {world anyone}}] 5 90}"},
		{wire.OpCreateContainer, func(e *wire.Encoder) { e.String("/c"); e.Buffer(nil); anyone(e); e.Int32(1) },
			"createContainer {createContainer /c  [{31 {world anyone}}] 4 0}"},
		{wire.OpDeleteContainer, func(e *wire.Encoder) { e.String("/c") }, "delete {/c -1}"},
		{wire.OpSetData, func(e *wire.Encoder) { e.String("/a"); e.Buffer([]byte("y")); e.Int32(8) }, "setData {/a y -1}"},
		{wire.OpSetACL, func(e *wire.Encoder) { e.String(""); anyone(e); e.Int32(8) }, "setACL {/ [{31 {world anyone}}] -1 false}"},
		{wire.OpCloseSession, func(e *wire.Encoder) { e.Strings([]string{"/a/n-0000000004"}) }, "closeSession {}"},
		{wire.OpError, code(wire.NodeExists), "error {[NodeExists] false}"},
		{wire.OpReconfig, func(e *wire.Encoder) {
			e.String("/zookeeper/config")
			e.Buffer([]byte("server.201=a:1:2:participant;3\nserver.202=b:1:2:observer;3\nversion=9"))
			e.Int32(-1)
		}, "error {[Ok] false}[201 202]"},
		{wire.OpMulti, func(e *wire.Encoder) {
			e.Int32(2)
			part(e, wire.OpCheck, func(e *wire.Encoder) { e.String("/a"); e.Int32(2) })
			part(e, wire.OpDelete, func(e *wire.Encoder) { e.String("/b") })
		}, "multi [check{/a -1} delete{/b -1}]"},
		{wire.OpMulti, func(e *wire.Encoder) {
			e.Int32(2)
			part(e, wire.OpError, code(wire.OK))
			part(e, wire.OpError, code(wire.NoNode))
		}, "error {[Ok NoNode] true}"},
	} {
		r, err := TxnToRecord(transaction(c.op, c.body, true))
		if err != nil {
			t.Errorf("converting %v: %v", c.op, err)
			continue
		}
		if r.Session != 7 || r.Cxid != 3 || r.Zxid != 9 || r.Time != 1000 || !r.HasDigest || r.Digest != 55 {
			t.Errorf("%v: record = %+v, want session 7, cxid 3, zxid 9, time 1000 and digest 55", c.op, r)
		}
		if got := show(t, r); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
	if _, err := TxnToRecord(transaction(99, func(*wire.Encoder) {}, false)); err == nil {
		t.Error("a transaction of an unknown type is accepted")
	}
}

// show formats what a record's body contains.
func show(t *testing.T, r *peermsg.ApacheTxn) string {
	t.Helper()
	if r.Op == wire.OpError {
		f, err := schema.DecodeFailedWrite(r.Body)
		s := fmt.Sprintf("%v %v", r.Op, f)
		if err != nil || r.ReconfigMembers != nil {
			s += fmt.Sprint(r.ReconfigMembers)
		}
		return s
	}
	q, err := wire.DecodeRequest(r.Op, r.Body)
	if err != nil {
		t.Fatal(err)
	}
	switch q := q.(type) {
	case *wire.Create:
		return fmt.Sprintf("%v {%v %s %s %v %d %d}", r.Op, q.Kind, q.Path, q.Data, q.ACL, q.Mode, q.TTL)
	case *wire.SetData:
		return fmt.Sprintf("%v {%s %s %d}", r.Op, q.Path, q.Data, q.Version)
	case *wire.Multi:
		var ops []string
		for _, op := range q.Ops {
			ops = append(ops, fmt.Sprintf("%v%v", op.Op(), fmt.Sprint(op)[1:]))
		}
		return fmt.Sprintf("%v %v", r.Op, ops)
	}
	return fmt.Sprintf("%v %v", r.Op, fmt.Sprint(q)[1:])
}

// TestStream_ReadsPacketsAndFuzzySnapshot reads a SNAP packet, a fuzzy snapshot, and a transaction whose effect the
// snapshot already contains.
func TestStream_ReadsPacketsAndFuzzySnapshot(t *testing.T) {
	var e wire.Encoder
	peermsg.EncodePacket(&e, &peermsg.Packet{Kind: peermsg.PacketSnap, Zxid: 8, Auth: []wire.ID{{Scheme: "ip", ID: "::1"}}})
	e.Int32(1)
	e.Int64(7)
	e.Int32(4000)
	e.Int32(0)
	for _, path := range []string{"", "/a", "/a/n-0000000004"} { // the transaction that follows creates the last one
		e.String(path)
		e.Buffer([]byte("x"))
		e.Int64(openACL)
		z := int64(8)
		if path == "/a/n-0000000004" {
			z = 9
		}
		for _, v := range []int64{z, z, 1000, 1000} {
			e.Int64(v)
		}
		e.Int32(0)
		e.Int32(4)
		e.Int32(0)
		e.Int64(0)
		e.Int64(z)
	}
	e.String(treeEndMarker)
	e.String(snapshotEndMarker)
	peermsg.EncodePacket(&e, &peermsg.Packet{Kind: peermsg.PacketInform, Zxid: 9, Data: transaction(wire.OpCreate, createdSequential, false)})
	s, tree := NewLearnerStream(bytes.NewReader(e.Bytes())), newPlainTree()
	p, err := s.Next()
	if err != nil || p.Kind != peermsg.PacketSnap || p.Zxid != 8 || p.Data != nil {
		t.Fatalf("packet = %+v, %v; want SNAP at zxid 8 without data", p, err)
	}
	state, err := s.ReadSnapshot(p.Zxid, tree, func(int64, int) {})
	if err != nil || state.Nodes != 3 || tree.sessions[7] != 4000 {
		t.Fatalf("snapshot = %+v, %v; want 3 nodes, and session 7 with a timeout of 4000", state, err)
	}
	p, err = s.Next()
	if err != nil || p.Kind != peermsg.PacketInform {
		t.Fatalf("packet = %+v, %v; want INFORM", p, err)
	}
	for range 2 { // applying the same transaction twice must change nothing
		if err := state.ApplyTxn(p.Data); err != nil {
			t.Fatal(err)
		}
	}
	if a := tree.nodes["/a"]; state.Verify() != nil || state.Zxid != 9 || len(tree.nodes) != 5 || a.ChildrenCreated != 5 || a.Pzxid != 9 {
		t.Errorf("zxid = %v, Verify = %v, /a = %+v; want a valid tree of 5 nodes at zxid 9, with 5 creates below /a", state.Zxid, state.Verify(), a)
	}
	if _, err := s.Next(); err != io.EOF {
		t.Errorf("error at the end of the stream = %v, want EOF", err)
	}
}

func TestNextConfig_RaisesVersion(t *testing.T) {
	for _, c := range []struct {
		old  string
		last wire.Zxid
		want string
	}{
		{"", 0, "version=1"},
		{"server.1=a:1:2:participant\nversion=1f", 0, "version=20"},
		{"server.1=a:1:2:participant\nversion=1f", 0x1e, "version=20"},
		{"server.1=a:1:2:participant\nversion=1f", 0x2f, "version=30"},
		{"version=?", 0, "version=1"},
	} {
		if got := string(ConfigAfterMigration([]byte(c.old), c.last)); got != c.want {
			t.Errorf("%q after %v: got %q, want %q", c.old, c.last, got, c.want)
		}
	}
}
