//go:build integration

package load_test

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/internal/load"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// onBothSystems runs a test against Troupe, and in its long form also against ZooKeeper.
func onBothSystems(t *testing.T, size int, config []string, test func(*testing.T, *servers.Ensemble, load.Options)) {
	t.Parallel()
	kinds := []servers.Kind{servers.Troupe}
	if servertest.LongTestsEnabled() {
		kinds = append(kinds, servers.Apache)
	}
	for _, kind := range kinds {
		t.Run(string(kind), func(t *testing.T) {
			spec := servers.ServerSpec{Kind: kind, Dir: t.TempDir(), Config: config}
			if kind == servers.Troupe {
				spec.Binary = servertest.TroupeBinary(t)
			} else {
				spec.ClassPath = servertest.ClassPath(t)
				spec.Args = []string{"-XX:TieredStopAtLevel=1"}
			}
			e, err := servers.StartServers(wait.WithTimeout(t, 5*time.Minute), spec, size)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, e.Kill()) })
			o := brief(t)
			o.ExternalServers = e.Addrs()
			o.Workloads = []load.Workload{load.Create}
			o.ConcurrencyLevels = []load.Concurrency{{Sessions: 3, Outstanding: 5}}
			test(t, e, o)
		})
	}
}

// progress is read while a benchmark writes it.
type progress struct {
	mu   sync.Mutex
	text []byte
}

func (p *progress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.text = append(p.text, b...)
	return len(b), nil
}

func (p *progress) find(pattern string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return string(regexp.MustCompile(pattern).Find(p.text))
}

func dial(t *testing.T, e *servers.Ensemble) (conn *client.Conn) {
	wait.NoError(t, func() (err error) {
		conn, err = client.Dial(t.Context(), client.Options{Servers: strings.Split(e.Addrs(), ",")})
		return err
	})
	t.Cleanup(conn.Abandon)
	return conn
}

func checkTopLevel(t *testing.T, e *servers.Ensemble, want ...string) {
	t.Helper()
	got, _, err := dial(t, e).Children(t.Context(), "/", false)
	got = slices.DeleteFunc(got, func(name string) bool { return !strings.HasPrefix(name, "bench") })
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("got the znodes %q (%v), want %q", got, err, want)
	}
}

func TestConnect_KeepsItsBoundAndCleansUpAfterAnInterrupt(t *testing.T) {
	onBothSystems(t, 1, nil, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		var out progress
		o.Progress = &out
		o.Duration = time.Hour
		o.MaxDataBytes = 256 << 10
		ctx, interrupt := context.WithCancel(t.Context())
		result := make(chan error, 1)
		go func() {
			_, err := load.Run(ctx, o)
			result <- err
		}()
		conn := dial(t, e)
		wait.Until(t, "the progress shows creates, and several batches are done", func() bool {
			n, err := conn.AllChildrenNumber(ctx, "/")
			if err != nil || n*o.ValueBytes > int(o.MaxDataBytes) {
				t.Fatalf("got %d znodes of 1 KiB (%v), want at most 256", n, err)
			}
			return conn.LastZxid().Counter() > 1000 && out.find(`[1-9]\d* ops/s  0 errors  create`) != ""
		})
		_, err := conn.Exists(ctx, out.find(`/bench-\w+`), false)
		if err != nil || out.find(`^This benchmark will saturate`) == "" {
			t.Errorf("got %q (%v), want a warning with the root", out.find(`(?s).*`), err)
		}
		interrupt()
		if err := wait.Receive(t, result); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the interruption", err)
		}
		checkTopLevel(t, e)

		o.Keys = 1000
		o.FixedKeys = true
		o.FixedMaxData = true
		if _, err := load.Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "--max-data 2MiB") {
			t.Errorf("got %v for too many keys, want the flag that allows them", err)
		}
	})
}

func TestConnect_LargeValuesLeaveASmallZooKeeperRunning(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	spec := servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), ClassPath: servertest.ClassPath(t), JVMHeap: "128m",
		Args: []string{"-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError"}}
	e, err := servers.StartServers(wait.WithTimeout(t, 5*time.Minute), spec, 1)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, e.Kill()) })
	o := brief(t)
	o.ExternalServers = e.Addrs()
	o.Workloads = []load.Workload{load.Set, load.Create}
	o.ConcurrencyLevels = []load.Concurrency{{Sessions: 10, Outstanding: 40}}
	o.Keys = load.Defaults().Keys
	o.ValueBytes = 500_000
	o.Rounds = 1
	o.Duration = 2 * time.Second
	for written := 0; written < 128<<20; {
		r, err := load.Run(t.Context(), o)
		require.NoError(t, err)
		for _, row := range r.Rows {
			written += int(row.Targets[0].Samples[0].Ops) * o.ValueBytes
		}
	}
	checkTopLevel(t, e)
}

func TestConnect_SurvivesTheLossOfTheLeader(t *testing.T) {
	onBothSystems(t, 3, nil, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		leader, err := e.Leader(wait.Context(t))
		require.NoError(t, err)
		o.Workloads = []load.Workload{load.Get, load.Create, load.Delete, load.Connect}
		o.OnMeasured = e.Servers[leader].Kill
		r, err := load.Run(t.Context(), o)
		require.NoError(t, err)
		if r.Ensemble != (load.Ensemble{Voters: 3}) || r.Errors == 0 || !strings.Contains(r.Rows[1].Notes(), "errors: ") {
			t.Errorf("got %+v, want three voters, and errors after the first row", r)
		}
		checkTopLevel(t, e)
	})
}

func TestConnect_NamesLeftoversAndDeletesOnlyItsOwnRoot(t *testing.T) {
	onBothSystems(t, 1, nil, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		conn := dial(t, e)
		const application = "bench-00000000"
		_, err := conn.Create(t.Context(), "/"+application, nil, wire.OpenACL, wire.ModePersistent)
		require.NoError(t, err)
		failing := o
		failing.MaxOutage = time.Millisecond
		failing.OnMeasured = e.Kill
		_, err = load.Run(t.Context(), failing)
		left, ok := errors.AsType[*load.LeftoverError](err)
		if !ok || !strings.HasSuffix(err.Error(), "troupe cli --server "+e.Addrs()+" deleteall "+left.Root) {
			t.Fatalf("got %v, want the command that deletes the root", err)
		}
		require.NoError(t, e.Restart(wait.WithTimeout(t, 5*time.Minute)))
		var out progress
		o.Progress = &out
		_, err = load.Run(t.Context(), o)
		require.NoError(t, err)
		if out.find("deleteall "+left.Root) == "" || out.find(application) != "" {
			t.Errorf("got %s, want only the benchmarks' roots named", out.text)
		}
		checkTopLevel(t, e, application, left.Root[1:])
	})
}

func TestConnect_NamesMaxClientCnxnsInOneLine(t *testing.T) {
	onBothSystems(t, 1, []string{"maxClientCnxns=3"}, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		o.InitialWarmup = time.Millisecond
		if r, err := load.Run(t.Context(), o); err != nil || r.Errors > 0 {
			t.Fatalf("at the limit: got %+v, %v; want no error", r, err)
		}
		dial(t, e) // an application on the same machine
		_, err := load.Run(t.Context(), o)
		if err == nil || !regexp.MustCompile(`^.*only 2 of 3 .*maxClientCnxns.*$`).MatchString(err.Error()) {
			t.Errorf("got %v, want one line that names maxClientCnxns", err)
		}
		checkTopLevel(t, e)
	})
}

func TestConnect_FailsAfterItsReportIfRequestsWereRefused(t *testing.T) {
	onBothSystems(t, 1, nil, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		conn := dial(t, e)
		var out progress
		o.Progress = &out
		o.Workloads = []load.Workload{load.Get, load.Set, load.Create}
		o.OnMeasured = sync.OnceValue(func() error {
			root := out.find(`/bench-\w+`)
			names, _, err := conn.Children(t.Context(), root, false)
			require.NoError(t, err)
			withoutWrite := slices.Clone(wire.OpenACL)
			withoutWrite[0].Perms &^= wire.PermWrite
			for _, name := range names {
				_, err := conn.SetACL(t.Context(), root+"/"+name, withoutWrite, client.AnyVersion)
				require.NoError(t, err)
			}
			return nil
		})
		r, err := load.Run(t.Context(), o)
		if !errors.Is(err, wire.NoAuth) || !errors.Is(err, load.ErrIncomplete) || len(r.Rows) != len(o.Workloads) {
			t.Errorf("got the error %v, want NoAuth together with all rows", err)
		}
		checkTopLevel(t, e)
	})
}

func TestConnect_EndsAtTheFirstRefusalByAQuota(t *testing.T) {
	onBothSystems(t, 1, []string{"enforceQuota=true"}, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		conn := dial(t, e)
		const quota = "/zookeeper/quota/app"
		for _, znode := range [][2]string{{"/app"}, {quota},
			{quota + "/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=200"}, {quota + "/zookeeper_stats", "count=0,bytes=0"}} {
			_, err := conn.Create(t.Context(), znode[0], []byte(znode[1]), wire.OpenACL, wire.ModePersistent)
			require.NoError(t, err)
		}
		o.ExternalServers += "/app"
		o.Duration = time.Hour
		if _, err := load.Run(wait.WithTimeout(t, 5*time.Minute), o); !errors.Is(err, wire.QuotaExceeded) {
			t.Errorf("got %v, want QuotaExceeded", err)
		}
		if left, _, err := conn.Children(t.Context(), "/app", false); err != nil || len(left) > 0 {
			t.Errorf("got the znodes %q (%v), want none", left, err)
		}
	})
}

func TestConnect_FailsIfNoServerCouldBeReached(t *testing.T) {
	onBothSystems(t, 1, nil, func(t *testing.T, e *servers.Ensemble, o load.Options) {
		o.Workloads = []load.Workload{load.Get, load.Set}
		o.OnMeasured = sync.OnceValue(func() error {
			require.NoError(t, e.Kill())
			// A hung server stands in, for the two probes that make an outage.
			hung, err := net.Listen("tcp", e.Addrs())
			require.NoError(t, err)
			require.NoError(t, hung.(*net.TCPListener).SetDeadline(time.Now().Add(20*time.Second)))
			for range 2 {
				probe, err := hung.Accept()
				if errors.Is(err, os.ErrDeadlineExceeded) { // a probe came before the listener
					break
				}
				require.NoError(t, err)
				_, err = io.Copy(io.Discard, probe)
				require.NoError(t, errors.Join(err, probe.Close()))
			}
			return errors.Join(hung.Close(), e.Restart(wait.WithTimeout(t, 5*time.Minute)))
		})
		r, err := load.Run(t.Context(), o)
		if !errors.Is(err, load.ErrIncomplete) || !strings.Contains(err.Error(), "no server in --connect answered") || len(r.Rows) != 2 {
			t.Errorf("got %v, want the outage together with all rows", err)
		}
		checkTopLevel(t, e)
	})
}
