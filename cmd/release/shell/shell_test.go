package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMain lets the test binary act as the shell and its commands, because the tests must run them as separate
// processes.
func TestMain(m *testing.M) {
	if name := filepath.Base(os.Args[0]); name == "bash" || tools[name] != nil {
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// shells returns a directory of symlinks to the test binary, named after the image's commands, such as bash and cat.
func shells(t *testing.T) string {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(program, filepath.Join(dir, "bash")); err != nil {
		t.Fatal(err)
	}
	for name := range tools {
		if err := os.Symlink(program, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// run runs the image's shell with only the image's commands in its PATH.
func run(t *testing.T, dir, input string, args ...string) (status int, said string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "bash"), args...)
	cmd.Dir, cmd.Env, cmd.Stdin = dir, []string{"PATH=" + dir}, strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func TestShell_RunsChartScripts(t *testing.T) {
	dir := shells(t)
	if err := os.WriteFile(filepath.Join(dir, "script"),
		[]byte("#!"+dir+"/bash\nNAME=\"$(cat name)\"\nif [[ $NAME =~ (.*)-([0-9]+)$ ]]; then echo \"$((BASH_REMATCH[2] + 1)) $1\"; fi\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "name"), []byte("zk-2\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args   []string
		input  string
		status int
		said   string
	}{
		{[]string{"-c", `echo "$0 $1"`, "a", "b"}, "", 0, "a b\n"},
		{[]string{"-ec", "false; echo no"}, "", 1, ""},
		{[]string{"-o", "pipefail", "-c", "false | true"}, "", 1, ""},
		{[]string{"-lc", "exit 3"}, "", 3, ""},
		{[]string{"script", "x"}, "", 0, "3 x\n"},
		{[]string{"-c", "exec ./script y"}, "", 0, "3 y\n"},
		{nil, "echo typed\n", 0, "typed\n"},
		{[]string{"-c", "echo imok | grep -q imok && echo alive"}, "", 0, "alive\n"},
		{[]string{"-c", "echo no | grep imok"}, "", 1, ""},
		{[]string{"-c", "touch a; cp a b; rm a; ls a b"}, "", 1, "b\nls: lstat a: no such file or directory\n"},
		{[]string{"-c", "(exec cat name); echo after"}, "", 0, "zk-2\nafter\n"},
		{[]string{"-c", "no-such-program"}, "", 127, "\"no-such-program\": executable file not found in $PATH\n"},
	} {
		if status, said := run(t, dir, c.input, c.args...); status != c.status || said != c.said {
			t.Errorf("%q: status %d, %q; want %d, %q", c.args, status, said, c.status, c.said)
		}
	}
}

// The builtin exec replaces the shell's process, so the new program receives the container's signals.
func TestShell_ExecReplacesShellAndKeepsPid(t *testing.T) {
	dir := shells(t)
	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "bash"), "-ec", "echo $$; exec bash -c 'echo $$'")
	cmd.Env = []string{"PATH=" + dir}
	out, err := cmd.Output()
	if want := fmt.Sprintf("%d\n%[1]d\n", cmd.ProcessState.Pid()); err != nil || string(out) != want {
		t.Errorf("%q, %v; want %q", out, err, want)
	}
}
