//go:build integration

package actors

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
)

// An idle server writes nothing that would show a full disk.
func TestReadyz_FailsWhileTheDataDirectoryIsFull(t *testing.T) {
	t.Parallel()
	const size = 128 << 20
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("size=", size)); err != nil {
		t.Skipf("needs root, to mount a small file system: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, unix.MNT_DETACH)) })
	await := startWithReadyz(t, dir)
	await(http.StatusOK, "[+] dataDir: ok")

	filler := filepath.Join(dir, "filler")
	if err := os.WriteFile(filler, make([]byte, size), 0o600); !errors.Is(err, unix.ENOSPC) {
		t.Fatalf("filling the disk = %v, want ENOSPC", err)
	}
	await(http.StatusServiceUnavailable, "no space left on device\n[+] dataLogDir: ok")

	require.NoError(t, os.Remove(filler))
	await(http.StatusOK, "[+] dataDir: ok")
}

// As with an exhausted quota, the file system has free blocks, and existing ones can be overwritten.
func TestReadyz_FailsIfOnlyNewDataAreRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	await := startWithReadyz(t, dir)
	require.NoError(t, os.Symlink("/dev/full", filepath.Join(dir, "troupe", "readiness")))
	await(http.StatusServiceUnavailable, "no space left on device")
}

// startWithReadyz starts a server, and returns a function that waits for an answer of its /readyz.
func startWithReadyz(t *testing.T, dir string) (await func(status int, text string)) {
	t.Helper()
	port := freePorts(t, 1)[0]
	s := embed(t, dir, "dataLogDir="+t.TempDir(), fmt.Sprint("admin.serverPort=", port))
	wait.Receive(t, s.Serving())
	return func(status int, text string) {
		t.Helper()
		wait.NoError(t, func() error {
			reply, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/readyz", port))
			if err != nil {
				return err
			}
			defer reply.Body.Close()
			body, err := io.ReadAll(reply.Body)
			if err == nil && (reply.StatusCode != status || !strings.Contains(string(body), text)) {
				err = fmt.Errorf("/readyz = %s %q, want %d with %q", reply.Status, body, status, text)
			}
			return err
		})
	}
}
