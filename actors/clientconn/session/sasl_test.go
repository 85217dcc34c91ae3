package session

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/clientconn/session/connection"
	"troupe/actors/security/sasl"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// TestSASL_RepliesMatchApache: the replies to successful and failed SASL authentication match those of Apache ZooKeeper 3.9.6.
func TestSASL_RepliesMatchApache(t *testing.T) {
	users := func(user string) (sasl.Password, bool) { return "secret", user == "bob" || user == "admin" }
	const null, failed, required = "ffffffff", wire.AuthFailed, wire.SessionClosedSasl
	for _, c := range []struct {
		name           string
		user, password string
		auth           Authenticator
		required       string
		err            wire.ErrorCode
		ids            int
		ends           bool
	}{
		{name: "good", user: "bob", password: "secret", ids: 1},
		{name: "super", user: "admin", password: "secret", auth: Authenticator{SuperUsers: []string{"root", "admin"}}, ids: 2},
		{name: "wrong password", user: "bob", password: "Secret", err: failed, ends: true},
		{name: "unknown user", user: "eve", password: "secret", err: failed, ends: true},
		{name: "a login is required", user: "bob", password: "no", required: "sasl", err: required, ends: true},
		{name: "another login is required", user: "bob", password: "no", required: "digest", err: failed, ends: true},
		{name: "a client that fails may stay", user: "bob", password: "no", auth: Authenticator{AllowFailedSASL: true}},
		{name: "it may not stay if a login is required", user: "bob", password: "no", auth: Authenticator{AllowFailedSASL: true},
			required: "sasl", err: required, ends: true},
	} {
		c.auth.NewSASLServer = func() sasl.Server { return sasl.NewDigestServer(users) }
		settings := &Settings{SharedLimits: testShared(1, 1, 4), Auth: &c.auth, Metrics: metrics.NewRegistry(), Log: zerolog.Nop(),
			MinSessionTimeout: time.Second}
		if c.required != "" {
			settings.RequiredAuthSchemes = []string{c.required}
		}
		s := New(Options{Settings: settings, Stats: &metrics.Connection{}})
		client := sasl.NewDigestClient(c.user, sasl.Password(c.password))
		var p connection.AuthResult
		var token []byte
		for range 2 {
			next, _, err := client.Step(token)
			if err != nil {
				t.Fatal(err)
			}
			p = s.Authenticate(&wire.Sasl{Token: next})
			token = p.Reply.Body.(saslToken).token
		}
		var e wire.Encoder
		p.Reply.Body.Encode(&e)
		body := hex.EncodeToString(e.Bytes())
		good := c.ids > 0
		if p.Reply.Err != c.err || len(p.IDs) != c.ids || (p.CloseReason != nil) != c.ends || (body == null) == good ||
			good && !strings.Contains(string(token), "rspauth=") {
			t.Errorf("%s: got %+v with %s, %v, %v; want the error code, identities and token of the test case", c.name, p.Reply, body, p.IDs, p.CloseReason)
		}
		if s.saslServer != nil {
			t.Errorf("%s: the SASL exchange is still in progress, want it finished", c.name)
		}
	}
}
