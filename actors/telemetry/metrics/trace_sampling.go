package metrics

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
)

// TracedRequest describes a batch of requests that were answered together, for tracing.
type TracedRequest struct {
	Op              string
	Write           bool
	Path            string // the requests' path; "" if they have none, or different ones
	Session, Client string
	BatchSize       int       // number of requests
	Zxid            wire.Zxid // zxid of the last request, if it is a write
	Began, Ended    time.Time
	WriteStages     []StageTime       // when a write reached each stage, in order
	Parent          *wire.TraceParent // the client's span; nil if it sent none
}

// StageTime is when a write reached a stage.
type StageTime struct {
	WriteStage WriteStage
	At         time.Time
}

// maxSlowTracesPerSecond is the maximum number of slow requests that are exported per second. maxClientTracesPerSecond is the same limit for
// requests that carry a client's trace context. Both keep tracing from worsening an overload.
const (
	maxSlowTracesPerSecond   = 100
	maxClientTracesPerSecond = 1000
)

// TraceSampler decides which requests are exported as traces: a random sample, and the slow ones.
type TraceSampler struct {
	sampleOneIn atomic.Int64 // sampling ratio N: one in N requests is exported; 0 disables tracing
	export      atomic.Pointer[func(TracedRequest)]

	mu             sync.Mutex
	windowSecond   int64 // the current rate limit window, in Unix seconds
	slowExported   int   // slow requests exported in the current second
	tracedExported int   // requests of clients' traces exported in the current second
}

// Start enables tracing. Slow requests are exported, and so is a random 1/oneIn of all requests.
func (t *TraceSampler) Start(oneIn int, export func(TracedRequest)) {
	t.export.Store(&export)
	t.sampleOneIn.Store(int64(oneIn))
}

// ShouldExport reports whether a request should be exported.
func (t *TraceSampler) ShouldExport(now time.Time, slow bool) bool {
	one := t.sampleOneIn.Load()
	if one == 0 {
		return false
	}
	if rand.Int64N(one) == 0 {
		return true
	}
	return slow && t.allowSlow(now)
}

// ShouldExportClientTrace reports whether a request within a client's trace should be exported, which requires that the client
// samples that trace.
func (t *TraceSampler) ShouldExportClientTrace(now time.Time, p *wire.TraceParent) bool {
	if t.sampleOneIn.Load() == 0 || !p.Sampled {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.startWindow(now)
	t.tracedExported++
	return t.tracedExported <= maxClientTracesPerSecond
}

// startWindow resets the limits at the start of each second.
func (t *TraceSampler) startWindow(now time.Time) {
	if s := now.Unix(); s != t.windowSecond {
		t.windowSecond, t.slowExported, t.tracedExported = s, 0, 0
	}
}

// allowSlow counts a slow request, and reports whether it may be exported.
func (t *TraceSampler) allowSlow(now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.startWindow(now)
	t.slowExported++
	return t.slowExported <= maxSlowTracesPerSecond
}

// Export exports the trace of a request that was selected by sampling.
func (t *TraceSampler) Export(r TracedRequest) { (*t.export.Load())(r) }
