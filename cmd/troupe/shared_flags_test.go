//go:build integration

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/actors/telemetry/version"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestSharedFlags_EveryClientCommandHasTLSAndAuthFlags(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		has := func(name string) bool { return cmd.Flag(name) != nil }
		if !cmd.Hidden && slices.ContainsFunc([]string{"server", "connect", "admin", "tls-ca"}, has) {
			for _, name := range append([]string{"tls"}, remote.FlagsWithValue...) {
				if !has(name) {
					t.Errorf("%s connects to a server, but has no flag --%s", cmd.CommandPath(), name)
				}
			}
		}
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(newRoot())
}

func TestSharedFlags_ServerHasShorthandEverywhere(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if server := cmd.Flag("server"); server != nil && server.Shorthand != "s" {
			t.Errorf("%s has --server, but no -s", cmd.CommandPath())
		}
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(newRoot())
}

func TestBench_ConnectsWithTLSAndCredentials(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"server.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1")).PEM(t), "ca.pem": ca.CertificatePEM()})
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	s := cmdtest.Foreground(t, "admin.enableServer=false", fmt.Sprint("secureClientPort=", ports[0]), "secureClientPortAddress=127.0.0.1",
		"ssl.keyStore.location="+filepath.Join(dir, "server.pem"), "ssl.clientAuth=none", cmdtest.SuperDigest)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "setAcl", "/", "world:anyone:r")
	bench := append(strings.Fields("bench --workloads create,connect --shapes 2x2 --rounds 1 --seconds 0.05 --lead 0 --warm 0 --keys 5"),
		"--connect", fmt.Sprint("127.0.0.1:", ports[0]), "--tls-ca", filepath.Join(dir, "ca.pem"), "--dir", dir)
	cmdtest.Expect(t, 1, "NoAuth", bench...)
	cmdtest.Expect(t, 0, "create", append(bench, "--auth", "digest:super:test")...)
	cmdtest.Expect(t, 0, "[zookeeper]", "cli", "--server", s.Addr, "ls", "/")
}

func TestConfigVariable_SuppliesDefaultZooCfgToEveryCommand(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false")
	for _, args := range [][]string{{"log-level"}, {"reload"}, {"ensemble", "health"}, {"ensemble", "health", "--server", s.Addr}} {
		cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Binary(t), args...)
		cmd.Env = append(os.Environ(), "TROUPE_CONFIG="+cmdtest.ConfigOf(s))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("troupe %q: %v, want success: %s", args, err, out)
		}
	}
}

func TestSharedFlags_EveryCommandWithAResultHasJSON(t *testing.T) {
	runUntilStopped := []string{"server", "ensemble", "test-server", "lock", "register", "mirror"}
	eachCommand(newRoot(), func(name string, cmd *cobra.Command) {
		onlyPrintsHelp := name == "user"
		if cmd.Flag("json") == nil && !slices.Contains(runUntilStopped, name) && !onlyPrintsHelp {
			t.Errorf("%s has no flag --json", name)
		}
	})
}

func TestJSON_IsAloneOnTheStandardOutput(t *testing.T) {
	t.Parallel()
	cfg, _ := cmdtest.BackgroundConfig(t, "admin.enableServer=true", "admin.serverAddress=127.0.0.1", cmdtest.AdminPort(t))
	expand := strings.NewReplacer("CFG", cfg, "DIR", t.TempDir())
	for _, c := range []struct{ line, want string }{
		{"start CFG", `"ready":true`},
		{"export CFG --path / --to DIR/export", `"znodes":1`},
		{"export CFG --path /", `"code":"Usage"`},
		{"import DIR/export CFG --as /copy --dry-run", `"applied":false`},
		{"import DIR/export CFG --as /copy", `"applied":true,"created":1`},
		{"backup CFG --to DIR/backup", `"snapshot":true`},
		{"restore CFG --from DIR/backup --path /copy --as /again --save-plan DIR/plan", `"apply_command":"troupe restore `},
		{"restore CFG --plan DIR/plan --apply", `"applied":true,"created":1`},
		{"restart CFG", `"pid":`},
		{"takeover CFG --dry-run", `"ok":false`},
		{"stop CFG", `"was_running":true`},
		{"stop CFG", `"was_running":false`},
		{"repair CFG", `"action":"none"`},
		{"export CFG --to DIR/zookeeper", `"file":`},
		{"restore CFG --from DIR/backup --replace", `"undo_from":`},
		{"digest --auth digest:bob:a:b", `"lines":["digest:bob:J4+K+FVuB1hEWvxpNRVKdRWAekY="]`},
		{"version", `"version":"` + version.Number},
	} {
		status, out, errs := cmdtest.Run(t, strings.Fields(expand.Replace(c.line)+" --json")...)
		var r output.Result
		if err := json.Unmarshal([]byte(out), &r); err != nil || r.OK != (status == 0) || !strings.Contains(out, c.want) {
			t.Fatalf("troupe %s --json: got status %d and %q, want one object with %s: %s", c.line, status, out, c.want, errs)
		}
	}
}
