//go:build integration

package pages

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// 'troupe lock' fails if it loses its session, and that ends the script.
func TestSupervision_LockSurvivesACrashOfTheLeadersTree(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	printed := commandsOf(t, "actors", "## Crash an actor")
	// The second client is on the server that crashes. The third crash hits the leader.
	out := inBash(t, printed+`troupe lock /demo --server 127.0.0.1:2181 -- sh -c 'troupe ensemble crash tree --member 1 && troupe locks /demo'
troupe lock /demo -- sh -c 'troupe ensemble crash tree && troupe locks /demo'
kill $!
wait $!
`)
	const crashed = "tree panicked, and its supervisor restarted the replica"
	wantInOrder(t, out, "server.3: "+crashed, "served again after", "holding", "server 3: ", "├─ tree", "tree   inject.Crash  restarted the replica",
		"server.1: "+crashed, "holding", crashed, "holding", "Stopping")
	if dir := os.Getenv("TROUPE_PICTURES"); dir != "" {
		drawCrash(t, filepath.Join(dir, "actors.svg"), strings.Split(printed, "\n"))
	}
}

// drawCrash draws the three lines without the ensemble's own output.
func drawCrash(t *testing.T, file string, lines []string) {
	out := inBash(t, "{ "+lines[0]+" } >ensemble.out 2>&1\nawait grep 'All serve' ensemble.out\nsleep 10 # for the ages\n"+lines[1]+
		"\necho '$ "+lines[2]+"'\n"+lines[2]+"\n")
	out = regexp.MustCompile(`(?m)^(\+ terminal|To see its actors.*)\n`).ReplaceAllString(strings.TrimSpace(out), "")
	shown := append([]string{"$ " + lines[0], "$ " + lines[1]}, strings.Split(out, "\n")...)
	require.NoError(t, os.WriteFile(file, []byte(servertest.TerminalPicture(92, shown)), 0o644))
}
