//go:build integration

package stock_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

const zkCli = "/usr/share/zookeeper/bin/zkCli.sh"

// zkCliEvent matches zkCli's output for a watch event or, with type None, for a connection state change.
var zkCliEvent = regexp.MustCompile(`^WatchedEvent state:(\w+) type:(\w+) path:(.*)$`)

var zkCliDialect = outputFormat{
	event: func(line string) (string, bool) {
		m := zkCliEvent.FindStringSubmatch(line)
		switch {
		case m == nil:
			return "", false
		case m[2] == "None":
			return m[1], true
		}
		return m[2] + " " + m[3], true
	},
	noise: func(line string) bool {
		return line == "WATCHER::" || strings.HasPrefix(line, "SLF4J:")
	},
}

// openZkCli starts zkCli with a fixed time zone, because the expected output contains the date of the Unix epoch.
func openZkCli(t *testing.T, addr string, args ...string) *console {
	t.Helper()
	cmd := exec.Command(zkCli, append([]string{"-server", addr}, args...)...)
	cmd.Env = append(os.Environ(), "TZ=UTC", "JVMFLAGS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
	c := open(t, cmd, zkCliDialect)
	c.bound["address"] = addr
	c.bound["tab"] = "\t"
	return c
}

func TestZkCli_PrintsExpectedOutput(t *testing.T) {
	servertest.SkipUnlessLong(t)
	onEachDeployment(t, zkCliShell)
}

func zkCliShell(t *testing.T, f deployment) {
	servertest.RequireDependency(t, program(zkCli, "zookeeper"))
	at := start(t, f, "tickTime=500", "extendedTypesEnabled=true")
	addr := at.here
	if f == ensemble {
		addr += "," + at.there
	}
	c := openZkCli(t, addr)
	c.deployment = f
	c.runScript(testdata(t, "zkcli.txt"))
	c.say("quit")
	c.end() // the final Closed event is not checked, because zkCli may exit before it prints it
	if code := c.child.ExitCode(); code != 0 {
		t.Errorf("exit status = %d, want 0", code)
	}
}
