package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/persistence/metadata"
)

func TestCopyRuntimeState_LeavesOnlyOperatorsEdits(t *testing.T) {
	const two = "server.1=127.0.0.1:2888:3888;2181\nserver.2=127.0.0.2:2888:3888;2181\n"
	const three = two + "server.3=127.0.0.3:2888:3888;2181\n"
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	write := func(name, text string) { must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)) }
	load := func() Config {
		t.Helper()
		c, _, err := Load(filepath.Join(dir, "zoo.cfg"))
		must(err)
		return c
	}
	var running Config
	check := func(event string, active membership.Membership, wantEqual bool) {
		t.Helper()
		next := load()
		next.CopyRuntimeState(&running, active)
		if reflect.DeepEqual(next, running) != wantEqual {
			t.Errorf("after %s: got %+v, running %+v; want equal = %v", event, next, running, wantEqual)
		}
	}
	base := "dataDir=" + dir + "\ninitLimit=10\nsyncLimit=5\nquorumSecret=" + strings.Repeat("s", 32) + "\n"

	write("myid", "1")
	write("dynamic", two)
	write("zoo.cfg", base+"reconfigEnabled=true\ndynamicConfigFile="+filepath.Join(dir, "dynamic"))
	running = load()
	grown, err := membership.Parse(three)
	must(err)
	write("dynamic", grown.String())
	check("a reconfig", grown, true)
	check("an edit of the dynamicConfigFile", running.List(), false)

	base += "clientPort=2181\nensemble.servers=127.0.0.1:2888\n"
	write("zoo.cfg", base+"ensemble.size=3")
	running = load()
	must(os.MkdirAll(running.StateDir(), 0o700))
	member := metadata.Membership{DiskID: "disk", ServerID: 1, Config: three + "last=3\nheld=true\n"}
	must(metadata.SetMembership(dir, nil, member))
	check("joining", grown, true)
	running, member.HasLeft = load(), true
	must(metadata.SetMembership(dir, nil, member))
	check("leaving", grown, true)
	write("zoo.cfg", base+"ensemble.size=5")
	check("an edit of ensemble.size", grown, false)
}
