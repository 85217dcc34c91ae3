package main

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// oldest is the earliest released commit. Every package has to work with its data and settings.
const oldest = "838eb4d"

// The test starts from a server that was installed without the Debian package, and installs the package over it.
func TestDeb_PackageCanBeInstalledUpgradedRemovedAndPurged(t *testing.T) {
	m := newMachine(t)
	output(t, exec.Command("cp", released(t, "*.deb"), filepath.Join(m.shared, "troupe.deb")))
	buildOldest(t, filepath.Join(m.shared, "oldest"))

	m.run(`
mkdir -p /etc/troupe
printf '# mine\ndataDir=/var/lib/troupe\nclientPort=2181\nclientPortAddress=127.0.0.1\n' >/etc/troupe/zoo.cfg
/mnt/oldest start /etc/troupe/zoo.cfg
/mnt/oldest cli create /kept value
/mnt/oldest stop /etc/troupe/zoo.cfg`)

	m.run(`dpkg --install /mnt/troupe.deb </dev/null`)
	if got := m.run(`head -1 /etc/troupe/zoo.cfg; ls /etc/troupe; stat -c %U:%G /var/lib/troupe/*; troupe version`); !strings.HasPrefix(got,
		"# mine\nzoo.cfg\ntroupe:troupe\n") ||
		strings.Contains(got, "root") || !strings.Contains(got, lastCommit(t)) {
		t.Errorf("after the installation: got\n%s\nwant the existing zoo.cfg kept, the data owned by troupe, and the last commit's version", got)
	}
	m.run(`grep -q 'Mozilla Public License' /usr/share/doc/troupe/copyright; bash -c '. /usr/share/bash-completion/completions/troupe; complete -p troupe'`)
	if said := m.run(`systemd-analyze verify --man=no /usr/lib/systemd/system/troupe.service /usr/lib/systemd/system/troupe-backup.service 2>&1`); strings.Contains(said, "troupe") {
		t.Errorf("systemd-analyze complains about the units: %s", said)
	}
	if got := m.run(`dpkg-query --show --showformat '${Depends}' troupe`); !strings.Contains(got, "procps") {
		t.Errorf("Depends = %q, want procps, for the unit's /bin/kill", got)
	}

	ready := notifications(t, filepath.Join(m.shared, "notify"))
	m.run(startUnit)
	select {
	case <-ready:
	case <-time.After(testTimeout):
		t.Fatal("the unit's server does not report that it is ready:\n" + m.run("cat /var/log/troupe/troupe.log"))
	}
	if got := m.run(`zkCli.sh get /kept; zkServer.sh status; ` + askSrvr); !strings.Contains(got, "\nvalue\n") ||
		!strings.Contains(got, "Mode: standalone") || !strings.Contains(got, ", built on 20") {
		t.Errorf("server on the old release's data: got %s, want the old znode, standalone mode and a build date", got)
	}
	if owner := m.run(`stat -c %U /proc/$(cat /var/lib/troupe/troupe_server.pid)`); owner != "troupe\n" {
		t.Errorf("the server runs as user %q, want troupe", owner)
	}
	m.run(`logrotate --force /etc/logrotate.d/troupe; zkServer.sh stop; test -s /var/log/troupe/troupe.log.1`)

	// installing again is an upgrade, which must keep the edited zoo.cfg
	m.run(`dpkg --install /mnt/troupe.deb </dev/null; test "$(head -1 /etc/troupe/zoo.cfg)" = '# mine'`)
	m.run(`dpkg --remove troupe; test -e /var/lib/troupe/myid -o -d /var/lib/troupe/troupe; test -e /etc/troupe/zoo.cfg; ! test -e /usr/bin/zkServer.sh`)
	m.run(`dpkg --purge troupe; ! getent passwd troupe; ! getent group troupe`)
	if left := m.run(`find /etc /usr /var -xdev -name '*troupe*'`); left != "" {
		t.Errorf("purging the package left files behind: %s", left)
	}
}

// askSrvr is a shell command that sends the four-letter word srvr to the local server.
const askSrvr = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; cat <&3'`

// startUnit is a shell script that runs the systemd unit's ExecStart command as the unit's user.
const startUnit = `
unit=/usr/lib/systemd/system/troupe.service
command=$(sed -n 's/^ExecStart=//p' $unit)
user=$(sed -n 's/^User=//p' $unit)
chmod 0777 /mnt/notify
NOTIFY_SOCKET=/mnt/notify setpriv --reuid "$user" --regid "$user" --init-groups $command </dev/null >/dev/null 2>&1 &`

// notifications listens on a socket as systemd would. The returned channel is closed when a server reports READY=1.
func notifications(t *testing.T, path string) (ready <-chan struct{}) {
	t.Helper()
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	said := make(chan struct{})
	go func() {
		for b := make([]byte, 4096); ; {
			n, err := socket.Read(b)
			if err != nil {
				return
			}
			if strings.Contains("\n"+string(b[:n])+"\n", "\nREADY=1\n") {
				close(said)
				return
			}
		}
	}()
	return said
}

// buildOldest builds the binary of the oldest release.
func buildOldest(t *testing.T, binary string) {
	t.Helper()
	if err := exec.Command("git", "cat-file", "-e", oldest+"^{commit}").Run(); err != nil {
		if os.Getenv("TROUPE_LONG") != "" {
			t.Fatal("this clone's history does not go back to ", oldest)
		}
		t.Skip("this clone's history does not go back to ", oldest)
	}
	source := filepath.Join(t.TempDir(), "source")
	output(t, exec.Command("git", "clone", "--quiet", "--shared", output(t, exec.Command("git", "rev-parse", "--show-toplevel")), source))
	output(t, exec.Command("git", "-C", source, "checkout", "--quiet", oldest))
	output(t, exec.Command("go", "build", "-C", source, "-trimpath", "-o", binary, "./cmd/troupe"))
}
