//go:build integration

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// An invalid value shows that a command consults a variable, without running the command.
func TestDefaultServer_EveryCommandConsultsBothVariables(t *testing.T) {
	t.Parallel()
	export, err := filepath.Abs("internal/data/subtree/testdata/sample.yaml")
	require.NoError(t, err)
	f := fixture{placeholders: []string{"LEADER", "3", "EXPORT", export}}
	for name, c := range serverCommands {
		args := strings.Fields(name + " " + f.expand(c.args, t.TempDir()))
		for want, env := range map[string][]string{
			"$TROUPE_SERVER": {"TROUPE_SERVER=//", "TROUPE_CONFIG=missing.cfg"},
			"$TROUPE_CONFIG": {"TROUPE_SERVER=", "TROUPE_CONFIG=missing.cfg"},
		} {
			if out, err := cmdtest.RunWithEnvironment(t, t.TempDir(), env, args...); err == nil || !strings.Contains(out, want+": ") {
				t.Errorf("%q troupe %q: %v, want an error about %s: %s", env, args, err, want, out)
			}
		}
	}
}

func TestDefaultServer_AllKindsOfCommandsReachTheSameServer(t *testing.T) {
	t.Parallel()
	meant := cmdtest.Foreground(t, "admin.enableServer=false")
	other := cmdtest.Foreground(t, "admin.enableServer=false")
	cmdtest.Expect(t, 0, "", "cli", "--server", meant.Addr, "create", "/meant", "marker")
	for name, env := range map[string][]string{
		"the address":             {"TROUPE_SERVER=" + meant.Addr},
		"the zoo.cfg":             {"TROUPE_CONFIG=" + cmdtest.ConfigOf(meant)},
		"both":                    {"TROUPE_SERVER=" + meant.Addr, "TROUPE_CONFIG=" + cmdtest.ConfigOf(meant)},
		"the address before both": {"TROUPE_SERVER=" + meant.Addr, "TROUPE_CONFIG=" + cmdtest.ConfigOf(other)},
	} {
		dir := t.TempDir()
		for _, c := range []struct{ command, want string }{
			{"cli get /meant", "marker"},
			{"mirror --once /meant file -- cat file", "marker"},
			{"export --path /meant", "marker"},
			{"log /meant", "create"},
			{"sessions --owner-of /meant", "neither an ephemeral znode"},
		} {
			if out, _ := cmdtest.RunWithEnvironment(t, dir, env, strings.Fields(c.command)...); !strings.Contains(out, c.want) {
				t.Errorf("%s: troupe %s printed %q, want %q", name, c.command, out, c.want)
			}
		}
	}
	out, err := cmdtest.RunWithEnvironment(t, t.TempDir(), []string{"TROUPE_SERVER=" + meant.Addr}, "backup", "--to", "backup")
	if err == nil || !strings.Contains(out, "needs that server's zoo.cfg") {
		t.Errorf("a backup without the server's zoo.cfg: %v, want a refusal: %s", err, out)
	}
	_, err = cmdtest.RunWithEnvironment(t, t.TempDir(), []string{"TROUPE_SERVER=" + other.Addr}, "cli", "--server", meant.Addr, "get", "/meant")
	require.NoError(t, err)
}
