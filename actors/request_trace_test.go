//go:build integration

package actors

import (
	"crypto/sha1"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/telemetry/metrics"
	"troupe/actors/telemetry/requesttrace"
	"troupe/persistence"
	"troupe/wire"
)

// startTrace returns a function that waits until the trace has n more lines, and returns all new ones.
func startTrace(t *testing.T, m *metrics.Registry, f requesttrace.Filter) func(n int) []requesttrace.Line {
	id, err := m.Traces.Start(f)
	require.NoError(t, err)
	t.Cleanup(func() { m.Traces.Stop(id) })
	return func(n int) (lines []requesttrace.Line) {
		t.Helper()
		wait.Until(t, fmt.Sprint(n, " lines of the trace"), func() bool {
			b, _ := m.Traces.Read(id)
			lines = append(lines, b.Lines...)
			return len(lines) >= n
		})
		return lines
	}
}

func expectLines(t *testing.T, read func(int) []requesttrace.Line, want ...string) {
	t.Helper()
	var got []string
	for _, l := range read(len(want)) {
		got = append(got, strings.Join(strings.Fields(l.Op+" "+l.Path+" "+l.Result+" "+l.Detail), " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("the trace has\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// pipeline sends requests in one packet, and waits for their replies.
func (r *rawClient) pipeline(requests ...wire.Request) {
	r.Helper()
	var packet []byte
	for i, q := range requests {
		packet = append(packet, requestBytes(wire.Xid(i+1), q)...)
	}
	r.send(packet)
	for answered := 0; answered < len(requests); {
		if h, _ := r.reply(); h.Xid != wire.XidWatchEvent {
			answered++
		}
	}
}

func digestHash(credentials string) string {
	sum := sha1.Sum([]byte(credentials))
	return base64.StdEncoding.EncodeToString(sum[:])
}

func createForOwner(path string, data []byte) *wire.Create {
	q := rawCreate(path, data)
	q.ACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "owner:" + digestHash("owner:SECRET")}}}
	return q
}

func TestTrace_SaysWhyRequestsFail(t *testing.T) {
	s, m := startWith(t, testConfig(t), persistence.Options{})
	r := openSession(t, s)
	r.pipeline(rawCreate("/a", nil), createForOwner("/a/closed", nil), &wire.GetData{Path: "/missing"})
	read := startTrace(t, m, requesttrace.Filter{OnlyErrors: true})
	r.pipeline(
		&wire.GetData{Path: "/a/closed"},
		&wire.Auth{Scheme: "digest", Auth: []byte("ann:x")},
		&wire.GetACL{Path: "/a/closed"},
		&wire.Ping{},
		rawCreate("/a/closed/b", nil),
		&wire.Delete{Path: "/a/closed/b", Version: -1},
		&wire.SetData{Path: "/a/closed", Version: -1},
		rawCreate("/missing/b", nil),
		&wire.SetData{Path: "/a", Version: 7, Data: make([]byte, 100_000)},
		&wire.SetACL{Path: "/a", Version: 3, ACL: wire.ReadACL},
		&wire.Multi{Ops: []wire.Request{&wire.SetData{Path: "/a"}, &wire.Check{Path: "/a"}, rawCreate("/c", nil)}},
		&wire.Multi{Ops: []wire.Request{&wire.Delete{Path: "/missing"}, rawCreate("/c", nil)}},
		&wire.MultiRead{Ops: []wire.Request{&wire.GetData{Path: "/missing"}, &wire.GetData{Path: "/a/closed"}}},
		&wire.GetData{Path: "/keeper/feature_flags"},
		&wire.ListChildren{Path: "/a", More: true, Data: true},
		&wire.Delete{Path: "/a", Version: -1},
		&wire.GetData{Path: "/missing"})
	const closed, ann = "the ACL of /a/closed does not grant ", " to ip:127.0.0.1, digest:ann"
	expectLines(t, read,
		"getData /a/closed NoAuth "+closed+"READ to ip:127.0.0.1",
		"getACL /a/closed NoAuth "+closed+"READ or ADMIN"+ann,
		"create /a/closed/b NoAuth "+closed+"CREATE"+ann,
		"delete /a/closed/b NoAuth "+closed+"DELETE"+ann,
		"setData /a/closed NoAuth "+closed+"WRITE"+ann,
		"create /missing/b NoNode the parent does not exist",
		"setData /a BadVersion expected version 7, but the znode has 0",
		"setACL /a BadVersion expected ACL version 3, but the znode has 0",
		"multi /a BadVersion operation 2 of 3 failed: check; expected version 0, but the znode has 1",
		"multi /missing NoNode operation 1 of 2 failed: delete",
		"multiRead /a/closed NoAuth operation 2 of 2 failed: getData; "+closed+"READ"+ann,
		"listWithStatsAndData /a NoAuth "+closed+"READ"+ann,
		"delete /a NotEmpty",
		"getData /missing NoNode")
}

func TestFailures_AreCountedWithoutATrace(t *testing.T) {
	s, m := startWith(t, testConfig(t), persistence.Options{})
	missing := &wire.GetData{Path: "/missing"}
	openSession(t, s).pipeline(&wire.Exists{Path: "/a", Watch: true}, rawCreate("/a", nil), missing, missing, &wire.Ping{},
		rawCreate("/a", make([]byte, 100_000)), &wire.Multi{Ops: []wire.Request{rawCreate("/b", nil), rawCreate("/a", nil)}}, &wire.Check{Path: "/a"})
	got := make(map[string]int64)
	m.Failures.Each(func(op, code string, n int64) { got[op+" "+code] = n })
	want := map[string]int64{"exists NoNode": 1, "getData NoNode": 2, "create NodeExists": 1, "multi NodeExists": 1, "unknown Unimplemented": 1}
	if !maps.Equal(got, want) {
		t.Errorf("the failures are %v, want %v", got, want)
	}
	wait.Until(t, "the client has a rate of errors", func() bool { return s.Admission().Clients()[0].Errors > 0 })
}

func TestTrace_ShowsWatchesAndSessions(t *testing.T) {
	s, m := startWith(t, testConfig(t), persistence.Options{})
	read, readSubtree := startTrace(t, m, requesttrace.Filter{}), startTrace(t, m, requesttrace.Filter{Subtree: "/b"})
	r := dialRaw(t, s)
	session := r.handshake()
	if l := read(1)[0]; l.Op != "connect" || l.Session != session.Session.String() || l.Client != r.LocalAddr().String() {
		t.Errorf("the first line is %+v, want the connect of %v from %v", l, session.Session, r.LocalAddr())
	}
	r.pipeline(&wire.GetData{Path: "/a", Watch: true}, &wire.Ping{}, &wire.Exists{Path: "/a", Watch: true}, rawCreate("/a", nil),
		&wire.Multi{Ops: []wire.Request{rawCreate("/bb", nil), rawCreate("/b", nil)}},
		&wire.AddWatch{Path: "/", Mode: wire.WatchPersistentRecursive}, createForOwner("/closed", nil))
	require.NoError(t, r.Close())
	expectLines(t, read,
		"getData /a NoNode no watch is set",
		"exists /a NoNode watch set (exists)",
		"watchFired /a ok NodeCreated",
		"create /a ok",
		"multi /bb ok create /bb, create /b",
		"addWatch / ok watch set (recursive)",
		"create /closed ok",
		"watchFired /closed NoAuth NodeCreated is not sent; the ACL of /closed does not grant READ to ip:127.0.0.1",
		"disconnect ok closed from the client's side")
	expectLines(t, readSubtree, "multi /b ok create /bb, create /b", "addWatch / ok watch set (recursive)")

	_, err := s.EndSession(session.Session, testTimeout)
	require.NoError(t, err)
	dialRaw(t, s).send(connectBytes(wire.ConnectRequest{Session: session.Session, Password: session.Password, Timeout: 4000}))
	expectLines(t, read,
		"expireSession SessionExpired ended by an operator, or by a server that was short of memory; connection closed; ephemerals deleted: 0",
		"connect SessionExpired connection refused: the session has expired")
}

// TestTrace_NeverShowsAValueAPasswordOrAHash puts a secret into every place of a request that is no path and no user name.
func TestTrace_NeverShowsAValueAPasswordOrAHash(t *testing.T) {
	s, m := startWith(t, testConfig(t), persistence.Options{})
	read := startTrace(t, m, requesttrace.Filter{})
	secret := []byte("SECRET")
	secrets := [][]byte{secret, []byte(digestHash("owner:SECRET")), []byte(digestHash("ann:SECRET")), []byte(digestHash("SECRET"))}
	owned := createForOwner("/closed", secret)
	plainPassword := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "digest", ID: "SECRET"}}}
	requests := []wire.Request{owned, rawCreate("/open", secret), &wire.GetData{Path: "/open"}, &wire.GetData{Path: "/closed"},
		&wire.GetACL{Path: "/closed"}, &wire.SetData{Path: "/closed", Data: secret, Version: -1}, &wire.SetData{Path: "/open", Data: secret, Version: 99},
		&wire.SetACL{Path: "/closed", ACL: owned.ACL, Version: -1}, &wire.SetACL{Path: "/open", ACL: plainPassword, Version: -1},
		&wire.Multi{Ops: []wire.Request{&wire.SetData{Path: "/open", Data: secret, Version: -1}, createForOwner("/closed/a", secret)}},
		&wire.MultiRead{Ops: []wire.Request{&wire.GetData{Path: "/open"}, &wire.GetData{Path: "/closed"}}}, &wire.WhoAmI{}}
	var shown []any
	for credentials, last := range map[string]wire.Request{
		"owner:SECRET": &wire.Auth{Scheme: "owner:SECRET", Auth: []byte("digest")},
		"ann:SECRET":   &wire.Sasl{Token: secret},
		"SECRET":       &wire.Auth{Scheme: "x509", Auth: secret},
	} {
		r := dialRaw(t, s)
		secrets = append(secrets, r.handshake().Password)
		r.pipeline(&wire.Auth{Scheme: "digest", Auth: []byte(credentials)})
		r.pipeline(requests...)
		r.send(requestBytes(1, last))
		shown = append(shown, read(len(requests)+4)) // with connect, auth, the last request and disconnect
	}
	wait.Until(t, "all connections are recorded", func() bool { return len(m.Expiries.Reports()) == 3 })
	encoded, err := json.Marshal(append(shown, m.Expiries.Reports()))
	require.NoError(t, err)
	text := string(encoded)
	for _, want := range []string{"digest:owner", "WRITE to ip:127.0.0.1, digest:ann", "digest:(no user name)", "InvalidACL", "unknown scheme"} {
		if !strings.Contains(text, want) {
			t.Errorf("the trace lacks %q: %s", want, text)
		}
	}
	for _, b := range secrets {
		for _, form := range []string{string(b), base64.RawStdEncoding.EncodeToString(b), fmt.Sprintf("%x", b), strings.Trim(fmt.Sprint(b), "[]")} {
			if strings.Contains(text, form) {
				t.Errorf("the trace shows %q as %q", b, form)
			}
		}
	}
}
