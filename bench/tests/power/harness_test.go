//go:build integration

package power

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/sys/subprocess"
	"troupe/bench/checks"
	"troupe/bench/clients"
	"troupe/bench/servers"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

const waitTimeout = time.Minute // timeout of every wait

func TestMain(m *testing.M) { os.Exit(servertest.Run(m)) }

// site is the set of machines in one test. Each has a directory on the recording disk; its zoo.cfg and its log are
// elsewhere.
type site struct {
	*testing.T
	dir, program string
	ports        [][]int    // per server: the client, quorum, election and admin ports
	config       [][]string // per server: extra lines of its zoo.cfg
	running      []*servers.Server
	disk         *disk.Disk // nil while the recording disk is not mounted
	load         *clients.Load
}

// newSite chooses ports and directories for servers. More than one server form an ensemble.
func newSite(t *testing.T, size int, config ...string) *site {
	servertest.ExpectAlarms(t, alarms.OfDiskFault...) // every test here cuts the power, or stalls a disk
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	s := &site{T: t, dir: t.TempDir(), program: servertest.TroupeBinary(t), running: make([]*servers.Server, size)}
	ports, err := servers.ReserveFreePorts(4 * size)
	require.NoError(s.T, err)
	s.ports = slices.Collect(slices.Chunk(ports, 4))
	for i := range size {
		require.NoError(s.T, os.MkdirAll(s.path(i), 0o755))
		s.config = append(s.config, []string{"dataDir=" + s.path(i, "data"), fmt.Sprint("clientPort=", s.ports[i][0]), "maxSessionTimeout=120000",
			// long limits, so that a server starved of CPU is not considered dead
			"admin.enableServer=false", "initLimit=10", "syncLimit=5", "peerTimeout=10000"})
		if size > 1 {
			require.NoError(s.T, os.Mkdir(s.path(i, "data"), 0o755))
			require.NoError(s.T, os.WriteFile(s.path(i, "data", "myid"), fmt.Appendln(nil, i+1), 0o644))
			s.set(i, s.lines(s.all()...)...)
		}
		s.set(i, config...)
	}
	t.Cleanup(func() {
		s.halt()
		if t.Failed() {
			s.Log(s.logs())
		}
		if s.disk != nil {
			s.unmount()
		}
		servers.ReleasePorts(ports...)
	})
	return s
}

func (s *site) all() (all []int) {
	for i := range s.running {
		all = append(all, i)
	}
	return all
}

func (s *site) root() string { return filepath.Join(s.dir, "disk") }

// path returns a path in a server's directory on the disk.
func (s *site) path(i int, below ...string) string {
	return filepath.Join(s.root(), fmt.Sprint(i+1), filepath.Join(below...))
}

func (s *site) home(i int) string   { return filepath.Join(s.dir, fmt.Sprint("server.", i+1)) }
func (s *site) zooCfg(i int) string { return filepath.Join(s.home(i), "zoo.cfg") }
func (s *site) addr(i int) string   { return fmt.Sprint("127.0.0.1:", s.ports[i][0]) }

// lines returns the server.N lines of some servers.
func (s *site) lines(which ...int) (lines []string) {
	for _, i := range which {
		lines = append(lines, fmt.Sprintf("server.%d=127.0.0.1:%d:%d:participant;%s", i+1, s.ports[i][1], s.ports[i][2], s.addr(i)))
	}
	return lines
}

// set sets lines of a server's zoo.cfg, from its next start on.
func (s *site) set(i int, lines ...string) { s.config[i] = servers.MergeConfig(s.config[i], lines) }

// mount mounts the recording disk. Files that already exist count as durable.
func (s *site) mount() {
	s.Helper()
	d, err := disk.Mount(s.root())
	if errors.Is(err, disk.ErrUnavailable) && os.Getenv(variable) == "" {
		servertest.RequireDependency(s.T, err)
	}
	require.NoError(s.T, err)
	s.disk = d
}

// unmount ends the load, the servers and the recording.
func (s *site) unmount() *disk.Recording {
	s.Helper()
	s.halt()
	r, err := s.disk.Unmount()
	s.disk = nil
	require.NoError(s.T, err)
	return r
}

// enter moves the thread that starts a server into the recording disk's mount namespace, if the disk is mounted.
func (s *site) enter() error {
	if s.disk == nil {
		return nil
	}
	return s.disk.Enter()
}

// launch starts servers, and waits until each accepts connections.
func (s *site) launch(which ...int) error {
	for _, i := range which {
		server, err := servers.Start(wait.WithTimeout(s.T, waitTimeout),
			servers.ServerSpec{Kind: servers.Troupe, Binary: s.program, Dir: s.home(i), Config: s.config[i],
				WaitOnlyForPort: true, EnterNamespace: s.enter})
		if err != nil {
			return fmt.Errorf("server.%d: %w", i+1, err)
		}
		s.running[i] = server
	}
	return nil
}

// start starts servers, and waits until each serves.
func (s *site) start(which ...int) error {
	err := s.launch(which...)
	for _, i := range which {
		if err == nil {
			err = s.running[i].WaitServing(wait.WithTimeout(s.T, waitTimeout))
		}
	}
	return err
}

func (s *site) kill(which ...int) {
	s.Helper()
	for _, i := range which {
		if s.running[i] != nil {
			require.NoError(s.T, s.running[i].Kill())
		}
	}
}

// halt ends the clients and the servers.
func (s *site) halt() {
	s.Helper()
	if s.load != nil {
		s.load.Abandon()
	}
	s.kill(s.all()...)
}

// leader waits until a server leads.
func (s *site) leader() (leader int, err error) {
	err = wait.Retry(s.T, func(ctx context.Context) error {
		leading := servers.ServersInMode(ctx, s.running, "leader")
		if len(leading) != 1 {
			return fmt.Errorf("%d leaders, want 1", len(leading))
		}
		leader = leading[0]
		return nil
	})
	return leader, err
}

// troupe runs a command of the program, and returns its output.
func (s *site) troupe(args ...string) (string, error) {
	var out bytes.Buffer
	cmd := exec.CommandContext(wait.WithTimeout(s.T, waitTimeout), s.program, args...)
	cmd.Stdout, cmd.Stderr = &out, &out
	child, err := subprocess.SpawnWithThreadSetup(s.enter, cmd)
	if err != nil {
		return "", err
	}
	<-child.Exited()
	if child.ExitCode() != 0 {
		err = fmt.Errorf("troupe %s has ended with status %d: %s", args[0], child.ExitCode(), &out)
	}
	return out.String(), err
}

// write starts writing clients on the given servers. Most writes are longer than a disk sector, so that they can be
// torn.
func (s *site) write(which ...int) {
	s.Helper()
	o := clients.Options{Writers: 2, MaxInFlight: 4, PaddingBytes: 600}
	for _, i := range which {
		o.Servers = append(o.Servers, s.addr(i))
	}
	s.writeAs(o)
}

func (s *site) writeAs(o clients.Options) {
	s.Helper()
	o.Root, o.ThinkTime = "/w", max(o.ThinkTime, 10*time.Millisecond)
	l, err := clients.Start(wait.WithTimeout(s.T, waitTimeout), o)
	require.NoError(s.T, err)
	s.load = l
}

// awaitWrites waits until each client has n more acknowledged writes.
func (s *site) awaitWrites(n int64) {
	s.Helper()
	require.NoError(s.T, s.load.AwaitWritesPerWriter(wait.WithTimeout(s.T, waitTimeout), n))
}

// requestLogsAt returns the clients' request logs as of a point in time.
func (s *site) requestLogsAt(at time.Time) map[string]clients.RequestLog {
	accounts := s.load.RequestLogs()
	for root, a := range accounts {
		accounts[root] = a.AsOf(at)
	}
	return accounts
}

// tree reads a server's tree in a new session, which also shows that the server accepts writes. It retries after a
// connection loss, since the servers may still be electing a leader.
func (s *site) tree(i int) (tree clients.Tree, err error) {
	err = wait.Retry(s.T, func(ctx context.Context) error {
		conn, err := client.Dial(ctx, client.Options{Servers: []string{s.addr(i)}, SessionTimeout: waitTimeout})
		if err != nil {
			return err
		}
		defer conn.Abandon()
		tree, err = clients.ReadTree(ctx, conn, "/")
		return err
	})
	return tree, err
}

// checkTrees returns an error unless the given servers have the same tree, and it is consistent with the clients' histories.
func (s *site) checkTrees(accounts map[string]clients.RequestLog, which ...int) error {
	first, err := s.tree(which[0])
	if err != nil {
		return err
	}
	complaints := checks.CheckWrites(accounts, first)
	for _, i := range which[1:] {
		other, err := s.tree(i)
		if err != nil {
			return err
		}
		complaints = append(complaints, checks.CompareTrees(first, other)...)
	}
	if len(complaints) > 0 {
		return fmt.Errorf("%d violations, the first: %s", len(complaints), complaints[0])
	}
	return nil
}

// recovers is the default check after a simulated power loss: all servers start, and have every acknowledged write.
func (s *site) recovers(c powerLoss) error {
	if err := s.start(s.all()...); err != nil {
		return err
	}
	return s.checkTrees(s.requestLogsAt(c.at), s.all()...)
}

// logs returns the tails of the servers' logs.
func (s *site) logs() (text string) {
	for i := range s.running {
		if log, err := os.ReadFile(filepath.Join(s.home(i), "server.log")); err == nil {
			text += fmt.Sprintf("server.%d:\n%s\n", i+1, log[max(0, len(log)-3000):])
		}
	}
	return text
}
