package monitor

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// PrometheusRegistry returns a registry with all metrics of the server, under the names and types that Apache ZooKeeper
// uses, and some also under ClickHouse Keeper's names. describe fetches the data tree's statistics, and returns nil while
// the server does not serve clients.
func (f *ServerInfo) PrometheusRegistry(withProcessMetrics bool, describe func() *responder.TreeStats) *prometheus.Registry {
	r := prometheus.NewRegistry()
	all := withTotalSuffixes(allMetrics)
	if f.Config.Keeper.Hidden != wire.AllFeatures {
		all = slices.Concat(all, keeperMetrics)
	}
	r.MustRegister(&collector{f, describe, all, descriptions(all)})
	if withProcessMetrics {
		r.MustRegister(collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), jvmCollector{})
	}
	return r
}

// withTotalSuffixes adds each counter under the name that it has since ZooKeeper 3.10, which ends in _total. The earlier
// name loses its type, because some parsers, such as Python's, append _total to a counter, and would get it twice.
func withTotalSuffixes(metrics []Metric) []Metric {
	all := slices.Clone(metrics)
	for i, m := range metrics {
		if m.Kind == Counter && !strings.HasSuffix(m.Name, "_total") {
			all[i].Kind = untyped
			m.Name += "_total"
			all = append(all, m)
		}
	}
	return all
}

// collector is a prometheus.Collector for a list of metrics.
type collector struct {
	serverInfo   *ServerInfo
	treeStats    func() *responder.TreeStats
	metrics      []Metric
	descriptions []*prometheus.Desc
}

// descriptions returns the Prometheus descriptors of metrics, in the same order.
func descriptions(all []Metric) (list []*prometheus.Desc) {
	for _, m := range all {
		var labels []string
		if m.LabelName != "" {
			labels = []string{m.LabelName}
		}
		if m.SecondLabelName != "" {
			labels = append(labels, m.SecondLabelName)
		}
		list = append(list, prometheus.NewDesc(m.Name, m.Help, labels, nil))
	}
	return list
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range c.descriptions {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	s := c.serverInfo.Sample(c.treeStats())
	for i := range c.metrics {
		m := &c.metrics[i]
		m.read(s, func(key string, value any) {
			var labels []string
			if m.LabelName != "" {
				labels = []string{toLabelValue(key)}
			}
			if m.SecondLabelName != "" {
				labels = strings.SplitN(labels[0], "_", 2)
			}
			out <- m.toPrometheus(c.descriptions[i], value, labels)
		})
	}
}

// toLabelValue converts a key to a Prometheus label value. Names from a restored snapshot may be invalid UTF-8; they are
// quoted, so that distinct names keep distinct labels.
func toLabelValue(key string) string {
	if !utf8.ValidString(key) {
		return strconv.Quote(key)
	}
	return key
}

// toPrometheus converts one value of the metric to a prometheus.Metric.
func (m *Metric) toPrometheus(d *prometheus.Desc, value any, labels []string) prometheus.Metric {
	switch v := value.(type) {
	case SummaryValue:
		return v.toPrometheus(m.Kind, d, labels)
	case float64:
		return prometheus.MustNewConstMetric(d, m.Kind.prometheusType(), v, labels...)
	case int:
		return prometheus.MustNewConstMetric(d, m.Kind.prometheusType(), float64(v), labels...)
	case int64:
		return prometheus.MustNewConstMetric(d, m.Kind.prometheusType(), float64(v), labels...)
	case uint64:
		return prometheus.MustNewConstMetric(d, m.Kind.prometheusType(), float64(v), labels...)
	}
	panic("not a number: " + m.Name)
}

func (k Kind) prometheusType() prometheus.ValueType {
	switch k {
	case Counter:
		return prometheus.CounterValue
	case untyped:
		return prometheus.UntypedValue
	}
	return prometheus.GaugeValue
}

func (v SummaryValue) toPrometheus(kind Kind, d *prometheus.Desc, labels []string) prometheus.Metric {
	shares := []float64{0.5}
	if kind == QuantileSummary {
		shares = []float64{0.5, 0.9, 0.95, 0.99} // ZooKeeper 3.9 has 0.9, and 3.10 has 0.95
	}
	per, quantiles := float64(max(v.UnitDivisor, 1)), make(map[float64]float64)
	var found []float64
	if v.Quantiles != nil {
		found = v.Quantiles(shares...)
	}
	for i, share := range shares {
		quantiles[share] = math.NaN()
		if found != nil {
			quantiles[share] = found[i] / per
		}
	}
	return prometheus.MustNewConstSummary(d, uint64(v.Count), float64(v.Sum)/per, quantiles, labels...)
}
