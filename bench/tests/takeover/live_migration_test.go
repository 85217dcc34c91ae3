//go:build integration

package takeover

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// oldEnsemble is a running Apache ZooKeeper ensemble that is migrated live.
type oldEnsemble struct {
	*testing.T
	dir     string
	classes string
	config  []string // more lines for each zoo.cfg, which override the others
	flags   []string // more JVM flags
	ports   []int    // quorum, election and client port of each server
	running []*subprocess.Child
}

func newOldEnsemble(t *testing.T, version string, size int) *oldEnsemble {
	t.Helper()
	return newOldEnsembleWith(t, version, size, nil, nil)
}

func newOldEnsembleWith(t *testing.T, version string, size int, config, flags []string) *oldEnsemble {
	t.Helper()
	o := stoppedOldEnsemble(t, version, size, config, flags)
	for i := range o.running {
		o.start(i)
	}
	return o
}

func stoppedOldEnsemble(t *testing.T, version string, size int, config, flags []string) *oldEnsemble {
	t.Helper()
	ports, err := servers.ReserveFreePorts(3 * size)
	if err != nil {
		t.Fatal(err)
	}
	o := &oldEnsemble{T: t, dir: t.TempDir(), classes: servertest.ClassPathOf(t, version), config: config, flags: flags, ports: ports,
		running: make([]*subprocess.Child, size)}
	t.Cleanup(func() {
		for i := range o.running {
			o.kill(i)
			if out, err := os.ReadFile(o.log(i)); t.Failed() {
				t.Logf("old server %d (%v):\n%s", i+1, err, out[max(0, len(out)-8<<10):])
			}
		}
	})
	return o
}

func (o *oldEnsemble) start(i int) {
	o.Helper()
	dir := filepath.Join(o.dir, fmt.Sprint(i+1))
	lines := []string{"dataDir=" + dir, "tickTime=500", "initLimit=20", "syncLimit=20", "maxSessionTimeout=60000",
		"admin.enableServer=false", "reconfigEnabled=true", "standaloneEnabled=false", "maxClientCnxns=0"}
	for k := range o.running {
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d", k+1, o.ports[3*k], o.ports[3*k+1]))
	}
	lines = append(lines, fmt.Sprintf("clientPort=%d", o.ports[3*i+2]), "clientPortAddress=127.0.0.1")
	lines = append(lines, o.config...)
	cfg := filepath.Join(dir, "zoo.cfg")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		o.Fatal(err)
	}
	for path, text := range map[string]string{filepath.Join(dir, "myid"): fmt.Sprint(i + 1), cfg: strings.Join(lines, "\n") + "\n"} {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			o.Fatal(err)
		}
	}
	out, err := os.OpenFile(filepath.Join(dir, "out"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		o.Fatal(err)
	}
	defer out.Close()
	flags := append([]string{"-Xmx192m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.extendedTypesEnabled=true"}, o.flags...)
	cmd := exec.Command("java", append(flags, "-cp", o.classes, "org.apache.zookeeper.server.quorum.QuorumPeerMain", cfg)...)
	cmd.Stdout, cmd.Stderr = out, out
	o.running[i], err = subprocess.Spawn(cmd)
	if err != nil {
		o.Fatal(err)
	}
}

func (o *oldEnsemble) log(i int) string { return filepath.Join(o.dir, fmt.Sprint(i+1), "out") }

func (o *oldEnsemble) kill(i int) {
	if c := o.running[i]; c != nil {
		if err := c.Kill(); err != nil {
			o.Error(err)
		}
		<-c.Exited()
		o.running[i] = nil
	}
}

// broadcasts counts in a server's log how often it has reached the broadcast phase.
func (o *oldEnsemble) broadcasts(i int) int {
	o.Helper()
	out, err := os.ReadFile(o.log(i))
	if err != nil {
		o.Fatal(err)
	}
	return strings.Count(string(out), "- broadcast")
}

func (o *oldEnsemble) restart(i int) {
	o.Helper()
	was := o.broadcasts(i)
	if err := o.running[i].Signal(syscall.SIGTERM); err != nil {
		o.Fatal(err)
	}
	<-o.running[i].Exited()
	o.start(i)
	wait.Until(o.T, fmt.Sprintf("old server %d comes back", i+1), func() bool { return o.broadcasts(i) > was })
}

func (o *oldEnsemble) addresses(port int) (all []string) {
	for i := range o.running {
		all = append(all, fmt.Sprintf("127.0.0.1:%d", o.ports[3*i+port]))
	}
	return all
}

// mode returns a server's mode from srvr.
func (o *oldEnsemble) mode(i int) string {
	mode, err := probe.Mode(o.Context(), o.addresses(2)[i])
	if err != nil {
		return ""
	}
	return mode
}

// leader waits until the old ensemble has a leader, and returns its index.
func (o *oldEnsemble) leader() int {
	o.Helper()
	leader := -1
	wait.Within(o, waitTimeout, "the old ensemble has a leader", func() bool {
		serving := 0
		leader = -1
		for i := range o.running {
			switch o.mode(i) {
			case "leader":
				leader = i
				serving++
			case "follower":
				serving++
			}
		}
		return serving == len(o.running) && leader >= 0
	})
	return leader
}

// newServers are the Troupe servers that follow an old ensemble.
type newServers struct{ *cluster }

func startNewServers(o *oldEnsemble, n int) *newServers {
	o.Helper()
	h := &newServers{newCluster(o.T, n)}
	for _, s := range h.sites {
		s.config = append(s.config, "follow="+strings.Join(o.addresses(0), ","))
	}
	return h
}

// leads reports whether one of these servers leads its own ensemble.
func (h *newServers) leads() bool { return h.leading() >= 0 }

func dialAny(t *testing.T, servers []string) *client.Conn {
	t.Helper()
	return dial(t, client.Options{Servers: servers})
}

// takeOver runs 'troupe takeover' at a server. It retries, as the command advises, while the server lags too much on a
// busy machine.
func (h *newServers) takeOver(i int, args ...string) (string, error) {
	h.Helper()
	args = append([]string{"takeover", filepath.Join(h.sites[i].dir, "zoo.cfg")}, args...)
	for ctx := wait.WithTimeout(h.sites[i].T, waitTimeout); ; {
		out, err := exec.CommandContext(ctx, servertest.TroupeBinary(h.T), args...).CombinedOutput()
		h.Logf("%s", out)
		if !strings.Contains(string(out), "try again when there is less load") || slices.Contains(args, "--result") {
			return string(out), err
		}
	}
}

// result waits until a server's takeover has ended, and returns the command's output.
func (h *newServers) result(i int) (out string, err error) {
	h.Helper()
	wait.Until(h.T, "the takeover ends", func() bool {
		out, err = h.takeOver(i, "--result")
		return !strings.Contains(out, "still at work")
	})
	return out, err
}

// TestTakeover_SurvivesSnapshotDuringRejoin: while a new server rejoins the old leader as a follower, so much is
// written that it needs another snapshot. The takeover still completes.
func TestTakeover_SurvivesSnapshotDuringRejoin(t *testing.T) {
	servertest.SkipUnlessLong(t)
	o := newOldEnsemble(t, "3.9.6", 1)
	o.leader()
	h := startNewServers(o, 3)
	h.startWithoutWaiting(servers.Troupe, 0, 1, 2)
	h.serve(0, 1, 2)
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	var written atomic.Int64
	defer writers.Wait()
	defer stop()
	for range 4 {
		conn := dialAny(t, o.addresses(2))
		for range 100 {
			writers.Go(func() {
				for err := error(nil); err == nil && ctx.Err() == nil; written.Add(1) {
					_, err = conn.Set(ctx, "/", nil, -1)
				}
			})
		}
	}
	wait.Until(t, "many writes are done", func() bool { return written.Load() > 2000 })
	if _, err := h.takeOver(0, "--reconfigure"); err != nil {
		t.Error(err)
	}
	for i, s := range h.sites {
		t.Logf("server %d received %d snapshots", i+1, strings.Count(s.log(), "takeover_copy_finished"))
	}
}
