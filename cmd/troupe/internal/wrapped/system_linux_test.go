package wrapped

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/wrapped/job"
)

// startSubshell runs commands in a background subshell, and returns its pid once it has a daemon. Descriptor 3 is open until
// the test ends.
func startSubshell(t *testing.T, commands string) (pid int) {
	reader, writer, err := os.Pipe()
	require.NoError(t, err)
	shell := exec.Command("bash", "-c", "{ "+commands+"; } & wait")
	shell.ExtraFiles = []*os.File{reader}
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, shell.Start())
	t.Cleanup(func() {
		require.NoError(t, errors.Join(syscall.Kill(-shell.Process.Pid, syscall.SIGKILL), reader.Close(), writer.Close()))
		_ = shell.Wait() // it was killed
	})
	wait.Until(t, "the daemon runs", func() bool {
		all := descendants(nil)
		i := slices.IndexFunc(all, func(p job.Process) bool { return p.Parent == shell.Process.Pid && hasChildInOtherSession(p, all) })
		if i >= 0 {
			pid = all[i].PID
		}
		return i >= 0
	})
	return pid
}

// onlyWaitsForDaemon reports whether a listing shows a subshell as idle, and without a command of its own.
func onlyWaitsForDaemon(pid int) bool {
	all := descendants(nil)
	isIdle := slices.ContainsFunc(all, func(p job.Process) bool { return p.PID == pid && p.IdleFork })
	return isIdle && !slices.ContainsFunc(all, func(p job.Process) bool { return p.Parent == pid && p.Session != p.PID })
}

func TestDescendants_SubshellThatWaitsForADaemonIsIdle(t *testing.T) {
	pid := startSubshell(t, "setsid cat <&3; :")
	wait.Until(t, "the subshell is idle", func() bool { return onlyWaitsForDaemon(pid) })
}

func TestDescendants_SubshellThatRunsShortCommandsIsNotIdle(t *testing.T) {
	pid := startSubshell(t, "setsid cat <&3 & while :; do cat /dev/null; done")
	for range 30 {
		if onlyWaitsForDaemon(pid) {
			t.Fatal("the subshell seems to wait only for its daemon, so --keep-daemons would kill it")
		}
	}
}
