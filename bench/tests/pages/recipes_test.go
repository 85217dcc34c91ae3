//go:build integration

package pages

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

// localServer starts the server that the pages Concepts and Recipes assume, and defines the shell function await.
const localServer = `cd /var/lib/troupe
await() { for i in $(seq 1200); do if "$@" >/dev/null 2>&1; then return; fi; sleep 0.05; done; return 1; }
troupe server >server.log 2>&1 &
await troupe cli ls /
`

// exampleIn returns the code of a section of the page Recipes in one language.
func exampleIn(t *testing.T, heading, language string) string {
	t.Helper()
	code := blocksIn(sectionOf(t, "recipes", heading), regexp.MustCompile("(?ms)^( *)```"+language+"\n(.*?)^ *```$"))
	if code == "" {
		t.Fatalf("there is no %s under %q", language, heading)
	}
	return code
}

func TestConcepts_DocumentedCommandsWork(t *testing.T) {
	t.Parallel()
	commands := commandsOf(t, "concepts", "## Znodes and the tree", "## Versions", "## Ephemeral and sequential znodes")
	out := carryOut(t, localServer+commands, nil)
	wantInOrder(t, out, "\nblue\n", "\n[color]\n", "\nsomebody else was first\n", "Created /app/worker", "\n[color]\n",
		"Created /jobs/job-0000000000", "Created /jobs/job-0000000001")
}

func TestRecipes_DocumentedCommandsWork(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	_, unit, _ := strings.Cut(exampleIn(t, "## Active/standby failover", "ini"), "ExecStart=")
	service, _, _ := strings.Cut(unit, "\n")
	failover := service + " &\nactive=$!\nawait test -s started\n" + service + ` &
await sh -c 'troupe locks /locks | grep waiting'
test $(wc -l <started) = 1
kill $active
wait $active || echo "stopped with status $?"
await sh -c 'test $(wc -l <started) = 2'
`
	out := carryOut(t, localServer+commandsOf(t, "recipes", "## Run a command under a lock")+failover+
		commandsOf(t, "recipes", "## Register and discover instances", "## Register only healthy instances", "## Keep a configuration file current")+`
await grep -x 'server 127.0.0.1:8001;' web.servers
await sh -c 'troupe cli ls /services/api | grep instance-'
await grep -x workers=8 app.conf
await test ! -e .app.conf.reload-pending
`, map[string]string{"scheduler": "#!/bin/sh\necho $TROUPE_FENCING_TOKEN >>started\nexec sleep 600\n"})
	wantInOrder(t, out, "\nbacking up with token ", "\ngives up after", "\ngives up at once", "\na semaphore", "\nstopped with status 143",
		"app.conf has changed\n")
}

func TestRecipes_StuckLockRunbookFreesTheLock(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	steps := stepsOf(t, "recipes", "## A lock is stuck", 3)
	out := carryOut(t, `printf 'dataDir=/var/lib/troupe\nclientPort=2181\n' >zoo.cfg
troupe start zoo.cfg
troupe lock /locks/backup -- sleep 600 &
holder=$!
until troupe locks /locks | grep -q holding; do sleep 0.05; done
`+steps[1]+`SESSION=$(troupe locks /locks/backup | awk '/holding/ {print $7}')
`+steps[3]+`troupe lock --wait 60 /locks/backup -- echo free
wait $holder || echo "the holder has exited with $?"
`, nil)
	wantInOrder(t, out, "LOCK           STATE    HOST", "/locks/backup  holding", "\nfree\n", "\nthe holder has exited with 123")
}

func TestRecipes_DocumentedProgramsWork(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		heading, language, file string
		command                 func(t *testing.T, source string) string
	}{
		{"## Go", "go", "main.go", func(t *testing.T, source string) string {
			if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", source+".bin", source).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			return source + ".bin"
		}},
		{"## Python", "python", "recipes.py", func(t *testing.T, source string) string {
			servertest.RequireDependency(t, exec.Command("dpkg", "-s", "python3-kazoo").Run()) // the sandbox has Debian's path
			return "python3 " + source
		}},
		{"## Java", "java", "Recipes.java", func(t *testing.T, source string) string {
			servertest.SkipUnlessLong(t)
			return "java -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=off -cp " + servertest.CuratorClassPath(t) + " " + source
		}},
	} {
		t.Run(c.language, func(t *testing.T) {
			t.Parallel()
			source := filepath.Join(t.TempDir(), c.file)
			require.NoError(t, os.WriteFile(source, []byte(exampleIn(t, c.heading, c.language)), 0o600))
			out := carryOut(t, localServer+"troupe cli create -p /config/app workers=8\n"+c.command(t, source)+"\n", nil)
			wantInOrder(t, out, "locked with token ", "instances: 1\n", "configuration: workers=8\n")
		})
	}
}
