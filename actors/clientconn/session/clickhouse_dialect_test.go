package session

import (
	"encoding/binary"
	"math"
	"math/rand"
	"reflect"
	"testing"

	"troupe/actors/internal/clientconn/session/compression"
	"troupe/wire"
)

// TestReader_DecodesEveryClickHouseDialect: ClickHouse's requests are decoded under every combination of its protocol options.
func TestReader_DecodesEveryClickHouseDialect(t *testing.T) {
	rnd := rand.New(rand.NewSource(1))
	for _, hello := range []wire.ConnectRequest{
		{Protocol: wire.ProtocolCompressed, Dialect: wire.Dialect{Compressed: true}}, {Protocol: wire.ProtocolXid64, Dialect: wire.Dialect{Xid64: true}},
		{Protocol: wire.ProtocolXid64, Dialect: wire.Dialect{Xid64: true, Compressed: true}},
		{Protocol: wire.ProtocolTraced, Dialect: wire.Dialect{Traced: true}},
		{Protocol: wire.ProtocolTraced, Dialect: wire.Dialect{Traced: true, Xid64: true, Compressed: true}},
	} {
		var e wire.Encoder
		e.ConnectRequestFrame(&hello)
		input := e.Bytes()
		const first = 1<<31 - 20 // 32-bit xids would overflow during the test
		var want []wire.Request
		traced := 0
		for i := range 60 {
			size := rnd.Intn(300)
			if rnd.Intn(10) == 0 {
				size = rnd.Intn(testFrame - 100)
			}
			q := &wire.SetData{Path: "/a", Data: make([]byte, size), Version: int32(i)}
			want = append(want, q)
			b := dialectFrame(hello.Dialect, first+int64(i), q)
			if hello.Dialect.Traced && i%3 == 0 {
				b, traced = append(b, "\x01c2e2c2b0-0a7f-4f2e-9d8e-0123456789ab\n7\nstate\n1\n"...), traced+1
			} else if hello.Dialect.Traced {
				b = append(b, 0)
			}
			if hello.Dialect.Compressed {
				b = compression.AppendBlock(nil, b)
			}
			input = append(input, b...)
		}
		var got []wire.Request
		var xids xidMapper
		for _, m := range play(input, func() int { return rnd.Intn(20_000) }) {
			frames, ok := m.(*Frames)
			if !ok {
				continue
			}
			for _, f := range frames.Frames {
				if full := first + int64(len(got)); hello.Dialect.Xid64 && (xids.toShort(full) != f.Xid || xids.toFull(f.Xid) != full) {
					t.Fatalf("%+v: 64-bit xid %d was mapped to %d, which does not map back", hello.Dialect, full, f.Xid)
				}
				if f.Trace != nil {
					traced--
					if f.Trace.Span != 7 || len(got)%3 != 0 {
						t.Errorf("%+v: request %d has trace context %+v, want span 7, and only on every third request", hello.Dialect, len(got), f.Trace)
					}
				}
				got = append(got, f.Request)
			}
		}
		if !reflect.DeepEqual(got, want) || traced != 0 {
			t.Errorf("%+v: %d of %d requests came through, %d traces did not", hello.Dialect, len(got), len(want), traced)
		}
	}
}

func dialectFrame(d wire.Dialect, xid int64, q wire.Request) []byte {
	var e wire.Encoder
	m := e.BeginFrame()
	if d.Xid64 {
		e.Int64(xid)
	} else {
		e.Int32(int32(xid))
	}
	e.Int32(int32(q.Op()))
	e.EncodeRequest(q)
	e.EndFrame(m)
	return e.Bytes()
}

func TestXidMapper_RoundTrips64BitXids(t *testing.T) {
	var n xidMapper
	for _, full := range []int64{1, 2, math.MaxInt32, 1 << 31, 1<<32 - 2, 1 << 32, 1<<40 + 5, -2, -4} {
		if got := n.toFull(n.toShort(full)); got != full || n.toShort(full) < 0 && full > 0 {
			t.Errorf("xid %d round-trips to %d, want the same xid by way of one of the same sign", full, got)
		}
	}
	old := n.toShort(1<<40 + 6)
	last := n.toShort(closeXid)
	if n.toFull(old) != 1<<40+6 || n.toFull(last) != closeXid {
		t.Errorf("got %d and %d; want the original 64-bit xids", n.toFull(old), n.toFull(last))
	}
}

// TestReader_CorruptStreamClosesTheConnection: a corrupt stream closes the connection, and an announced length allocates no memory.
func TestReader_CorruptStreamClosesTheConnection(t *testing.T) {
	block := compression.AppendBlock(nil, make([]byte, 100))
	long := append([]byte(nil), block...)
	binary.LittleEndian.PutUint32(long[17:], compression.MaxBlockSize+1)
	for name, rest := range map[string][]byte{"checksum": append([]byte{1}, block[1:]...), "length": long, "no blocks": make([]byte, 100)} {
		var e wire.Encoder
		e.ConnectRequestFrame(&wire.ConnectRequest{Protocol: wire.ProtocolCompressed, Dialect: wire.Dialect{Compressed: true}})
		told := play(append(e.Bytes(), rest...), func() int { return 50 })
		if broken, ok := told[len(told)-1].(*ReadFailed); !ok || !isProtocolViolation(broken.Err) {
			t.Errorf("%s: got %+v; want a malformed-frame error", name, told[len(told)-1])
		}
	}
}

func TestReader_DecompressesWhatArrivesOnASocket(t *testing.T) {
	client, told, _ := listen(t, testShared(100, 1<<20, 1<<25))
	write(t, client, connectFrame(wire.ConnectRequest{Protocol: wire.ProtocolCompressed, Dialect: wire.Dialect{Compressed: true}}))
	must[*ConnectFrame](t, told)
	write(t, client, compression.AppendBlock(nil, getDataFrame(1)))
	expectEqual(t, "the operation", must[*Frames](t, told).Frames[0].Op, wire.OpGetData)
}
