//go:build integration

package live

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/servers/lan"
	"troupe/bench/tests/servertest"
)

// runVariable passes a run to the process that performs it. Each seed needs a network, and so a process, of its own.
const runVariable = "TROUPE_TAKEOVER_RUN"

// run is a seed with its programs, which cannot be fetched from within the private network.
type run struct {
	Seed                               uint64
	OfTheManual                        bool // the manual's worked run, instead of a seed
	Troupe, ClassPath, ClientClassPath string
}

func TestMain(m *testing.M) {
	if os.Getenv(runVariable) == "" {
		os.Exit(servertest.Run(m))
	}
	inside, status, err := lan.Private()
	switch {
	case err != nil:
		fmt.Fprintln(os.Stderr, err)
		status = 1
	case inside:
		status = m.Run()
	}
	os.Exit(status)
}

func TestLiveMigration(t *testing.T) {
	if encoded := os.Getenv(runVariable); encoded != "" {
		var r run
		require.NoError(t, json.Unmarshal([]byte(encoded), &r))
		if r.OfTheManual {
			migrateAsPrinted(t, r)
		} else {
			migrate(t, r)
		}
		return
	}
	if os.Getenv("TROUPE_TAKEOVER_SEEDS") == "" {
		t.Skip("TROUPE_TAKEOVER_SEEDS is the number of migrations, which take minutes each")
	}
	t.Run("the worked run", func(t *testing.T) {
		t.Parallel()
		servertest.RequireDependency(t, servers.CheckInstalled(servers.Apache))
		if out, err := inOwnProcess(t, run{OfTheManual: true}); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	})
	first := number(t, "TROUPE_TAKEOVER_SEED")
	for seed := first; seed < first+number(t, "TROUPE_TAKEOVER_SEEDS"); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			runSeed(t, seed)
		})
	}
}

func number(t *testing.T, variable string) uint64 {
	n, err := strconv.ParseUint(cmp.Or(os.Getenv(variable), "1"), 10, 64)
	require.NoError(t, err)
	return n
}

func runSeed(t *testing.T, seed uint64) {
	p := draw(seed)
	r := run{Seed: seed, ClassPath: servertest.ClassPathOf(t, p.Version)}
	if p.JavaClient {
		classes, err := servertest.CompileJava("testdata", servertest.ClassPath(t))
		require.NoError(t, err)
		r.ClientClassPath = classes + ":" + servertest.ClassPath(t)
	}
	if out, err := inOwnProcess(t, r); err != nil {
		t.Fatalf("%+v\n%s\nto repeat: TROUPE_TAKEOVER_SEED=%d TROUPE_TAKEOVER_SEEDS=1 go test -tags integration ./bench/tests/takeover/live -run /seed", p, out, seed)
	}
	t.Logf("passed: %+v", p)
}

func inOwnProcess(t *testing.T, r run) (output []byte, err error) {
	r.Troupe = os.Getenv("TROUPE_TAKEOVER_BINARY")
	if r.Troupe == "" {
		r.Troupe = servertest.TroupeBinary(t)
	}
	encoded, err := json.Marshal(r)
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), self, "-test.run=^TestLiveMigration$", "-test.timeout=30m")
	cmd.Env = append(os.Environ(), runVariable+"="+string(encoded))
	return cmd.CombinedOutput()
}
