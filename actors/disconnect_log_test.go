//go:build integration

package actors

import (
	"encoding/json"
	"io"
	"strings"
	"testing"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
	"troupe/actors/admin/fourletter"
	"troupe/actors/clientconn/session"
	"troupe/actors/config"
	"troupe/actors/telemetry/metrics"
	"troupe/wire"
)

// logBuffer is a server's log, with queries for the lines about one client.
type logBuffer struct{ logtest.Buffer }

// about returns the log lines that contain a client's address.
func (j *logBuffer) about(t *testing.T, client string) (lines []map[string]any) {
	t.Helper()
	for _, line := range j.Entries(t) {
		if line["client"] == client {
			lines = append(lines, line)
		}
	}
	return lines
}

// startLogged starts a server whose log, at the default level, the test reads.
func startLogged(t *testing.T, cfg *config.Config) (*Server, *metrics.Registry, *logBuffer) {
	t.Helper()
	var registry *metrics.Registry
	j := new(logBuffer)
	s := launch(t, cfg, Options{Log: watchedLog(t, j),
		Words: func(c *config.Config, r *metrics.Registry) session.FourLetterWords {
			registry = r
			return fourletter.New(c, r)
		}})
	return s, registry, j
}

// TestDisconnect_IsLoggedWithItsReason also checks the client's address and the diagnostic fields.
func TestDisconnect_IsLoggedWithItsReason(t *testing.T) {
	t.Parallel()
	hello := connectBytes(wire.ConnectRequest{Timeout: 60_000})
	after := func(b []byte) []byte { return append(append([]byte(nil), hello...), b...) }
	for _, cases := range []map[string][]byte{{
		"request over jute.maxbuffer|bytes:20051|operation:create|path:/big": after(requestBytes(1, rawCreate("/big", make([]byte, 20_000)))),
		"later zxid|zxid:0x900000000":                                        connectBytes(wire.ConnectRequest{LastZxidSeen: 9 << 32}),
		"the session has expired|":                                           connectBytes(wire.ConnectRequest{Session: 5, Password: make([]byte, 16)}),
		"authentication failed|scheme:(unknown)":                             after(requestBytes(1, &wire.Auth{Scheme: "magic", Auth: []byte("x")})),
		"identities exceed the size limit|limit:8192":                        after(requestBytes(1, &wire.Auth{Scheme: "digest", Auth: make([]byte, 9000)})),
		"an ensemble with a different name|asked:yours":                      after(requestBytes(1, &wire.Auth{Scheme: "ensemble", Auth: []byte("yours")})),
		"SASL|":                           after(requestBytes(1, &wire.Sasl{Token: []byte{}})),
		"unknown operation|operation:999": after([]byte{0, 0, 0, 8, 0, 0, 0, 5, 0, 0, 0x3, 0xe7}),
		"malformed request|length:-1":     after([]byte{255, 255, 255, 255}),
		"malformed connect request|first_bytes:00100000": {0, 16, 0, 0},
		"speaks HTTP|": []byte("GET /commands HTTP/1.1\r\n\r\n"),
		"speaks TLS|":  {0x16, 3, 1, 2, 0, 1},
		"timed out waiting for the connect request|received:2": {0, 0},
		"unknown four-letter word|word:what":                   []byte("what"),
		"it is not in 4lw.commands.whitelist|word:mntr":        []byte("mntr"),
	}, { // these cases need a second server, since repeated reasons are not logged again
		"malformed request|bytes:3":               after([]byte{0, 0, 0, 3, 1, 2, 3}),
		"malformed connect request|error:connect": {0, 0, 0, 1, 0},
	}} {
		cfg := testConfig(t)
		cfg.EnsembleAuthNames, cfg.JuteMaxBuffer, cfg.SessionlessTimeout = []string{"mine"}, 10_000, shortTimeout
		cfg.FourLetterWords = map[string]bool{"ruok": true}
		s, _, j := startLogged(t, cfg)
		for want, sent := range cases {
			r := dialRaw(t, s)
			r.send(sent)
			j.has(t, r.LocalAddr().String(), want)
		}
		owner := dialRaw(t, s).handshake()
		r := dialRaw(t, s)
		r.send(connectBytes(wire.ConnectRequest{Session: owner.Session, Password: make([]byte, 16)}))
		j.has(t, r.LocalAddr().String(), "wrong password|session:"+owner.Session.String())
	}
}

// has waits for a log line about a client, with a given part of its message and fields.
func (j *logBuffer) has(t *testing.T, client, want string) {
	t.Helper()
	reason, fields, _ := strings.Cut(want, "|")
	wait.Until(t, want, func() bool { return len(j.about(t, client)) > 0 })
	line := j.about(t, client)[0]
	if m, _ := line["message"].(string); !strings.Contains(m, reason) || line["level"] != "warn" {
		t.Errorf("want a warning with %s, got %v", want, line)
	}
	for f := range strings.SplitSeq(fields, "|") {
		key, value, _ := strings.Cut(f, ":")
		if text, _ := json.Marshal(line[key]); key != "" && !strings.Contains(string(text), value) { // cannot fail: the value came from JSON
			t.Errorf("%s: %s is %s", want, key, text)
		}
	}
}

// TestDisconnect_NormalCloseIsNotLogged also covers the clients of a server that is stopping.
func TestDisconnect_NormalCloseIsNotLogged(t *testing.T) {
	s, registry, j := startLogged(t, testConfig(t))
	hello := connectBytes(wire.ConnectRequest{Timeout: 60_000})
	var clients []string
	for _, sent := range [][]byte{append(hello, requestBytes(1, &wire.CloseSession{})...), []byte("ruok"), nil, hello, hello[:5]} {
		r := dialRaw(t, s)
		r.send(sent)
		if err := r.CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, r); err != nil {
			t.Fatal(err)
		}
		clients = append(clients, r.LocalAddr().String())
	}
	wait.Until(t, "all connections are closed", func() bool { return len(registry.Connections()) == 0 })
	r := dialRaw(t, s)
	r.handshake()
	s.Stop() // a graceful shutdown
	r.wantClosed("the server has stopped")
	clients = append(clients, r.LocalAddr().String())
	for _, client := range clients {
		if lines := j.about(t, client); len(lines) > 0 {
			t.Errorf("log lines = %v, want none", lines)
		}
	}
}
