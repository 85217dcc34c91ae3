//go:build integration

package servers

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

func TestBlockOutput_BlocksTheNextWriteAndLosesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const script = "#!/bin/sh\necho before\nuntil [ -e go ]; do sleep 0.05; done\necho after >&2\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "server"), []byte(script), 0o644))
	s, err := prepare(ServerSpec{Kind: Troupe, Dir: dir, Binary: "/bin/sh", Port: 1, Output: OutputPipe}) // runs "sh server"
	require.NoError(t, err)
	require.NoError(t, s.StartWithoutWaiting())
	defer s.Kill()
	wait.Until(t, "the first line is logged", func() bool { return string(s.LogTail()) == "before" })

	unblock, err := s.BlockOutput()
	require.NoError(t, err)
	func() {
		defer unblock()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o644))
		wait.Until(t, "the process is blocked in a write", func() bool {
			call, err := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", s.Pid()))
			if errors.Is(err, os.ErrPermission) {
				t.Skip("this user may not see the system calls of processes: ", err)
			}
			return bytes.HasPrefix(call, fmt.Append(nil, syscall.SYS_WRITE, " "))
		})
	}()
	require.NoError(t, s.WaitExited(wait.WithTimeout(t, waitTimeout)))
	if log, err := os.ReadFile(s.LogPath); err != nil || !bytes.Equal(log, []byte("before\nafter\n")) {
		t.Errorf("the log is %.100q, %v; want both lines and nothing else", log, err)
	}
}
