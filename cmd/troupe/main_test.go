//go:build integration

package main

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"troupe/actors/telemetry/version"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/cmd/troupe/internal/commands/helpcmd"
	"troupe/cmd/troupe/internal/commands/sharedflags"
	"troupe/cmd/troupe/manual"
)

func TestMain(m *testing.M) { cmdtest.Main(m) }

// do runs a command line in this process.
func do(args ...string) (status int, out, errs string) {
	var o, e bytes.Buffer
	status = newBinary().Run(context.Background(), args, &o, &e)
	return status, o.String(), e.String()
}

func TestRun_UsageErrorsExitWithStatus2(t *testing.T) {
	for _, c := range []struct {
		want string
		args []string
	}{
		{`unknown command "srever"; did you mean server?`, []string{"srever"}},
		{"unknown command \"foo\"\n", []string{"foo"}},
		{"unknown flag: --bogus", []string{"server", "--bogus"}},
		{"unknown flag: --bogus", []string{"--bogus"}},
		{"did you mean 'troupe cli get'?", []string{"get", "/app"}},
		{"did you mean 'troupe cli ls'?", []string{"ls", "-R", "/"}},
		{"did you mean 'troupe ensemble health'?", []string{"health", "zoo.cfg", "--json"}},
		{"--servers must be at least 1", []string{"ensemble", "--servers", "-1"}},
		{"--servers is -1", []string{"test-server", "--servers", "-1"}},
		{"--timeout is 0", []string{"cli", "--timeout", "0"}},
		{"want a server id", []string{"ensemble", "transfer-leadership", "--to", "zk2"}},
		{"want only one zoo.cfg", []string{"start", "a", "b"}},
		{"given twice", []string{"status", "--config", "a", "b"}},
		{`--log-level is "loud"; want trace, debug`, []string{"server", "--log-level", "loud"}},
		{`--log-level is "panic"; want trace, debug`, []string{"start", "--log-level", "panic"}},
		{"the version command takes no arguments", []string{"version", "please"}},
		{"the ensemble command takes no arguments", []string{"ensemble", "3"}},
		{`--log-level is "loud"; want trace, debug`, []string{"ensemble", "--log-level", "loud"}},
		{"invalid argument", []string{"stop", "--wait", "long"}},
		{"names no server", []string{"ensemble", "members", "--server", ","}},
	} {
		status, out, errs := do(c.args...)
		if status != 2 || out != "" || !strings.Contains(errs, "troupe: ") || !strings.Contains(errs, c.want) ||
			!strings.Contains(errs, "--help'.\n") {
			t.Errorf("%q: status %d, out %q, errors %q, want %q", c.args, status, out, errs, c.want)
		}
	}
}

func TestRun_ReadsLogLevelFromEnvironment(t *testing.T) {
	t.Setenv(sharedflags.LevelVariable, "loud")
	if status, _, errs := do("server"); status != 2 || !strings.Contains(errs, sharedflags.LevelVariable+` is "loud"`) {
		t.Errorf("got status %d, errors %q; want 2 and the invalid log level", status, errs)
	}
}

func TestRun_EveryCommandHasHelp(t *testing.T) {
	status, out, _ := do()
	if status != 0 {
		t.Fatalf("exit status = %d, want 0", status)
	}
	for _, cmd := range newRoot().Commands() {
		name := cmd.Name()
		if !cmd.Runnable() { // a help topic for a manual page, not a command
			page := manual.Pages[slices.IndexFunc(manual.Pages, func(p manual.Page) bool { return p.Name == name })]
			if status, shown, _ := do("help", name); status != 0 || shown != manual.Format(page.Text(), helpcmd.MaxPageWidth) {
				t.Errorf("help %s: status %d, want 0 and the page; got:\n%s", name, status, shown)
			}
			continue
		}
		if cmd.Hidden {
			continue
		}
		if !strings.Contains(out, "\n  "+name) {
			t.Errorf("the list of commands lacks %s", name)
		}
		status, help, _ := do(name, "--help")
		if status != 0 || !strings.Contains(help, "  troupe "+name) || strings.Count(help, "\n") < 8 {
			t.Errorf("%s --help = status %d, want 0 and a usage text:\n%s", name, status, help)
		}
	}
}

func TestRun_PrintsVersion(t *testing.T) {
	status, out, _ := do("version")
	if status != 0 || !strings.HasPrefix(out, "troupe "+version.Number+" (") || !strings.HasSuffix(out, "ZooKeeper 3.9.6\n") {
		t.Errorf("got status %d, %q; want 0 and the version line", status, out)
	}
}
