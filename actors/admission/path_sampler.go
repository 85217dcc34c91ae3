package admission

import (
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"troupe/wire"
)

const (
	// The rows that are kept for the whole server, and for each client.
	maxServerPaths, maxClientPaths = 256, 16
	// Under load, only a random sample of about this size is recorded.
	samplesPerSecond = 1000
	// An estimate is shown only if it rests on more than minSamples. One sample in 15 would otherwise make a single request
	// 15 of them. A sample counts sampleDecay times as much with each tick, so a client that sends a batch a second qualifies.
	minSamples, sampleDecay = 4, 0.9
)

// pathSampler estimates per-path request rates from a sample of the requests.
type pathSampler struct {
	skip    atomic.Int64 // one request in skip+1 is sampled
	samples int          // samples taken since the rates were last updated or the sampling rate changed
	pathRates
}

// PathSamplingInterval returns the sampling interval: one in this many requests should be passed to RecordPath.
func (c *Controller) PathSamplingInterval() int { return int(c.paths.skip.Load()) + 1 }

// RecordPath records a sampled request that stands for stride requests.
func (n *Conn) RecordPath(path string, stride, bytes int, latency time.Duration) {
	if !wire.ValidKeeperPath(path) {
		path = "/"
	}
	weight := float64(stride)
	u := PathUsage{Path: path, Requests: weight, Bytes: weight * float64(bytes), MeanOutstanding: weight * latency.Seconds(), samples: 1}
	n.controller.mu.Lock()
	defer n.controller.mu.Unlock()
	n.client.Load().paths.add(u, maxClientPaths)
	s := &n.controller.paths
	s.add(u, maxServerPaths)
	s.samples++
	if s.samples > 2*samplesPerSecond { // the load has jumped, so sample less often
		s.skip.Store(8*s.skip.Load() + 7)
		s.samples = 0
	}
}

func (s *pathSampler) tick(elapsed time.Duration) {
	requests := s.rotate(elapsed, maxServerPaths)
	s.samples = 0
	s.skip.Store(int64(requests / elapsed.Seconds() / samplesPerSecond))
}

// Paths returns the estimated rates of the busiest paths.
func (c *Controller) Paths() []PathUsage {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.paths.rows()
}

// PathsOf is Paths for the requests of one client, which has its name from ClientUsage.
func (c *Controller) PathsOf(name string) []PathUsage {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, cl := range c.clients {
		if id.String() == name {
			return cl.paths.rows()
		}
	}
	return nil
}

// pathRates keeps the requests that were counted apart from those that are extrapolated from a sample.
type pathRates struct{ counted, estimated movingPathRates }

func (r *pathRates) add(u PathUsage, maxRows int) {
	if u.Requests == 1 {
		r.counted.add(u, maxRows)
	} else {
		r.estimated.add(u, maxRows)
	}
}

// rotate ends an interval, and returns the number of its requests.
func (r *pathRates) rotate(elapsed time.Duration, maxRows int) (requests float64) {
	return r.counted.rotate(elapsed, maxRows) + r.estimated.rotate(elapsed, maxRows)
}

// rows folds an estimate with too few samples into its parent's subtree, and leaves out what is too uncertain even for the root.
func (r *pathRates) rows() []PathUsage {
	shown := PathUsageTable{}
	maps.Copy(shown, r.counted.rates)
	byDepth := make(map[int]PathUsageTable)
	put := func(u PathUsage) {
		if byDepth[u.depth()] == nil {
			byDepth[u.depth()] = PathUsageTable{}
		}
		byDepth[u.depth()].Add(u)
	}
	for _, u := range r.estimated.rates {
		put(u)
	}
	for len(byDepth) > 0 {
		deepest := slices.Max(slices.Collect(maps.Keys(byDepth)))
		for _, u := range byDepth[deepest] {
			if u.samples > minSamples {
				shown.Add(u)
			} else if deepest > 0 {
				u.Path = parent(u.Path)
				u.Subtree = true
				put(u)
			}
		}
		delete(byDepth, deepest)
	}
	return shown.Rows()
}

// depth is larger for a row than for the one into which it is folded. Only the root's subtree has 0.
func (u PathUsage) depth() int {
	if u.Subtree && u.Path == "/" {
		return 0
	}
	return strings.Count(u.Path, "/")
}

// movingPathRates is a movingRate for each path.
type movingPathRates struct {
	currentInterval PathUsageTable // load by path since the rates were last updated
	rates           PathUsageTable
}

func (m *movingPathRates) add(u PathUsage, maxRows int) {
	if m.currentInterval == nil {
		m.currentInterval = PathUsageTable{}
	}
	m.currentInterval.Add(u)
	if len(m.currentInterval) > 4*maxRows {
		m.currentInterval.CollapseToMaxRows(maxRows)
	}
}

func (m *movingPathRates) rotate(elapsed time.Duration, maxRows int) (requests float64) {
	if len(m.currentInterval) == 0 && len(m.rates) == 0 {
		return 0
	}
	const negligible = 0.01 // requests per second
	next := PathUsageTable{}
	addScaled := func(t PathUsageTable, rates, samples float64) {
		for _, u := range t {
			u.Requests *= rates
			u.Bytes *= rates
			u.MeanOutstanding *= rates
			u.samples *= samples
			if u.Requests >= negligible {
				next.Add(u)
			}
		}
	}
	addScaled(m.rates, 1-rateSmoothing, sampleDecay)
	addScaled(m.currentInterval, rateSmoothing/elapsed.Seconds(), 1)
	for _, u := range m.currentInterval {
		requests += u.Requests
	}
	next.CollapseToMaxRows(maxRows)
	m.rates = next
	m.currentInterval = nil
	return requests
}
