//go:build integration

package stock_test

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// deployment is the deployment under test: standalone or ensemble.
type deployment string

const (
	standalone deployment = "standalone"
	ensemble   deployment = "ensemble"
)

// onEachDeployment runs a client's test against the followers of an ensemble and, with TROUPE_LONG, against a standalone
// server. It skips the test in short mode.
func onEachDeployment(t *testing.T, test func(t *testing.T, f deployment)) {
	t.Helper()
	client(t)
	forms := []deployment{ensemble}
	if servertest.LongTestsEnabled() {
		forms = append(forms, standalone)
	}
	for _, f := range forms {
		t.Run(string(f), func(t *testing.T) {
			t.Parallel()
			test(t, f)
		})
	}
}

// group is one server, or an ensemble.
type group struct {
	*servers.Ensemble
	// here and there are the client addresses of two different followers. For a standalone server, both are its
	// address.
	here, there string
}

// serverSpec returns the EnsembleSpec for the kind of server under test.
func serverSpec(t *testing.T, dir string, config ...string) servers.EnsembleSpec {
	t.Helper()
	// A server that is starved of CPU must not be considered dead: few clients retry a request after an election.
	config = servers.MergeConfig([]string{"syncLimit=20", "peerTimeout=10000", "maxSessionTimeout=30000", "admin.enableServer=false"}, config)
	spec := servers.EnsembleSpec{Kind: kind(), Dir: dir, Servers: 3, Config: config}
	switch spec.Kind {
	case servers.Apache:
		spec.ClassPath, spec.JVMHeap = servertest.ClassPath(t), "192m"
		// Apache takes this key from the JVM's properties only. One compiler tier and one collector
		// thread leave the cores to the clients.
		spec.Args = []string{"-Dznode.container.checkIntervalMs=200", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}
	case servers.Troupe:
		spec.Binary = servertest.TroupeBinary(t)
	}
	return spec
}

// launch starts a standalone server or an ensemble.
func launch(ctx context.Context, f deployment, spec servers.EnsembleSpec) (*group, error) {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	if f == ensemble {
		return launchEnsemble(ctx, spec)
	}
	one, err := servers.Start(ctx, servers.ServerSpec{Kind: spec.Kind, Dir: filepath.Join(spec.Dir, "server"), Config: spec.Config,
		Binary: spec.Binary, Args: spec.Args, ClassPath: spec.ClassPath, JVMHeap: spec.JVMHeap})
	if err != nil {
		return nil, err
	}
	return &group{&servers.Ensemble{Servers: []*servers.Server{one}}, one.Addr, one.Addr}, nil
}

func launchEnsemble(ctx context.Context, spec servers.EnsembleSpec) (*group, error) {
	e, err := servers.StartEnsemble(ctx, spec)
	if err != nil {
		return nil, err
	}
	if _, err := e.Leader(ctx); err != nil {
		return nil, err
	}
	following := e.Followers(ctx)
	if len(following) != 2 {
		return nil, fmt.Errorf("%d followers, want 2", len(following))
	}
	return &group{e, e.Servers[following[0]].Addr, e.Servers[following[1]].Addr}, nil
}

// logs is the end of each server's log.
func (s *group) logs() (text string) {
	for _, one := range s.Servers {
		text += fmt.Sprintf("%s:\n%s\n", filepath.Base(one.Dir), one.LogTail())
	}
	return text
}

// start starts servers for the calling test only.
func start(t *testing.T, f deployment, config ...string) *group {
	t.Helper()
	servertest.RequireDependency(t, servers.CheckInstalled(kind()))
	s, err := launch(t.Context(), f, serverSpec(t, t.TempDir(), config...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the servers' logs:\n%s", s.logs())
		}
		if err := s.Kill(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// shared returns the servers that most suites share. Each suite uses a subtree of its own.
func shared(t *testing.T, f deployment) *group {
	t.Helper()
	servertest.RequireDependency(t, servers.CheckInstalled(kind()))
	it := common[f]
	spec := serverSpec(t, filepath.Join(servertest.SharedDir(), string(f)), sharedConfig...)
	it.start.Do(func() {
		// Use a background context, because the shared servers outlive the test that starts them.
		it.servers, it.failed = launch(context.Background(), f, spec)
	})
	if it.failed != nil {
		t.Fatal(it.failed)
	}
	return it.servers
}
