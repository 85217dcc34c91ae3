//go:build integration

package command

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"troupe/bench/internal/load"
	"troupe/bench/internal/sweep"
	"troupe/wire/client"
)

type noCredentials struct{}

func (noCredentials) Bind(cmd *cobra.Command) {
	cmd.Flags().Bool("tls", false, "")
	cmd.Flags().String("auth", "", "")
}
func (noCredentials) Select(servers string, _ io.Writer) (string, error) { return servers, nil }

func (noCredentials) ClientOptions(io.Writer) (client.Options, error) { return client.Options{}, nil }

func TestNew_RefusesBadFlags(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // with an etcd in the PATH, "--target etcd" would run a whole benchmark
	type refusal struct{ args, want string }
	invalid := []refusal{
		{"--workloads get,put", `"put"`},
		{"--shapes 10x40,50", `"50"`},
		{"--rounds 0 --dir " + t.TempDir(), "rounds"},
		{"--seconds=-1 --dir " + t.TempDir(), "length of a run"},
		{"--auth digest:a:b", "--auth needs --connect"},
		{"--max-data much", "64MiB"},
		{"--quorum-tls --target troupe --dir " + t.TempDir(), "--servers 3"},
		{"report --html 3.json 5.json", "sweep.html"},
		{"now", "unknown command"},
		{"failover --target etcd --dir " + t.TempDir(), `"etcd"`},
		{"failover --faults rain --dir " + t.TempDir(), `"rain"`},
		{"writers --writers 4+ --dir " + t.TempDir(), "writers"},
		{"writers --disks /a,/b --dir " + t.TempDir(), "disks"},
		{"java-client --round-trip 0 --dir " + t.TempDir(), "round-trip"},
		{"--target troupe-tls --dir " + t.TempDir(), "--servers 3"},
		{"sweep --servers 0 --dir " + t.TempDir(), "servers"},
		{"sweep --reads 101 --dir " + t.TempDir(), "reads"},
		{"sweep --shape 10 --dir " + t.TempDir(), `"10"`},
		{"clickhouse --workloads get --dir " + t.TempDir(), `"get"`},
		{"clickhouse --target ceiling --dir " + t.TempDir(), `"ceiling"`},
		{"clickhouse --scale 0 --dir " + t.TempDir(), "scale"},
		{"large-values --values 2000000 --dir " + t.TempDir(), "values"},
		{"large-values --target ceiling --dir " + t.TempDir(), `"ceiling"`},
		{"--skew=-1 --dir " + t.TempDir(), "skew"},
		{"--workloads mixed:101 --dir " + t.TempDir(), `"mixed:101"`},
		{"--connect ,", "names no server"},
		{"--connect 127.0.0.1:99999", "invalid port"},
		{"--rate NaN", "rate"},
		{"--connect 127.0.0.1:1 --keys 100000 --max-data 1MiB", "--max-data"},
		{"sweep now", "unknown command"},
		{"report", "at least 1"},
		{"locks --waiters 0", "waiters"},
		{"locks --session-timeout 0", "--session-timeout"},
		{"idle --for 0", "length of a run"},
		{"scenario --scenarios rain", `"rain"`},
	}
	failing := []refusal{
		{"--target etcd --dir " + t.TempDir(), `"etcd"`},
		{"sweep --target etcd --dir " + t.TempDir(), `"etcd"`},
		{"sweep --html " + t.TempDir() + "/none/sweep.html", "cannot write"},
		{"ceiling-server --peers 127.0.0.1:1 --dir " + t.TempDir(), "refused"},
		{"ceiling-server --dir " + t.TempDir() + "/none", "no such file"},
	}
	for i, c := range slices.Concat(invalid, failing) {
		cmd := New(noCredentials{})
		cmd.SetArgs(strings.Fields(c.args))
		cmd.SetOut(io.Discard)
		cmd.SetErr(io.Discard)
		err := cmd.Execute()
		var usage interface{ IsUsageError() bool }
		if got, want := errors.As(err, &usage), i < len(invalid); got != want {
			t.Errorf("%s: %v is a usage error: %t, want %t", c.args, err, got, want)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v; want the error of the test case", c.args, err)
		}
	}
}

func TestQuickSweep_NeverMeasuresAColdJVM(t *testing.T) {
	for name, c := range map[string]struct {
		given    string
		connect  string
		wantWarm bool
	}{
		"by default":     {},
		"with Apache":    {given: "target", wantWarm: true},
		"with --connect": {given: "connect", connect: "zk:2181", wantWarm: true},
	} {
		o := sweep.Defaults()
		o.LoadOptions.ExternalServers = c.connect
		applyQuick(&o, func(flag string) bool { return flag == c.given })
		l := o.LoadOptions
		if l.AutoWarmup != c.wantWarm || slices.Contains(l.Targets, load.Apache) != (c.given == "target") {
			t.Errorf("%s: targets %v, automatic warm-up %t", name, l.Targets, l.AutoWarmup)
		}
	}
}

func TestCommandLine_HidesCredentials(t *testing.T) {
	cmd, _, err := New(noCredentials{}).Find([]string{"sweep"})
	if err == nil {
		err = cmd.ParseFlags([]string{"--quick", "--auth=digest:a:pw", "--config=a=1,ssl.keyStore.password=pw", "--warm=0", "--html=it's"})
	}
	const want = `bench sweep --quick --auth REDACTED --config 'a=1,ssl.keyStore.password=REDACTED' --warm 0 --html "it's"`
	if got := commandLine(cmd); err != nil || got != want {
		t.Errorf("got %s (%v), want %s", got, err, want)
	}
}

func TestInterrupted_KeepsTheRemedyForLeftovers(t *testing.T) {
	err := interrupted(errors.Join(context.Canceled, &load.LeftoverError{Root: "/bench-1", Remedy: "with: this", Cause: io.EOF}))
	if !strings.Contains(err.Error(), "Delete it with: this") {
		t.Errorf("got %q, want the remedy", err)
	}
}

func TestBinaryFlag_ResolvesARelativePath(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.WriteFile("troupe", nil, 0o755); err != nil {
		t.Fatal(err)
	}
	flag := New(nil).Flags().Lookup("binary").Value
	if err := flag.Set("./troupe"); err != nil || flag.String() != filepath.Join(dir, "troupe") {
		t.Errorf("--binary ./troupe is %q (%v), want the file in %s", flag, err, dir)
	}
}
