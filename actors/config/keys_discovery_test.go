package config

import (
	"strings"
	"testing"

	"troupe/persistence/metadata"
)

const gathering = "dataDir=/d\nclientPort=2181\nquorumSecret=0123456789abcdef0123\nensemble.size=3\nensemble.servers="

// TestDiscovery_NeedsNoServerLinesOrMyID: a server that uses discovery needs no server.N lines and no myid.
func TestDiscovery_NeedsNoServerLinesOrMyID(t *testing.T) {
	c, warnings, err := Parse(strings.NewReader(gathering+"zk1.example, zk2.example:2999,_quorum._tcp.zk.example\n"), "zoo.cfg")
	if err != nil || len(warnings) > 0 {
		t.Fatalf("got error %v and warnings %v, want neither", err, warnings)
	}
	if got := strings.Join(c.Gather.Names, " "); got != "zk1.example:2888 zk2.example:2999 _quorum._tcp.zk.example" {
		t.Errorf("names = %q, want each host with its port, and the SRV name without one", got)
	}
	if !c.NeedsBootstrap() || !c.Ensemble() || !c.Reconfig || !c.NeverAlone || c.InitLimit == 0 || c.BindAddress() != ":2888" {
		t.Errorf("got %+v, want a reconfigurable server that has yet to bootstrap, on :2888", c)
	}
	line, err := c.ServerLine("zk1.example:2888")
	if err != nil || line != "zk1.example:2888:3888;0.0.0.0:2181" {
		t.Errorf("line = %q, %v; want zk1.example:2888:3888;0.0.0.0:2181", line, err)
	}
	if err := c.SetMembership(metadata.Membership{ServerID: 4, Config: "server.4=" + strings.Replace(line, ";", ":participant;", 1)}); err != nil ||
		c.NeedsBootstrap() || c.Self().ID != 4 || !c.Ensemble() {
		t.Errorf("got %v, %+v; want member 4", err, c)
	}
}

// TestDiscovery_RefusesConflictingKeys: keys that conflict with discovery are refused by name.
func TestDiscovery_RefusesConflictingKeys(t *testing.T) {
	for text, want := range map[string]string{
		gathering + "zk\nserver.1=a:1:2\n":                  "remove one of the two",
		gathering + "a b\n":                                 "host",
		gathering + "zk:70000\n":                            "70000",
		gathering + "zk\nensemble.address=zk:1:2\n":         "ensemble.address",
		"dataDir=/d\nclientPort=2181\nensemble.servers=a\n": "ensemble.size: not set",
		"dataDir=/d\nensemble.size=1\nensemble.servers=a\n": "clientPort: not set",
	} {
		if _, _, err := Parse(strings.NewReader(text), "zoo.cfg"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestDiscovery_OpensNoPlaintextPortBeforeBootstrapIfTLSOnly(t *testing.T) {
	c, _, err := Parse(strings.NewReader(strings.Replace(gathering, "clientPort=2181\n", secured, 1)+"zk\n"), "zoo.cfg")
	if err != nil || !c.Secure.Only {
		t.Errorf("Secure.Only = %t, %v, want true: there is no clientPort", c.Secure.Only, err)
	}
}
