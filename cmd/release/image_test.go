package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// container holds the unpacked image, and runs commands in it as a container runtime does.
type container struct {
	network *network
	root    string
	config  v1.Config
	env     []string
}

func newContainer(t *testing.T, n *network, env ...string) *container {
	t.Helper()
	image, err := tarball.ImageFromPath(released(t, "*-image-*.tar"), nil)
	if err != nil {
		t.Fatal(err)
	}
	file, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	c := &container{n, t.TempDir(), file.Config, append(file.Config.Env, env...)}
	files := mutate.Extract(image)
	defer files.Close()
	unpack := exec.Command("tar", "-x", "-C", c.root)
	unpack.Stdin = files
	output(t, unpack)
	return c
}

// command returns a command that runs in the container, as its first process.
func (c *container) command(name string, args ...string) *exec.Cmd {
	inside := append([]string{"--net=" + c.network.namespace, "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child",
		"/usr/sbin/chroot", c.root, name}, args...)
	cmd := exec.Command("nsenter", inside...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, c.env...)
	return cmd
}

// start runs the image's default command, and returns a function that stops the container with SIGTERM.
func (c *container) start(t *testing.T) (stop func()) {
	t.Helper()
	log := new(bytes.Buffer)
	cmd := c.command(c.config.Entrypoint[0], c.config.Cmd...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() {
		// Kill the server explicitly: it has changed its user id, which disables the --kill-child option of unshare.
		if first := child(t, cmd.Process.Pid); first > 1 {
			_ = syscall.Kill(first, syscall.SIGKILL)
		}
		<-ended
		if t.Failed() {
			t.Logf("%s", log)
		}
	})
	return func() {
		t.Helper()
		first := child(t, cmd.Process.Pid)
		if first <= 1 {
			t.Fatal("the container has exited, want it to be running")
		}
		if err := syscall.Kill(first, syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		err := <-ended
		ended <- err
		if err != nil {
			t.Errorf("the container's end: %v", err)
		}
	}
}

// mode runs zkServer.sh status, as a health check does, until it prints a mode.
func (c *container) mode(t *testing.T) string {
	t.Helper()
	for deadline := time.Now().Add(testTimeout); ; time.Sleep(50 * time.Millisecond) {
		out, err := c.command("/usr/bin/zkServer.sh", "status").CombinedOutput()
		if _, mode, ok := strings.Cut(string(out), "Mode: "); ok && err == nil {
			return strings.TrimSpace(mode)
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out; last error: %v: %s", err, out)
		}
	}
}

// TestImage_RunsStandaloneByDefault: without variables the image runs a standalone server that listens on all interfaces.
func TestImage_RunsStandaloneByDefault(t *testing.T) {
	c := newContainer(t, newNetwork(t))
	if said := output(t, c.command("/docker-entrypoint.sh", "troupe", "version")); !strings.Contains(said, lastCommit(t)) {
		t.Errorf("version = %q, want the last commit", said)
	}
	stop := c.start(t)
	if mode := c.mode(t); mode != "standalone" {
		t.Errorf("mode = %s, want standalone", mode)
	}
	if got := output(t, c.command("/docker-entrypoint.sh", "zkCli.sh", "-server", "127.0.0.1", "ls", "/")); !strings.HasSuffix(got, "[zookeeper]") {
		t.Errorf("ls / = %q, want [zookeeper]", got)
	}
	if got := output(t, exec.Command("nsenter", "--net="+c.network.namespace, "sh", "-c", askSrvr)); !strings.Contains(got, ", built on 20") {
		t.Errorf("srvr = %q, want a build date", got)
	}
	for _, name := range []string{"data/myid", "datalog/troupe"} {
		if owner := output(t, exec.Command("stat", "-c", "%u", filepath.Join(c.root, name))); owner != fmt.Sprint(imageUser) {
			t.Errorf("%s belongs to user %s, want %d", name, owner, imageUser)
		}
	}
	stop()
}

// TestImage_ContainersFormAnEnsemble: three containers with the same ZOO_SERVERS form an ensemble.
func TestImage_ContainersFormAnEnsemble(t *testing.T) {
	n := newNetwork(t)
	const servers = "ZOO_SERVERS=server.1=127.0.0.1:2888:3888;127.0.0.1:2181 server.2=127.0.0.2:2888:3888;127.0.0.2:2181 server.3=127.0.0.3:2888:3888;127.0.0.3:2181"
	var all []*container
	for id := 1; id <= 3; id++ {
		c := newContainer(t, n, servers, fmt.Sprint("ZOO_MY_ID=", id), "ZOO_CFG_EXTRA=maxCnxns=500 peerTimeout=10000 quorumSecret=0123456789abcdef0123")
		c.start(t)
		all = append(all, c)
	}
	modes := map[string]int{}
	for _, c := range all {
		modes[c.mode(t)]++
	}
	if modes["leader"] != 1 || modes["follower"] != 2 {
		t.Errorf("modes = %v, want one leader and two followers", modes)
	}
	output(t, all[0].command("/usr/bin/zkCli.sh", "-server", "127.0.0.1:2181", "create", "/shared", "value"))
	if got := output(t,
		all[2].command("/usr/bin/zkCli.sh", "-server", "127.0.0.3:2181", "-waitforconnection", "get", "/shared")); !strings.HasSuffix(got, "value") {
		t.Errorf("/shared = %q, want value", got)
	}
}
