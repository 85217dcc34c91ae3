package session

import (
	"encoding/binary"
	"io"
	"net/netip"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/fair"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func readFrame(t *testing.T, from io.Reader) []byte {
	t.Helper()
	var size uint32
	require.NoError(t, binary.Read(from, binary.BigEndian, &size))
	b := make([]byte, size)
	_, err := io.ReadFull(from, b)
	require.NoError(t, err)
	return b
}

func expectReplies(t *testing.T, from io.Reader, xids ...wire.Xid) {
	t.Helper()
	for _, want := range xids {
		if got := wire.NewDecoder(readFrame(t, from)).ReplyHeader().Xid; got != want {
			t.Fatalf("got a reply with xid %d, want %d, of %v", got, want, xids)
		}
	}
}

func deliverReplies(xids ...wire.Xid) *responder.Deliver {
	m := new(responder.Deliver)
	for _, xid := range xids {
		m.Replies = append(m.Replies, wire.Reply{Xid: xid})
	}
	return m
}

func requestFrame(xid wire.Xid, q wire.Request) []byte {
	var e wire.Encoder
	e.RequestFrame(xid, q)
	return e.Bytes()
}

func TestSession_AnswersAPingBehindASlowWriteEarlyAndOnlyOnce(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumed(t)
	readFrame(t, client) // the connect response
	write(t, client, setDataFrame(1))
	must[*sessions.Submit](t, asked)
	write(t, client, requestFrame(wire.XidPing, &wire.Ping{}))
	must[*responder.Requests](t, asked)
	expectReplies(t, client, wire.XidPing)

	write(t, client, requestFrame(2, &wire.Exists{Path: "/"}))
	must[*responder.Requests](t, asked)
	tell(deliverReplies(1, wire.XidPing, 2))
	expectReplies(t, client, 1, 2)

	write(t, client, requestFrame(wire.XidPing, &wire.Ping{}))
	must[*responder.Requests](t, asked)
	tell(deliverReplies(wire.XidPing))
	expectReplies(t, client, wire.XidPing)
}

func TestSession_AnswersAPingDuringAnElectionOnlyOnce(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumed(t)
	readFrame(t, client)
	tell(&LeaderLost{})
	write(t, client, append(setDataFrame(1), requestFrame(wire.XidPing, &wire.Ping{})...))
	expectReplies(t, client, wire.XidPing)
	tell(&LeaderFound{})
	tell(&responder.CaughtUp{Round: must[*responder.CatchUp](t, asked).Round})
	must[*responder.Requests](t, asked)
	tell(deliverReplies(1, wire.XidPing, 2))
	expectReplies(t, client, 1, 2)
}

// resumedInDebt is like resumed, for a client that has far exceeded a rate limit.
func resumedInDebt(t *testing.T, limit int) (client io.ReadWriter, asked chan any, tell func(any)) {
	t.Helper()
	all := testShared(100, 1<<20, 1<<25)
	all.SetPolicy(fair.Policy{Limits: fair.Rules{fair.DefaultRuleKey: limit}})
	client, asked, tell = resumedWithLimits(t, all)
	readFrame(t, client)
	debtor := all.OpenConn(netip.AddrPort{}, []wire.ID{{Scheme: "ip", ID: "127.0.0.1"}})
	debtor.ChargeBytesAndRelease(1 << 30)
	return client, asked, tell
}

// TestSession_AdmitsOneRequestOfAThrottledClientInTime also checks that the client gets nothing else meanwhile.
func TestSession_AdmitsOneRequestOfAThrottledClientInTime(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumedInDebt(t, 1000)
	write(t, client, append(requestFrame(1, &wire.Exists{Path: "/"}), requestFrame(2, &wire.Exists{Path: "/"})...))
	first := must[*responder.Requests](t, asked)
	if first.Items[0].Xid != 1 {
		t.Fatalf("got %+v, want the first request", first.Items)
	}
	tell(deliverReplies(1))
	expectReplies(t, client, 1)
}

// The backlog is longer than any read buffer, and is never answered, so a ping that waited for its turn would not arrive.
func TestSession_PingOfAThrottledClientOvertakesItsBacklog(t *testing.T) {
	t.Parallel()
	client, asked, _ := resumedInDebt(t, 1)
	const backlog = 6000
	var requests []byte
	for xid := range wire.Xid(backlog) {
		requests = append(requests, requestFrame(xid+1, &wire.Exists{Path: "/"})...)
	}
	write(t, client, append(requests, requestFrame(wire.XidPing, &wire.Ping{})...))
	next := wire.Xid(1)
	for hasPing := false; !hasPing || next == 1; {
		for _, item := range must[*responder.Requests](t, asked).Items {
			switch item.Xid {
			case wire.XidPing:
				hasPing = true
			case next:
				next++
			default:
				t.Fatalf("got xid %d, want %d", item.Xid, next)
			}
		}
	}
}
