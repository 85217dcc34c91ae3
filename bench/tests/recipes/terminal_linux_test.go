//go:build integration

package recipes

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/proc"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// terminal is a pseudo terminal with a program in it.
type terminal struct {
	t        *testing.T
	pid      int // of the program
	keyboard *os.File
	screen   logtest.Buffer
	consumed int // the length of the output that earlier calls of expect have matched
}

func openTerminal(t *testing.T, program ...string) *terminal {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK, 0) // so that Close ends a read, and hangs up
	servertest.RequireDependency(t, err)
	require.NoError(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	device, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	defer device.Close()
	bin := t.TempDir()
	require.NoError(t, os.Symlink(servertest.TroupeBinary(t), filepath.Join(bin, "troupe")))
	cmd := exec.Command(program[0], program[1:]...)
	cmd.Env = []string{"PATH=" + bin + ":" + os.Getenv("PATH"), "PS1=prompt> ", "TERM=dumb", "HISTFILE=", "TROUPE_SERVER=" + inmemory.Start(t).Addr()}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = device, device, device
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	require.NoError(t, cmd.Start())
	term := &terminal{t: t, pid: cmd.Process.Pid, keyboard: master}
	go io.Copy(&term.screen, master) // ends when the last process has closed the terminal
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGHUP) // it may have exited
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		master.Close()
		if t.Failed() {
			t.Logf("the screen:\n%s", term.screen.String())
		}
	})
	return term
}

// press types keys, and waits for a text to follow on the screen.
func (term *terminal) press(keys, expected string) {
	term.t.Helper()
	_, err := term.keyboard.WriteString(keys)
	require.NoError(term.t, err)
	wait.Until(term.t, "the screen shows "+expected, func() bool {
		at := strings.Index(term.screen.String()[term.consumed:], expected)
		if at >= 0 {
			term.consumed += at + len(expected)
		}
		return at >= 0
	})
}

// suspendJob presses Ctrl-Z, and waits until every process of the foreground job has stopped. The shell waits only for its
// own children. Until a descendant is scheduled, its pending read can take the next key, under flock(1) too.
func (term *terminal) suspendJob() {
	term.t.Helper()
	shell, err := proc.Stat(term.pid)
	require.NoError(term.t, err)
	term.press(ctrlZ, "Stopped")
	wait.Until(term.t, "every process of the job has stopped", func() bool {
		all, err := procfs.AllProcs()
		require.NoError(term.t, err)
		return !slices.ContainsFunc(all, func(p procfs.Proc) bool {
			stat, err := p.Stat() // fails if the process has ended
			return err == nil && stat.PGRP == shell.TPGID && stat.State != "T"
		})
	})
}

const (
	ctrlC = "\x03"
	ctrlZ = "\x1a"
	// asker reads lines from the terminal. The quotes keep the echo of its command line from matching its output.
	asker = `sh -c 'echo as""king; while read x </dev/tty; do echo "got:$x"; done'`
)

func TestTerminal_JobControlWorksUnderTheLock(t *testing.T) {
	t.Parallel()
	for name, line := range map[string]string{
		"lock":          "troupe lock /job -- " + asker,
		"in a pipeline": "troupe lock /job -- " + asker + " | cat",
		"two locks":     "troupe lock /outer -- troupe lock /inner -- " + asker,
		"register":      "troupe register /web -- " + asker,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			term := openTerminal(t, "bash", "--norc", "-o", "pipefail", "-i")
			term.press(line+"\n", "asking")
			term.press("one\n", "got:one")
			term.suspendJob()
			term.press("fg\n", "done")
			term.press("two\n", "got:two")
			term.press(ctrlC, "prompt>")
			term.press("echo status=$?\n", "status=130")
		})
	}
}

func TestTerminal_CtrlCEndsAScript(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "bash", "--norc", "-i")
	script := filepath.Join(t.TempDir(), "loop")
	require.NoError(t, os.WriteFile(script, []byte("while :; do troupe lock /job -- "+asker+"; done\n"), 0o600))
	term.press("bash "+script+"\n", "asking")
	term.press(ctrlC, "prompt>")
}

func TestTerminal_CtrlZIsIgnoredUnderAShellWithoutJobControl(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "sh", "-c", "troupe lock /job -- "+asker+`; echo back; read x; echo "shell:$x"`)
	term.press("", "asking")
	term.press(ctrlZ+"one\n", "got:one")
	term.press("\x04", "back")
	term.press("two\n", "shell:two")
}

// Under flock, such a command would run on behind the prompt. The wrapper's caller waits, so Ctrl-C has to end the command.
func TestTerminal_CtrlCReachesACommandInAGroupOfItsOwn(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "bash", "--norc", "-i")
	term.press(`troupe lock /job -- timeout 1h sh -c 'echo rea""dy; exec sleep 300'`+"\n", "ready")
	term.press(ctrlC, "prompt>")
}

func TestTerminal_CtrlCEndsAWaitAndItsLoop(t *testing.T) {
	t.Parallel()
	term := openTerminal(t, "bash", "--norc", "-i")
	term.press("troupe lock /job -- bash -c 'while :; do troupe lock -v /job -- true; done'\n", "waiting for /job")
	term.press(ctrlC, "prompt>")
}
