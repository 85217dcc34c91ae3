//go:build integration

package quorum

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

const (
	waitTimeout = 60 * time.Second // timeout of every wait
	interval    = 10 * time.Millisecond
)

func TestMain(m *testing.M) {
	servertest.SetParallelism(4) // these tests wait about half of the time
	os.Exit(servertest.Run(m))
}

func binary(t *testing.T) string {
	t.Helper()
	return servertest.TroupeBinary(t)
}

// minutes returns the requested duration of a soak test, or 0 for the short form.
func minutes(t *testing.T) time.Duration {
	t.Helper()
	env := os.Getenv("TROUPE_QUORUM_MINUTES")
	if env == "" {
		return 0
	}
	n, err := strconv.ParseFloat(env, 64)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(n * float64(time.Minute))
}

// ensemble is the servers of one test.
type ensemble struct {
	*testing.T
	*mesh.Ensemble
	ctx context.Context
}

// withDefaultPeerTimeout is for tests in which servers have to detect a silent peer. A server that is starved of CPU
// may then be taken for dead, so such tests must tolerate an election at any time.
func withDefaultPeerTimeout(spec mesh.Spec) mesh.Spec {
	spec.Config = append(spec.Config, "peerTimeout=")
	return spec
}

// plan chooses ports and directories for an ensemble, and starts nothing. Its peerTimeout is long unless
// withDefaultPeerTimeout is used.
func plan(t *testing.T, spec mesh.Spec) *ensemble {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real servers")
	}
	if spec.Servers == 0 {
		spec.Servers = 3
	}
	spec.Kind, spec.Binary, spec.Dir = servers.Troupe, cmp.Or(spec.Binary, binary(t)), t.TempDir()
	spec.Config = servers.MergeConfig([]string{"maxSessionTimeout=120000", "minSessionTimeout=500", "maxClientCnxns=0", "admin.serverPort=0",
		"syncLimit=20", "peerTimeout=10000"}, spec.Config)
	m, err := mesh.New(spec)
	if err != nil {
		t.Fatal(err)
	}
	e := &ensemble{t, m, t.Context()}
	t.Cleanup(func() {
		if t.Failed() {
			e.quoteLogs()
		}
		if err := m.Kill(); err != nil {
			t.Error(err)
		}
	})
	return e
}

// start runs an ensemble.
func start(t *testing.T, spec mesh.Spec) *ensemble {
	t.Helper()
	e := plan(t, spec)
	e.up()
	return e
}

// up starts servers, all if none is named, and waits until each serves.
func (e *ensemble) up(which ...int) {
	e.Helper()
	require.NoError(e.T, e.Start(wait.WithTimeout(e.T, waitTimeout), which...))
	if len(which) == 0 {
		which = e.others()
	}
	for _, i := range which { // a server that was already running may not be serving yet
		require.NoError(e.T, e.Servers[i].WaitServing(wait.WithTimeout(e.T, waitTimeout)))
	}
}

func (e *ensemble) kill(which ...int) {
	e.Helper()
	for _, i := range which {
		if err := e.Servers[i].Kill(); err != nil {
			e.Fatal(err)
		}
	}
}

func (e *ensemble) stop(which ...int) {
	e.Helper()
	for _, i := range which {
		if err := e.Servers[i].Stop(wait.WithTimeout(e.T, waitTimeout)); err != nil {
			e.Fatal(err)
		}
	}
}

func (e *ensemble) signal(sig os.Signal, which ...int) {
	e.Helper()
	for _, i := range which {
		if err := e.Servers[i].Signal(sig); err != nil {
			e.Fatal(err)
		}
	}
}

func (e *ensemble) wipe(which ...int) {
	e.Helper()
	for _, i := range which {
		if err := e.Wipe(i); err != nil {
			e.Fatal(err)
		}
	}
}

func (e *ensemble) leader() int {
	e.Helper()
	leader, err := e.Leader(wait.WithTimeout(e.T, waitTimeout))
	if err != nil {
		e.Fatal(err)
	}
	return leader
}

// others returns the indexes of all servers except the given ones.
func (e *ensemble) others(than ...int) []int {
	var list []int
	for i := range e.Servers {
		if !slices.Contains(than, i) {
			list = append(list, i)
		}
	}
	return list
}

// never fails the test if a condition becomes true within d.
func (e *ensemble) never(what string, d time.Duration, happens func() bool) {
	e.Helper()
	for deadline := time.Now().Add(d); time.Now().Before(deadline); time.Sleep(interval) {
		if happens() {
			e.Fatalf("unexpected event: %s", what)
		}
	}
}

// mode returns a server's mode from srvr, or "" if it does not serve.
func (e *ensemble) mode(i int) string {
	mode, err := probe.Mode(e.ctx, e.Addr(i))
	if err != nil {
		return ""
	}
	return mode
}

func (e *ensemble) serves(i int) bool { return e.mode(i) != "" }

// log returns a server's whole log.
func (e *ensemble) log(i int) string {
	b, err := os.ReadFile(filepath.Join(e.Dir(i), "server.log"))
	if err != nil {
		return err.Error()
	}
	return string(b)
}

// awaitLog waits until a server's log matches a regular expression.
func (e *ensemble) awaitLog(i int, pattern string) {
	e.Helper()
	want := regexp.MustCompile(pattern)
	wait.Within(e.T, waitTimeout, fmt.Sprintf("server.%d says %q", i+1, pattern), func() bool { return want.MatchString(e.log(i)) })
}

// elections counts how often a server has started serving under a new leader.
func (e *ensemble) elections(i int) int {
	return strings.Count(e.log(i), "the ensemble has a leader; serving clients")
}

// rejoins waits until a restarted server serves again. elections is the server's election count from before it went down.
// The server usually follows, but may have won another election.
func (e *ensemble) rejoins(i, elections int) {
	e.Helper()
	wait.Within(e.T, waitTimeout, fmt.Sprintf("server.%d is back", i+1), func() bool {
		mode := e.mode(i)
		return mode == "follower" || mode == "leader" && e.elections(i) > elections
	})
}

// session opens a session on one server, which may be without a leader at first.
func (e *ensemble) session(server int, timeout time.Duration) (conn *client.Conn) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "a session begins", func() (begun bool) {
		var err error
		conn, err = e.dial(server, client.Options{SessionTimeout: timeout})
		return err == nil
	})
	return conn
}

// lost reports whether a request has failed with a connection loss.
func lost(err error) bool {
	return errors.Is(err, client.ErrConnectionLost) || errors.Is(err, client.ErrNotSent) && !errors.Is(err, client.ErrSessionExpired)
}

// retryOnConnectionLoss retries an operation while it fails with a connection loss.
func (e *ensemble) retryOnConnectionLoss(do func() error) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "the operation completes without a connection loss", func() bool {
		err := do()
		if !lost(err) {
			require.NoError(e.T, err)
		}
		return err == nil
	})
}

// use runs a function in a new session at one server, and retries in another session after a connection loss.
func (e *ensemble) use(server int, do func(*client.Conn) error) {
	e.Helper()
	e.retryOnConnectionLoss(func() error {
		conn := e.session(server, waitTimeout)
		if err := do(conn); err != nil {
			return err
		}
		return conn.Close(wait.WithTimeout(e.T, waitTimeout))
	})
}

// creating returns a function that creates a znode with its path as its data. It may be called again after an answer
// was lost.
func (e *ensemble) creating(path string, mode wire.CreateMode) func(client.API) error {
	tries := 0
	return func(c client.API) error {
		_, err := c.Create(wait.WithTimeout(e.T, waitTimeout), path, []byte(path), wire.OpenACL, mode)
		tries++
		if tries > 1 && errors.Is(err, wire.NodeExists) {
			return nil
		}
		return err
	}
}

// dial connects to one server.
func (e *ensemble) dial(server int, o client.Options) (*client.Conn, error) {
	o.Servers = []string{e.Addr(server)}
	o.SessionTimeout, o.ConnectTimeout = cmp.Or(o.SessionTimeout, waitTimeout), waitTimeout/2
	conn, err := client.Dial(wait.WithTimeout(e.T, waitTimeout), o)
	if err != nil {
		return nil, err
	}
	e.Cleanup(conn.Abandon)
	return conn, nil
}

// resume resumes a connection's session on another server. It waits until that server accepts the session, or reports
// it expired.
func (e *ensemble) resume(conn *client.Conn, server int) (resumed *client.Conn, err error) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "a server answers the session resumption", func() bool {
		resumed, err = e.dial(server, client.Options{Session: conn.SessionID(), Password: conn.Password(),
			LastZxidSeen: conn.LastZxid(), SessionTimeout: conn.SessionTimeout()})
		return err == nil || errors.Is(err, client.ErrSessionExpired)
	})
	return resumed, err
}

// writable waits until a write over one server succeeds.
func (e *ensemble) writable(server int) {
	e.Helper()
	wait.Within(e.T, waitTimeout, "a write succeeds", func() bool { return e.write(server, waitTimeout/4) == nil })
}

// write makes one write over one server, in a session of its own.
func (e *ensemble) write(server int, d time.Duration) error {
	ctx, cancel := context.WithTimeout(e.ctx, d)
	defer cancel()
	conn, err := client.Dial(ctx, client.Options{Servers: []string{e.Addr(server)}, ConnectTimeout: d})
	if err != nil {
		return err
	}
	defer conn.Abandon()
	_, err = conn.Set(ctx, "/", nil, client.AnyVersion)
	return err
}

// quoteLogs logs the servers' last log lines in chronological order.
func (e *ensemble) quoteLogs() {
	var all []string
	for i := range e.Servers {
		for line := range strings.Lines(e.log(i)) {
			all = append(all, condenseLogLine(i, line))
		}
	}
	slices.Sort(all)
	const most = 150
	for i := range e.Servers {
		all = append(all, fmt.Sprintf("~ server.%d listens on %s", i+1, e.Addr(i)))
	}
	e.Logf("the servers' last words:\n%s", strings.Join(all[max(0, len(all)-most):], "\n"))
}

// condenseLogLine condenses a line of a server's log. Lines that are not JSON sort last.
func condenseLogLine(server int, line string) string {
	var fields map[string]any
	if err := json.Unmarshal([]byte(line), &fields); err != nil {
		return fmt.Sprintf("~ %d %s", server+1, strings.TrimSpace(line))
	}
	text := fmt.Sprintf("%v %d %v", fields["time"], server+1, fields["message"])
	for _, key := range []string{"peer", "from", "role", "mode", "leader", "epoch", "zxid", "why", "reason", "error"} {
		if v, ok := fields[key]; ok {
			text += fmt.Sprintf(" %s=%v", key, v)
		}
	}
	return text
}

// unused returns the address of a server.N line at which nobody listens.
func unused(t *testing.T) string {
	t.Helper()
	ports, err := servers.ReserveFreePorts(2)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { servers.ReleasePorts(ports...) })
	return fmt.Sprintf("127.0.0.1:%d:%d", ports[0], ports[1])
}

// inParallel runs n calls concurrently, and joins their errors.
func inParallel(n int, do func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// startWithoutWaiting starts servers without waiting for them to serve.
func (e *ensemble) startWithoutWaiting(which ...int) {
	e.Helper()
	require.NoError(e.T, e.StartWithoutWaitingForQuorum(wait.WithTimeout(e.T, waitTimeout), which...))
}

// replaceData replaces a server's data with the data in another server's directory.
func (e *ensemble) replaceData(server int, dir string) {
	e.Helper()
	own := filepath.Join(e.Dir(server), "data")
	require.NoError(e.T, errors.Join(os.RemoveAll(own), os.Rename(filepath.Join(dir, "data"), own)))
}
