//go:build integration

package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestHelp_SearchListsMatchingSectionsAndSettings(t *testing.T) {
	for _, c := range []struct {
		words string
		want  []string
	}{
		{"disk full", []string{"1. The disk is full (troupe help troubleshooting)", "   A server whose disk is full"}},
		{"KEEPALIVE", []string{"clientTcpKeepAlive\n"}},
		{"ssl.crl", []string{". Certificate revocation (troupe help tls)", "  ssl.crl\n"}},
		{"peerTimeout", []string{"  peerTimeout\n"}},
		{"gomemlimit", []string{". Environment variables (troupe help configuration)"}},
		{"autopurge", []string{"no effect: "}},
		{"oraclePath", []string{"prevents startup: it "}},
		{"restore", []string{"troupe restore", "SEE ALSO", "(troupe help backups)"}},
	} {
		status, out, errs := do(append([]string{"help"}, strings.Fields(c.words)...)...)
		for _, want := range c.want {
			if status != 0 || !strings.Contains(out, want) {
				t.Errorf("help %s: status %d, %s%s, want %q", c.words, status, out, errs, want)
			}
		}
	}
	for _, words := range []string{"xyzzy", "start xyzzy", "tasks xyzzy", "disk xyzzy"} {
		status, out, errs := do(append([]string{"help"}, strings.Fields(words)...)...)
		if status != 1 || out != "" || !strings.Contains(errs, "has nothing about \""+words+"\"") {
			t.Errorf("help %s = status %d, %s%s; want 1 and \"has nothing about\"", words, status, out, errs)
		}
	}
}

func TestHelp_ShowsSwitchesWithoutAValue(t *testing.T) {
	lines := [][]string{{"man"}, {"help", "lock"}}
	var add func(c *cobra.Command)
	add = func(c *cobra.Command) {
		lines = append(lines, append(strings.Fields(c.CommandPath())[1:], "--help"))
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() {
				add(sub)
			}
		}
	}
	add(newRoot())
	for _, args := range lines {
		status, out, errs := do(args...)
		if status != 0 || strings.Contains(out, "true|false]") || strings.Contains(out, "(default false)") || strings.Contains(out, "--help bool") {
			t.Errorf("%q: status %d, and %s%s", args, status, out, errs)
		}
	}
}

var updateCommands = flag.Bool("update-commands", false, "regenerate the table of commands in the manual")

func TestHelp_CommandReferenceListsEveryCommand(t *testing.T) {
	const file, marker = "manual/commands.md", "<!-- made by a test: commands -->\n"
	table := "| command | purpose |\n|---|---|\n"
	var list func(parent *cobra.Command)
	list = func(parent *cobra.Command) {
		for _, c := range parent.Commands() {
			if c.IsAvailableCommand() {
				table += fmt.Sprintf("| `%s` | %s |\n", c.CommandPath(), c.Short)
				list(c)
			}
		}
	}
	list(newRoot())
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, _ := strings.Cut(string(text), marker)
	_, tail, _ := strings.Cut(rest, "\n\n")
	if want := head + marker + table + "\n" + tail; *updateCommands {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(text) != want {
		t.Errorf("%s is out of date; regenerate it with: go test -tags integration ./cmd/troupe -run CommandReference -update-commands", file)
	}
}

func TestHelp_UsesThePagerOnlyForLongTextOnATerminal(t *testing.T) {
	program, terminal := cmdtest.Binary(t), cmdtest.TerminalWithInput(t, "")
	if err := unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		out   *os.File
		words string
		want  string
	}{
		{terminal, "install", "INSTALLATION\n"}, {terminal, "oraclePath", ""}, {nil, "install", ""},
	} {
		paged := filepath.Join(t.TempDir(), "paged")
		cmd := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), program, append([]string{"help"}, strings.Fields(c.words)...)...)
		cmd.Env = append(os.Environ(), "PAGER=cp /dev/stdin "+paged)
		if c.out != nil {
			cmd.Stdout = c.out
		}
		if err := cmd.Run(); err != nil {
			t.Errorf("help %s: %v", c.words, err)
		}
		if text, err := os.ReadFile(paged); (err == nil) != (c.want != "") || !strings.HasPrefix(string(text), c.want) {
			t.Errorf("help %s: the pager got %q (error %v), want a text that starts with %q", c.words, text, err, c.want)
		}
	}
}
