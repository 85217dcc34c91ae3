//go:build integration

package live

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers/lan"
)

// The ports of the manual, which every server has.
const (
	clientPort   = 2181
	securePort   = 2281
	quorumPort   = 2888
	electionPort = 3888
)

// waitTimeout bounds every wait. Several migrations may share a small machine.
const waitTimeout = 6 * time.Minute

// site is the network with the old and the new servers. The clients run on host 0.
type site struct {
	*testing.T
	run
	plan
	dir      string
	network  *lan.LAN
	ca       *certtest.Identity
	old, new []*server
	// secretBetweenServers and secretToClients count the packets that show the clients' data.
	secretBetweenServers, secretToClients atomic.Int64
}

// server is a machine with ZooKeeper or Troupe.
type server struct {
	*site
	name    string // old1, new1 and so on
	host    int
	id      int64
	process *subprocess.Child
}

func newSite(t *testing.T, r run, p plan) *site {
	s := &site{T: t, run: r, plan: p, ca: certtest.NewCA(t, "ca")}
	var err error
	s.dir, err = os.MkdirTemp("", fmt.Sprintf("troupe-takeover-%d-", r.Seed))
	require.NoError(t, err)
	s.network, err = lan.New(len(s.OldIDs)+len(s.NewIDs), r.Seed)
	require.NoError(t, err)
	s.network.SetTap(s.inspect)
	for i, id := range s.OldIDs {
		s.old = append(s.old, &server{site: s, name: fmt.Sprint("old", i+1), host: i + 1, id: id})
	}
	for i, id := range s.NewIDs {
		s.new = append(s.new, &server{site: s, name: fmt.Sprint("new", i+1), host: len(s.old) + i + 1, id: id})
	}
	t.Cleanup(func() {
		kill(s.servers()...)
		require.NoError(t, s.network.Close())
		if t.Failed() {
			t.Logf("the configurations and logs are in %s", s.dir)
		} else {
			require.NoError(t, os.RemoveAll(s.dir))
		}
	})
	s.writeCredentials()
	return s
}

func (s *site) servers() []*server { return slices.Concat(s.old, s.new) }

// inspect looks for the clients' data in a packet.
func (s *site) inspect(packet []byte) {
	const ipHeader = 20
	if !bytes.Contains(packet, []byte(secret)) {
		return
	}
	from := binary.BigEndian.Uint16(packet[ipHeader:])
	to := binary.BigEndian.Uint16(packet[ipHeader+2:])
	if from == quorumPort || to == quorumPort {
		s.secretBetweenServers.Add(1)
	} else {
		s.secretToClients.Add(1)
	}
}

// setLinks sets the quality between one server and all others. The clients still reach it.
func (s *site) setLinks(of *server, q lan.LinkQuality) {
	for _, other := range s.servers() {
		s.network.SetQuality(of.host, other.host, q)
		s.network.SetQuality(other.host, of.host, q)
	}
}

// await polls a condition.
func (s *site) await(what string, holds func() error) {
	s.Helper()
	for end := time.Now().Add(waitTimeout); ; time.Sleep(time.Second) {
		err := holds()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			s.Fatalf("timed out waiting until %s: %v", what, err)
		}
	}
}

func (s *site) step(format string, args ...any) {
	s.Helper()
	s.Logf("%s %s", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

func (s *site) write(path, text string) {
	require.NoError(s.T, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(s.T, os.WriteFile(path, []byte(text), 0o600))
}

func (s *site) read(path string) string {
	text, err := os.ReadFile(path)
	require.NoError(s.T, err)
	return string(text)
}

func (v *server) ip() string { return lan.IP(v.host) }

func (v *server) address(port int) string { return net.JoinHostPort(v.ip(), fmt.Sprint(port)) }

func (v *server) path(name string) string { return filepath.Join(v.dir, v.name, name) }

func (v *server) isOld() bool { return v.host <= len(v.old) }

func (v *server) log() string { return v.read(v.path("log")) }

// javaFlags keep a JVM small. DIGEST-MD5 needs FIPS mode to be off.
func javaFlags() []string {
	return []string{"-Xmx96m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+UnlockDiagnosticVMOptions",
		"-XX:-BytecodeVerificationRemote", "-Dio.netty.eventLoopThreads=1", "-Dio.netty.leakDetection.level=disabled", "-Dzookeeper.fips-mode=false",
		"-Dzookeeper.jmx.log4j.disable=true", "-Dorg.slf4j.simpleLogger.showDateTime=true", "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS"}
}

func (v *server) start() {
	cmd := exec.Command(v.Troupe, "server", "zoo.cfg")
	switch {
	case v.isOld() && v.WorkedRun:
		cmd = v.command("exec " + zkServer + " start-foreground")
	case v.isOld():
		cmd = exec.Command("java", slices.Concat(javaFlags(), v.jaasFlag(), []string{"-Dzookeeper.DigestAuthenticationProvider.superDigest=" + superDigest,
			"-cp", v.ClassPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", v.path("zoo.cfg")})...)
	}
	log, err := os.OpenFile(v.path("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(v.T, err)
	defer log.Close()
	cmd.Stdout = log
	cmd.Stderr = log
	v.process = v.spawn(cmd)
}

// spawn starts a process on the server's machine, in the directory of its zoo.cfg.
func (v *server) spawn(cmd *exec.Cmd) *subprocess.Child {
	cmd.Dir = v.path("")
	child, err := subprocess.SpawnWithThreadSetup(func() error {
		if v.WorkedRun {
			return errors.Join(v.network.Enter(v.host), lan.UseHostsFile(v.file("hosts")))
		}
		return v.network.Enter(v.host)
	}, cmd)
	require.NoError(v.T, err)
	return child
}

// stop ends the server's process as a service manager does.
func (v *server) stop() {
	require.NoError(v.T, v.process.Signal(syscall.SIGTERM))
	<-v.process.Exited()
}

func start(servers ...*server) {
	for _, v := range servers {
		v.start()
	}
}

func kill(servers ...*server) {
	for _, v := range servers {
		if v.process != nil {
			require.NoError(v.T, v.process.Kill())
		}
	}
	for _, v := range servers {
		if v.process != nil {
			<-v.process.Exited()
		}
	}
}

// command returns a shell command with the server's own directories in place of the packages'.
func (v *server) command(text string) *exec.Cmd {
	text = strings.NewReplacer("/etc/troupe", v.path(""), "/var/lib/troupe", v.path("data"), debianConf, v.path("")).Replace(text)
	if v.isOld() && v.WorkedRun { // Debian's scripts know no other place. The mount is private to the command.
		text = fmt.Sprintf("mount --bind %s %s\n%s", v.path(""), debianConf, text)
	}
	cmd := exec.Command("sh", "-ec", text)
	cmd.Env = append(os.Environ(), "PATH="+v.file("bin")+":"+os.Getenv("PATH"))
	return cmd
}

// shell starts a command on the server's machine, and returns the function that waits for its output.
func (v *server) shell(command string) (wait func() (string, error)) {
	var out bytes.Buffer
	cmd := v.command(command)
	cmd.Stdout = &out
	cmd.Stderr = &out
	child := v.spawn(cmd)
	return func() (string, error) {
		<-child.Exited()
		if status := child.ExitCode(); status != 0 {
			return out.String(), fmt.Errorf("%s on %s: exit status %d: %s", command, v.name, status, &out)
		}
		return out.String(), nil
	}
}

func (v *server) try(command string) (string, error) { return v.shell(command)() }

func (v *server) must(command string) string {
	v.Helper()
	out, err := v.try(command)
	require.NoError(v.T, err)
	return out
}

// awaitOutput runs a command until its output has all of the texts, whatever its exit status.
func (v *server) awaitOutput(command string, texts ...string) (out string) {
	v.Helper()
	v.await(fmt.Sprintf("%s on %s prints %q", command, v.name, texts), func() error {
		if !v.process.Running() {
			v.Fatalf("%s has exited: %s", v.name, v.log())
		}
		out, _ = v.try(command)
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(out, text) }) {
			return fmt.Errorf("it prints %s", out)
		}
		return nil
	})
	return out
}

// leads reports whether an old server is the leader: no other listens at its quorum port.
func (v *server) leads() bool { return v.listens(quorumPort) }

// listens reports whether the server's process is running, and listens at a port.
func (v *server) listens(port int) bool {
	const listening = "0A"
	for _, table := range []string{"tcp", "tcp6"} {
		sockets, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", v.process.Pid(), table)) // an exited process has none
		for line := range strings.Lines(string(sockets)) {
			if f := strings.Fields(line); strings.HasSuffix(f[1], fmt.Sprintf(":%04X", port)) && f[3] == listening {
				return true
			}
		}
	}
	return false
}

func (s *site) oldLeader() (leader *server) {
	s.await("the old ensemble has a leader", func() error {
		if !slices.ContainsFunc(s.old, func(v *server) bool { return v.process.Running() }) {
			s.Fatalf("all old servers have exited: %s", s.old[0].log())
		}
		i := slices.IndexFunc(s.old, (*server).leads)
		if i < 0 {
			return fmt.Errorf("no old server listens at port %d", quorumPort)
		}
		leader = s.old[i]
		return nil
	})
	return leader
}
