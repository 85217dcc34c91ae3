package main

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// testTimeout is generous, since the machine may be busy.
const testTimeout = 3 * time.Minute

// network is a test's private network namespace, with only a loopback interface.
type network struct{ namespace string }

// newNetwork creates a network namespace. It skips the test unless it runs as root and finds all tools that the package
// and image tests need.
func newNetwork(t *testing.T) *network {
	t.Helper()
	missing := ""
	if os.Getuid() != 0 {
		missing = "root"
	}
	for _, binary := range []string{"dpkg", "ip", "logrotate", "nsenter", "systemd-analyze"} {
		if _, err := exec.LookPath(binary); err != nil {
			missing = binary
		}
	}
	if missing != "" && os.Getenv("TROUPE_LONG") != "" {
		t.Fatal("the test needs ", missing)
	} else if missing != "" {
		t.Skip("the test needs ", missing)
	}
	pid := hold(t, exec.Command("unshare", "--net", "--pid", "--fork", "--kill-child", "sh", "-ec", "ip link set lo up; echo; exec sleep 3600"))
	return &network{"/proc/" + pid + "/ns/net"}
}

// hold starts a command that forks one child, waits until the child prints a line, and returns the child's pid. Both
// processes are killed when the test ends.
func hold(t *testing.T, cmd *exec.Cmd) (pid string) {
	t.Helper()
	said, errs := make(chan struct{}, 1), new(bytes.Buffer)
	cmd.Stdout, cmd.Stderr = writerFunc(func(p []byte) (int, error) {
		select {
		case said <- struct{}{}:
		default:
		}
		return len(p), nil
	}), errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	t.Cleanup(func() { _ = cmd.Process.Kill(); <-ended })
	select {
	case <-said:
	case err := <-ended:
		ended <- err
		t.Fatalf("%v: %v\n%s", cmd.Args, err, errs)
	case <-time.After(testTimeout):
		t.Fatalf("%v does not begin", cmd.Args)
	}
	return strconv.Itoa(child(t, cmd.Process.Pid))
}

// child returns the pid of a process's only child, or 0.
func child(t *testing.T, parent int) int {
	t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*/status")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range all {
		if status, err := os.ReadFile(path); err == nil && strings.Contains(string(status), "\nPPid:\t"+strconv.Itoa(parent)+"\n") {
			pid, err := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			if err != nil {
				t.Fatal(err)
			}
			return pid
		}
	}
	return 0
}

type writerFunc func(p []byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// machine is a throwaway overlay of this machine's file system, with its own PID and network namespaces.
type machine struct {
	t      *testing.T
	pid    string
	shared string // a test directory, mounted at /mnt in the machine
}

const newMachineScript = `
mount -t tmpfs -o size=1g tmpfs "$1"
mkdir "$1"/changes "$1"/work "$1"/all
mount -t overlay overlay -o lowerdir=/,upperdir="$1"/changes,workdir="$1"/work "$1"/all
mount -t proc proc "$1"/all/proc
mount --rbind /dev "$1"/all/dev
mount --bind "$2" "$1"/all/mnt
echo
exec chroot "$1"/all sh -c 'sleep 3600 & wait' # which also reaps orphans`

func newMachine(t *testing.T) *machine {
	t.Helper()
	n := newNetwork(t)
	m := &machine{t: t, shared: t.TempDir()}
	m.pid = hold(t, exec.Command("nsenter", "--net="+n.namespace, "unshare", "--mount", "--pid", "--fork", "--kill-child",
		"sh", "-ec", newMachineScript, "sh", t.TempDir(), m.shared))
	return m
}

// run runs a shell script as root in the machine, and returns its output.
func (m *machine) run(script string) string {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", "--target", m.pid, "--mount", "--net", "--pid", "--root", "--wd", "sh", "-euc", script)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return string(out)
}
