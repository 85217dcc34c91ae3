package membership

import (
	"strings"
	"testing"

	"troupe/wire"
)

// hosts returns a membership with the given host or host:port for the servers 1, 2 and so on. "-" leaves one out.
func hosts(t *testing.T, list string) Membership {
	t.Helper()
	var l Membership
	for i, host := range strings.Fields(list) {
		if host == "-" {
			continue
		}
		if !strings.Contains(strings.Trim(host, "[:]"), ":") {
			host += ":2888"
		}
		s, err := ParseServer(host + ":3888;2181")
		if err != nil {
			t.Fatal(err)
		}
		s.ID = wire.ServerID(i + 1)
		l.Servers = append(l.Servers, s)
	}
	return l
}

func TestChange_StoresTheAddressesThatTheOthersDial(t *testing.T) {
	type files = map[wire.ServerID]string
	for name, c := range map[string]struct {
		from, to   string
		others     files // server 1 leads, and has the lines in from
		stated     []wire.ServerID
		stored     bool
		want, fail string
	}{
		"own wildcard":           {from: "0.0.0.0 b c", to: "0.0.0.0 b", others: files{2: "a 0.0.0.0 c"}, want: "a b"},
		"own IPv6 wildcard":      {from: "[::] b", to: "[::] b c", others: files{2: "a [::]"}, want: "a b c"},
		"own loopback":           {from: "localhost b", to: "localhost b c", others: files{2: "a localhost"}, want: "a b c"},
		"NAT":                    {from: "10.0.0.1 b", to: "10.0.0.1 b c", others: files{2: "a:12888 10.0.0.2"}, want: "a:12888 b c"},
		"a follower's copy":      {from: "a b", to: "a 0.0.0.0 c", others: files{2: "a 0.0.0.0"}, stated: []wire.ServerID{1, 2, 3}, want: "a b c"},
		"the first of two":       {from: "0.0.0.0", to: "0.0.0.0 b", others: files{2: "a 0.0.0.0"}, want: "a b"},
		"nobody knows":           {from: "0.0.0.0", to: "0.0.0.0 b", fail: "server.1=0.0.0.0"},
		"a typed wildcard":       {from: "a b c", to: "a b 0.0.0.0", others: files{2: "a b c"}, stated: []wire.ServerID{3}, fail: "server.3=0.0.0.0"},
		"one machine":            {from: "0.0.0.0:1 0.0.0.0:2", to: "0.0.0.0:1 0.0.0.0:2", others: files{2: "0.0.0.0:1 0.0.0.0:2"}, want: "0.0.0.0:1 0.0.0.0:2"},
		"files disagree":         {from: "a b c", to: "a b c d", others: files{2: "a b c", 3: "a x c"}, fail: "server 1 has b:2888 in its line server.2"},
		"the request decides":    {from: "a b c", to: "a b c", others: files{2: "a b c", 3: "a x c"}, stated: []wire.ServerID{2}, want: "a b c"},
		"the dissenter leaves":   {from: "a b c", to: "a b", others: files{2: "a b c", 3: "a x c"}, want: "a b"},
		"a server is down":       {from: "a b c", to: "a b c d", others: files{3: "a x c"}, want: "a b c d"},
		"a stored wildcard":      {from: "0.0.0.0 b c", to: "0.0.0.0 b", others: files{2: "a b c"}, stored: true, want: "a b"},
		"a stored address stays": {from: "a b", to: "a b c", others: files{2: "old b"}, stored: true, want: "a b c"},
		"a misplaced wildcard":   {from: "a b c", to: "a b c d", others: files{2: "a b c", 3: "a 0.0.0.0 c"}, want: "a b c d"},
		"a move to loopback":     {from: "a b", to: "a localhost", others: files{2: "a b"}, stated: []wire.ServerID{2}, want: "a localhost"},
		"a tunnel":               {from: "localhost:1 b", to: "localhost:1 b", others: files{2: "a b"}, stored: true, want: "localhost:1 b"},
		"the widest scope wins":  {from: "0.0.0.0 b c", to: "0.0.0.0 b", others: files{2: "a b c", 3: "localhost b c"}, stored: true, want: "a b"},
		"several addresses":      {from: "a:1:2|x:1 b", to: "a:1:2|x:1 b", others: files{2: "y b"}, want: "a:1:2|x:1 b"},
		"an old handshake":       {from: "a b new", to: "a - new", others: files{2: "a b c", 3: "a b new"}, stored: true, want: "a - new"},
	} {
		listings := Listings{1: hosts(t, c.from)}
		for id, list := range c.others {
			listings[id] = hosts(t, list)
		}
		got, err := Change{From: hosts(t, c.from), To: hosts(t, c.to), Stated: c.stated, FromFile: !c.stored}.Reachable(listings)
		switch {
		case c.fail != "" && (err == nil || !strings.Contains(err.Error(), c.fail)):
			t.Errorf("%s: error %v, want %q", name, err, c.fail)
		case c.fail == "" && (err != nil || got.String() != hosts(t, c.want).String()):
			t.Errorf("%s: got %q, %v; want %s", name, got, err, c.want)
		}
	}
}

func TestCorrectedBy_KeepsEveryStoredAddressThatLeadsSomewhere(t *testing.T) {
	got := hosts(t, "0.0.0.0 127.0.0.1 127.0.0.1:2889 new").CorrectedBy(hosts(t, "a:12888 b c old"))
	if want := hosts(t, "a:12888 b 127.0.0.1:2889 new"); got.String() != want.String() {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCorrectedBy_TakesThePublishedPortsWithTheAddress(t *testing.T) {
	file := mustParse(t, "server.1=a:11:12|b:11:12;a:13;a:14")
	if got := mustParse(t, "server.1=0.0.0.0:1:2;3;4").CorrectedBy(file); got.String() != file.String() {
		t.Errorf("got %q, want %q", got, file)
	}
}

func TestChange_KeepsTheClientPortOfAServerThatAllDialAtItsAddress(t *testing.T) {
	own := hosts(t, "a b")
	listings := Listings{1: own, 2: mustParse(t, "server.1=a:2888:3888;9999")}
	if got, err := (Change{From: own, To: own, FromFile: true}).Reachable(listings); err != nil || got.String() != own.String() {
		t.Errorf("got %q, %v; want %q", got, err, own)
	}
}
