package datadir

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

const holdVariable = "HOLD_DATA_DIRECTORY"

// TestMain also runs as a second process, since a POSIX lock does not exclude its own process.
func TestMain(m *testing.M) {
	dir := os.Getenv(holdVariable)
	if dir == "" {
		os.Exit(m.Run())
	}
	_, err := LockDataDir(dir)
	fmt.Println(err)
	_, _ = io.Copy(io.Discard, os.Stdin) // until the test ends
}

// hold starts a process that locks a directory, and returns its pid.
func hold(t *testing.T, dir string) int {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), holdVariable+"="+dir)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	require.NoError(t, errors.Join(inErr, outErr, cmd.Start()))
	t.Cleanup(func() { require.NoError(t, errors.Join(in.Close(), cmd.Wait())) })
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "<nil>\n" {
		t.Fatalf("the other process says %q (%v)", line, err)
	}
	return cmd.Process.Pid
}

func TestLockDataDir_RefusesASecondServerEvenIfTheFilesAreGone(t *testing.T) {
	dir := layout(t, "data/").DataDir
	if _, running, err := LockHolder(dir); running || err != nil {
		t.Errorf("before the start: running is %t (%v)", running, err)
	}
	pid := hold(t, dir)
	wantHeld := func(when string) {
		t.Helper()
		var refusal *AlreadyRunningError
		if _, err := LockDataDir(dir); !errors.As(err, &refusal) || refusal.Pid != pid {
			t.Errorf("%s: got %v, want a refusal that names process %d", when, err, pid)
		}
		if got, running, err := LockHolder(dir); got != pid || !running || err != nil {
			t.Errorf("%s: got the holder %d, %t, %v; want %d", when, got, running, err, pid)
		}
	}
	wantHeld("with its pid file")
	if runtime.GOOS == "linux" {
		require.NoError(t, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)))
		wantHeld("in a new directory")
	}
}

func TestPidFile_RewritesWhatWasDeletedWithTheData(t *testing.T) {
	for name, c := range map[string]struct{ atStart, afterwards, want string }{
		"a lost myid":       {atStart: "7", want: "7"},
		"an edited myid":    {atStart: "7", afterwards: "8", want: "8"},
		"it never had myid": {},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := layout(t, "data/troupe/state/")
			myID := filepath.Join(cfg.DataDir, "myid")
			setMyID := func(id string) {
				require.NoError(t, os.RemoveAll(myID))
				if id != "" {
					require.NoError(t, os.WriteFile(myID, []byte(id), 0o600))
				}
			}
			setMyID(c.atStart)
			p, err := LockDataDir(cfg.DataDir)
			require.NoError(t, err)
			setMyID(c.afterwards)
			require.NoError(t, os.Remove(PidFilePath(cfg.DataDir)))
			wait.Receive(t, p.Recreated())
			if got, err := os.ReadFile(myID); string(got) != c.want || (err != nil) != (c.want == "") || !exists(PidFilePath(cfg.DataDir)) {
				t.Errorf("myid has %q (%v), want %q and a pid file", got, err, c.want)
			}
			require.NoError(t, p.Release())
			if !errors.Is(p.Release(), fs.ErrClosed) || !errors.Is(p.recreate(), fs.ErrClosed) || exists(PidFilePath(cfg.DataDir)) {
				t.Error("the pid file outlives its release")
			}
		})
	}
}
