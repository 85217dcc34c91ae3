//go:build integration

package stock_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	"troupe/bench/tests/servertest"
)

const cliMt = "/usr/lib/zookeeper/bin/cli_mt"

// cliMtEvent matches cli_mt's output for a watch event or, without a path, for a connection state change.
var cliMtEvent = regexp.MustCompile(`^Watcher (\w+) state = (\w+)(?: for path (.*))?$`)

var cliMtDialect = outputFormat{
	event: func(line string) (string, bool) {
		m := cliMtEvent.FindStringSubmatch(line)
		switch {
		case m == nil:
			return "", false
		case m[3] == "":
			return m[2], true
		}
		return m[1] + " " + m[3], true
	},
	noise: func(string) bool { return false },
	log:   regexp.MustCompile(`\d{4}-\d\d-\d\d [\d:,]+\(0x[0-9a-f]+\):ZOO_`),
}

// TestCliMt_ParsesInterleavedLogLines: cli_mt prints a line in several writes, and its library may print a log line
// between them.
func TestCliMt_ParsesInterleavedLogLines(t *testing.T) {
	const log = "2026-12-19 22:30:24,985:2744(0x7ff376ff86c0):ZOO_ERROR@check_events@2985: refused\n"
	c := &console{t: t, lines: make(chan string, 10), events: make(chan string, 10)}
	c.routeOutput(strings.NewReader(log+"Watcher SESSION_EVENT state = CONNECTING_STATE"+log+log+"\n"+
		"Watcher CREATED_EVENT state = CONNECTED_STATE"+log+" for path /a\nCreating [/a]\n"+log), cliMtDialect)
	c.expectEvent("CONNECTING_STATE")
	c.expectEvent("CREATED_EVENT /a")
	c.expect("Creating [/a]")
	c.expectNothing()
}

func openCliMt(t *testing.T, addr string) *console {
	t.Helper()
	c := open(t, exec.Command(cliMt, "-h", addr), cliMtDialect)
	c.bound["tab"] = "\t"
	return c
}

// TestCliMt_RunsScriptAndResumesSession runs ZooKeeper's C shell cli_mt, whose library resumes the session after a lost
// connection. The shell's own option to resume a session from a file is not tested, because it is broken in 3.8.0: it
// mistakes fread's item count for a byte count.
func TestCliMt_RunsScriptAndResumesSession(t *testing.T) { onEachDeployment(t, cliMtShell) }

func cliMtShell(t *testing.T, f deployment) {
	servertest.RequireDependency(t, program(cliMt, "zookeeper-bin"))
	at := shared(t, f)
	z := connect(t, at.there)
	z.mustCreate("/climt", "")
	z.mustCreateWith("/climt/secret", "bob's", 0, zk.DigestACL(zk.PermAll, "bob", "secret"))
	p := startProxy(t, at.here, at.there)
	c := openCliMt(t, p.addr())
	c.runScript(testdata(t, "climt.txt"))

	// After reconnecting, the client has the same session and its watch, and is notified of the change that it missed.
	c.say("wexists /climt/mine")
	c.say("wexists /climt/late")
	c.expect("Error -101 for /climt/late")
	p.refuse(true)
	c.expectEvent("CONNECTING_STATE")
	z.mustCreate("/climt/late", "")
	p.refuse(false)
	c.expectEvent("CONNECTED_STATE")
	c.expectEvent("CREATED_EVENT /climt/late")
	z.catchUp()
	_, stat, err := z.Exists("/climt/mine")
	if err != nil || fmt.Sprintf("%x", stat.EphemeralOwner) != c.bound["session"] {
		t.Fatalf("the ephemeral's owner is %x, want the session %s (error %v)", stat.EphemeralOwner, c.bound["session"], err)
	}
	if err := z.Delete("/climt/mine", 0); err != nil {
		t.Fatal(err)
	}
	c.expectEvent("DELETED_EVENT /climt/mine")
	c.expectNothing()

	p.endSession()
	c.expectEvent("CONNECTING_STATE")
	c.expectEvent("EXPIRED_SESSION_STATE")
	c.expect("Session expired. Shutting down...")
	// cli_mt shuts down inside its own callback, which sometimes never returns, so the test does not wait for it to
	// exit.
}

// Quitting cli_mt closes its session, which deletes its ephemerals.
func TestCliMt_QuitRemovesEphemerals(t *testing.T) { onEachDeployment(t, cliMtQuit) }

func cliMtQuit(t *testing.T, f deployment) {
	servertest.RequireDependency(t, program(cliMt, "zookeeper-bin"))
	at := shared(t, f)
	z := connect(t, at.there)
	c := openCliMt(t, at.here)
	c.expectEvent("CONNECTED_STATE")
	c.expect("Got a new session id: 0x<session>")
	c.say("create2 +e /climt-quit")
	for _, line := range []string{
		"Creating [/climt-quit] node (mode: 1)", "[/climt-quit]: rc = 0", "\tname = /climt-quit", "\tctime = <any>",
		"\tczxid=<z1>", "\tmtime=<any>", "\tmzxid=<z1>", "\tversion=0\taversion=0", "\tephemeralOwner = <session>",
	} {
		c.expect(line)
	}
	c.say("quit")
	c.expect("Quitting...")
	c.end()
	z.awaitClosed("/climt-quit") // cli_mt waits only briefly for the reply to closeSession
}

// The server closes the connection on an unknown auth scheme, and cli_mt then exits.
func TestCliMt_UnknownAuthSchemeClosesConnection(t *testing.T) { onEachDeployment(t, cliMtBadScheme) }

func cliMtBadScheme(t *testing.T, f deployment) {
	servertest.RequireDependency(t, program(cliMt, "zookeeper-bin"))
	c := openCliMt(t, shared(t, f).here)
	c.expectEvent("CONNECTED_STATE")
	c.expect("Got a new session id: 0x<session>")
	c.say("addauth nosuch bob:secret")
	c.expectEvent("AUTH_FAILED_STATE")
	c.expect("Authentication failure. Shutting down...")
}
