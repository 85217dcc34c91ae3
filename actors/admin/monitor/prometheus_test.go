package monitor

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/membership"
	"troupe/wire"
)

// TestRegistry_ToleratesInvalidUTF8Labels: a restored snapshot may have names that no client could create. Prometheus gets all metrics nevertheless.
func TestRegistry_ToleratesInvalidUTF8Labels(t *testing.T) {
	d := &responder.TreeStats{Reads: map[string]responder.SizeStats{"a\xff": {Count: 1}, "a\xfe": {Count: 1}}}
	f := New(&config.Config{}, metrics.NewRegistry())
	all, err := f.PrometheusRegistry(false, func() *responder.TreeStats { return d }).Gather()
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, m := range all {
		if m.GetName() == "read_per_namespace" {
			for _, one := range m.GetMetric() {
				found = append(found, one.GetLabel()[0].GetValue())
			}
		}
	}
	if !slices.Equal(found, []string{`"a\xfe"`, `"a\xff"`}) {
		t.Errorf("labels = %q, want both invalid names quoted", found)
	}
}

// TestRegistry_HasAllMetricsOfAlertsAndDashboard: every metric that the alert rules and the Grafana dashboard query is
// exported.
func TestRegistry_HasAllMetricsOfAlertsAndDashboard(t *testing.T) {
	known := map[string]bool{"up": true, "process_cpu_seconds_total": true}
	for _, m := range allMetrics {
		known[m.Name] = true
		if m.Kind == Summary || m.Kind == QuantileSummary {
			known[m.Name+"_sum"], known[m.Name+"_count"] = true, true
		}
	}
	named := regexp.MustCompile(`([a-z_]+)\{(?:job=|\\")|label_values\(([a-z_]+)`)
	for _, file := range []string{"alerts.yml", "dashboard.json"} {
		text, err := os.ReadFile("../../../cmd/release/chart/monitoring/" + file)
		if err != nil {
			t.Fatal(err)
		}
		found := named.FindAllStringSubmatch(string(text), -1)
		for _, m := range found {
			if name := m[1] + m[2]; !known[name] && !strings.HasPrefix(name, "troupe_backup_") { // these metrics are exported by 'troupe backup --every'
				t.Errorf("%s reads %s, which does not exist", file, name)
			}
		}
		if len(found) < 10 {
			t.Errorf("%s queries only %d metrics, want at least 10", file, len(found))
		}
	}
}

// TestHasQuorum_IsZeroInReadOnlyMode: the quorum metric is 0 on a server without a quorum, even if it still serves
// reads.
func TestHasQuorum_IsZeroInReadOnlyMode(t *testing.T) {
	r := metrics.NewRegistry()
	f := New(&config.Config{Servers: []membership.Server{{ID: 1}, {ID: 2}, {ID: 3}}}, r)
	for role, want := range map[state.Role]int{"": 0, state.RoleReadOnly: 0, state.RoleLeader: 1, state.RoleFollower: 1, state.RoleObserver: 1} {
		r.State.SetRole(role)
		got := -1
		for _, m := range allMetrics {
			if m.Name == "has_quorum" {
				m.read(f.Sample(nil), func(_ string, value any) { got = value.(int) })
			}
		}
		if got != want {
			t.Errorf("role %q: has_quorum %d, want %d", role, got, want)
		}
	}
}

// TestRegistry_ExportsKeeperMetricNames: ClickHouse Keeper dashboards find their metrics, unless the Keeper extensions
// are disabled.
func TestRegistry_ExportsKeeperMetricNames(t *testing.T) {
	r := metrics.NewRegistry()
	r.State.SyncedFollowers.Store(2)
	cfg := &config.Config{Servers: []membership.Server{{ID: 1}, {ID: 2}, {ID: 3}}}
	gather := func(role state.Role) map[string]float64 {
		r.State.SetRole(role)
		all, err := New(cfg, r).PrometheusRegistry(false, func() *responder.TreeStats {
			return &responder.TreeStats{Ephemerals: 7, AppliedZxid: 1<<32 + 5}
		}).Gather()
		if err != nil {
			t.Fatal(err)
		}
		values := map[string]float64{}
		for _, m := range all {
			if name, is := strings.CutPrefix(m.GetName(), "ClickHouseAsyncMetrics_Keeper"); is {
				values[name] = m.GetMetric()[0].GetGauge().GetValue()
			}
		}
		return values
	}
	for role, want := range map[state.Role]map[string]float64{
		state.RoleLeader:   {"IsLeader": 1, "IsFollower": 0, "SyncedFollowers": 2, "EphemeralsCount": 7, "Zxid": 1<<32 + 5},
		state.RoleFollower: {"IsLeader": 0, "IsFollower": 1, "SyncedFollowers": 0, "IsStandalone": 0},
	} {
		values := gather(role)
		for name, value := range want {
			if got, there := values[name]; !there || got != value {
				t.Errorf("%s: %s is %v (there: %v), want %v", role, name, got, there, value)
			}
		}
	}
	cfg.Keeper.Hidden = wire.AllFeatures
	if values := gather(state.RoleLeader); len(values) > 0 {
		t.Errorf("Keeper metrics with keeper.features=none = %v, want none", values)
	}
}
