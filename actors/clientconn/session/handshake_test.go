package session

import (
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"troupe/actors/admission"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/clientconn/session/compression"
	"troupe/wire"
)

func TestHandshake_RefusedClientReachesNoOtherActor(t *testing.T) {
	for _, c := range []struct {
		input     []byte
		change    func(*fixture)
		log       string
		badFrames int64
	}{
		{input: []byte("GET / HTTP/1.1\r\n"), log: "speaks HTTP", badFrames: 1},
		{input: []byte{0x16, 3, 1, 0}, log: "speaks TLS", badFrames: 1},
		{input: []byte{0x16, 4, 1, 0}, log: `"first_bytes":"16040100"`, badFrames: 1},
		{input: []byte{0xff, 3, 1, 0}, log: `"first_bytes":"ff030100"`, badFrames: 1},
		{input: []byte("ruo{"), log: "malformed connect request", badFrames: 1},
		{input: frame(make([]byte, 1025)), log: "malformed connect request", badFrames: 1},
		{input: frame([]byte("SECRET")), log: "malformed connect request", badFrames: 1},
		{input: hello()[:2], log: "timed out waiting for the connect request"},
		{input: hello()[:20], log: "timed out waiting for the connect request"},
		{input: hello(), change: func(f *fixture) { f.tell(&LeaderLost{}) }, log: "not serving clients"},
		{input: hello(), change: func(f *fixture) { f.ServiceLevel = connection.ServeReadOnly }, log: "serves only reads"},
		{input: hello(), change: func(f *fixture) { f.ClaimSlot = func() error { return errors.New("no slot") } }, log: "no slot"},
	} {
		withFixture(t, func(f *fixture) {
			if c.change != nil {
				c.change(f)
			}
			f.send(c.input)
			f.pass(f.ConnectTimeout)
			f.expectReplies("closed")
			f.expectMessages(ended)
			f.expectLog(c.log)
			expectEqual(f.T, "bad frames", f.Metrics.BadFrames.Load(), c.badFrames)
		})
	}
}

func TestHandshake_WrongPasswordGetsNoRequestThrough(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.send(connectFrame(wire.ConnectRequest{Session: 7, Timeout: 4000, Password: []byte("SECRET")}), getDataFrame(1), setDataFrame(1), pingFrame)
		f.pass(2 * time.Second)
		f.expectReplies("")
		wrong := &responder.ConnectResult{ConnectVerdict: responder.WrongPassword}
		f.tell(wrong, wrong)
		f.expectAnswer(string(frame([]byte{19: 16, 35: 0}))) // no timeout, no session, and a password of zeros
		f.expectMessages("tree Connect, tree Detach, role Revalidate, gateway Ended")
		f.expectLog("wrong password for the session")
	})
}

func TestHandshake_SucceedsIfALeaderWasElectedSinceTheAccept(t *testing.T) {
	withFixture(t, func(f *fixture) {
		found := &LeaderFound{Tree: f.Tree, Role: f.Role}
		f.Tree, f.Role = nil, nil
		f.tell(found)
		f.connect()
		f.pass(2 * f.ConnectTimeout)
		f.expectReplies("")
	})
}

// contend makes other clients compete for the server, which starts fair scheduling.
func (f *fixture) contend() {
	for _, address := range []string{"192.0.2.1", "192.0.2.2"} {
		f.SharedLimits.ObserveReplicatedWrite([]wire.ID{{Scheme: "ip", ID: address}})
	}
}

func TestHandshake_OnlyANewSessionHoldsCapacityUntilItsResponse(t *testing.T) {
	for id, holds := range map[wire.SessionID]bool{0: true, 7: false} {
		withFixture(t, func(f *fixture) {
			f.contend()
			f.send(connectFrame(wire.ConnectRequest{Session: id, Timeout: 4000}))
			expectEqual(f.T, "holds capacity", f.SharedLimits.LaneUsage(admission.LaneConnects) > 0, holds)
			f.tell(&responder.ConnectResult{}, &responder.Attached{Session: 7})
			expectEqual(f.T, "capacity after the response", f.SharedLimits.LaneUsage(admission.LaneConnects), 0)
		})
	}
}

func TestHandshake_RepliesFollowTheNegotiatedDialect(t *testing.T) {
	withFixture(t, func(f *fixture) {
		const xid = 1<<40 + 1
		dialect := wire.Dialect{Xid64: true, Compressed: true}
		f.connectWith(wire.ConnectRequest{Timeout: 4000, Protocol: wire.ProtocolXid64, Dialect: dialect})
		var want []byte
		for i := range int64(2) {
			f.send(compression.AppendBlock(nil, dialectFrame(dialect, xid+i, &wire.Delete{Path: "/a"})))
			reply := append(binary.BigEndian.AppendUint64(nil, uint64(xid+i)), make([]byte, 12)...)
			want = compression.AppendBlock(want, frame(reply)) // each reply has its own block
		}
		f.tell(deliverReplies(1, 2))
		got, _ := f.read()
		expectEqual(f.T, "the replies", string(got), string(want))
	})
}
