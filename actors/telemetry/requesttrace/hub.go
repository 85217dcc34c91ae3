// Package requesttrace buffers the lines of "troupe trace" on one server. Connections add lines, and the reader polls
// for them, so no connection ever waits for a reader or its socket.
//
// Each trace has a budget of lines, which only reading refills. Beyond it, a line is counted and never built. That bounds
// both the memory of a trace and its CPU time, however busy the server is.
package requesttrace

import (
	"crypto/rand"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
)

const (
	// MaxTraces is how many traces a server runs at a time.
	MaxTraces = 8
	// IdleTimeout is how long a trace outlives its last read. It lets a reader find another route after a failover.
	IdleTimeout = 10 * time.Second

	linesPerSecond = 1000 // the rate at which the budget is refilled
	maxBudget      = 2500 // the burst that a trace shows completely
	// floodDivisor slows the refill of a trace that drops twice its full rate. Its lines are a sample anyway, and each takes about
	// as much CPU time as five reads.
	floodDivisor = 5
)

// ErrTooMany is the error of a start while MaxTraces traces run.
var ErrTooMany = fmt.Errorf("the server already runs %d traces: stop one, or wait %v for an abandoned one to end", MaxTraces, IdleTimeout)

// Hub has the traces of a server. The zero value has none. It is safe for concurrent use.
type Hub struct {
	mu      sync.Mutex // serializes the changes of running
	running atomic.Pointer[Set]
}

// Set is an immutable list of traces. The Hub has a new one after each change.
type Set struct{ Traces []*Trace }

// Running returns the running traces, or nil if there are none. This load is all that a request pays without a trace.
func (h *Hub) Running() *Set { return h.running.Load() }

// IsActive reports whether any trace runs.
func (h *Hub) IsActive() bool { return h.Running() != nil }

func (h *Hub) traces() []*Trace {
	if set := h.Running(); set != nil {
		return set.Traces
	}
	return nil
}

// Start begins a trace, and returns its id, which cannot be guessed.
func (h *Hub) Start(f Filter) (id string, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.traces()) >= MaxTraces {
		return "", ErrTooMany
	}
	t := &Trace{Filter: f, id: rand.Text(), refilledAt: time.Now()}
	t.budget.Store(maxBudget)
	t.idle = time.AfterFunc(IdleTimeout, func() { h.Stop(t.id) })
	h.running.Store(&Set{append(slices.Clone(h.traces()), t)})
	return t.id, nil
}

func (h *Hub) find(id string) *Trace {
	for _, t := range h.traces() {
		if t.id == id {
			return t
		}
	}
	return nil
}

// Batch is the result of one read. The JSON names are part of the admin API.
type Batch struct {
	Lines []Line `json:"lines"`
	// Total counts the lines that the filter has selected since the start. A reader that subtracts what it has received
	// learns how many it has missed, also in a response that was lost.
	Total int64 `json:"total"`
}

// Read returns the lines since the last read. It reports whether the trace is running.
func (h *Hub) Read(id string) (b Batch, found bool) {
	t := h.find(id)
	if t == nil {
		return Batch{}, false
	}
	t.idle.Reset(IdleTimeout)
	return t.take(false), true
}

// Stop ends a trace, and returns its last lines. It reports whether the trace was running.
func (h *Hub) Stop(id string) (last Batch, found bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.find(id)
	if t == nil {
		return Batch{}, false
	}
	t.idle.Stop()
	var rest *Set
	if others := slices.DeleteFunc(slices.Clone(h.traces()), func(other *Trace) bool { return other == t }); len(others) > 0 {
		rest = &Set{others}
	}
	h.running.Store(rest)
	return t.take(true), true
}

// AddSessionLine gives a line about a session to the traces that select it. latency is 0 unless the line is a request.
func (h *Hub) AddSessionLine(id wire.SessionID, result wire.ErrorCode, latency time.Duration, l Line) {
	for _, t := range h.traces() {
		if !t.SelectsPath(l.Path) || !t.SelectsOutcome(result, latency) || !t.SelectsSession(id, l.Client, l.Users) {
			continue
		}
		l.Time = time.Now()
		l.Session = id.String()
		l.Result = ResultName(result)
		if latency > 0 {
			l.SetLatency(latency)
		}
		t.Add(l)
	}
}

// Trace is one reader's filter and buffer.
type Trace struct {
	Filter
	id      string
	idle    *time.Timer
	dropped atomic.Int64
	budget  atomic.Int64 // written under mu

	mu              sync.Mutex
	lines           []Line
	refusals        map[refusalKey]int // indexes in lines
	added           int64
	droppedAtRefill int64
	refilledAt      time.Time
	ended           bool
}

// IsFull reports whether the next line would be dropped. The caller then calls Drop instead of building it.
func (t *Trace) IsFull() bool { return t.budget.Load() <= 0 }

// Drop counts lines that the filter has selected, and for which there was no budget.
func (t *Trace) Drop(lines int) { t.dropped.Add(int64(lines)) }

// Add buffers a line, or drops it.
func (t *Trace) Add(l Line) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ended || t.IsFull() {
		t.Drop(1)
		return
	}
	t.budget.Add(-l.cost())
	t.lines = append(t.lines, l)
	t.added++
}

// take empties the buffer, and refills the budget. An ended trace buffers nothing, because idle connections still refer to it.
func (t *Trace) take(end bool) Batch {
	t.mu.Lock()
	defer t.mu.Unlock()
	const perLine = time.Second / linesPerSecond
	earned, dropped := int64(time.Since(t.refilledAt)/perLine), t.dropped.Load()
	t.refilledAt = t.refilledAt.Add(time.Duration(earned) * perLine)
	if dropped-t.droppedAtRefill > 2*earned {
		earned /= floodDivisor
	}
	t.droppedAtRefill = dropped
	t.budget.Store(min(t.budget.Load()+earned, maxBudget))
	t.finishRefusals()
	b := Batch{Lines: t.lines, Total: t.added + dropped}
	t.lines = nil
	t.ended = t.ended || end
	return b
}
