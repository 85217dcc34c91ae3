//go:build integration

package pages

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// inBash runs commands as a user's terminal would. Unlike sh, bash lists its jobs in a command substitution.
func inBash(t *testing.T, commands string) string {
	t.Helper()
	const prelude = `#!/bin/bash -e
cd /var/lib/troupe
await() { for i in $(seq 1200); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.05; done; echo "timed out: $*"; return 1; }
`
	return carryOut(t, "terminal\n", map[string]string{"terminal": prelude + commands, "go": "#!/bin/sh\n"})
}

func TestQuickstart_LeadsThroughTheFourUses(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	out := inBash(t, commandsOf(t, "quickstart", "## Start a server", "## Take a lock")+
		"{ "+commandsOf(t, "quickstart", "## Fail over to a standby")+`} >>active
await sh -c 'troupe locks /locks | grep waiting && test -s active'
test $(wc -l <active) = 1
kill $(awk '{ print $NF }' active)
await sh -c 'test $(wc -l <active) = 2'
echo "the standby has taken over"
`+commandsOf(t, "quickstart", "## Register a service")+`await grep -x 127.0.0.1:8001 web.servers
curl -fsS http://127.0.0.1:8080/console/ >/dev/null
`+commandsOf(t, "quickstart", "## Change a configuration file")+`await cmp new.conf app.conf
jobs >/dev/null
`+commandsOf(t, "quickstart", "## Stop the examples"))
	wantInOrder(t, out, "STARTED", "\nI hold the lock\n", "the standby has taken over", "workers=8\n", "STOPPED")
}

func TestQuickstart_LocalEnsembleSurvivesAKill(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	steps := stepsOf(t, "quickstart", "## Run a local ensemble", 4)
	out := inBash(t, strings.TrimSpace(steps[1])+` >ensemble.out 2>&1 &
await grep 'All serve' ensemble.out
grep -xF '`+strings.TrimSpace(steps[2])+`' ensemble.out
`+steps[2]+`kill -9 $(sed -n 's/^server.1  process \([0-9]*\):.*/\1/p' ensemble.out)
await grep 'server.1 was killed' ensemble.out
await sh -c 'troupe ensemble health | grep ^degraded'
set +e
`+steps[3]+`troupe cli get /config/app
`)
	wantInOrder(t, out, "degraded: 2 of 3", "\nworkers=16\n")
}

// The README's commands are tested as those of the quick start, of the production guide, and of the pages on subtrees and actors.
func TestReadme_BeginsAsTheQuickStartDoes(t *testing.T) {
	readme, err := os.ReadFile(filepath.Join("..", "..", "..", "README.md"))
	require.NoError(t, err)
	_, installation, found := strings.Cut(string(readme), "To install the `troupe` command")
	if !found {
		t.Fatal("the README does not say how to install the command")
	}
	commands := blocksIn(installation, shellBlock)
	if start := commandsOf(t, "quickstart", "## Start a server"); !strings.HasPrefix(commands, start) {
		t.Errorf("the README's commands do not begin with\n%s", start)
	}
	quickStart := "\n" + commandsOf(t, "quickstart", "## Start a server", "## Take a lock", "## Fail over to a standby", "## Register a service",
		"## Change a configuration file", "## Stop the examples", "## Run a local ensemble", "## Measure it, and break it")
	crash := commandsOf(t, "actors", "## Crash an actor")
	commands = substitute(t, commands, crash, "")
	commands = substitute(t, commands, commandsOf(t, "production", "## 1. Deploy", "## 2. Add a team"), "")
	deployment, _, _ := strings.Cut(commandsOf(t, "subtrees", "## Deploy a directory"), "troupe export")
	commands = substitute(t, commands, deployment, "")
	for line := range strings.Lines(commands) {
		command, _, _ := strings.Cut(line, "#")
		command = strings.TrimRight(command, " \n")
		if command != "" && !strings.Contains(quickStart, "\n"+command+"\n") {
			t.Errorf("the quick start lacks the README's line %q", command)
		}
	}
}
