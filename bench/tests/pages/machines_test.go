//go:build integration

package pages

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"troupe/actors/actortest/require"
	"troupe/actors/sys/thread"
	"troupe/bench/servers/lan"
	"troupe/bench/tests/servertest"
)

const (
	// admin is the administrator's machine.
	admin = "admin"
	// maxMachines is the size of a site's network.
	maxMachines = 9
	// scriptTimeout is generous, because the test machine may be busy.
	scriptTimeout = 8 * time.Minute
)

// site is a network of Debian machines, each of which runs systemd in a container. The machines share the directory /mnt.
type site struct {
	t        *testing.T
	dir      string
	cgroup   string // has a child for each machine
	network  *lan.LAN
	machines []string
	borrowed []string // this machine's paths that later machines have too, read-only
}

// newSite boots some machines. They end with the test.
func newSite(t *testing.T, machines ...string) *site {
	t.Helper()
	servertest.SkipUnlessLong(t)
	if os.Geteuid() != 0 {
		t.Fatal("only root can boot machines")
	}
	s := &site{t: t, dir: t.TempDir(), cgroup: newCgroup(t)}
	require.NoError(t, thread.RunOnLockedThread(func() (err error) {
		if err = unix.Unshare(unix.CLONE_NEWNET); err == nil { // for the network's host 0, which no machine uses
			s.network, err = lan.New(maxMachines, 0)
		}
		return err
	}))
	t.Cleanup(func() { require.NoError(t, s.network.Close()) })
	require.NoError(t, os.MkdirAll(s.shared("bin"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "hosts"), []byte("127.0.0.1 localhost\n"), 0o644))
	s.boot(machines...)
	return s
}

// newCgroup creates a cgroup of version 2 below this process's own. When the test ends, it kills the processes in it.
func newCgroup(t *testing.T) string {
	t.Helper()
	own, err := exec.Command("sh", "-ec", `mount=$(findmnt -nft cgroup2 -o TARGET); printf %s "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)"`).Output()
	if err != nil {
		t.Fatal("the machines need a mounted cgroup2 file system: ", err)
	}
	cgroup, err := os.MkdirTemp(string(own), "troupe-")
	require.NoError(t, err)
	t.Cleanup(func() {
		const remove = `echo 1 >"$1/cgroup.kill"; until grep -q 'populated 0' "$1/cgroup.events"; do sleep 0.05; done; find "$1" -depth -type d -delete`
		if out, err := exec.Command("timeout", "120", "sh", "-ec", remove, "sh", cgroup).CombinedOutput(); err != nil {
			t.Errorf("remove %s: %v\n%s", cgroup, err, out)
		}
	})
	return cgroup
}

// shared returns this machine's path for a path below the machines' /mnt.
func (s *site) shared(path string) string { return filepath.Join(s.dir, "mnt", path) }

// share makes a file available to the machines, under a path below /mnt.
func (s *site) share(file, path string) {
	s.t.Helper()
	if out, err := exec.Command("cp", "--dereference", file, s.shared(path)).CombinedOutput(); err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
}

// powerOn runs the machine $1 of the site in the directory $2, with a disk in memory that starts as a copy of $3. It has
// namespaces of its own, and sees the paths in $4. systemd-nspawn exits with status 133 for a reboot, and needs a new cgroup for each boot.
const powerOn = `mount -t tmpfs none /run
mount -t cgroup2 none /sys/fs/cgroup
mkdir /run/changes /run/work /run/root
mount -t overlay overlay -o "lowerdir=$3,upperdir=/run/changes,workdir=/run/work" /run/root
echo "$1" >/run/root/etc/hostname
touch /run/root/etc/hosts
for boot in $(seq 10 99); do
	mkdir /sys/fs/cgroup/$boot
	sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' /sys/fs/cgroup/$boot env SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 \
		systemd-nspawn --boot --register=no --keep-unit --console=read-only --resolv-conf=off --timezone=off --link-journal=no \
		--machine="$1" --directory=/run/root --bind="$2/mnt:/mnt" --bind-ro="$2/hosts:/etc/hosts" $(for path in $4; do echo --bind-ro=$path; done) && exit
	[ $? = 133 ]
done`

// boot adds machines to the site, and waits until they are up. Each also has its name in the domain example.com.
func (s *site) boot(machines ...string) {
	s.t.Helper()
	root, err := debianRoot()
	require.NoError(s.t, err)
	for _, name := range machines {
		s.machines = append(s.machines, name)
		number := len(s.machines)
		hosts, err := os.OpenFile(filepath.Join(s.dir, "hosts"), os.O_WRONLY|os.O_APPEND, 0)
		require.NoError(s.t, err)
		_, err = fmt.Fprintf(hosts, "%s %s %[2]s.example.com\n", lan.IP(number), name)
		require.NoError(s.t, errors.Join(err, hosts.Close()))
		require.NoError(s.t, s.start(name, number, root))
	}
	for _, name := range machines {
		s.awaitBoot(name, "")
	}
}

func (s *site) start(name string, number int, root string) error {
	if err := os.Mkdir(filepath.Join(s.cgroup, name), 0o755); err != nil {
		return err
	}
	console, err := os.Create(filepath.Join(s.dir, name+".console"))
	if err != nil {
		return err
	}
	defer console.Close()
	cmd := exec.Command("sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, filepath.Join(s.cgroup, name),
		"unshare", "--mount", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-ec", powerOn, "sh", name, s.dir, root,
		strings.Join(s.borrowed, " "))
	cmd.Stdout, cmd.Stderr = console, console
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	started := make(chan error)
	thread.GoOnLockedThread(func() { // the machine lives as long as this thread
		err := s.network.Enter(number)
		if err == nil {
			err = cmd.Start()
		}
		started <- err
		if err == nil {
			_ = cmd.Wait() // the end of the test kills the machine, and awaitBoot reports an early end
		}
	})
	return <-started
}

// initOf returns the process id of a machine's systemd, or "" while the machine is down.
func (s *site) initOf(machine string) string {
	boots, _ := fs.Glob(os.DirFS(s.cgroup), machine+"/*/payload/init.scope/cgroup.procs") // the pattern is valid
	for _, file := range slices.Backward(boots) {
		pids, _ := os.ReadFile(filepath.Join(s.cgroup, file)) // the cgroup of a boot that has ended may be gone
		for pid := range strings.FieldsSeq(string(pids)) {
			if isInit(pid) {
				return pid
			}
		}
	}
	return ""
}

// isInit reports whether a process is the first of its PID namespace. The children of systemd begin in its cgroup, too.
func isInit(pid string) bool {
	status, err := os.ReadFile("/proc/" + pid + "/status")
	return err == nil && firstInNamespace.Match(status)
}

var firstInNamespace = regexp.MustCompile(`(?m)^NSpid:.*\t1$`)

// awaitBoot waits until a machine is up, with another systemd process than the given one.
func (s *site) awaitBoot(machine, before string) {
	s.t.Helper()
	for deadline := time.Now().Add(3 * time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if pid := s.initOf(machine); pid != "" && pid != before {
			if _, err := s.try(machine, "systemctl is-system-running --wait || systemctl is-active multi-user.target"); err == nil {
				return
			}
		}
	}
	console, err := os.ReadFile(filepath.Join(s.dir, machine+".console"))
	s.t.Fatalf("%s does not boot; its console (%v):\n%s", machine, err, console)
}

// reboot shuts a machine down and waits until it is up again.
func (s *site) reboot(machine string) {
	s.t.Helper()
	before := s.initOf(machine)
	_, _ = s.try(machine, "systemctl reboot") // the shutdown may end the command; awaitBoot fails unless the machine has rebooted
	s.awaitBoot(machine, before)
}

// reset ends all processes of some machines without a shutdown, and waits until the machines are up again.
func (s *site) reset(machines ...string) {
	s.t.Helper()
	before := make(map[string]string)
	for _, machine := range machines {
		before[machine] = s.initOf(machine)
		_, _ = s.try(machine, "systemctl reboot --force --force") // as in reboot
	}
	for _, machine := range machines {
		s.awaitBoot(machine, before[machine])
	}
}

// destroy ends a machine permanently, without a shutdown.
func (s *site) destroy(machine string) {
	s.t.Helper()
	require.NoError(s.t, os.WriteFile(filepath.Join(s.cgroup, machine, "cgroup.kill"), []byte("1"), 0))
}

// await defines the shell functions await, which repeats a command until it succeeds, and fails, which expects a failure.
// "set -e" ignores a command that begins with "!".
const await = `await() { (set +x; end=$(($(date +%s) + 180)); until "$@" >/dev/null 2>&1; do [ $(date +%s) -lt $end ] || { "$@"; exit; }; sleep 0.2; done); }
fails() { if "$@"; then echo "the command has succeeded, want a failure"; return 1; fi; }
`

// run runs shell commands as root on a machine, and fails the test if one of them fails. It returns their output, in which
// a line that begins with + echoes each command.
func (s *site) run(machine, commands string) string {
	s.t.Helper()
	out, err := s.try(machine, commands)
	if err != nil {
		s.t.Fatalf("on %s: %v; %s\n%s", machine, err, endFirst(out), s.logs())
	}
	return out
}

func (s *site) try(machine, commands string) (string, error) {
	out, err := os.CreateTemp(s.dir, "output") // unlike a pipe, a file may stay open in a background process
	if err != nil {
		return "", err
	}
	defer out.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), scriptTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "nsenter", "--target", s.initOf(machine), "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
		"/bin/sh", "-ec", "cd\n"+await+"set -x\n"+commands)
	cmd.Env = []string{"HOME=/root", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8"}
	cmd.Stdout, cmd.Stderr = out, out
	failed := cmd.Run()
	text, err := os.ReadFile(out.Name())
	return string(text), errors.Join(failed, err)
}

// logs returns the end of the logs of all machines that are up.
func (s *site) logs() (all string) {
	for _, machine := range s.machines {
		out, _ := s.try(machine, "set +ex; journalctl -q -n 15 -u 'troupe*'; tail -qn 20 /var/log/troupe/troupe.log /var/lib/troupe/troupe_server.log /var/log/zookeeper/log 2>/dev/null")
		all += "the logs of " + machine + ":\n" + out // a machine that is down has none
	}
	return all
}

// install installs a package on some machines, and leaves its file in root's home directory.
func (s *site) install(deb string, machines ...string) {
	s.t.Helper()
	name := filepath.Base(deb)
	s.share(deb, name)
	for _, machine := range machines {
		s.run(machine, "ln -sf /mnt/"+name+" .; dpkg -i "+name)
	}
}

// installPrograms installs the binary without the package, and the program load, in /usr/local/bin of some machines.
func (s *site) installPrograms(machines ...string) {
	s.t.Helper()
	self, err := os.Executable()
	require.NoError(s.t, err)
	s.share(self, "bin/"+loadCommand)
	s.share(servertest.TroupeBinary(s.t), "bin/troupe")
	for _, machine := range machines {
		s.run(machine, "ln -s /mnt/bin/* /usr/local/bin/; mkdir /etc/troupe")
	}
}

// A process that systemd has forked stays in systemd's cgroup for a moment, such as whenever a unit restarts.
func TestSite_ReachesAMachineWhoseSystemdHasForked(t *testing.T) {
	t.Parallel()
	s := newSite(t, admin)
	before := s.initOf(admin)
	s.run(admin, "systemd-run --unit=forked sleep infinity; systemctl show --value -p MainPID forked >/sys/fs/cgroup/init.scope/cgroup.procs")
	s.run(admin, "test $(wc -l </sys/fs/cgroup/init.scope/cgroup.procs) -gt 1")
	if got := s.initOf(admin); got != before {
		t.Errorf("systemd is process %q, want %q", got, before)
	}
}
