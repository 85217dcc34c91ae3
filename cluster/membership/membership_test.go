package membership

import (
	"strings"
	"testing"

	"troupe/wire"
)

func TestParseServers_AcceptsOnlyWellFormedLines(t *testing.T) {
	for valid, lines := range map[bool][]string{
		true: {"a:1:65535", "a:1:2:observer|b:1:2:observer", "[::1]:1:2;[::1]:3"},
		false: {"a:1", "a:1:2:observer:x", "a:1:1", "a:0:1", "a:1:2:", ":1:2", "a b:1:2", "a\x7f:1:2", "[10.0.0.1]:1:2", "[::1]1:2", "[::1]",
			"a:1:2;a:3:4", "a:1:2:observer|b:1:2:participant", "a:1:2\nserver.1=b:1:2", "a:1:2\ngroup.1=1"},
	} {
		for _, line := range lines {
			if _, err := ParseServers("server.1=" + line); (err == nil) != valid {
				t.Errorf("%q: error %v, want it to be valid: %t", line, err, valid)
			}
		}
	}
}

func TestAddresses_MatchInAnyNotation(t *testing.T) {
	l := at(t, "1=a 2=[0:0:0:0:0:0:0:1]")
	for address, want := range map[string]wire.ServerID{"a:2888": 1, "a:2888:3999;2181": 1, "[::1]:2888": 2, "a:2889": 0, "[::2]:2888": 0, "": 0} {
		if id, listed := l.IDAt(address); id != want || listed != (want != 0) {
			t.Errorf("%q: got %d, %t; want %d", address, id, listed, want)
		}
	}
	if !l.Servers[1].SharesAddress(at(t, "2=[::1]").Servers[0]) {
		t.Error("two notations of an IPv6 address count as two machines")
	}
	for _, incomplete := range []string{"", "a", ":2888"} {
		if got := QuorumAddress(incomplete); got != "" {
			t.Errorf("%q has the address %q", incomplete, got)
		}
	}
}

func TestMemberships_DifferInIDsRolesAndAddresses(t *testing.T) {
	before := mustParse(t, "server.1=a:1:2\nwhy=old")
	for text, want := range map[string]string{
		"server.1=a:1:2\nwhy=old": "",
		"server.1=a:1:2\nwhy=new": "new",
		"server.2=a:1:2":          "-server.1; +server.2=a:1:participant",
		"server.1=a:1:2:observer": "+server.1=a:1:observer",
		"server.1=b:1:2":          "+server.1=b:1:participant",
	} {
		after := mustParse(t, text)
		if got := Diff(before, after); got != want {
			t.Errorf("%q: Diff = %q, want %q", text, got, want)
		}
		same := !strings.Contains(want, "+")
		if after.Servers[0].Equal(before.Servers[0]) != same || (len(after.ServersNotIn(before)) == 0) != same {
			t.Errorf("%q: want it to count as the same server: %t", text, same)
		}
	}
}

func TestClientAddress_IsAmbiguousOnlyIfMembersShareALoopbackPort(t *testing.T) {
	for clients, want := range map[[2]string]bool{
		{"localhost:3", "localhost:3"}: true,
		{"127.0.0.1:3", "127.0.0.1:4"}: false,
		{"127.0.0.1:3", "127.0.0.2:3"}: false,
		{"0.0.0.0:3", "0.0.0.0:3"}:     false,
	} {
		l := mustParse(t, "server.1=a:1:2;"+clients[0]+"\nserver.2=b:1:2;"+clients[1])
		if got := l.HasAmbiguousLoopbackAddress(l.Servers[0]); got != want {
			t.Errorf("%v: got %t", clients, got)
		}
	}
}

func TestParse_SkipsBlankLines(t *testing.T) {
	if l, err := Parse("\nserver.1=a:1:2\n \nserver.2=b:1:2\n"); err != nil || len(l.Servers) != 2 {
		t.Errorf("got %q, %v; want two servers", l, err)
	}
}

func TestDiff_ListsNewServersByID(t *testing.T) {
	if got, want := Diff(at(t, "1=a"), at(t, "3=c 2=b 1=a")), "+server.2=b:2888:participant; +server.3=c:2888:participant"; got != want {
		t.Errorf("Diff = %q, want %q", got, want)
	}
}
