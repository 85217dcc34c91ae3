package failover

import (
	"fmt"
	"slices"
	"time"

	"troupe/bench/clients"
	"troupe/bench/internal/report"
)

// Sample holds the results of injecting one fault once, with times in milliseconds. Latencies are compared in two
// windows of equal length, before and after the fault.
type Sample struct {
	// WriteOutageMillis is the longest time between two successful writes after the fault. BaselineOutageMillis is the same
	// in the window before the fault, as a measure of the machine's noise.
	WriteOutageMillis    float64 `json:"gapMs"`
	BaselineOutageMillis float64 `json:"gapBeforeMs"`
	// P99BeforeFault is the p99 latency of the writes that ended in the window before the fault. P99AfterFault is that of the
	// writes that began in the window after it.
	P99BeforeFault float64 `json:"p99BeforeMs"`
	P99AfterFault  float64 `json:"p99AfterMs"`
	// WritesPerSecond is successful writes per second in the window before the fault.
	WritesPerSecond float64 `json:"writesPerSecond"`
	// IndeterminateWrites counts failed writes that were sent to the faulty server, whose outcome is unknown. FailedWrites
	// counts all other failed writes.
	IndeterminateWrites int `json:"lost"`
	FailedWrites        int `json:"failed"`
	// FaultyServer and OtherServers count the sessions by the server that they were connected to when the fault began.
	FaultyServer SessionCount `json:"faultyServer"`
	OtherServers SessionCount `json:"otherServers"`
	// NewSessions counts the sessions that were opened after the fault began. Results of releases before 0.13 have none.
	NewSessions NewSessionCount `json:"newSessions"`
	// For the fault RestartFollower: StartupMillis is from the start of the process until it serves, and WritesWhileDown
	// is how many writes succeeded while it did not serve.
	StartupMillis   float64 `json:"startMs,omitempty"`
	WritesWhileDown int     `json:"missed,omitempty"`
}

// SessionCount says how many sessions of a group have lost their connection at least once.
type SessionCount struct {
	Sessions     int `json:"sessions"`
	Disconnected int `json:"disconnected"`
}

func (c *SessionCount) add(other SessionCount) {
	c.Sessions += other.Sessions
	c.Disconnected += other.Disconnected
}

// String returns a text such as "2 of 7".
func (c SessionCount) String() string { return fmt.Sprintf("%d of %d", c.Disconnected, c.Sessions) }

// countSessions counts the sessions of the faulty server and of the others, given the writes of each session.
func countSessions(logs []clients.RequestLog, fault time.Time, victim string) (faulty, others SessionCount) {
	for _, log := range logs {
		var before clients.LoggedRequest // the last write that was sent before the fault
		count := SessionCount{Sessions: 1}
		for _, w := range log {
			if w.SentAt.Before(fault) {
				before = w
			}
			lostConnection := !w.Answered && w.EndedAt.After(fault)
			if lostConnection || w.ConnIndex != before.ConnIndex {
				count.Disconnected = 1
			}
		}
		if before.Server == victim {
			faulty.add(count)
		} else {
			others.add(count)
		}
	}
	return faulty, others
}

// finishedWrites returns the writes of all sessions that have ended, in order of completion.
func finishedWrites(logs []clients.RequestLog) []clients.LoggedRequest {
	writes := slices.DeleteFunc(slices.Concat(logs...), func(e clients.LoggedRequest) bool { return e.EndedAt.IsZero() })
	slices.SortStableFunc(writes, func(a, b clients.LoggedRequest) int { return a.EndedAt.Compare(b.EndedAt) })
	return writes
}

// measure computes a round's results from its writes in order of completion, the time of the fault, and the faulty
// server's address.
func measure(writes []clients.LoggedRequest, fault time.Time, victim string, window time.Duration) Sample {
	s := Sample{}
	var before, after []float64
	var last time.Time
	for _, w := range writes {
		late := !w.EndedAt.Before(fault)
		if !w.Acknowledged() {
			switch {
			case late && w.Server == victim:
				s.IndeterminateWrites++
			case late:
				s.FailedWrites++
			}
			continue
		}
		recent := fault.Sub(w.EndedAt) <= window
		if gap := report.Millis(w.EndedAt.Sub(last)); !last.IsZero() && late {
			s.WriteOutageMillis = max(s.WriteOutageMillis, gap)
		} else if !last.IsZero() && recent {
			s.BaselineOutageMillis = max(s.BaselineOutageMillis, gap)
		}
		last = w.EndedAt
		switch took := report.Millis(w.EndedAt.Sub(w.SentAt)); {
		case !late && recent:
			before = append(before, took)
		case !w.SentAt.Before(fault) && w.SentAt.Sub(fault) <= window:
			after = append(after, took)
		}
	}
	s.WritesPerSecond = float64(len(before)) / window.Seconds()
	s.P99BeforeFault, s.P99AfterFault = report.Percentile(before, 99), report.Percentile(after, 99)
	return s
}

// successes counts the writes that succeeded between two moments.
func successes(writes []clients.LoggedRequest, from, to time.Time) (n int) {
	for _, w := range writes {
		if w.Acknowledged() && w.EndedAt.After(from) && w.EndedAt.Before(to) {
			n++
		}
	}
	return n
}

func (s Sample) String() string {
	text := fmt.Sprintf("gap %7.1f ms (%.1f before)  p99 %.1f -> %.1f ms  %.0f writes/s  lost %d  failed %d",
		s.WriteOutageMillis, s.BaselineOutageMillis, s.P99BeforeFault, s.P99AfterFault, s.WritesPerSecond, s.IndeterminateWrites, s.FailedWrites)
	if s.StartupMillis > 0 {
		text += fmt.Sprintf("  start %.0f ms, missed %d", s.StartupMillis, s.WritesWhileDown)
	}
	return text + fmt.Sprintf("  disconnected %v and %v  new sessions failed %v", s.FaultyServer, s.OtherServers, s.NewSessions)
}
