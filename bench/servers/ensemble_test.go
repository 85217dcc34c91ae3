//go:build integration

package servers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"troupe/bench/tests/servertest"
)

func fakeEnsemble(t *testing.T) EnsembleSpec {
	return EnsembleSpec{Kind: Troupe, Binary: os.Args[0], Dir: t.TempDir(), Servers: 3, Observers: 1}
}

func mustStartEnsemble(t *testing.T, spec EnsembleSpec) *Ensemble {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*waitTimeout)
	defer cancel()
	e, err := StartEnsemble(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Kill(); err != nil {
			t.Error(err)
		}
	})
	return e
}

func TestEnsemble_RestartsStoppedServers(t *testing.T) {
	t.Parallel()
	e := mustStartEnsemble(t, fakeEnsemble(t))
	if leader, err := e.Leader(t.Context()); err != nil || leader != 1 {
		t.Fatalf("leader %d, %v; want no error, leader = 1", leader, err)
	}
	if f := e.Followers(t.Context()); !slices.Equal(f, []int{0, 2}) {
		t.Fatalf("Followers() = %v, want [0 2]", f)
	}
	if mode, err := e.Servers[3].Mode(t.Context()); err != nil || mode != "observer" {
		t.Fatalf("server.4 is %s, %v; want no error, mode = 'observer'", mode, err)
	}
	addrs := strings.Split(e.Addrs(), ",")
	if len(addrs) != 4 || addrs[2] != e.Servers[2].Addr {
		t.Fatalf("addresses = %v, want those of the four servers in order", addrs)
	}
	untouched := e.Servers[0].Pid()
	if err := errors.Join(e.Servers[1].Kill(), e.Servers[2].Kill()); err != nil {
		t.Fatal(err)
	}
	if err := e.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if e.Servers[0].Pid() != untouched || !e.Servers[1].Running() || e.Servers[1].Addr != addrs[1] {
		t.Fatal("a server that ran was restarted, or one that did not run was not started")
	}
	if err := e.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, s := range e.Servers {
		if s.Running() {
			t.Errorf("server %s is still running", s.Dir)
		}
	}
}

func TestEnsemble_WritesConfigAndMyidPerServer(t *testing.T) {
	t.Parallel()
	spec := fakeEnsemble(t)
	spec.Config = []string{"tickTime=500", "syncLimit=2"}
	mustStartEnsemble(t, spec)
	var members []string
	ports := map[string]bool{}
	for i, dir := range []string{"server.1", "server.2", "server.3", "server.4"} {
		text, err := os.ReadFile(filepath.Join(spec.Dir, dir, "zoo.cfg"))
		if err != nil {
			t.Fatal(err)
		}
		var listed []string
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "server.") {
				listed = append(listed, line)
				fields := strings.Split(line, ":")
				ports[fields[1]], ports[fields[2]] = true, true
			}
		}
		if members == nil {
			members = listed
		}
		cfg := string(text)
		if !slices.Equal(listed, members) || len(listed) != 4 || !strings.HasSuffix(listed[3], ":observer\n") ||
			!strings.Contains(cfg, "\ninitLimit=10\n") || strings.Contains(cfg, "syncLimit=5") ||
			!strings.Contains(cfg, "\ntickTime=500\nsyncLimit=2\n") || (i == 3) != strings.Contains(cfg, "\npeerType=observer\n") {
			t.Errorf("zoo.cfg in %s lacks the given settings, or has the wrong peerType:\n%s", dir, cfg)
		}
	}
	if len(ports) != 8 {
		t.Errorf("ports = %v, want 8 distinct ones", ports)
	}
}

// TestSpec_EnsembleSpecCopiesAllServerSpecFields checks that ServerSpec.Ensemble copies every field of the ServerSpec.
func TestSpec_EnsembleSpecCopiesAllServerSpecFields(t *testing.T) {
	one := ServerSpec{Kind: Apache, Dir: "/d", Config: []string{"a=1"}, Binary: "java", Args: []string{"-x"}, Env: []string{"A=1"},
		ClassPath: "zookeeper.jar", JVMHeap: "1g"}
	want := EnsembleSpec{Kind: Apache, Dir: "/d", Servers: 3, Config: one.Config, Binary: "java", Args: one.Args, Env: one.Env,
		ClassPath: "zookeeper.jar", JVMHeap: "1g"}
	if got := one.Ensemble(3); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestStartEnsemble_ReportsServerThatExits(t *testing.T) {
	t.Parallel()
	spec := fakeEnsemble(t)
	spec.Env = []string{"FAKE=exit"}
	if _, err := StartEnsemble(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "cannot start") {
		t.Fatalf("error %v; want an error, an error that mentions 'cannot start'", err)
	}
	spec.Binary = "/nowhere/troupe"
	if _, err := StartEnsemble(t.Context(), spec); !errors.Is(err, os.ErrNotExist) {
		t.Fatalf("error %v; want os.ErrNotExist", err)
	}
	spec.Servers = 0
	if _, err := StartEnsemble(t.Context(), spec); err == nil {
		t.Fatal("an ensemble without voters was started")
	}
}

// quickJVM halves the CPU time of starting a JVM: less code is compiled, and there is one collector thread.
var quickJVM = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}

func TestEnsemble_ApacheFailsOver(t *testing.T) {
	servertest.SkipUnlessLong(t) // a long test, because it starts six JVMs
	servertest.RequireDependency(t, CheckInstalled(Apache))
	failover(t, EnsembleSpec{Kind: Apache, Dir: t.TempDir(), Servers: 3, Observers: 1, JVMHeap: "128m",
		Config: []string{"tickTime=500"}, Args: quickJVM})
}

func TestEnsemble_TroupeFailsOver(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and starts the program")
	}
	t.Parallel()
	failover(t, EnsembleSpec{Kind: Troupe, Binary: servertest.TroupeBinary(t), Dir: t.TempDir(), Servers: 3, Observers: 1})
}

// settled waits until the ensemble has one leader, two followers and one observer, and returns the leader's index.
func settled(t *testing.T, e *Ensemble) (leader int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	err := poll(ctx, nil, func(ctx context.Context) error {
		leading, following, observing := ServersInMode(ctx, e.Servers, "leader"), e.Followers(ctx), ServersInMode(ctx, e.Servers, "observer")
		if len(leading) != 1 || len(following) != 2 || slices.Contains(following, leading[0]) || !slices.Equal(observing, []int{3}) {
			return fmt.Errorf("servers %v lead, %v follow, %v observe", leading, following, observing)
		}
		leader = leading[0]
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return leader
}

// failover kills an ensemble's leader, waits for another leader, and restarts the first one, which must then take part
// again.
func failover(t *testing.T, spec EnsembleSpec) {
	if testing.Short() {
		t.Skip("starts four servers")
	}
	e := mustStartEnsemble(t, spec)
	first := settled(t, e)
	ctx, cancel := context.WithTimeout(t.Context(), 3*waitTimeout)
	defer cancel()
	if err := e.Servers[first].Kill(); err != nil {
		t.Fatal(err)
	}
	second, err := e.Leader(ctx)
	if err != nil || second == first || second == 3 {
		t.Fatalf("after killing server.%d, the leader is server.%d (%v); want another voter", first+1, second+1, err)
	}
	if err := e.Restart(ctx); err != nil {
		t.Fatal(err)
	}
	settled(t, e)
	if err := e.Stop(ctx); err != nil {
		t.Error(err)
	}
}
