//go:build integration

package znodecmd

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestLog_UndoCommandWorksAsPrinted(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "dataLogDir="+t.TempDir())
	quickStart, port := t.TempDir(), fmt.Sprint(cmdtest.FreeBase(t))
	cmdtest.KillAtEnd(t, filepath.Join(quickStart, "troupe-data"))
	_, err := cmdtest.RunWithEnvironment(t, quickStart, []string{"JVMFLAGS=-Dzookeeper.admin.enableServer=false"}, "start", "--port", port)
	require.NoError(t, err)
	for i, c := range []struct{ dir, env string }{
		{t.TempDir(), "TROUPE_CONFIG=" + cmdtest.ConfigOf(s)},
		{t.TempDir(), "TROUPE_SERVER=" + s.Addr},
		{t.TempDir(), "TROUPE_SERVER=" + s.Addr + "/app"},
		{quickStart, "TROUPE_SERVER="},
		{t.TempDir(), "TROUPE_SERVER=127.0.0.1:" + port + "/app"},
	} {
		run := func(line string) string {
			t.Helper()
			out, err := cmdtest.RunWithEnvironment(t, c.dir, []string{c.env, "TMPDIR=" + c.dir}, strings.Fields(line)...)
			if err != nil {
				t.Fatalf("%s troupe %s: %v: %s", c.env, line, err, out)
			}
			return out
		}
		suggestion := func(out string) string {
			_, line, _ := strings.Cut(out, "  troupe ")
			line, _, _ = strings.Cut(line, "\n")
			return line
		}
		path := fmt.Sprint("/app/", i)
		run("cli put " + path + " precious")
		run("cli delete " + path)
		run(suggestion(run(suggestion(run("log " + path)))))
		if got := run("cli cat " + path); got != "precious" {
			t.Errorf("%s: got %q after the undo, want the deleted value", c.env, got)
		}
	}
}

func TestLog_UndoCommandForGivenDataNamesOnlyAnExistingZooCfg(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	cmdtest.Expect(t, 0, "", "cli", "-s", s.Addr, "create", "/a")
	cmdtest.Expect(t, 0, "", "cli", "-s", s.Addr, "delete", "/a")
	require.NoError(t, s.Kill())
	for dir, want := range map[string]string{s.Dir: "troupe restore zoo.cfg --from", t.TempDir(): "troupe restore --from"} {
		if out, err := cmdtest.RunWithEnvironment(t, dir, nil, "log", "/a", "--data", filepath.Join(s.Dir, "data")); !strings.Contains(out, want) {
			t.Errorf("in %s: got %q, %v, want %q", dir, out, err, want)
		}
	}
}
