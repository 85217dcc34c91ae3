package httpapi

import (
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/metrics"
)

const (
	// sampleInterval is the time between two samples of the request counters. The console polls at the same rate.
	sampleInterval = 2 * time.Second
	// maxSamples is how many samples are kept: those of the last hour.
	maxSamples = int(time.Hour/sampleInterval) + 1
	// recentSamples is how many of them serveHistory lists.
	recentSamples = 100
)

// requestSample is a reading of the request counters.
type requestSample struct {
	at                 time.Time
	requests           int64
	totalLatencyMicros int64     // total latency of all requests, in microseconds
	writes             int64     // how many of the requests were writes
	latency            []float64 // p50, p95 and p99 since the previous sample, in microseconds; NaN without requests
}

// metricsHistory keeps the last hour of request counter samples, so that the web console's charts have data as
// soon as it opens.
type metricsHistory struct {
	mu      sync.Mutex
	samples []requestSample
	ended   chan struct{}
	once    sync.Once
}

func newMetricsHistory() *metricsHistory { return &metricsHistory{ended: make(chan struct{})} }

// run samples the counters until close is called.
func (c *metricsHistory) run(l *metrics.RequestLatency) {
	var interval metrics.IntervalQuantiles
	for {
		reads, updates := l.Reads.Totals(), l.Updates.Totals()
		c.add(requestSample{time.Now(), reads.Count + updates.Count, reads.Sum + updates.Sum, updates.Count,
			interval.Quantiles([]float64{0.5, 0.95, 0.99}, &l.Reads.Summary, &l.Updates.Summary)})
		select {
		case <-time.After(coalesce.Round(sampleInterval)):
		case <-c.ended:
			return
		}
	}
}

func (c *metricsHistory) add(l requestSample) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.samples = append(c.samples, l)
	c.samples = slices.Delete(c.samples, 0, max(0, len(c.samples)-maxSamples))
}

func (c *metricsHistory) close() { c.once.Do(func() { close(c.ended) }) }

// serveHistory responds with the latest samples, each with its age.
func (s *consoleService) serveHistory(w http.ResponseWriter, _ *http.Request) {
	s.history.mu.Lock()
	defer s.history.mu.Unlock()
	samples := []orderedObject{}
	for _, l := range s.history.samples[max(0, len(s.history.samples)-recentSamples):] {
		one := orderedObject{{"ago_ms", time.Since(l.at).Milliseconds()}, {"requests", l.requests},
			{"took_ms", float64(l.totalLatencyMicros) / 1000}, {"writes", l.writes}}
		for i, name := range []string{"p50_ms", "p95_ms", "p99_ms"} {
			if !math.IsNaN(l.latency[i]) {
				one.put(name, l.latency[i]/1000)
			}
		}
		samples = append(samples, one)
	}
	replyJSON(w, http.StatusOK, orderedObject{{"looks", samples}})
}
