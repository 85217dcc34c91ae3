package local

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
)

// In a user namespace without mappings, every user has the same uid, so only the key can identify the server.
func TestDial_TrustsNoUIDThatAUserNamespaceHides(t *testing.T) {
	const variable = "DIAL_FOR"
	if dir := os.Getenv(variable); dir != "" { // this branch runs in the child process
		c, err := Dial(t.Context(), dir)
		require.NoError(t, err)
		require.NoError(t, errors.Join(c.Close(), os.WriteFile(keyPath(dir), []byte("unreadable"), 0)))
		if _, err := Dial(t.Context(), dir); err == nil {
			t.Error("Dial accepts a server that it can identify neither by its uid nor by its key")
		}
		return
	}
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Dir(keyPath(dir)), 0o700))
	ln, err := Listen(dir)
	require.NoError(t, err)
	defer ln.Close()
	child := exec.Command(os.Args[0], "-test.run", t.Name())
	child.Env = append(os.Environ(), variable+"="+dir)
	child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER}
	output, err := child.CombinedOutput()
	if child.Process == nil {
		t.Skipf("cannot create a user namespace: %v", err)
	}
	if err != nil {
		t.Errorf("%v: %s", err, output)
	}
}
