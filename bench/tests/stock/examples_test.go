//go:build integration

package stock_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// TestExamples_RunAgainstServer runs the manual's example programs for 'troupe test-server' verbatim.
func TestExamples_RunAgainstServer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	page, err := os.ReadFile("../../../cmd/troupe/manual/testservers.md")
	if err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	if err := os.Symlink(servertest.TroupeBinary(t), filepath.Join(home, "troupe")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		language, file string
		command        func(t *testing.T) []string // the command line, preceded by its environment variables
	}{
		{"python", "example.py", func(t *testing.T) []string {
			servertest.RequireDependency(t, kazooMissing())
			return []string{python}
		}},
		{"java", "Example.java", func(t *testing.T) []string {
			servertest.RequireDependency(t, javaMissing())
			return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", servers.ClassPath}
		}},
		{"js", "example.js", func(t *testing.T) []string {
			modules, err := nodeModules(t.Context())
			servertest.RequireDependency(t, err)
			return []string{"env", "NODE_PATH=" + modules, "node"}
		}},
	} {
		t.Run(c.language, func(t *testing.T) {
			t.Parallel()
			_, program, found := strings.Cut(string(page), "\n```"+c.language+"\n")
			if !found {
				t.Fatalf("the page has no example in %s", c.language)
			}
			program, _, _ = strings.Cut(program, "\n```\n")
			command := append(c.command(t), filepath.Join(t.TempDir(), c.file))
			if err := os.WriteFile(command[len(command)-1], []byte(program+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
			cmd.Env = append(os.Environ(), "PATH="+home+":"+os.Getenv("PATH"))
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}
