//go:build integration

package load_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/bench/internal/load"
	"troupe/bench/tests/servertest"
)

const etcdVersion = "3.4.16"

// TestRun_MeasuresAnEtcdCluster runs the benchmark against a real etcd. Every get checks the size of its reply, so a
// run without errors shows that etcd understood the requests.
func TestRun_MeasuresAnEtcdCluster(t *testing.T) {
	servertest.SkipUnlessLong(t)
	program, err := servertest.InstallFromCondaForge("etcd", etcdVersion, "etcd")
	servertest.RequireDependency(t, err)
	bin := t.TempDir()
	if err := os.Symlink(program, filepath.Join(bin, "etcd")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin)

	o := brief(t, load.Etcd)
	o.Servers, o.Workloads, o.Duration = 3, []load.Workload{load.Get, load.Set, load.Create, load.Mixed}, 10*o.Duration
	report, err := runUntilMeasured(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	checkRows(t, report, o)
	if got := report.Machine.ServerVersions[load.Etcd]; got != etcdVersion {
		t.Errorf("recorded version = %q, want %q", got, etcdVersion)
	}
}

func TestRun_RefusesWorkloadUnsupportedByEtcd(t *testing.T) {
	o := brief(t, load.Etcd)
	o.Workloads = []load.Workload{load.GetChildren}
	if _, err := load.Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "not getChildren") {
		t.Errorf("error = %v, want one that names the workload", err)
	}
}
