package monitor

import (
	"cmp"
	"slices"

	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
	"troupe/actors/telemetry/metrics"
)

// Kind is the type of a metric, as in Apache ZooKeeper's metrics providers.
type Kind int

// The kinds of metrics.
const (
	Gauge           Kind = iota // goes up and down
	Counter                     // never decreases
	Summary                     // count, sum, minimum, maximum and median
	QuantileSummary             // a Summary with more quantiles
	untyped                     // a Counter under a second name, for Prometheus
)

// Metric defines one exported metric: its name, its type, and how to read its value.
type Metric struct {
	Name string
	Kind Kind
	Help string
	// LabelName is the name of the label by which several values of the metric differ; "" if there is only
	// one value.
	LabelName string
	// SecondLabelName names a further label. A key then has both values, joined by "_", which the first must not contain.
	SecondLabelName string
	// read calls its callback once for each current value of the metric, with the label value as the key. It makes no
	// call if the metric has no value at the moment.
	read func(s *Sample, give func(key string, value any))
}

// Sample contains the state of a server at one moment. The tree is nil while the server does not serve
// clients.
type Sample struct {
	*ServerInfo
	Mode           state.Role
	Host           Host
	Tree           *responder.TreeStats
	RequestLatency metrics.LatencyStats
	// Mailboxes has mailbox statistics by kind of actor; nil if they are unavailable.
	Mailboxes map[string]metrics.Mailboxes
}

// Sample returns the state of the server now.
func (f *ServerInfo) Sample(d *responder.TreeStats) *Sample {
	s := &Sample{ServerInfo: f, Mode: f.Mode(), Host: f.Host(), Tree: d, RequestLatency: f.Metrics.Latency.Stats()}
	if ask := f.Metrics.Mailboxes.Load(); ask != nil {
		s.Mailboxes = (*ask)()
	}
	return s
}

// SummaryValue is the value of a metric of kind Summary or QuantileSummary.
type SummaryValue struct {
	metrics.Totals
	// UnitDivisor is the factor between the units that were measured and those that are shown: 1000 for
	// microseconds that are shown as milliseconds.
	UnitDivisor int64
	// Quantiles computes quantiles, as metrics.Summary.Quantiles does. It is nil if no distribution is recorded.
	Quantiles func(shares ...float64) []float64
}

// allMetrics lists all metrics by kind, and within a kind by name.
var allMetrics = sortedByName(slices.Concat(requestMetrics, treeMetrics, ensembleMetrics, diskMetrics, processMetrics,
	unsupportedMetrics, ownMetrics, actorMetrics, clientMetrics, learnerMetrics, healthMetrics, credentialMetrics,
	perPeerPlaceholders(QuantileSummary, reasonPeerTrafficUnmeasured, "ack_latency", "learner_handler_qp_time_ms"),
	perPeerPlaceholders(Summary, reasonPeerTrafficUnmeasured, "learner_handler_qp_size")))

func sortedByName(list []Metric) []Metric {
	slices.SortFunc(list, func(a, b Metric) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return list
}

// unlabeledMetric returns a metric without labels.
func unlabeledMetric(kind Kind, name, help string, read func(s *Sample) any) Metric {
	return Metric{Name: name, Kind: kind, Help: help, read: func(s *Sample, give func(string, any)) { give("", read(s)) }}
}

func gauge(name, help string, read func(s *Sample) any) Metric {
	return unlabeledMetric(Gauge, name, help, read)
}

func counter(name, help string, read func(r *metrics.Registry) int64) Metric {
	return unlabeledMetric(Counter, name, help, func(s *Sample) any { return read(s.Metrics) })
}

// treeGauge defines a gauge that is read from the data tree's statistics. It has no value while the server is not serving.
func treeGauge(name, help string, read func(d *responder.TreeStats) any) Metric {
	return Metric{Name: name, Kind: Gauge, Help: help, read: func(s *Sample, give func(string, any)) {
		if s.Tree != nil {
			give("", read(s.Tree))
		}
	}}
}

// gaugeInModes defines a gauge that is exported only while the server is in one of the given modes, such as leader.
func gaugeInModes(modes []state.Role, name, help string, read func(s *Sample) any) Metric {
	return Metric{Name: name, Kind: Gauge, Help: help, read: func(s *Sample, give func(string, any)) {
		if slices.Contains(modes, s.Mode) {
			give("", read(s))
		}
	}}
}

// durationSummary returns a metric of durations, in milliseconds.
func durationSummary(kind Kind, name, help string, read func(r *metrics.Registry) *metrics.Timer) Metric {
	return unlabeledMetric(kind, name, help, func(s *Sample) any {
		t := read(s.Metrics)
		return SummaryValue{t.Totals(), 1000, t.Quantiles}
	})
}

func valueSummary(name, help string, read func(r *metrics.Registry) *metrics.Summary) Metric {
	return unlabeledMetric(Summary, name, help, func(s *Sample) any {
		t := read(s.Metrics)
		return SummaryValue{t.Totals(), 1, t.Quantiles}
	})
}
