package connection

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// harness is a connection under test.
type harness struct {
	testing.TB
	Conn
	now time.Time
	do  []Effect // the effects since the last call of expect
}

// password is an Authenticator. Each password yields its own identity, except for a few that fail.
type password struct{}

func (password) Authenticate(q wire.Request) AuthResult {
	switch auth := string(q.(*wire.Auth).Auth); auth {
	case "wrong":
		return AuthResult{Reply: &responder.PrecomputedReply{Err: wire.AuthFailed}, CloseReason: closeWithReason("closed: wrong password")}
	case "slow":
		return AuthResult{Reply: &responder.PrecomputedReply{Err: wire.AuthFailed}, CloseReason: closeWithReason("closed: slow"), Delay: time.Second}
	case "slow, and may stay":
		return AuthResult{Reply: &responder.PrecomputedReply{}, Delay: time.Second}
	case "stranger":
		return AuthResult{CloseReason: closeWithReason("closed: stranger")}
	default:
		return AuthResult{IDs: []wire.ID{{Scheme: "digest", ID: auth}}, Reply: &responder.PrecomputedReply{}}
	}
}

func newHarness(t testing.TB) *harness {
	r := &harness{TB: t, now: time.Unix(1, 0)}
	r.Conn = New(1, &Limits{MinSessionTimeout: 2 * time.Second, MaxSessionTimeout: 20 * time.Second, MaxLeaderWait: 5 * time.Second, PeerTimeout: time.Second},
		password{}, wire.ID{Scheme: "ip", ID: "::1"})
	return r
}

// serving returns a connection whose client has a session.
func serving(t testing.TB) *harness {
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{Timeout: 4000}, ServeAll, r.now, r.do)
	r.do = r.OnSessionVerified(&responder.ConnectResult{}, r.do)
	r.do = r.AttachSession(&responder.Attached{Session: 7, Generation: 3}, r.do)
	r.expect("verify 0", "admit 0", "session 7 for 4000 ms")
	return r
}

// expect compares the effects since its last call.
func (r *harness) expect(want ...string) {
	r.Helper()
	var got []string
	for _, f := range r.do {
		got = append(got, show(f))
	}
	if !slices.Equal(got, want) {
		r.Errorf("the effects are\n\t%q, want\n\t%q", got, want)
	}
	r.do = nil
}

// show returns a short text for an effect.
func show(f Effect) string {
	switch f := f.(type) {
	case *responder.Connect:
		return fmt.Sprintf("verify %d", f.Session)
	case *responder.Revalidate:
		return fmt.Sprintf("recheck %d", f.Session)
	case *sessions.Admit:
		return fmt.Sprintf("admit %d", f.Session)
	case *wire.ConnectResponse:
		return fmt.Sprintf("session %d for %d ms", f.Session, f.Timeout)
	case *responder.Requests:
		s := "tree"
		for _, it := range f.Items {
			s += fmt.Sprintf(" %d after %d", it.Xid, it.PrecedingWrites)
			if it.Precomputed != nil {
				s += fmt.Sprintf(" (%v)", it.Precomputed.Err)
			}
		}
		return fmt.Sprintf("%s as %d", s, len(f.Auth))
	case *sessions.Submit:
		s := "order"
		for _, d := range f.Requests {
			s += fmt.Sprintf(" %d", d.Cxid)
		}
		return s
	case *responder.Sync:
		return fmt.Sprintf("sync %d", f.Xid)
	case *responder.DryRun:
		return fmt.Sprintf("try %d", f.Record.Cxid)
	case FlushAndClose:
		return "finish: " + reason(f.CloseReason)
	case CloseSocket:
		return "close the socket: " + reason(f.CloseReason)
	case CloseNow:
		return "stop: " + reason(f.CloseReason)
	}
	return strings.TrimPrefix(fmt.Sprintf("%T %v", f, f), "connection.")
}

func reason(e *CloseReason) string {
	if e == nil {
		return "by the client"
	}
	_, why, _ := strings.Cut(string(e.Reason), ": ")
	return why
}

// ask sends a batch of requests to the connection, with consecutive xids that start at xid.
func (r *harness) ask(xid wire.Xid, all ...Frame) {
	for i := range all {
		all[i].Xid = xid + wire.Xid(i)
		if all[i].Request != nil {
			all[i].Op = all[i].Request.Op()
		}
	}
	r.do = r.HandleRequests(all, r.now, r.do)
}

var (
	read       = Frame{Request: &wire.GetData{Path: "/"}}
	write      = Frame{Request: &wire.SetData{Path: "/"}}
	large      = Frame{Request: &wire.SetData{Path: "/"}, NeedsDryRun: true}
	sync       = Frame{Request: &wire.Sync{Path: "/"}}
	closeLocal = Frame{Request: &wire.CloseSession{}}
	ping       = Frame{Request: &wire.Ping{}}
	malformed  = Frame{Op: wire.OpSetData, Err: wire.ErrNullACL}
)

func auth(with string) Frame {
	return Frame{Request: &wire.Auth{Scheme: "digest", Auth: []byte(with)}}
}

// TestConn_SessionResumeIsValidatedLocallyAndByTheLeader covers reconnecting to a session, for each verdict of the tree
// and each answer of the leader.
func TestConn_SessionResumeIsValidatedLocallyAndByTheLeader(t *testing.T) {
	const gone = responder.ConnectVerdict(-1) // an answer of the leader: the session has ended
	const none = "session 0 for 0 ms"
	for _, c := range []struct {
		name     string
		verdicts []responder.ConnectVerdict
		want     []string
	}{
		{"a session that exists", []responder.ConnectVerdict{responder.Accepted}, []string{"admit 7"}},
		{"this server is a little behind", []responder.ConnectVerdict{responder.SessionNotFound, responder.Accepted}, []string{"recheck 7", "admit 7"}},
		{"a wrong password", []responder.ConnectVerdict{responder.WrongPassword, responder.WrongPassword},
			[]string{"recheck 7", none, "finish: wrong password for the session"}},
		{"a session that has expired", []responder.ConnectVerdict{responder.SessionNotFound, responder.SessionNotFound},
			[]string{"recheck 7", none, "finish: the session has expired"}},
		{"an ensemble that has lost later writes", []responder.ConnectVerdict{responder.ClientAhead, responder.ClientAhead},
			[]string{"recheck 7", "stop: the client has seen a later zxid than this server"}},
		{"a session whose end the tree does not know yet", []responder.ConnectVerdict{responder.Accepted, gone, responder.SessionNotFound},
			[]string{"admit 7", "recheck 7", none, "finish: the session has expired"}},
		{"a session that is ended only under the next leader", []responder.ConnectVerdict{responder.Accepted, gone, responder.Accepted, gone},
			[]string{"admit 7", "recheck 7", "admit 7", "stop: the session has expired"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newHarness(t)
			r.do = r.Connect(&wire.ConnectRequest{Session: 7}, ServeAll, r.now, r.do)
			for _, v := range c.verdicts {
				if v == gone {
					r.do = r.OnSessionRefused(r.do)
				} else {
					r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: v}, r.do)
				}
			}
			r.expect(append([]string{"verify 7"}, c.want...)...)
		})
	}
}

func TestConn_NegotiatesTheTimeout(t *testing.T) {
	for asked, want := range map[int32]time.Duration{0: 2 * time.Second, 5000: 5 * time.Second, 1e9: 20 * time.Second, -1: 2 * time.Second} {
		r := newHarness(t)
		r.Connect(&wire.ConnectRequest{Timeout: asked}, ServeAll, r.now, nil)
		if r.Timeout() != want {
			t.Errorf("a client that asks for %d ms gets %v, want %v", asked, r.Timeout(), want)
		}
	}
	r := newHarness(t)
	r.do = r.Connect(&wire.ConnectRequest{}, ServeNothing, r.now, nil)
	r.expect("stop: this server is not serving clients")

	r = newHarness(t) // without a leader, a ClickHouse client is told to try another server
	do := r.Connect(&wire.ConnectRequest{Protocol: wire.ProtocolXid64, Dialect: wire.Dialect{Xid64: true}, ReadOnly: true}, ServeReadOnly, r.now, nil)
	if answer, ok := do[0].(*wire.ConnectResponse); !ok || answer.Protocol != wire.ProtocolRefused || answer.Session != 0 || r.State() != Ended {
		t.Errorf("got %+v; want a refusal with session 0 and a closed connection", do)
	}
}

// TestConn_RoutesRequestsAndWaitsForSyncs checks which requests go to the tree actor and which to the leader, and which
// ones wait for an earlier sync.
func TestConn_RoutesRequestsAndWaitsForSyncs(t *testing.T) {
	r := serving(t)
	r.ask(1, read, write, read, ping, write)
	r.expect("tree 1 after 0 3 after 1 -2 after 1 as 1", "order 2 5")
	r.ask(6, write, sync, sync, read, write)
	r.expect("order 6", "sync 7", "sync 8")
	r.ask(11, read)
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect()
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("tree 9 after 5 11 after 6 as 1", "order 10")
	r.ask(12, malformed, auth("a"), read, auth("a"))
	r.expect("tree 12 after 6 (MarshallingError) as 1", "SetIdentities [{ip ::1} {digest a}]", "tree 13 after 6 (Ok) 14 after 6 15 after 6 (Ok) as 2")
}

// TestConn_LargeWritesAreProposedAfterTheirDryRun: a large write is proposed only after its dry run has passed.
func TestConn_LargeWritesAreProposedAfterTheirDryRun(t *testing.T) {
	r := serving(t)
	r.ask(1, large)
	r.ask(2, sync, read)
	r.expect("try 1")
	r.do = r.DryRunPassed(r.do)
	r.expect("order 1", "sync 2")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.ask(4, large)
	r.expect("tree 3 after 3 as 1", "try 4")
	r.do = r.OnSyncsAnswered(1, r.do) // the dry run failed, and the tree has already replied
	r.ask(5, write)
	r.expect("order 5")
}

func TestConn_DryRunsAWriteThatIsLikelyToFailUnlessZooKeeperLeads(t *testing.T) {
	likelyToFail := Frame{Request: &wire.Create{Path: "/a"}, IsLikelyToFail: true}
	r := serving(t)
	r.ask(1, likelyToFail)
	r.expect("try 1")
	r.do = r.OnSyncsAnswered(1, r.do)
	r.SetLeader(sessions.LeaderInfo{IsZooKeeper: true})
	r.ask(2, likelyToFail)
	r.expect("order 2")
}

// TestConn_DropsRequestsPipelinedAfterOneThatClosesTheConnection: if a request closes the connection, the requests
// pipelined behind it are dropped.
func TestConn_DropsRequestsPipelinedAfterOneThatClosesTheConnection(t *testing.T) {
	for _, c := range []struct {
		last   Frame
		closed bool // the connection closes only after the tree actor has sent its last reply
		want   []string
	}{
		{closeLocal, true, []string{"order 1 2", "DroppedRequests 2", "finish: by the client"}},
		{Frame{Op: wire.OpCreateSession}, true, []string{"tree 2 after 1 (Unimplemented) as 1", "order 1", "DroppedRequests 2", "finish: unknown operation"}},
		{Frame{Op: wire.OpCheck}, true, []string{"tree 2 after 1 (Unimplemented) as 1", "order 1", "DroppedRequests 2", "finish: unknown operation"}},
		{Frame{Op: 999, Err: wire.UnknownOp(999)},
			true, []string{"tree 2 after 1 (Unimplemented) as 1", "order 1", "DroppedRequests 2", "finish: unknown operation"}},
		{Frame{Op: wire.OpRemoveRecursive, Request: &wire.RemoveRecursive{}}, true,
			[]string{"tree 2 after 1 (Unimplemented) as 1", "order 1", "DroppedRequests 2", "finish: unknown operation"}},
		{Frame{Op: wire.OpDeleteContainer}, false, []string{"order 1", "stop: unknown operation"}},
		{auth("wrong"), true, []string{"tree 2 after 1 (AuthFailed) as 1", "order 1", "DroppedRequests 2", "finish: wrong password"}},
		{auth("stranger"), false, []string{"order 1", "stop: stranger"}},
		{auth(strings.Repeat("a", maxIdentities)), true,
			[]string{"tree 2 after 1 (AuthFailed) as 1", "order 1", "DroppedRequests 2",
				"finish: the client's authenticated identities exceed the size limit"}},
		{Frame{Op: wire.OpAuth, Err: wire.ErrNullACL}, false, []string{"order 1", "stop: malformed request"}},
	} {
		r := serving(t)
		r.ask(1, write, c.last, read, write)
		if c.closed {
			r.do = r.OnSessionEnded(&responder.Ended{Reason: "its last request"}, r.do)
		}
		r.expect(c.want...)
		r.ask(5, write)
		r.expect("DroppedRequests 1")
	}
}

// TestConn_HangUpStillExecutesQueuedRequests: the requests of a client that has closed the connection are carried out.
func TestConn_HangUpStillExecutesQueuedRequests(t *testing.T) {
	r := serving(t)
	r.ask(1, sync, write, large, closeLocal)
	r.do = r.OnClientClosed(r.do)
	r.do = r.OnSyncsAnswered(1, r.do)
	r.expect("sync 1", socketClosed, "order 2", "try 3")
	r.do = r.DryRunPassed(r.do)
	r.do = r.OnSessionEnded(&responder.Ended{}, r.do)
	r.expect("order 3", "order 4", "finish: by the client")

	r = serving(t)
	r.ask(1, sync) // a pending sync changes nothing, so the connection closes without waiting for it
	r.do = r.OnClientClosed(r.do)
	r.expect("sync 1", "stop: by the client")
}

// TestConn_FailedAuthDelaysLaterRequests: the reply to a failed authentication is delayed, and so are the requests behind it.
func TestConn_FailedAuthDelaysLaterRequests(t *testing.T) {
	r := serving(t)
	r.ask(1, read, write, auth("slow"), read)
	r.ask(5, ping)
	r.expect("tree 1 after 0 as 1", "order 2", "DelayAuthReply {1s}")
	r.do = r.AuthDelayElapsed(r.do)
	r.expect("tree 3 after 1 (AuthFailed) as 1", "DroppedRequests 2")

	r = serving(t)
	r.ask(1, auth("slow, and may stay"), auth("a"), read)
	r.do = r.LeaderLost(r.now, r.do)
	r.expect("DelayAuthReply {1s}", "WaitForLeader {1 2s}")
	r.do = r.AuthDelayElapsed(r.do)
	r.expect("tree 1 after 0 (Ok) as 1", "SetIdentities [{ip ::1} {digest a}]", "tree 2 after 0 (Ok) 3 after 0 as 2")

	r = serving(t)
	r.ask(1, auth("slow"))
	r.do = r.OnClientClosed(r.do)
	r.expect("DelayAuthReply {1s}") // during the delay, the connection still counts towards the limits
	r.do = r.AuthDelayElapsed(r.do)
	r.expect("tree 1 after 0 (AuthFailed) as 1")
}

// TestConn_RequiredAuthDisconnectsAnonymousClients: if authentication is required, a client that sends another request first is disconnected.
func TestConn_RequiredAuthDisconnectsAnonymousClients(t *testing.T) {
	for _, c := range []struct {
		first Frame
		want  []string
	}{
		{auth("a"), []string{"SetIdentities [{ip ::1} {digest a}]", "tree 1 after 0 (Ok) 2 after 0 as 2"}},
		{read, []string{"tree 1 after 0 (Session closed: SASL authentication required) as 1", "DroppedRequests 1"}},
		{ping, []string{"tree 1 after 0 (Session closed: SASL authentication required) as 1", "DroppedRequests 1"}},
		{closeLocal, []string{"tree 1 after 0 (Session closed: SASL authentication required) as 1", "DroppedRequests 1"}},
	} {
		r := serving(t)
		r.limits.RequiredAuthSchemes = []string{"sasl", "digest"}
		r.ask(1, c.first, read)
		r.expect(c.want...)
	}
}

// TestConn_KeepAlivesAreRateLimited: touches to the leader are rate-limited, but frequent enough to keep the session alive.
func TestConn_KeepAlivesAreRateLimited(t *testing.T) {
	r := serving(t)
	told := 0
	for range 100 {
		r.now = r.now.Add(100 * time.Millisecond)
		told += len(r.KeepAlive(r.now, nil))
	}
	if told != 20 { // one touch every half second
		t.Errorf("the session was touched %d times in 10 s, want 20", told)
	}
}
