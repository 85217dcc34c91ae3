package monitor

import (
	"context"
	"time"

	"troupe/actors/admission"
	"troupe/actors/data/tree/responder"
	"troupe/wire"
)

// ClientControl is what the admin server needs of an actors.Server to show and control its clients.
type ClientControl interface {
	Admission() *admission.Controller
	SampleWatches(paths []string, within time.Duration) (*responder.WatchSample, error)
	PeerUsage(ctx context.Context, id wire.ServerID) (admission.Usage, error)
	EndSession(id wire.SessionID, within time.Duration) (found bool, err error)
}

// ClientControl returns the server's ClientControl, or nil before the server has started.
func (f *ServerInfo) ClientControl() ClientControl {
	c, _ := f.ServerControl().(ClientControl)
	return c
}

// clientMetrics are totals and maxima over all clients. They have no per-client label, because its cardinality would be
// unbounded and user names must not be public.
var clientMetrics = []Metric{
	{Name: "request_errors", Kind: Counter, Help: "failed requests, by operation and error code; NoNode and NodeExists are normal in recipes",
		LabelName: "op", SecondLabelName: "code", read: func(s *Sample, give func(string, any)) {
			s.Metrics.Failures.Each(func(op, code string, count int64) { give(op+"_"+code, count) })
		}},
	perClientMetric(Gauge, "clients", "active clients: authenticated users, and addresses", func(t admission.Totals) int64 { return t.Clients }),
	perClientMetric(Gauge, "client_max_cost_per_second", "load of the busiest client, in cost units per second; troupe top names it",
		func(t admission.Totals) int64 { return t.MaxCost }),
	perClientMetric(Gauge, "client_max_memory_bytes", "memory of the client with the most watches, ephemerals, unread replies, connections and sessions",
		func(t admission.Totals) int64 { return t.MaxMemory }),
	perClientMetric(Counter, "client_queued_ms", "time that connections have waited for their client's fair share, in milliseconds",
		func(t admission.Totals) int64 { return t.QueuedTime.Milliseconds() }),
	perClientMetric(Counter, "client_throttled_ms", "time that connections have waited for a rate limit, in milliseconds",
		func(t admission.Totals) int64 { return t.ThrottledTime.Milliseconds() }),
	perClientMetric(Counter, "client_memory_refusals", "ephemerals and sessions refused to leaking clients while memory was short",
		func(t admission.Totals) int64 { return t.RefusedRequests }),
	perClientMetric(Counter, "client_memory_evictions", "connections closed for a leak or for unread replies while memory was nearly full",
		func(t admission.Totals) int64 { return t.EvictedConns }),
}

func perClientMetric(kind Kind, name, help string, read func(admission.Totals) int64) Metric {
	return Metric{Name: name, Kind: kind, Help: help, read: func(s *Sample, give func(string, any)) {
		if c := s.ClientControl(); c != nil {
			give("", read(c.Admission().Totals()))
		}
	}}
}
