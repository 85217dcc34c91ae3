package session

import (
	"bytes"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/clientconn/session/connection"
	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/security/sasl"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/sessions"
	"troupe/wire"
)

// attached returns the actor of a client with session 7. It is not started, so the test calls its methods.
func attached(t *testing.T, auth *Authenticator, certificate ...wire.ID) *Session {
	registry := metrics.NewRegistry()
	s := New(Options{RemoteIP: "127.0.0.1", Identities: certificate, Stats: &metrics.Connection{Remote: netip.MustParseAddrPort("127.0.0.1:1")},
		Settings: &Settings{SharedLimits: testShared(100, 1, 4), Auth: auth, Metrics: registry, Log: zerolog.Nop(),
			DisconnectLog: disconnects.New(nil, zerolog.Nop()), MaxSessionTimeout: time.Hour}})
	t.Cleanup(s.o.DisconnectLog.Close)
	s.conn.Connect(&wire.ConnectRequest{Timeout: 600_000}, connection.ServeAll, time.Now(), nil)
	s.conn.OnSessionVerified(&responder.ConnectResult{}, nil)
	s.conn.AttachSession(&responder.Attached{Session: 7, Generation: 1}, nil)
	return s
}

func describeAuth(p connection.AuthResult) string {
	text := "no reply"
	if p.Reply != nil {
		text = p.Reply.Err.Error()
	}
	for _, id := range p.IDs {
		text += " " + id.Scheme
	}
	if p.Delay > 0 {
		text += ", delayed"
	}
	if p.CloseReason != nil {
		text += ", closed"
	}
	return text
}

func TestAuthenticate_DecidesByTheCurrentCredentials(t *testing.T) {
	current := &Authenticator{SuperDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", EnsembleNames: []string{"prod"}}
	auth := func(scheme, credentials string) wire.Request {
		return &wire.Auth{Scheme: scheme, Auth: []byte(credentials)}
	}
	for q, want := range map[wire.Request]string{
		auth("digest", "super:test"):  "Ok super digest",
		auth("digest", "super:guess"): "Ok digest, delayed",
		auth("digest", "bob:any"):     "Ok digest",
		auth("ip", "10.0.0.1"):        "Ok",
		auth("super", ""):             "AuthFailed, closed",
		auth("sasl", "bob"):           "AuthFailed, closed",
		auth("ensemble", "prod"):      "Ok",
		auth("ensemble", "test"):      "no reply, closed",
		&wire.Sasl{}:                  "no reply, closed",
		&wire.Sasl{Token: []byte{}}:   "AuthFailed, closed",
	} {
		s := attached(t, &Authenticator{Current: func() *Authenticator { return current }}, wire.ID{Scheme: "x509", ID: "CN=app"})
		if got := describeAuth(s.Authenticate(q)); got != want {
			t.Errorf("%+v: got %q, want %q", q, got, want)
		}
	}
}

func TestAuthenticate_DelaysEveryFailedSASLExchange(t *testing.T) {
	for mayStay, want := range map[bool]string{false: "AuthFailed, delayed, closed", true: "Ok, delayed"} {
		s := attached(t, &Authenticator{AllowFailedSASL: mayStay, NewSASLServer: func() sasl.Server { return sasl.NewDigestServer(nil) }})
		if got := describeAuth(s.Authenticate(&wire.Sasl{Token: []byte{}})); got != "Ok" {
			t.Errorf("the first step: got %q, want Ok without an identity", got)
		}
		if got := describeAuth(s.Authenticate(&wire.Sasl{Token: []byte("wrong")})); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSession_NewSessionsGetRandomPasswords(t *testing.T) {
	var passwords [2][]byte
	for i := range passwords {
		_, asked, tell := connecting(t, 0, testShared(100, 1<<20, 1<<25))
		must[*tree.Connect](t, asked)
		tell(&responder.ConnectResult{})
		passwords[i] = must[*sessions.Admit](t, asked).Password
	}
	if len(passwords[0]) != 16 || bytes.Equal(passwords[0], passwords[1]) {
		t.Errorf("the passwords are %x, want different ones of 16 bytes", passwords)
	}
}

func TestSession_TellsTheTreeOfNewIdentities(t *testing.T) {
	client, asked, _ := resumedWithLimits(t, testShared(100, 1<<20, 1<<25), func(s *Session) { s.o.Auth = &Authenticator{} })
	var e wire.Encoder
	e.RequestFrame(wire.XidAuth, &wire.Auth{Scheme: "digest", Auth: []byte("super:test")})
	_, err := client.Write(e.Bytes())
	require.NoError(t, err)
	if got, want := fmt.Sprint(must[*tree.SetAuth](t, asked).Auth), "[{ip 127.0.0.1} {digest super:D/InIHSb7yEEbrWz8b9l71RjZJU=}]"; got != want {
		t.Errorf("the tree gets %s, want %s", got, want)
	}
}

func TestSession_PerformsNothingForAClosedConnection(t *testing.T) {
	s := attached(t, nil)
	s.state = phaseAwaitingLeader
	s.performActions(nil, []connection.Effect{&wire.ConnectResponse{Session: 7}})
	if n := s.o.Stats.Sent.Load(); n > 0 {
		t.Errorf("%d packets are sent, want none", n)
	}
}
