package connection

import (
	"fmt"
	"strings"
	"testing"

	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func TestConn_LeaderChangeDoesNotShortenTheAuthDelay(t *testing.T) {
	r := serving(t)
	r.ask(1, auth("slow"))
	r.do = r.LeaderLost(r.now, r.do)
	r.findLeader(0)
	r.expect("DelayAuthReply {1s}", "WaitForLeader {1 2s}")
	r.do = r.AuthDelayElapsed(r.do)
	r.expect("tree 1 after 0 (AuthFailed) as 1")
}

func TestConn_EachPipelinedGuessHasItsOwnDelay(t *testing.T) {
	r := serving(t)
	r.ask(1, auth("slow, and may stay"), auth("slow, and may stay"))
	r.expect("DelayAuthReply {1s}")
	r.do = r.AuthDelayElapsed(r.do)
	r.expect("tree 1 after 0 (Ok) as 1", "DelayAuthReply {1s}")
}

// saslUser is an Authenticator that accepts every token.
type saslUser struct{}

func (saslUser) Authenticate(wire.Request) AuthResult {
	return AuthResult{IDs: []wire.ID{{Scheme: "sasl", ID: "bob"}}, Reply: &responder.PrecomputedReply{}}
}

func TestConn_OnlyTheRequiredSchemeAdmitsAClient(t *testing.T) {
	for _, request := range []Frame{read, write, large, sync} {
		r := serving(t)
		r.limits.RequiredAuthSchemes = []string{"sasl"}
		r.limits.LinearizableReads = true
		r.ask(1, auth("a"), request)
		if tree, ok := r.do[len(r.do)-1].(*responder.Requests); ok && !tree.Items[1].Precomputed.Close {
			t.Error("the refusal does not close the connection")
		}
		r.expect("SetIdentities [{ip ::1} {digest a}]", "tree 1 after 0 (Ok) 2 after 0 (Session closed: SASL authentication required) as 2")
	}
	r := serving(t)
	r.limits.RequiredAuthSchemes = []string{"sasl"}
	r.limits.LinearizableReads = true
	r.authenticator = saslUser{}
	r.ask(1, Frame{Request: &wire.Sasl{}}, write, read)
	r.expect("SetIdentities [{ip ::1} {sasl bob}]", "tree 1 after 0 (Ok) as 2", "order 2", "sync 0")
}

func TestConn_WriteHasTheIdentitiesThatPrecedeIt(t *testing.T) {
	r := serving(t)
	r.ask(1, write, auth("a"), write)
	var got []string
	for _, f := range r.do {
		if m, ok := f.(*sessions.Submit); ok {
			got = append(got, fmt.Sprint(m.Requests[0].Auth))
		}
	}
	if got, want := strings.Join(got, ", "), "[{ip ::1}], [{ip ::1} {digest a}]"; got != want {
		t.Errorf("the writes have the identities %s, want %s", got, want)
	}
}

// resuming returns a connection whose client has asked for session 7, on a server with local sessions.
func resuming(t *testing.T, level ServiceLevel) *harness {
	r := newHarness(t)
	r.limits.LocalSessions = true
	do := r.Connect(&wire.ConnectRequest{Session: 7, Password: []byte("guess"), ReadOnly: true}, level, r.now, nil)
	if got := do[0].(*responder.Connect).Password; string(got) != "guess" {
		t.Errorf("the tree checks the password %q, want the client's", got)
	}
	return r
}

func TestConn_PasswordThatTheTreeCannotCheckIsPassedOnAsUnverified(t *testing.T) {
	for _, level := range []ServiceLevel{ServeAll, ServeReadOnly} {
		do := resuming(t, level).OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, nil)
		if q := do[0].(*sessions.Admit); !q.PasswordUnverified || string(q.Password) != "guess" {
			t.Errorf("service level %d: got %+v, want the client's password, unverified", level, q)
		}
	}
}

func TestConn_WrongPasswordGetsNoSessionAndNoRequestThrough(t *testing.T) {
	wrong := &responder.ConnectResult{ConnectVerdict: responder.WrongPassword}
	refusal := []string{"recheck 7", "session 0 for 0 ms", "finish: wrong password for the session"}
	r := resuming(t, ServeAll)
	r.ask(1, read, write)
	r.do = r.AuthDelayElapsed(r.do)
	r.do = r.OnSessionVerified(wrong, r.do)
	r.do = r.OnSessionVerified(wrong, r.do)
	r.expect(refusal...)
	r.do = r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.Accepted}, r.do)
	r.do = r.AttachSession(&responder.Attached{Session: 7}, r.do)
	r.expect()

	r = resuming(t, ServeAll) // the tree learns of the session only after a sync
	r.OnSessionVerified(&responder.ConnectResult{ConnectVerdict: responder.SessionNotFound}, nil)
	r.do = r.OnSessionRefused(r.do)
	r.do = r.OnSessionVerified(wrong, r.do)
	r.expect(refusal...)
}

func TestConn_KeeperOperationsNeedAReadOfTheFeatureFlags(t *testing.T) {
	for path, want := range map[string]string{wire.FeaturesPath: "order 2", "/": "tree 2 after 0 (Unimplemented) as 1"} {
		r := serving(t)
		r.ask(1, Frame{Request: &wire.GetData{Path: path}})
		r.ask(2, Frame{Request: &wire.RemoveRecursive{Path: "/a"}})
		r.expect("tree 1 after 0 as 1", want)
	}
}
