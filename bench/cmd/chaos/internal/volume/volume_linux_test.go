//go:build integration

package volume

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

// TestMain lets a test start this binary as a process that freezes a volume, and then waits to be killed.
func TestMain(m *testing.M) {
	if len(os.Args) != 3 || os.Args[1] != "freeze" {
		os.Exit(m.Run())
	}
	v, err := Mount(os.Args[2])
	if err == nil {
		err = v.Freeze()
	}
	fmt.Println(err)
	_, _ = os.Stdin.Read(make([]byte, 1)) // returns if the test ends first
	fmt.Println(v.Close())
}

func supportedDir(t *testing.T) string {
	dir := t.TempDir()
	if err := CheckSupported(dir); err != nil {
		t.Skip(err)
	}
	return filepath.Join(dir, "with space")
}

func isMounted(t *testing.T, dir string) bool {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	require.NoError(t, err)
	return strings.Contains(string(mounts), strings.ReplaceAll(dir, " ", `\040`))
}

// startBlockedWriter starts a process that creates a file, and waits until that hangs in the kernel.
func startBlockedWriter(t *testing.T, file string) *exec.Cmd {
	writer := exec.Command("touch", file)
	require.NoError(t, writer.Start())
	wait.Until(t, "the writer hangs", func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", writer.Process.Pid))
		return err == nil && strings.Contains(string(stat), ") D ")
	})
	if _, err := os.Stat(file); err == nil {
		t.Error("a file was created on a frozen volume")
	}
	return writer
}

func TestVolume_HangsWhileFrozenAndKeepsItsFiles(t *testing.T) {
	dir := supportedDir(t)
	v, err := Mount(dir)
	require.NoError(t, err)
	defer func() {
		require.NoError(t, v.Close())
		if files, _ := filepath.Glob(dir + "/*"); len(files) != 1 || isMounted(t, dir) {
			t.Errorf("files = %q, mounted = %t; want one file, and no mount", files, isMounted(t, dir))
		}
	}()
	require.NoError(t, v.Freeze())
	writer := startBlockedWriter(t, filepath.Join(dir, "file"))
	require.NoError(t, v.Thaw())
	require.NoError(t, writer.Wait())
	require.NoError(t, v.Freeze())
}

func TestVolume_IsThawedAndUnmountedIfItsUserIsKilled(t *testing.T) {
	dir := supportedDir(t)
	user := exec.Command(os.Args[0], "freeze", dir)
	user.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := user.StdinPipe()
	require.NoError(t, err)
	defer input.Close()
	output, err := user.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, user.Start())
	if line, err := bufio.NewReader(output).ReadString('\n'); line != "<nil>\n" {
		t.Fatalf("the volume's user has printed %q, %v", line, err)
	}
	writer := startBlockedWriter(t, filepath.Join(dir, "file"))
	require.NoError(t, syscall.Kill(-user.Process.Pid, syscall.SIGKILL))
	_ = user.Wait() // it reports the signal
	require.NoError(t, writer.Wait())
	wait.Until(t, "the volume is unmounted", func() bool { return !isMounted(t, dir) })
}
