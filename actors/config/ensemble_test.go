package config

import (
	"slices"
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/wire"
)

const (
	pair         = "initLimit=10\nsyncLimit=5\nserver.1=a:1:2\nserver.2=b:1:2\n"
	secured      = "secureClientPort=2281\nssl.keyStore.location=/k.pem\nssl.trustStore.location=/t.pem\n"
	certificates = "sslQuorum=true\nssl.quorum.keyStore.location=/k.pem\nssl.quorum.trustStore.location=/t.pem\n"
)

func mustParse(t *testing.T, text string, id wire.ServerID) Config {
	t.Helper()
	c, _, err := parseString(enough + text)
	if err != nil {
		t.Fatal(err)
	}
	c.MyID = id
	return c
}

func TestConfig_DerivesVotersAndObservers(t *testing.T) {
	const three = pair + "server.10=c:1:2\nserver.4=d:1:2:observer\n"
	for _, c := range []struct {
		name, text        string
		id                wire.ServerID
		ensemble          bool
		voters, observers []wire.ServerID
		others            int
		host              string
		observer          bool
	}{
		{"no lines", "", 0, false, []wire.ServerID{0}, nil, 0, "", false},
		{"one line", "server.5=a:1:2", 0, false, []wire.ServerID{0}, nil, 0, "", false},
		{"one line and myid", "server.5=a:1:2", 5, false, []wire.ServerID{5}, nil, 0, "a", false},
		{"one line of another", "server.5=a:1:2", 7, false, []wire.ServerID{7}, nil, 0, "", false},
		{"a voter", three, 10, true, []wire.ServerID{1, 2, 10}, []wire.ServerID{4}, 3, "c", false},
		{"an observer", three, 4, true, []wire.ServerID{1, 2, 10}, []wire.ServerID{4}, 3, "d", true},
		{"an observer of one voter", "initLimit=1\nsyncLimit=1\nserver.1=a:1:2\nserver.2=b:1:2:observer", 2, true,
			[]wire.ServerID{1}, []wire.ServerID{2}, 1, "b", true},
	} {
		got := mustParse(t, c.text, c.id)
		if got.Ensemble() != c.ensemble || !slices.Equal(got.Voters(), c.voters) || !slices.Equal(got.Observers(), c.observers) ||
			len(got.OtherServers()) != c.others || got.Self().Host != c.host || got.Observer() != c.observer {
			t.Errorf("%s: unexpected membership: ensemble %t, voters %v, observers %v, others %v, self %v", c.name, got.Ensemble(), got.Voters(),
				got.Observers(), got.OtherServers(), got.Self())
		}
	}
}

// TestConfigZnode_MatchesZooKeeper compares /zookeeper/config with its content in Apache ZooKeeper 3.8.0.
func TestConfigZnode_MatchesZooKeeper(t *testing.T) {
	const limits = "initLimit=10\nsyncLimit=5\n"
	for _, c := range []struct{ name, text, want string }{
		{"alone", "server.1=a:1:2", ""},
		{"plain, and an observer",
			"server.3=127.0.0.1:21203:21303\nserver.1=127.0.0.1:21201:21301\nserver.2=localhost:21202:21302\n" +
				"server.4=127.0.0.1:21204:21304:observer\n",
			"server.1=127.0.0.1:21201:21301:participant\nserver.2=localhost:21202:21302:participant\n" +
				"server.3=127.0.0.1:21203:21303:participant\nserver.4=127.0.0.1:21204:21304:observer\nversion=0"},
		{"client ports",
			"server.1=127.0.0.1:22201:22301:participant;2181\nserver.2=localhost:22202:22302;localhost:22102\n" +
				"server.10=0.0.0.0:22203:22303;127.0.0.1:22103\n",
			"server.1=127.0.0.1:22201:22301:participant;0.0.0.0:2181\nserver.2=localhost:22202:22302:participant;localhost:22102\n" +
				"server.10=0.0.0.0:22203:22303:participant;127.0.0.1:22103\nversion=0"},
		{"IPv6",
			"server.3=[::1]:23201:23301\nserver.2=localhost:23202:23302:participant;[2001:db8::a0]:23102\n",
			"server.2=localhost:23202:23302:participant;[2001:db8:0:0:0:0:0:a0]:23102\n" +
				"server.3=[0:0:0:0:0:0:0:1]:23201:23301:participant\nversion=0"},
		{"clients may change it", "reconfigEnabled=true\nserver.1=a:1:2\nserver.2=b:1:2\n",
			"server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=100000000"},
	} {
		if got := mustParse(t, limits+c.text, 0).ConfigZnodeData(); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}

// TestConfCommand_EnsembleOutputMatchesZooKeeper compares the output of conf with that of Apache ZooKeeper 3.8.0.
func TestConfCommand_EnsembleOutputMatchesZooKeeper(t *testing.T) {
	c := mustParse(t, "tickTime=2000\ninitLimit=10\nsyncLimit=5\nserver.1=127.0.0.1:21201:21301\n"+
		"server.2=localhost:21202:21302\nserver.4=127.0.0.1:21204:21304:observer\nquorumSecret=0123456789abcdef\n", 4)
	const want = `serverId=4
initLimit=10
syncLimit=5
electionAlg=3
electionPort=21304
quorumPort=21204
peerType=1
membership: 
server.1=127.0.0.1:21201:21301:participant
server.2=localhost:21202:21302:participant
server.4=127.0.0.1:21204:21304:observer
version=0`
	got := c.ConfCommandOutput(0, 0)
	if !strings.HasSuffix(got, "\n"+want) || strings.Contains(got, "0123456789abcdef") {
		t.Errorf("got\n%s\nwant at its end\n%s", got, want)
	}
}

// TestMatchesConfigVersion_AcceptsVersionOfStaticMembership: a client that has read the file's membership from any
// server may reconfigure with that version.
func TestMatchesConfigVersion_AcceptsVersionOfStaticMembership(t *testing.T) {
	for _, c := range []struct {
		asked   int64
		inForce wire.Zxid
		want    bool
	}{
		{-1, 0x200000003, true}, {0x200000003, 0x200000003, true}, {0, 0x200000003, false}, {firstVersion, 0x200000003, false},
		{firstVersion, firstVersion, true}, {0, firstVersion, true}, {1, firstVersion, false},
	} {
		if got := MatchesConfigVersion(c.asked, c.inForce); got != c.want {
			t.Errorf("MatchesConfigVersion(%x, %v) = %v, want %v", c.asked, c.inForce, got, c.want)
		}
	}
}

// TestParse_MultipleServerAddressesRequireMultiAddressEnabled: several addresses of a server are sorted by host, as in
// Apache ZooKeeper, and refused without multiAddress.enabled=true.
func TestParse_MultipleServerAddressesRequireMultiAddressEnabled(t *testing.T) {
	const lines = "initLimit=10\nsyncLimit=5\nquorumSecret=correct horse battery staple\n" +
		"server.1=b:2888:3888|a:2889:3889:participant;2181\nserver.2=c:2888:3888\nserver.3=d:2888:3888\n"
	c, _, err := Parse(strings.NewReader(defaultConfigText+"multiAddress.enabled=true\n"+lines), "zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	s := c.Servers[0]
	if got, want := s.Line(), "a:2889:3889|b:2888:3888:participant;0.0.0.0:2181"; got != want {
		t.Errorf("Line() = %s, want %s", got, want)
	}
	if got, want := s.QuorumAddress(), "b:2888|a:2889"; got != want {
		t.Errorf("it is reached at %s, not %s", got, want)
	}
	s, err = membership.ParseServer("127.0.0.9:2888:3888|[::1]:2888:3888")
	if err != nil || s.Line() != "[0:0:0:0:0:0:0:1]:2888:3888|127.0.0.9:2888:3888:participant" {
		t.Errorf("line = %s, %v; want the addresses sorted by host", s.Line(), err)
	}
	for what, text := range map[string]string{
		"only with multiAddress.enabled=true": lines,
		"server.1 has the same address":       "multiAddress.enabled=true\n" + strings.Replace(lines, "c:2888", "c:2887:1|a:2889", 1),
		"different roles":                     "multiAddress.enabled=true\n" + strings.Replace(lines, "b:2888:3888", "b:2888:3888:observer", 1),
	} {
		if _, _, err := Parse(strings.NewReader(defaultConfigText+text), "zoo.cfg"); err == nil || !strings.Contains(err.Error(), what) {
			t.Errorf("want an error with %q, got %v", what, err)
		}
	}
}
