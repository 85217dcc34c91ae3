//go:build integration

package servercmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func TestCheck_RunByRootWarnsOfFilesThatTheServersUserCannotRead(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		servertest.RequireDependency(t, errors.New("this test needs root"))
	}
	const uid = 54321
	dir, err := os.MkdirTemp("", "troupe-user-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	cfg, jaas, data, program := filepath.Join(dir, "zoo.cfg"), filepath.Join(dir, "jaas.conf"), filepath.Join(dir, "data"), filepath.Join(dir, "troupe")
	cmdtest.WriteAtomically(t, jaas, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="a"; };`)
	cmdtest.WriteAtomically(t, cfg, "clientPort=0\nadmin.enableServer=false\ndataDir="+data+"\njava.security.auth.login.config="+jaas+"\n")
	require.NoError(t, errors.Join(os.Chmod(dir, 0o755), os.Mkdir(data, 0o750), os.Chown(data, uid, uid), exec.Command("install", cmdtest.Binary(t), program).Run()))
	cmdtest.Expect(t, 1, "cannot read "+cfg, "status", cfg)
	require.NoError(t, os.Chmod(cfg, 0o644))
	cmdtest.Expect(t, 0, "cannot read "+jaas, "check", cfg)
	cmdtest.Expect(t, 0, "would not start as the user", "check", cfg)

	server := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), program, "server", cfg)
	server.Dir = dir
	server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
	if out, err := server.CombinedOutput(); err == nil || !strings.Contains(string(out), "permission denied") {
		t.Fatalf("the server: %v, %s; want a failed start", err, out)
	}
	cmdtest.Expect(t, 1, "exited with this error", "status", cfg)
	cmdtest.Expect(t, 1, jaas, "status", cfg)

	require.NoError(t, errors.Join(os.Chown(jaas, 0, uid), os.Chmod(jaas, 0o640)))
	cmdtest.Expect(t, 0, "A server would start with it.", "check", cfg)

	// Another user cannot read myid, and so does not know a member's port.
	require.NoError(t, os.WriteFile(cfg, []byte("dataDir="+data+"\nserver.1=127.0.0.1:1:2;3\nserver.2=127.0.0.1:4:5;6\n"), 0o644))
	status := exec.CommandContext(wait.WithTimeout(t, cmdtest.Timeout), program, "status", cfg)
	status.Dir = dir
	status.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid + 1, Gid: uid + 1}}
	if out, err := status.CombinedOutput(); err == nil || !strings.Contains(string(out), "run the command as root") {
		t.Errorf("the status, for another user: %v, %s; want the advice to be root", err, out)
	}
}
