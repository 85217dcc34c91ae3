package httpapi

import (
	"encoding/json"
	"math"
	"net/http"
	"os"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/actors/data/memory"
	"troupe/actors/sys/coalesce"
	"troupe/cluster/membership"
)

// A chartSpan is a time range of the console's charts.
type chartSpan struct {
	length time.Duration
	points int
}

func (s chartSpan) step() time.Duration { return s.length / time.Duration(s.points) }

const (
	// recentMinutes is the shortest span. Its latest point is what the charts show as the present rates.
	recentMinutes = "5"
	// recordInterval is how often the members' answers are moved into the record of their traffic.
	recordInterval = 10 * time.Second
)

// chartSpans has the ranges by the value of the URL parameter "minutes". A point covers at least two samples.
var chartSpans = map[string]chartSpan{recentMinutes: {5 * time.Minute, 60}, "60": {time.Hour, 120}}

// answerSpan is the chart in the answer to a member's query. It covers recordInterval, and the up to 4 s between two queries.
var answerSpan = chartSpan{20 * time.Second, 4}

// chartPoint has a server's request rates over one interval, and the highest latency percentiles of its samples.
type chartPoint struct {
	Reads  float64  `json:"reads"`
	Writes float64  `json:"writes"`
	P50    *float64 `json:"p50_ms"`
	P99    *float64 `json:"p99_ms"`

	seconds float64
}

// points returns the chart of a span, the latest interval first. An interval without a sample is nil.
func (c *metricsHistory) points(span chartSpan, now time.Time) []*chartPoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]*chartPoint, span.points)
	for i := 1; i < len(c.samples); i++ {
		before, sample := c.samples[i-1], c.samples[i]
		index := int(now.Sub(sample.at) / span.step())
		if index < 0 || index >= len(all) || sample.requests < before.requests { // the counters were reset
			continue
		}
		if all[index] == nil {
			all[index] = new(chartPoint)
		}
		p, writes := all[index], sample.writes-before.writes
		p.Writes += float64(max(writes, 0))
		p.Reads += float64(max(sample.requests-before.requests-writes, 0))
		p.seconds += sample.at.Sub(before.at).Seconds()
		p.P50, p.P99 = higherMillis(p.P50, sample.latency[0]), higherMillis(p.P99, sample.latency[2])
	}
	for _, p := range all {
		if p != nil {
			p.Reads, p.Writes = roundRate(p.Reads/p.seconds), roundRate(p.Writes/p.seconds)
		}
	}
	return all
}

func roundRate(perSecond float64) float64 { return math.Round(perSecond*100) / 100 }

func higherMillis(millis *float64, micros float64) *float64 {
	if math.IsNaN(micros) || millis != nil && *millis >= micros/1000 {
		return millis
	}
	return new(micros / 1000)
}

// serveOwnOverview responds with this server's load, memory, disk and chart.
func (s *consoleService) serveOwnOverview(w http.ResponseWriter, r *http.Request) {
	span, known := chartSpans[r.URL.Query().Get("minutes")]
	if !known {
		writeConsoleError(w, http.StatusBadRequest, "request", "the URL parameter minutes must be 5 or 60")
		return
	}
	f, now := s.o.Info, time.Now()
	if r.URL.Query().Get("only") == "chart" {
		replyJSON(w, http.StatusOK, orderedObject{{"points", s.history.points(span, now)}})
		return
	}
	host := f.Host()
	o := orderedObject{{"step_ms", span.step().Milliseconds()}, {"points", s.history.points(span, now)},
		{"memory_bytes", memory.UsedBytes()}, {"memory_limit_bytes", host.MemoryMax}, {"data_bytes", host.DataDirSize}}
	if f.Config.LogDir() != f.Config.StateDir() {
		o[len(o)-1].value = host.DataDirSize + host.LogDirSize
	}
	o = append(o, ownClientAddresses(f.ActiveConfig())...)
	if latest := s.history.points(chartSpan{3 * sampleInterval, 1}, now)[0]; latest != nil {
		o.put("requests_per_second", latest.Reads+latest.Writes)
	}
	if c := f.ClientControl(); c != nil {
		o.put("sessions", len(c.Admission().Sessions()))
	}
	if host.DiskFree != nil {
		o.put("disk_free_bytes", *host.DiskFree)
	}
	replyJSON(w, http.StatusOK, o)
}

// ownClientAddresses returns where clients reach this server, with and without TLS. Other members can only guess that,
// unless it is in the server.N line.
func ownClientAddresses(c *config.Config) (o orderedObject) {
	put := func(key, host string, port int) {
		if port == 0 {
			return
		}
		if membership.IsWildcard(host) && c.Ensemble() {
			host = c.Self().Host
		}
		if membership.IsWildcard(host) {
			host, _ = os.Hostname() // without a name, the port alone is shown
		}
		o.put(key, hostPort(host, port))
	}
	if !c.Secure.Only {
		put("client_address", c.ClientAddress, c.ClientPort)
	}
	put("secure_client_address", c.Secure.Address, c.Secure.Port)
	return o
}

// recordTraffic keeps the record of the members' traffic up to date while nobody looks at it, until the server closes.
func (s *consoleService) recordTraffic() {
	for {
		select {
		case <-time.After(coalesce.Round(recordInterval)):
		case <-s.history.ended:
			return
		}
		incomplete := s.traffic.addAnswers(s.o.Info.State.Traffic.TakePeers())
		s.traffic.add(readCharts(chartSpans[recentMinutes], time.Now(), s.recentCharts.ask(incomplete)))
	}
}

// ownRecentPoints returns what this server adds to its answer to a member's query.
func (s *consoleService) ownRecentPoints() json.RawMessage {
	points, err := json.Marshal(s.history.points(answerSpan, time.Now()))
	if err != nil { // only a number that is not finite fails, and the answer is more important than its chart
		return nil
	}
	return points
}

// serveOverview responds with the overview of every member, and with the ensemble's chart.
func (s *consoleService) serveOverview(w http.ResponseWriter, r *http.Request) {
	minutes := r.URL.Query().Get("minutes")
	g := s.overviews[minutes]
	if g == nil {
		writeConsoleError(w, http.StatusBadRequest, "request", "the URL parameter minutes must be 5 or 60")
		return
	}
	var recent memberCharts
	var asking sync.WaitGroup
	if minutes != recentMinutes {
		asking.Go(func() {
			responses, at := s.recentCharts.gatherWithTime()
			recent = readCharts(chartSpans[recentMinutes], at, responses)
		})
	}
	responses, at := g.gatherWithTime()
	charts := readCharts(chartSpans[minutes], at, responses)
	asking.Wait()
	if minutes == recentMinutes {
		recent = charts
	}
	s.traffic.add(recent)
	s.traffic.add(charts)
	var members []orderedObject
	for _, c := range responses {
		if c.Error != "" {
			members = append(members, orderedObject{{"id", int64(c.ID)}, {"missing", c.Error}})
		} else {
			members = append(members, orderedObject{{"id", int64(c.ID)}, {"overview", json.RawMessage(c.body)}})
		}
	}
	replyJSON(w, http.StatusOK, orderedObject{{"servers", members}, {"step_ms", charts.span.step().Milliseconds()},
		{"points", s.traffic.sum(charts)}, {"latest", recent.sumAt(0)}})
}
