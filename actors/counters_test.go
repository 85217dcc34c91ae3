//go:build integration

package actors

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/security/sasl"
	"troupe/wire"
)

// ask sends a four-letter word, and returns the answer.
func ask(t *testing.T, s *Server, word string) string {
	t.Helper()
	r := dialRaw(t, s)
	r.send([]byte(word))
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestCounters_MatchZooKeeper checks that connect requests, their replies and four-letter words count as packets, as in
// ZooKeeper.
func TestCounters_MatchZooKeeper(t *testing.T) {
	cfg := testConfig(t)
	cfg.FourLetterWords = map[string]bool{"cons": true, "stat": true, "mntr": true}
	s, _, _ := startLogged(t, cfg)
	r := dialRaw(t, s)
	r.handshake()
	has := func(word, pattern string) {
		t.Helper()
		if answer := ask(t, s, word); !regexp.MustCompile(pattern).MatchString(answer) {
			t.Errorf("%s lacks %s:\n%s", word, pattern, answer)
		}
	}
	has("cons", `\[1\]\(queued=0,recved=1,sent=1,sid=0x[0-9a-f]+,lop=SESS,est=\d+,to=\d+,lcxid=0x0,lzxid=0x1,lresp=[1-9]\d+,`)
	r.ask(1, &wire.GetData{Path: "/"}, wire.OK)
	has("cons", `\[1\]\(queued=0,recved=2,sent=2,sid=0x[0-9a-f]+,lop=GETD,`)
	has("stat", `\[0\]\(queued=0,recved=1,sent=0\)`)
	has("stat", `Received: 6\nSent: 5\n`) // received: 2 from the client and 4 four-letter words; the last word is not answered yet
	has("mntr", `zk_packets_received\t7\nzk_packets_sent\t6\n`)
	r.ask(2, rawCreate("/abcdef", []byte("12345")), wire.OK)
	r.ask(3, &wire.GetData{Path: "/abcdef", Watch: true}, wire.OK)
	r.ask(4, &wire.GetChildren{Path: "/abcdef", Watch: true}, wire.OK)
	r.ask(5, &wire.AddWatch{Path: "/p", Mode: wire.WatchPersistent}, wire.OK)
	r.ask(6, &wire.AddWatch{Path: "/r", Mode: wire.WatchPersistentRecursive}, wire.OK)
	has("mntr", `zk_watch_count\t5\n`)            // the watch on /p counts twice: as a data watch and as a child watch
	has("mntr", `zk_approximate_data_size\t56\n`) // 44 bytes come from /, /zookeeper, /zookeeper/config and /zookeeper/quota
	has("mntr", `zk_commit_count\t0\n`)           // a standalone server needs no quorum commit
}

// TestCounters_EachRejectionHasAMetric covers the reasons for rejecting a connection.
func TestCounters_EachRejectionHasAMetric(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t)
	cfg.FourLetterWords, cfg.EnsembleAuthNames = map[string]bool{"mntr": true}, []string{"mine"}
	cfg.JuteMaxBuffer, cfg.SessionlessTimeout = 2000, shortTimeout
	s, _, _ := startLogged(t, cfg)
	dialRaw(t, s).wantClosed("a client that says nothing")
	r := dialRaw(t, s)
	h := r.handshake()
	r.ask(1, &wire.Auth{Scheme: "ensemble", Auth: []byte("mine")}, wire.OK)
	r.ask(2, &wire.Auth{Scheme: "ensemble"}, wire.OK)
	r.send(requestBytes(3, &wire.Auth{Scheme: "ensemble", Auth: []byte("yours")}))
	r.wantClosed("a client that wants another ensemble")
	r = dialRaw(t, s)
	r.send(connectBytes(wire.ConnectRequest{Timeout: 60_000, Session: h.Session, Password: h.Password}))
	r.readConnectResponse()
	_, _ = r.TCPConn.Write(requestBytes(4, rawCreate("/a", make([]byte, 2000)))) // the server may close the connection before the write completes
	r.wantClosed("a frame over the limit")
	for _, name := range []string{"sessionless_connections_expired", "ensemble_auth_success", "ensemble_auth_skip", "ensemble_auth_fail",
		"connection_revalidate_count", "large_requests_rejected", "cnt_dbinittime", "cnt_startup_txns_load_time"} {
		wait.Until(t, name, func() bool { return strings.Contains(ask(t, s, "mntr"), "zk_"+name+"\t1\n") })
	}
}

// TestCounters_LatencyExcludesAuthFailureDelay checks that the deliberate delay after a failed authentication is not
// counted as request latency.
func TestCounters_LatencyExcludesAuthFailureDelay(t *testing.T) {
	cfg := testConfig(t)
	cfg.Secure.Login = config.Login{Users: map[string]sasl.Password{"jo": "pw"}, AllowFailed: true}
	s, registry, _ := startLogged(t, cfg)
	r := dialRaw(t, s)
	r.handshake()
	r.ask(1, &wire.Sasl{Token: []byte{}}, wire.OK)
	begin, earlier := time.Now(), registry.Latency.Stats().Max // exclude the latency of the session's creation, which includes an fsync
	r.ask(2, &wire.Sasl{Token: []byte("username=eve")}, wire.OK)
	waited, most := time.Since(begin), registry.Latency.Stats().Max
	if waited < 200*time.Millisecond || most > max(earlier, waited-time.Second/2) {
		t.Errorf("the client waited %v and the maximum latency is %v, want a delay of at least 200ms that the latency excludes", waited, most)
	}
}
