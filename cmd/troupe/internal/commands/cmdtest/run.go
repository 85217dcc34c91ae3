package cmdtest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/admin/events"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/data/history"
)

// Binary returns the path of the troupe binary, which is built once for all tests.
func Binary(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("builds and starts the program")
	}
	return servertest.TroupeBinary(t)
}

// Run runs the binary until it exits.
func Run(t *testing.T, args ...string) (status int, out, errs string) {
	t.Helper()
	program := Binary(t)
	ctx, cancel := context.WithTimeout(context.Background(), Timeout) // the test's context has ended during its cleanup
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	var o, e bytes.Buffer
	cmd.Stdout, cmd.Stderr = &o, &e
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("troupe %q: %v", args, err)
	}
	return cmd.ProcessState.ExitCode(), o.String(), e.String()
}

// Expect runs the binary, and fails the test unless it exits with status and prints want.
func Expect(t *testing.T, status int, want string, args ...string) {
	t.Helper()
	got, out, errs := Run(t, args...)
	if got != status || !strings.Contains(out+errs, want) {
		t.Fatalf("troupe %q: status %d, out %q, errors %q; want status %d and %q", args, got, out, errs, status, want)
	}
}

func RunWithEnvironment(t *testing.T, dir string, env []string, args ...string) (output string, err error) {
	cmd := exec.CommandContext(wait.WithTimeout(t, Timeout), Binary(t), args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// CommandJSON runs a command with --json, and decodes its output.
func CommandJSON[T any](t *testing.T, wantStatus int, args ...string) (result T) {
	t.Helper()
	status, out, errs := Run(t, append(args, "--json")...)
	if err := json.Unmarshal([]byte(out), &result); err != nil || status != wantStatus {
		t.Fatalf("troupe %q: status %d, output %q (%v), errors %q; want status %d and one JSON object", args, status, out, err, errs, wantStatus)
	}
	return result
}

// Install creates the directories of an Apache ZooKeeper installation, with its scripts linked to the troupe binary.
func Install(t *testing.T) (home string) {
	t.Helper()
	program, home := Binary(t), t.TempDir()
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"bin", "conf"} {
		if err := os.Mkdir(filepath.Join(home, dir), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"zkServer", "zkCli", "zkCleanup", "zkServer-initialize"} {
		if err := os.Symlink(program, filepath.Join(home, "bin", name+".sh")); err != nil {
			t.Fatal(err)
		}
	}
	KillAtEnd(t, filepath.Join(home, "data"))
	cfg := fmt.Sprintf("dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\n%s\nadmin.serverAddress=127.0.0.1\n",
		filepath.Join(home, "data"), ports[0], AdminPort(t))
	if err := os.WriteFile(filepath.Join(home, "conf", "zoo.cfg"), []byte(cfg), 0o644); err != nil {
		t.Fatal(err)
	}
	return home
}

// AwaitEvent waits until 'troupe events' lists a matching event. A server finds what a command has done to its files, and
// what has happened to its peers, only some time after the command has returned.
func AwaitEvent(t *testing.T, cfg, what string, matches func(events.Event) bool) {
	t.Helper()
	wait.Until(t, "the history has "+what, func() bool {
		return slices.ContainsFunc(CommandJSON[struct{ Events []events.Event }](t, 0, "events", cfg).Events, matches)
	})
}

// Changes runs 'troupe log', and returns operation and result of each change.
func Changes(t *testing.T, args ...string) (list []string, h history.History) {
	t.Helper()
	status, out, errs := Run(t, append([]string{"log", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(out), &h); err != nil || status != 0 || errs != "" {
		t.Fatalf("troupe log = status %d, %v, %s%s; want success and JSON", status, err, out, errs)
	}
	for _, c := range h.Changes {
		list = append(list, c.Operation+" "+c.Result)
		if !c.Committed || len(c.Zxid) < 3 || c.Time.Year() < 2000 {
			t.Errorf("change = %+v, want a committed one with a zxid and a time", c)
		}
	}
	return list, h
}

// Main is the TestMain of a package of commands.
func Main(m *testing.M) {
	servertest.SetParallelism(4) // run more tests in parallel than there are CPUs, since they wait about half of the time
	os.Exit(servertest.Run(m))
}
