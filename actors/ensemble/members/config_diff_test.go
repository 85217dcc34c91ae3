package members

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/cluster/membership"
)

// TestMembershipDiff_NamesEditedServerLines: server.N lines that were edited after a reconfig are reported, by
// comparing zoo.cfg with the newest stored membership.
func TestMembershipDiff_NamesEditedServerLines(t *testing.T) {
	cfg := config.Default()
	cfg.VersionedList = filepath.Join(t.TempDir(), "zoo.cfg.dynamic")
	if d, err := DiffStoredMembership(&cfg); d != nil || err != nil {
		t.Errorf("without a stored membership: got %v, %v; want no differences", d, err)
	}
	for version, list := range map[string]string{"100000002": "server.9=old:1:2",
		"200000001": "server.1=a:1:2:participant;0.0.0.0:3\nserver.2=b:1:2", "tmp": "?"} {
		if err := os.WriteFile(cfg.VersionedList+"."+version, []byte(list), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	cfg.Servers, err = membership.ParseServers("server.1=a:1:2\nserver.3=c:1:2")
	if err != nil {
		t.Fatal(err)
	}
	d, err := DiffStoredMembership(&cfg)
	if err != nil || len(d) != 2 || !strings.HasPrefix(strings.Join(d[0].Lines, " "), "server.3=c:") ||
		!strings.HasPrefix(strings.Join(d[1].Lines, " "), "server.2=b:") {
		t.Errorf("differences = %v, %v; want the lines of server.3 and server.2", d, err)
	}
	cfg.Gather.Names = []string{"zk:2888"}
	if d, err := DiffStoredMembership(&cfg); d != nil || err != nil {
		t.Errorf("without server.N lines: got %v, %v; want no differences", d, err)
	}
}
