package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/require"
	"troupe/cmd/troupe/commands/cmdtest"
)

// commandsWithoutDefaultServer start servers, manage a process or a stopped server's files, or take all servers as arguments.
var commandsWithoutDefaultServer = []string{"server", "start", "stop", "restart", "status", "check", "repair", "takeover", "digest",
	"ensemble", "compare", "migrate", "bench", "chaos", "test-server"}

// argumentsOfServerCommands has what a command needs besides its server. A command that is missing here is run without arguments.
func argumentsOfServerCommands(t *testing.T) map[string]string {
	dir := t.TempDir()
	export := filepath.Join(dir, "export.yaml")
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "/app")
	cmdtest.Expect(t, 0, "", "export", "--server", s.Addr, "--path", "/app", "--to", export)
	return map[string]string{
		"cli": "ls /", "lock": "/app -- true", "register": "/app -- true", "locks": "/app", "mirror": "/app " + filepath.Join(dir, "mirror"),
		"log": "/app", "export": "--path /app", "import": export, "restore": "--path /app --zxid 0x1", "backup": "--to " + filepath.Join(dir, "backup"),
		"ensemble add": "4=zk4:2888:3888;2181", "ensemble remove": "4", "ensemble replace": "3", "ensemble force-leave": "4",
	}
}

// An invalid value shows that a command consults a variable, without running the command.
func TestDefaultServer_EveryCommandConsultsBothVariables(t *testing.T) {
	t.Parallel()
	arguments := argumentsOfServerCommands(t)
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, child := range cmd.Commands() {
			if child.Name() != "bench" && child.Name() != "migrate" {
				visit(child)
			}
		}
		name := strings.TrimPrefix(cmd.CommandPath(), "troupe ")
		takesServer := cmd.Flag("server") != nil || cmd.Flag("config") != nil
		if cmd.Hidden || !takesServer || slices.Contains(commandsWithoutDefaultServer, name) {
			return
		}
		args := strings.Fields(name + " " + arguments[name])
		for want, env := range map[string][]string{
			"$TROUPE_SERVER": {"TROUPE_SERVER=//", "TROUPE_CONFIG=missing.cfg"},
			"$TROUPE_CONFIG": {"TROUPE_SERVER=", "TROUPE_CONFIG=missing.cfg"},
		} {
			if out, err := cmdtest.RunWithEnvironment(t, t.TempDir(), env, args...); err == nil || !strings.Contains(out, want+": ") {
				t.Errorf("%q troupe %q: %v, want an error about %s: %s", env, args, err, want, out)
			}
		}
	}
	visit(newRoot())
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
