package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Prometheus's promtool confirms that the alert rules fire when they should, and not otherwise. The test looks for
// promtool next to the binary that TROUPE_PROMETHEUS names, or in the PATH.
func TestAlerts_PassPromtoolTests(t *testing.T) {
	tool := filepath.Join(filepath.Dir(os.Getenv("TROUPE_PROMETHEUS")), "promtool")
	if os.Getenv("TROUPE_PROMETHEUS") == "" {
		var err error
		tool, err = exec.LookPath("promtool")
		if err != nil {
			t.Skip(err)
		}
	}
	output(t, exec.Command(tool, "check", "rules", "chart/monitoring/alerts.yml"))
	output(t, exec.Command(tool, "test", "rules", "testdata/alerts_test.yml"))
}

func TestAlerts_EachRuleHasAFiringTest(t *testing.T) {
	tests := readFile(t, "testdata/alerts_test.yml")
	for _, m := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(readFile(t, "chart/monitoring/alerts.yml"), -1) {
		if !strings.Contains(tests, `alertname="`+m[1]+`"`) {
			t.Errorf("no promtool test expects the alert %s to fire", m[1])
		}
	}
}

// Helm releases of the same name in different namespaces have the same Prometheus job label, so every query must filter
// by namespace.
func TestDashboard_EveryQuerySelectsOneNamespace(t *testing.T) {
	dashboard := readFile(t, "chart/monitoring/dashboard.json")
	selectors, scoped := strings.Count(dashboard, `job=\"$job\"`), strings.Count(dashboard, `job=\"$job\",namespace=\"$namespace\"`)
	if want := selectors - 1; scoped != want { // one query has no namespace filter: it lists the namespaces
		t.Errorf("%d selectors have a namespace, want %d", scoped, want)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
