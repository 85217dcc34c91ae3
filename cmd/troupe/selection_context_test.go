//go:build integration

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/data/backup"
)

// startSite runs the servers of a new site at 127.0.0.1 to 127.0.0.3, with free ports. It returns the super user's context, and
// each server's zoo.cfg and client address.
func startSite(t *testing.T) (context string, configs, addresses []string) {
	ports, err := servers.ReserveFreePorts(4)
	require.NoError(t, err)
	site, hosts := filepath.Join(t.TempDir(), "site"), []string{"127.0.0.1", "127.0.0.2", "127.0.0.3"}
	cmdtest.Expect(t, 0, "", append([]string{"init", "--site", site}, hosts...)...)
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(site, name))
		require.NoError(t, err)
		return string(text)
	}
	context = filepath.Join(site, "super.context")
	require.NoError(t, os.WriteFile(context, []byte(strings.ReplaceAll(read("super.context"), ":2281", fmt.Sprint(":", ports[0]))), 0o600))
	for i, host := range hosts {
		dir := t.TempDir()
		text := strings.NewReplacer("/var/lib/troupe", dir, "/etc/troupe/server.pem", filepath.Join(site, host+".pem"), "/etc/troupe", site,
			"=2281", fmt.Sprint("=", ports[0]), ":2888:3888", fmt.Sprintf(":%d:%d", ports[1], ports[2]), "0.0.0.0", host,
			"metricsProvider", "#").Replace(read("zoo.cfg"))
		text += fmt.Sprintf("secureClientPortAddress=%s\nadmin.serverPort=%d\n%s\n", host, ports[3], cmdtest.LongPeerTimeout)
		configs = append(configs, filepath.Join(dir, "zoo.cfg"))
		addresses = append(addresses, fmt.Sprint(host, ":", ports[0]))
		require.NoError(t, os.WriteFile(configs[i], []byte(text), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), fmt.Append(nil, i+1), 0o600))
		cmdtest.KillAtEnd(t, dir)
		cmdtest.Expect(t, 0, "STARTED", "start", configs[i])
	}
	cmdtest.Expect(t, 0, "", "ensemble", "health", "--context", context, "--wait", "50s")
	return context, configs, addresses
}

func TestContext_LogUndoBackupAndCompareWorkWhileAServerIsDown(t *testing.T) {
	t.Parallel()
	context, configs, addresses := startSite(t)
	dir, scratch := t.TempDir(), t.TempDir()
	unrelated := cmdtest.Foreground(t, "admin.enableServer=false")
	env := []string{"TMPDIR=" + scratch, "TROUPE_CONFIG=" + cmdtest.ConfigOf(unrelated)}
	run := func(env []string, want, line string) string {
		t.Helper()
		out, err := cmdtest.RunWithEnvironment(t, dir, env, strings.Fields(line)...)
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("troupe %s: %v, want success and %q:\n%s", line, err, want, out)
		}
		return out
	}
	printed := func(out string) string {
		t.Helper()
		found := regexp.MustCompile(`(?m)^  troupe (.*)$`).FindStringSubmatch(out)
		if found == nil {
			t.Fatalf("no command is suggested in:\n%s", out)
		}
		return found[1]
	}
	withVariable := append([]string{"TROUPE_CONTEXT=" + context}, env...)
	run(withVariable, "", "cli create -p /app/config precious sasl:super:cdrwa")
	run(withVariable, "has all data", "backup --to backup")
	run(env, "has all data", "backup --to local "+configs[0])

	cmdtest.Expect(t, 0, "STOPPED", "stop", configs[0])
	wait.Until(t, "the others serve without server 1", func() bool {
		status, _, _ := cmdtest.Run(t, "ensemble", "health", "--context", context)
		return status == 3
	})
	run(withVariable, "", "cli create /app/late newer-than-the-backup sasl:super:cdrwa")
	run(withVariable, "", "cli deleteall /app")
	history := run(withVariable, "precious", "log /app --below --values")
	undo := printed(history)
	if left, err := os.ReadDir(scratch); err != nil || len(left) > 0 {
		t.Errorf("the temporary directory has %v, %v; want nothing", left, err)
	}
	rows := func(out string) string { return out[:strings.Index(out, "To undo")] }
	wait.Until(t, "server 2's files have the same history", func() bool {
		onServer := run(env, "", "log /app --below --values "+configs[1])
		return strings.HasPrefix(onServer, rows(history))
	})
	first, _, _ := strings.Cut(undo[strings.LastIndex(undo, " ")+1:], "..")
	deletion, err := backup.ParseZxid(first)
	require.NoError(t, err)
	run(env, "3 to create", fmt.Sprintf("restore --context %s --from backup --path /app --zxid %v", context, deletion-1))
	run(env, "Applied: 3 created", printed(run(env, "3 to create", undo))) // in a shell without the variable
	run(env, "newer-than-the-backup", "cli --context "+context+" get /app/late")

	run(env, "This comes from "+addresses[1], "backup --to backup --context "+context)
	run(env, "This comes from server 2", "backup --to local "+configs[0])
	run(env, "No gaps.", "backup verify backup")
	run(withVariable, "Equal: 3 znodes", "compare backup "+addresses[1]+" --path /app")
	// This server has no TLS, so it would fail with the context's credentials.
	run(withVariable, "Equal", "compare "+unrelated.Addr+" "+unrelated.Addr)
	cmdtest.Expect(t, 2, "needs --path", "restore", "--context", context, "--from", filepath.Join(dir, "backup"), "--dry-run")
}
