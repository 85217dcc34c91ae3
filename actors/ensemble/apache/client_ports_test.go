package apache

import (
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/cluster/apache"
	"troupe/cluster/membership"
	"troupe/wire"
)

// fakeSrvr starts a fake server on a free port that replies to srvr with the given text.
func fakeSrvr(t *testing.T, text string) int {
	t.Helper()
	address := serve(t, func(conn net.Conn) {
		if _, err := io.ReadFull(conn, make([]byte, len("srvr"))); err == nil {
			_, _ = io.WriteString(conn, text)
		}
	})
	return int(netip.MustParseAddrPort(address).Port())
}

// TestTakeover_RefusedWhileOldClientPortIsOpen: the old ensemble's membership reveals addresses that the operator has
// forgotten.
func TestTakeover_RefusedWhileOldClientPortIsOpen(t *testing.T) {
	old, own := fakeSrvr(t, "Zookeeper version: 3.9.6-abc\nMode: follower\n"), fakeSrvr(t, "Zookeeper version: 3.9.6-troupe.0.1.0\nMode: observer\n")
	l, err := net.Listen("tcp", "127.0.0.1:0") // reserve a port, which refuses connections once the listener is closed
	if err != nil {
		t.Fatal(err)
	}
	gone := l.Addr().(*net.TCPAddr).Port
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	list := func(ports ...int) string {
		var b strings.Builder
		for i, p := range ports {
			fmt.Fprintf(&b, "server.%d=127.0.0.1:2888:3888:participant", i+1)
			if p != 0 {
				fmt.Fprintf(&b, ";0.0.0.0:%d", p)
			}
			b.WriteString("\n")
		}
		return b.String() + "version=100000000"
	}
	two := []string{"old1:2181", "old2:2181"}
	for _, c := range []struct {
		name, list string
		closed     []string
		want       string
	}{
		{"version 3.4 sends no list", "", two, ""},
		{"by reconfiguration", list(old, old), nil, ""},
		{"all are closed", list(gone, 0), two, ""},
		{"a new server has the port of an old one", list(own, gone), two, ""},
		{"one is open", list(gone, old), two, fmt.Sprintf("127.0.0.1:%d still accepts clients", old)},
		{"one is forgotten", list(0, 0, 0), two, "has 3 servers, but --closed lists only 2"},
		{"one is named twice", list(0, 0, 0), append(two, two[0]), "has 3 servers, but --closed lists only 2"},
	} {
		err := verifyOldClientPortsClosed(t.Context(), new(config.Config), parseOldMembership(c.list, "127.0.0.1:2888"), c.closed)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: error = %v, want %q", c.name, err, c.want)
		}
	}
}

// The old servers may know each other by names that only they can resolve.
func TestTakeover_NotRefusedForAnAddressThatCannotBeChecked(t *testing.T) {
	old := oldMembership{servers: []membership.Server{{ID: 1, Host: "not a host name", ClientPort: 2181}}}
	if err := verifyOldClientPortsClosed(t.Context(), new(config.Config), old, []string{"old1:2181"}); err != nil {
		t.Error(err)
	}
}

// TestOldServerClientActivity_ExpiresWithTimeAndEpoch: client activity at an old server counts only under the current
// leader, and only for a while.
func TestOldServerClientActivity_ExpiresWithTimeAndEpoch(t *testing.T) {
	var s clientActivity
	if s.openPortReason(0) != "" {
		t.Error("the takeover is refused although no client activity was seen")
	}
	s.record(apache.OldClientWrite{Zxid: wire.MakeZxid(2, 1), Session: 1 << 56})
	if why := s.openPortReason(2); !strings.Contains(why, "server 1") {
		t.Errorf("got %q, want a text with \"server 1\"", why)
	}
	if s.openPortReason(3) != "" {
		t.Error("the takeover is refused for client activity in an earlier epoch")
	}
	s.at = s.at.Add(-recentWriteWindow - time.Second)
	s.record(s.OldClientWrite)
	if s.openPortReason(2) != "" {
		t.Error("the takeover is refused for client activity older than recentWriteWindow")
	}
}
