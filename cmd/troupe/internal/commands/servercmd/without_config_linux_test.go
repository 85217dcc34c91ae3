//go:build integration

package servercmd

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestServerWithoutConfig_KeepsItsPortsAndGivesAdviceThatWorks(t *testing.T) {
	t.Parallel()
	program, base := cmdtest.Binary(t), cmdtest.FreeBase(t)
	home := filepath.Join(t.TempDir(), "first hour")
	require.NoError(t, os.Mkdir(home, 0o755))
	shell := func(dir, line, want string) []string {
		t.Helper()
		cmd := exec.Command("sh", "-ec", `troupe() { "$0" "$@"; }; `+line, program)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		match := regexp.MustCompile(want).FindStringSubmatch(string(out))
		if err != nil || match == nil {
			t.Fatalf("%s: got %q (error %v), want a match of %s", line, out, err, want)
		}
		return match
	}
	t.Cleanup(func() { shell(home, "troupe stop", "") })
	port, otherPort, takenPort := strconv.Itoa(base), strconv.Itoa(base+1), strconv.Itoa(base+300)
	taken, err := net.Listen("tcp", "127.0.0.1:"+takenPort)
	require.NoError(t, err)
	defer taken.Close()

	advice := shell(home, "troupe start --port "+port+" --admin-port "+takenPort, `'(troupe restart .*?)'`)[1]
	console := shell(home, advice, `serves on 127.0.0.1:`+port+`.*\n.*console is at (\S+)`)[1]
	shell(home, "troupe restart --port "+otherPort, `:`+otherPort+`.*\n.*`+console)
	shell(home, "troupe stop; troupe restart", `:`+otherPort+`.*\n.*`+console)
	page, err := http.Get(console)
	require.NoError(t, err)
	page.Body.Close()

	// The last server counts, also if it ran in the foreground.
	shell(home, `troupe stop; troupe server --port `+port+` --admin-port `+otherPort+` &
		until troupe status --port `+port+`; do kill -0 $!; sleep 0.1; done; troupe stop; wait`, "")
	shell(home, "troupe restart", `:`+port+`.*\n.*console is at \S+:`+otherPort)
	// A port that equals the default counts too. The address keeps the test off the README's server, which has 127.0.0.1.
	// Either the console's address or the warning that it is taken names the port.
	shell(home, "export JVMFLAGS='-Dzookeeper.admin.serverPort=8080 -Dzookeeper.admin.serverAddress=127.80.80.1'; troupe restart", `:8080\b`)

	elsewhere := t.TempDir()
	advice = shell(elsewhere, "troupe stop", `still runs on `+regexp.QuoteMeta(home)+`.*: (.*)`)[1]
	shell(elsewhere, advice, "STOPPED")
}
