//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
)

// TestAlerts_FireOnARealEnsemble triggers each alert that ZooKeeper's manual recommends, and a loss of quorum, while a
// real Prometheus scrapes the servers. It takes half a minute, and runs if TROUPE_PROMETHEUS names the binary.
func TestAlerts_FireOnARealEnsemble(t *testing.T) {
	program := os.Getenv("TROUPE_PROMETHEUS")
	if program == "" {
		t.Skip("TROUPE_PROMETHEUS names no prometheus")
	}
	servertest.ExpectAlarms(t, "writes_refused_memory_full") // the test lowers the memory limit
	all := start(t, 3, func(c *config.Config) { c.ForceSync, c.SnapCount = true, 20 })
	address := prometheus(t, program, all)
	want := expected(t)
	quiet := firing(t, address)
	for _, name := range []string{"ZooKeeper server is down", "create too many connections", "set too many watch",
		"create too many znodes", "JvmMemoryFillingUp"} {
		if slices.Contains(quiet, name) {
			t.Errorf("the alert %q fires on a healthy ensemble", name)
		}
	}
	leader := slices.IndexFunc(all, func(s *server) bool { return s.facts.Mode() == "leader" })
	served := all[(leader+1)%3]
	open := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "world", ID: "anyone"}}}
	for i := range 5 {
		c := connect(t, served)
		for j := range 12 {
			path := fmt.Sprintf("/n%d-%d", i, j)
			if _, err := c.Create(t.Context(), path, make([]byte, 8<<10), open, wire.ModePersistent); err != nil {
				t.Fatal(err)
			}
			if _, _, err := c.Get(t.Context(), path, true); err != nil {
				t.Fatal(err)
			}
		}
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(8 << 20)) // a limit below the current heap size triggers the memory alert
	await(t, address, want, "ZooKeeper server is down", "a leader election happens")
	all[leader].Stop()
	all[leader].admin.Close()
	await(t, address, want)

	if state := alerts(t, address)["ZooKeeperNoMajority"]; state != "" {
		t.Errorf("with two of three servers, ZooKeeperNoMajority is %s; want it inactive", state)
	}
	served.Stop()
	// The alert takes another minute to fire.
	wait.Within(t, wait.Timeout, "ZooKeeperNoMajority is pending", func() bool { return alerts(t, address)["ZooKeeperNoMajority"] == "pending" })
}

// prometheus starts a Prometheus that scrapes all servers every half second, and returns its address.
func prometheus(t *testing.T, program string, all []*server) string {
	t.Helper()
	dir := t.TempDir()
	var rules []string
	for _, file := range []string{"testdata/alerts.yml", "../../../cmd/release/chart/monitoring/alerts.yml"} {
		path, err := filepath.Abs(file)
		if err != nil {
			t.Fatal(err)
		}
		rules = append(rules, "'"+path+"'")
	}
	var targets []string
	for _, s := range all {
		targets = append(targets, "'"+strings.TrimSuffix(strings.TrimPrefix(s.export, "http://"), "/metrics")+"'")
	}
	text := fmt.Sprintf("global: {scrape_interval: 500ms, scrape_timeout: 400ms, evaluation_interval: 500ms}\nrule_files: [%s]\n"+
		"scrape_configs: [{job_name: zookeeper, static_configs: [{targets: [%s]}]}]\n",
		strings.Join(rules, ", "), strings.Join(targets, ", "))
	if err := os.WriteFile(filepath.Join(dir, "prometheus.yml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	ports, err := servers.ReserveFreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "--config.file="+filepath.Join(dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // Prometheus may have exited already
		_ = cmd.Wait()
		servers.ReleasePorts(ports...)
		if said, err := os.ReadFile(log.Name()); err == nil && t.Failed() {
			t.Logf("prometheus: %s", said)
		}
	})
	return address
}

// expected returns the names of all alerts that the test must trigger.
func expected(t *testing.T) (names []string) {
	t.Helper()
	text, err := os.ReadFile("testdata/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if _, rest, ok := strings.Cut(line, "alert: "); ok {
			name, _, _ := strings.Cut(rest, ",")
			names = append(names, name)
		}
	}
	return names
}

// firing returns the alerts that fire, once Prometheus has scraped all servers.
func firing(t *testing.T, address string) (names []string) {
	t.Helper()
	for name, state := range alerts(t, address) {
		if state == "firing" {
			names = append(names, name)
		}
	}
	return names
}

// alerts returns the state of each alert that is firing or pending.
func alerts(t *testing.T, address string) map[string]string {
	t.Helper()
	var answer struct {
		Data struct {
			Alerts []struct {
				Labels map[string]string
				State  string
			}
		}
	}
	wait.NoError(t, func() error {
		out, err := exec.Command("curl", "-sf", "http://"+address+"/api/v1/alerts").Output()
		if err == nil {
			err = json.Unmarshal(out, &answer)
		}
		if err == nil && len(answer.Data.Alerts) > 0 { // the latency alerts always fire, since any latency exceeds their threshold
			return nil
		}
		return fmt.Errorf("prometheus: %v: %s", err, out)
	})
	states := map[string]string{}
	for _, a := range answer.Data.Alerts {
		states[a.Labels["alertname"]] = a.State
	}
	return states
}

// await waits until all alerts fire, except the given ones.
func await(t *testing.T, address string, want []string, but ...string) {
	t.Helper()
	wait.NoError(t, func() error {
		now := firing(t, address)
		missing := slices.DeleteFunc(slices.Clone(want), func(name string) bool { return slices.Contains(now, name) || slices.Contains(but, name) })
		if len(missing) > 0 {
			return fmt.Errorf("these alerts do not fire: %q", missing)
		}
		return nil
	})
}
