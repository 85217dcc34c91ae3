package membership

import (
	"testing"

	"troupe/actors/actortest/require"
)

func TestOwnLine_FollowsOnlyWhatHasAgreedWithTheMembership(t *testing.T) {
	list := func(line string) Membership {
		l, err := Parse("server.1=" + line + "\nserver.2=b:2888:3888")
		require.NoError(t, err)
		return l
	}
	for name, c := range map[string]struct{ own, known, next, want string }{
		"NAT":                      {"10.0.0.1:2888:3888;2181", "a:12888:13888;12181", "a:12888:13888;12181", "10.0.0.1:2888:3888;2181"},
		"NAT, and a new role":      {"10.0.0.1:2888:3888;2181", "a:2888:3888;2181", "a:2888:3888:observer;2181", "10.0.0.1:2888:3888:observer;2181"},
		"NAT, and a new address":   {"10.0.0.1:2888:3888;2181", "a:2888:3888;2181", "c:2888:3888;2181", "10.0.0.1:2888:3888;2181"},
		"forwarded port":           {"a:2888:3888;2181", "a:12888:13888;2181", "a:12888:13888;2181", "a:2888:3888;2181"},
		"published client address": {"a:2888:3888;10.0.0.1:2181", "a:2888:3888;p:2181", "a:2888:3888;p:2181", "a:2888:3888;10.0.0.1:2181"},
		"wildcard":                 {"0.0.0.0:2888:3888;2181", "a:2888:3888;2181", "a:2888:3888;2181", "0.0.0.0:2888:3888;2181"},
		"published TLS address":    {"a:2888:3888;;10.0.0.1:2281", "a:2888:3888;;p:12281", "a:2888:3888;;p:12281", "a:2888:3888;;10.0.0.1:2281"},
		"new port at one address":  {"a:2888:3888;a:2181", "a:2888:3888;a:2181", "a:2888:3888;a:2182", "a:2888:3888;a:2182"},
		"on every interface":       {"a:2888:3888;a:2181", "a:2888:3888;a:2181", "a:2888:3888;2181", "a:2888:3888;2181"},
		"no own client port":       {"a:2888:3888", "a:2888:3888;2181", "a:2888:3888;2182", "a:2888:3888;2182"},
		"corrected wildcard":       {"0.0.0.0:2888:3888;2181", "0.0.0.0:2888:3888;2181", "a:2888:3888;2181", "0.0.0.0:2888:3888;2181"},
		"new quorum port":          {"a:2888:3888;2181", "a:2888:3888;2181", "a:2889:3889;2181", "a:2889:3889;2181"},
		"new host":                 {"a:2888:3888;2181", "a:2888:3888;2181", "c:2888:3888;2181", "c:2888:3888;2181"},
		"new client port":          {"a:2888:3888;2181", "a:2888:3888;2181", "a:2888:3888;2182", "a:2888:3888;2182"},
		"moved to its own address": {"c:2888:3888;2181", "a:2888:3888;2181", "c:2888:3888;2182", "c:2888:3888;2182"},
	} {
		own := list(c.own).Servers[0]
		next := list(c.next)
		dialed := list(c.known)
		dialed.Servers[0] = Server{ID: 1, Host: dialed.Servers[0].Host, QuorumPort: dialed.Servers[0].QuorumPort}
		for change, known := range map[string]Server{
			"first": Listings{1: list(c.own), 2: dialed}.KnownLine(own, next),
			"later": list(c.known).Servers[0],
		} {
			if got, want := next.OwnLine(own, known), list(c.want).Servers[0]; !got.Equal(want) {
				t.Errorf("%s, %s change: own line = %s, want %s", name, change, got.Line(), want.Line())
			}
		}
	}
}

func TestOwnLine_WithoutPeersFollowsOnlyANewPortOfASoleServer(t *testing.T) {
	for name, c := range map[string]struct{ file, next, want string }{
		"a new port":                 {"a", "a:2889 b", "a:2889"},
		"the host may be behind NAT": {"a", "p b", "a"},
		"the port may be forwarded":  {"a b", "a:2889 b", "a"},
	} {
		file := hosts(t, c.file)
		next := hosts(t, c.next)
		own := file.Servers[0]
		if got := next.OwnLine(own, Listings{1: file}.KnownLine(own, next)); !got.Equal(hosts(t, c.want).Servers[0]) {
			t.Errorf("%s: own line = %s, want %s", name, got.Line(), c.want)
		}
	}
}

func TestOwnLine_StaysWhenItsServerIsRemoved(t *testing.T) {
	own := mustParse(t, "server.1=a:1:2:observer").Servers[0]
	if got := at(t, "2=b").OwnLine(own, own); !got.Equal(own) {
		t.Errorf("own line = %s, want %s", got.Line(), own.Line())
	}
}
