//go:build integration

package main

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// scope says what a command does if the selected server is down.
type scope int

const (
	anyMember  scope = iota // it goes on to another member
	anyAddress              // it goes on to another address of a list, but not to another member of a zoo.cfg
	anyListed               // it goes on only to another address of --server
	thisServer              // it fails
	itsFiles                // it reads the server's files all the same, or else goes on to another address
)

// serverCommand is a harmless use of a command, whose output proves that it has reached the ensemble.
type serverCommand struct {
	args   string // TMP is a path that does not exist, and the fixture replaces the other capitalized words
	status int
	want   string
	scope  scope
	// inChroot is the output with the chroot /app. If it is empty, the command must say that it does not apply the chroot.
	inChroot string
	// whileDegraded is the output while a member is down, if that differs. The status is then not 0.
	whileDegraded string
	needsZooCfg   bool
}

var serverCommands = map[string]serverCommand{
	"reload":                       {want: "reloaded", scope: anyListed},
	"ensemble health":              {want: "healthy", whileDegraded: "degraded"},
	"ensemble members":             {args: "--json", want: `"state":"leader","zxid":"0x`},
	"ensemble transfer-leadership": {args: "--to LEADER", want: "is the leader already"},
	"ensemble add":                 {args: "LINE", want: "was a member before"},
	"ensemble remove":              {args: "9", status: 1, want: "server 9 is not a member"},
	"ensemble replace":             {args: "9", status: 1, want: "no member matches the id 9"},
	"ensemble force-leave":         {args: "9", status: 1, want: "server 9 is not a member"},
	"ensemble acknowledge":         {want: "no report of lost writes"},
	"ensemble leave":               {status: 1, want: "ensemble.servers", scope: thisServer},
	"ensemble hold":                {status: 1, want: "ensemble.servers"},
	"ensemble resume":              {status: 1, want: "ensemble.servers"},
	"lock":                         {args: "/locks/a -- echo locked", want: "locked", inChroot: "NoAuth", scope: anyAddress},
	"locks":                        {args: "/l", want: "ROOT_OWNER", inChroot: "APP_OWNER", scope: anyAddress},
	"register":                     {args: "/locks/b -- echo registered", want: "registered", inChroot: "NoAuth", scope: anyAddress},
	"mirror":                       {args: "--once /cfg TMP -- cat TMP", want: "of-the-root", inChroot: "of-the-app", scope: anyAddress},
	"cli":                          {args: "get /cfg", want: "of-the-root", inChroot: "of-the-app", scope: anyAddress},
	"log":                          {args: "/cfg --values --since 1h", want: "of-the-root", inChroot: "of-the-app", scope: itsFiles},
	"export":                       {args: "--path /cfg", want: "of-the-root", inChroot: "of-the-app"},
	"import":                       {args: "EXPORT --dry-run", want: "1 identical", inChroot: "differs"},
	"backup":                       {args: "--to TMP", want: "has all data", needsZooCfg: true},
	"restore":                      {args: "--from BACKUP --path /cfg", want: "nothing to write", inChroot: "does not apply the chroot"},
	"events":                       {args: "--since 2020-01-01", want: "election"},
	"top":                          {want: "of 3 servers"},
	"actors":                       {want: "MAILBOX", scope: anyAddress},
	"sessions":                     {args: "--owner-of /l", want: "ROOT_OWNER", inChroot: "APP_OWNER"},
	"trace":                        {args: "--for 1ms --path /cfg", want: "of 3 servers", inChroot: "below /app/cfg"},
	"log-level":                    {want: "info"},
	"debug":                        {args: "--cpu-profile 0 --to TMP --json", want: "server-3/recent.log"},
}

// commandsWithoutTarget start servers, manage a process or its files, or take all servers as arguments.
var commandsWithoutTarget = []string{"server", "start", "stop", "restart", "status", "check", "ensemble", "ensemble crash", "compare",
	"backup list", "backup verify", "restore-release", "repair", "ensemble recover",
	"takeover", "migrate", "test-server", "bench", "chaos", "digest", "version",
	"init", "deploy", "renew", "user", "user add", "user remove", "user rotate", "user enable-grants"}

// eachCommand visits the commands that 'troupe --help' leads to. The subcommands of bench all start their own servers.
func eachCommand(parent *cobra.Command, visit func(name string, cmd *cobra.Command)) {
	for _, cmd := range parent.Commands() {
		if cmd.IsAvailableCommand() && parent.Name() != "bench" {
			visit(strings.TrimPrefix(cmd.CommandPath(), "troupe "), cmd)
			eachCommand(cmd, visit)
		}
	}
}

// way is a way to select a server. It applies to the commands that have its flags.
type way struct {
	flags, env           []string
	hasZooCfg, hasChroot bool
	isDown               bool // the selected server, or the first of the list
}

func TestSelection_EveryCommandFollowsOneRule(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	tls := []string{"--tls-ca=" + f.file("ca.pem"), "--tls-cert=" + f.file("client.pem")}
	cfg, all := f.config(1), f.address(1, f.plain)+","+f.address(2, f.plain)+","+f.address(3, f.plain)
	f.runAll(t, map[string]way{
		"zoo.cfg":                      {flags: []string{"--config=" + cfg}, hasZooCfg: true},
		"--server":                     {flags: []string{"--server=" + f.address(1, f.plain)}},
		"--admin":                      {flags: []string{"--admin=" + f.address(1, f.admin)}},
		"TROUPE_SERVER":                {env: []string{"TROUPE_SERVER=" + all}},
		"TROUPE_CONFIG":                {env: []string{"TROUPE_CONFIG=" + cfg}, hasZooCfg: true},
		"TLS with a zoo.cfg":           {flags: tls, env: []string{"TROUPE_CONFIG=" + cfg}, hasZooCfg: true},
		"TLS with --server":            {flags: append([]string{"--server=" + f.address(1, f.secure)}, tls...)},
		"a chroot in --server":         {flags: []string{"--server=" + f.address(1, f.plain) + "/app"}, hasChroot: true},
		"a chroot in TROUPE_SERVER":    {env: []string{"TROUPE_SERVER=" + all + "/app"}, hasChroot: true},
		"a chroot, and both variables": {env: []string{"TROUPE_SERVER=" + all + "/app", "TROUPE_CONFIG=" + cfg}, hasChroot: true, hasZooCfg: true},
	})
	for id := 1; id <= 3; id++ {
		cmdtest.Expect(t, 0, "", "check", f.config(id))
	}
	cmdtest.Expect(t, 0, "uses only server 3", "reload", "--server", all)
	if status, _, errs := cmdtest.Run(t, "ensemble", "leave", "--server", all); status != 2 || strings.Contains(errs, "uses only") {
		t.Errorf("leave with several servers: got status %d and %q, want only a usage error", status, errs)
	}
	cmdtest.Expect(t, 0, `"state":"leader","zxid":"0x`, append([]string{"ensemble", "members", "--json", "--admin=http://" + f.address(1, f.admin)}, tls...)...)
	cmdtest.Expect(t, 0, "STOPPED", "stop", cfg)
	wait.Until(t, "both other members report the stop", func() bool {
		second, _, _ := cmdtest.Run(t, "ensemble", "health", f.config(2))
		third, _, _ := cmdtest.Run(t, "ensemble", "health", f.config(3))
		return second == 3 && third == 3
	})
	f.runAll(t, map[string]way{
		"a stopped server's zoo.cfg":          {flags: []string{"--config=" + cfg}, hasZooCfg: true, isDown: true},
		"a stopped server's zoo.cfg with TLS": {flags: append([]string{"--config=" + cfg}, tls...), hasZooCfg: true, isDown: true},
		"a stopped server in --server":        {flags: []string{"--server=" + all}, isDown: true},
		"a stopped server in TROUPE_SERVER":   {env: []string{"TROUPE_SERVER=" + all}, isDown: true},
	})
	// This comes last, because an unreadable znode makes admin commands ask for credentials.
	cmdtest.Expect(t, 0, "", "cli", "--server", all, "create", "-s", "/app/read-", "x", "world:anyone:a")
	cmdtest.Expect(t, 1, "skipping /app/read-", "locks", "/app", "--server", all)
}

func (f *fixture) runAll(t *testing.T, ways map[string]way) {
	eachCommand(newRoot(), func(name string, cmd *cobra.Command) {
		c, isListed := serverCommands[name]
		if isListed == slices.Contains(commandsWithoutTarget, name) {
			t.Errorf("list %q in either serverCommands or commandsWithoutTarget", name)
		}
		for title, w := range ways {
			lacksFlag := slices.ContainsFunc(w.flags, func(arg string) bool {
				flag, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
				return cmd.Flag(flag) == nil
			})
			if !isListed || lacksFlag {
				continue
			}
			dir := t.TempDir()
			args := slices.Concat(strings.Fields(name), w.flags, strings.Fields(f.expand(c.args, dir)))
			out, err := cmdtest.RunWithEnvironment(t, dir, append(w.env, "TMPDIR="+dir), args...)
			status := 0
			if exit, failed := errors.AsType[*exec.ExitError](err); failed {
				status = exit.ExitCode()
			} else {
				require.NoError(t, err)
			}
			if want, ok := c.check(w, status, func(text string) bool { return strings.Contains(out, f.expand(text, dir)) }); !ok {
				t.Errorf("troupe %s, selected by %s: got status %d, want %s:\n%s", name, title, status, want, out)
			}
		}
	})
}

// check compares a command's outcome with the manual's rule.
func (c serverCommand) check(w way, status int, printed func(string) bool) (want string, ok bool) {
	staysWithServer := map[scope]bool{thisServer: true, anyAddress: w.hasZooCfg, anyListed: w.hasZooCfg || w.env != nil}[c.scope]
	usual := status == c.status && printed(c.want)
	switch {
	case c.needsZooCfg && !w.hasZooCfg:
		return "a request for the zoo.cfg", status == 2 && printed("needs that server's zoo.cfg")
	case w.isDown && staysWithServer:
		return "a failure that involves no other member", status != 0 && !printed(c.want)
	case w.isDown && c.whileDegraded != "":
		return c.whileDegraded, status != 0 && printed(c.whileDegraded)
	case w.hasChroot && c.inChroot != "":
		return c.inChroot, printed(c.inChroot)
	case w.hasChroot:
		return c.want + ", and a note on the chroot", usual && printed("the chroot /app does not apply")
	}
	return fmt.Sprintf("%d and %q", c.status, c.want), usual
}
