//go:build integration

package servercmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// nobody is the id of an unprivileged user, like the one that Kubernetes gives a container.
const nobody = 65534

// testPod holds the directories and environment of a simulated container whose scripts are links to the binary.
type testPod struct {
	t   *testing.T
	dir string
	env []string
}

func newPod(t *testing.T, env ...string) *testPod {
	t.Helper()
	program := cmdtest.Binary(t)
	dir, err := os.MkdirTemp("", "troupe-pod-") // unlike t.TempDir, this directory can be made accessible to another user
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	copied := filepath.Join(dir, "troupe")
	// Copy the binary with cp. If this process opened it for writing, forks of other tests would inherit the
	// descriptor, and executing the copy would fail with ETXTBSY.
	if err := errors.Join(exec.Command("cp", program, copied).Run(), os.Chmod(copied, 0o755), os.Chmod(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"entrypoint.sh", "run.sh", "healthcheck.sh", "zkCli.sh", "docker-entrypoint.sh"} {
		if err := os.Symlink("troupe", filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"data", "log", "logs", "conf"} {
		if err := os.Mkdir(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
		if os.Getuid() == 0 && os.Chown(filepath.Join(dir, name), nobody, nobody) != nil {
			t.Fatal("cannot chown a directory to the user nobody")
		}
	}
	return &testPod{t, dir, append([]string{"PATH=" + os.Getenv("PATH"), "ZOO_CONF_DIR=" + filepath.Join(dir, "conf"), "ZOO_DATA_DIR=" + filepath.Join(dir, "data"),
		"ZOO_LOG_DIR=" + filepath.Join(dir, "logs"), "ZOOCFGDIR=" + filepath.Join(dir, "conf")}, env...)}
}

func (p *testPod) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(p.dir, name), args...)
	cmd.Env, cmd.Dir = p.env, p.dir
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	}
	return cmd
}

// awaitOutput runs a command in the container until its output contains want.
func (p *testPod) awaitOutput(want, name string, args ...string) {
	p.t.Helper()
	wait.NoError(p.t, func() error {
		out, err := p.command(wait.WithTimeout(p.t, cmdtest.Timeout), name, args...).CombinedOutput()
		if !strings.Contains(string(out), want) {
			return fmt.Errorf("%s %q does not say %q but %q, %v", name, args, want, out, err)
		}
		return nil
	})
}

// The test starts a server as Bitnami's chart does, with its variables and with passwords from files. Only the chart's
// users may access the new tree.
func TestEntrypoint_StartsWithBitnamiChartVariables(t *testing.T) {
	t.Parallel()
	ports, err := servers.ReserveFreePorts(2)
	if err != nil {
		t.Fatal(err)
	}
	port := fmt.Sprint(ports[0])
	secrets := t.TempDir()
	for dir := secrets; dir != os.TempDir(); dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{"client": `pa"ss\word`, "server": `pa"ss\word,other`} {
		if err := os.WriteFile(filepath.Join(secrets, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	p := newPod(t, "ZOO_DATA_LOG_DIR=", "ZOO_PORT_NUMBER="+port, "ZOO_TICK_TIME=2000", "ZOO_INIT_LIMIT=10", "ZOO_SYNC_LIMIT=5", "ZOO_PRE_ALLOC_SIZE=65536",
		"ZOO_4LW_COMMANDS_WHITELIST=srvr, mntr, ruok", "ZOO_LISTEN_ALLIPS_ENABLED=no", "ZOO_SERVERS=zk-0.zk-headless.ns.svc.cluster.local:2888:3888::1 ",
		"ZOO_ENABLE_AUTH=yes", "ZOO_CLIENT_USER=bob", "ZOO_CLIENT_PASSWORD_FILE="+secrets+"/client", "ZOO_SERVER_USERS=bob,eve",
		"ZOO_SERVER_PASSWORDS_FILE="+secrets+"/server",
		"ZOO_ENABLE_QUORUM_AUTH=no", "ZOO_HEAP_SIZE=1024", "ZOO_LOG_LEVEL=ERROR", "ALLOW_ANONYMOUS_LOGIN=no", "ZOO_SERVER_ID=1",
		"ZOO_ADMIN_SERVER_PORT_NUMBER="+fmt.Sprint(ports[1]), "ZOO_CFG_clientPortAddress=127.0.0.1")
	stopped := p.start("entrypoint.sh", "/run.sh")
	p.awaitOutput("succeeded", "healthcheck.sh")
	p.awaitOutput("'sasl,'eve", "zkCli.sh", "-server", "127.0.0.1:"+port, "getAcl", "/")
	p.awaitOutput("Created /mine", "zkCli.sh", "-server", "127.0.0.1:"+port, "create", "/mine")
	cmdtest.Expect(t, 1, "Insufficient permission", "cli", "--server", "127.0.0.1:"+port, "create", "/theirs")
	stopped()
	if _, err := os.Stat(filepath.Join(p.dir, "data", "troupe")); err != nil {
		t.Error("the data are not in the volume: ", err)
	}
}

// start runs the container's command, and returns the function that stops it as Kubernetes does.
func (p *testPod) start(name string, args ...string) (stop func()) {
	p.t.Helper()
	log := new(bytes.Buffer)
	cmd := p.command(context.Background(), name, args...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		p.t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	p.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-ended
		if p.t.Failed() {
			p.t.Logf("%s", log)
		}
	})
	return func() {
		p.t.Helper()
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			p.t.Fatal(err)
		}
		err := <-ended
		ended <- err
		if err != nil {
			p.t.Errorf("the container's end: %v", err)
		}
	}
}

// An environment variable that cannot take effect fails the start, and is named in the error.
func TestEntrypoint_RefusesUnsupportedVariable(t *testing.T) {
	t.Parallel()
	p := newPod(t, "ZOO_ENABLE_AUTH=yes", "ZOO_SERVER_USERS=bob")
	p.awaitOutput("ZOO_SERVER_PASSWORDS", "docker-entrypoint.sh", "zkServer.sh", "start-foreground")
	if _, err := os.Stat(filepath.Join(p.dir, "conf", "zoo.cfg")); err == nil {
		t.Error("the refused start wrote a zoo.cfg, want none")
	}
}
