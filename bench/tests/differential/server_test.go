//go:build integration

package differential

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

const startTimeout = 60 * time.Second

func TestMain(m *testing.M) {
	// Run more tests in parallel than there are CPUs, since most of them wait for servers and timers.
	servertest.SetParallelism(6)
	os.Exit(servertest.Run(m))
}

// deployment is the deployment under test, standalone or ensemble. It is also the subtest's name.
type deployment string

const (
	standalone deployment = "standalone"
	ensemble   deployment = "ensemble"
)

// newestApache selects servertest.NewestApacheVersion, whereas servers.Apache is the release of the recordings.
const newestApache servers.Kind = "apache-newest"

// release returns the kind of server to start, and its version if it is Apache ZooKeeper.
func release(kind servers.Kind) (servers.Kind, string) {
	if kind == newestApache {
		return servers.Apache, servertest.NewestApacheVersion
	}
	return kind, servertest.ApacheVersion
}

// start runs servers for the length of the test and returns their addresses.
func start(t *testing.T, f deployment, kind servers.Kind, config, jvm []string) ServerAddrs {
	t.Helper()
	servers, _ := launch(t, f, kind, config, jvm)
	return servers
}

// launch is like start, and also returns a function that stops all servers except the one that the script connects to
// by default. That function is nil for a standalone server.
func launch(t *testing.T, f deployment, kind servers.Kind, config, jvm []string) (_ ServerAddrs, alone func() error) {
	t.Helper()
	kind, version := release(kind)
	spec := servers.EnsembleSpec{Kind: kind, Dir: t.TempDir(), Servers: 3, Config: config}
	if kind == servers.Apache {
		spec.ClassPath, spec.Args, spec.JVMHeap = servertest.ClassPathOf(t, version), slices.Concat(jvm, fewThreads), "128m"
	} else {
		spec.Binary = servertest.TroupeBinary(t)
		spec.Config = append(slices.Clone(config), "peerTimeout=5000") // a long timeout, so that a stall of the test machine causes no election
	}
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	if f == ensemble {
		return startEnsemble(t, ctx, spec)
	}
	server, err := servers.Start(ctx, servers.ServerSpec{Kind: kind, Dir: spec.Dir, Config: config, Binary: spec.Binary,
		Args: spec.Args, ClassPath: spec.ClassPath})
	if err != nil {
		t.Fatal(err)
	}
	killAfter(t, server.Kill)
	return ServerAddrs{homeServer: server.Addr}, nil
}

// fewThreads makes three JVMs start faster on few cores.
var fewThreads = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}

func startEnsemble(t *testing.T, ctx context.Context, spec servers.EnsembleSpec) (_ ServerAddrs, alone func() error) {
	t.Helper()
	e, err := servers.StartEnsemble(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	killAfter(t, e.Kill)
	var leading int
	var following []int
	for len(following) != 2 || slices.Contains(following, leading) {
		leading, err = e.Leader(ctx)
		if err != nil {
			t.Fatalf("the followers are %v, want two and a leader: %v", following, err)
		}
		following = e.Followers(ctx)
	}
	return ServerAddrs{homeServer: e.Servers[following[0]].Addr, otherServer: e.Servers[following[1]].Addr,
		leader: e.Servers[leading].Addr}, func() error {
		return errors.Join(e.Servers[following[1]].Kill(), e.Servers[leading].Kill())
	}
}

func killAfter(t *testing.T, kill func() error) {
	t.Cleanup(func() {
		if err := kill(); err != nil {
			t.Error(err)
		}
	})
}
