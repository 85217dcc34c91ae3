package connection

import (
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// reading returns a connection to a server without a leader, after the connect request.
func reading(t *testing.T, session wire.SessionID) *harness {
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Session: session, Timeout: 4000, ReadOnly: true, HasReadOnly: true}, ServeReadOnly, r.now, r.do)
	r.do = r.do[:0]
	return r
}

// TestConn_ReadOnlyModeAcceptsOnlyReadOnlyClients checks which clients a server without a leader accepts.
func TestConn_ReadOnlyModeAcceptsOnlyReadOnlyClients(t *testing.T) {
	for _, c := range []struct {
		name    string
		session wire.SessionID
		verdict responder.ConnectVerdict
		want    []string
	}{
		{"a new client", 0, responder.Accepted, []string{"admit 0"}},
		{"a new client that has seen a later zxid", 0, responder.ClientAhead, []string{"stop: the client has seen a later zxid than this server"}},
		{"a session that the tree does not know", 7, responder.SessionNotFound, []string{"admit 7"}},
		{"the same, and the client has seen a later zxid",
			7, responder.ClientAhead, []string{"stop: the client has seen a later zxid than this server"}},
		{"a session of the ensemble", 7, responder.Accepted,
			[]string{"stop: this server has no leader and is read-only, so it cannot resume a global session"}},
		{"the same with a wrong password", 7, responder.WrongPassword,
			[]string{"stop: this server has no leader and is read-only, so it cannot resume a global session"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := reading(t, c.session)
			r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: c.verdict}, r.do)
			r.expect(c.want...)
		})
	}
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{HasReadOnly: true}, ServeReadOnly, r.now, r.do)
	r.expect("stop: this server has no leader and serves only reads, and the client does not accept a read-only server")
}

// TestConn_ReadOnlyModeSendsNothingToALeader: reads go to the tree, and nothing goes to a leader.
func TestConn_ReadOnlyModeSendsNothingToALeader(t *testing.T) {
	welcomed := func(t *testing.T) *harness {
		r := reading(t, 0)
		r.do = r.OnSessionVerified(&responder.ConnectResult{}, r.do)
		r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 1, IsLocalSession: true}, r.do)
		if hello := r.do[1].(*wire.ConnectResponse); !hello.ReadOnly {
			t.Errorf("the client is not told that the server is read-only: %+v", hello)
		}
		r.do = nil
		return r
	}
	t.Run("requests", func(t *testing.T) {
		r := welcomed(t)
		r.ask(1, read, write, large, sync, malformed, read, ping)
		r.expect("tree 1 after 0 2 after 0 (NotReadOnly) 3 after 0 (NotReadOnly) 4 after 0 (NotReadOnly) 5 after 0 (NotReadOnly) 6 after 0 -2 after 0 as 1")
		r.ask(7, read, closeLocal, read)
		r.expect("tree 7 after 0 8 after 0 (Ok) as 1", "order 8", "DroppedRequests 1")
		r.do = r.OnSessionEnded(&responder.Ended{}, r.do)
		r.expect("finish: by the client")
	})
	t.Run("a session that has ended", func(t *testing.T) {
		r := reading(t, 7)
		r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, r.do)
		r.do = r.OnSessionRefused(r.do)
		r.expect("admit 7", "session 0 for 0 ms", "finish: the session has expired")
	})
	t.Run("a session that may be the ensemble's", func(t *testing.T) {
		r := reading(t, 7)
		r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, r.do)
		r.do = r.OnRedirectToOtherServer(r.do)
		r.do = r.OnRedirectToOtherServer(r.do) // no effect is expected: the connection has already ended
		r.expect("admit 7", "stop: this server has no leader and is read-only, so it cannot resume a global session")
	})
	t.Run("a leader is found", func(t *testing.T) {
		r := welcomed(t)
		r.do = r.LeaderFound(r.now, r.do)
		r.expect("finish: this server has left read-only mode")
	})
	t.Run("a leader is found before the client has its session", func(t *testing.T) {
		r := reading(t, 0)
		r.do = r.LeaderFound(r.now, r.do)
		r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 1, IsLocalSession: true}, r.do)
		r.expect("finish: this server has left read-only mode")
	})
}
