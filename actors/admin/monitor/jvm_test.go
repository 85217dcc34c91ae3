package monitor

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// The JVM metrics that common dashboards show must have values.
func TestJVMCollector_ExportsDashboardMetrics(t *testing.T) {
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(jvmCollector{})
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]bool{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			key := f.GetName()
			for _, l := range m.GetLabel() {
				key += " " + l.GetValue()
			}
			got[key] = m.GetGauge().GetValue() > 0 || m.GetCounter().GetValue() > 0 || m.GetSummary() != nil
		}
	}
	for _, name := range []string{"jvm_memory_bytes_used heap", "jvm_memory_bytes_used nonheap", "jvm_memory_bytes_committed heap", "jvm_memory_bytes_max heap",
		"jvm_memory_pool_bytes_used heap", "jvm_memory_pool_bytes_used stacks", "jvm_memory_pool_bytes_committed runtime",
		"jvm_memory_pool_allocated_bytes_total heap",
		"jvm_threads_current", "jvm_threads_started_total", "jvm_threads_state RUNNABLE", "jvm_gc_collection_seconds go"} {
		if !got[name] {
			t.Errorf("JVM metric %s has no value; got %v", name, got)
		}
	}
}
