package failover

import (
	"slices"

	"troupe/bench/internal/report"
)

// Report holds the results of a failover benchmark.
type Report struct {
	report.Header
	Settings Settings       `json:"settings"`
	Rows     []FaultResults `json:"rows"`
}

// Settings are the options that affect the results.
type Settings struct {
	Servers    int      `json:"servers"`
	Rounds     int      `json:"rounds"`
	Znodes     int      `json:"znodes"`
	Sessions   int      `json:"sessions"`
	ValueBytes int      `json:"value"`
	Config     []string `json:"config,omitempty"`
	JVMHeap    string   `json:"heap"`
	// InterruptionSeconds is how long a short fault lasts.
	InterruptionSeconds float64 `json:"interruptionSeconds"`
}

// FaultResults holds the results for one fault on all targets.
type FaultResults struct {
	Fault   Fault           `json:"fault"`
	Targets []TargetSamples `json:"targets"`
}

// TargetSamples holds the repeated measurements of one fault on one server implementation, in the order taken.
type TargetSamples struct {
	Target  string   `json:"target"`
	Samples []Sample `json:"samples"`
}

// Disturbance is what the clients have noticed of a fault, summed over all rounds. The fields are those of Sample.
type Disturbance struct {
	FaultyServer, OtherServers        SessionCount
	IndeterminateWrites, FailedWrites int
	NewSessions                       NewSessionCount
}

// Disturbance adds up the samples.
func (t *TargetSamples) Disturbance() (d Disturbance) {
	for _, s := range t.Samples {
		d.FaultyServer.add(s.FaultyServer)
		d.OtherServers.add(s.OtherServers)
		d.IndeterminateWrites += s.IndeterminateWrites
		d.FailedWrites += s.FailedWrites
		d.NewSessions.Attempted += s.NewSessions.Attempted
		d.NewSessions.Failed += s.NewSessions.Failed
	}
	return d
}

func writeOutage(s *Sample) float64 { return s.WriteOutageMillis }

// headlineMetric returns the result that matters most for a fault, in milliseconds, and its name.
func headlineMetric(f Fault) (name string, metric func(*Sample) float64) {
	switch f {
	case KillFollower:
		return "p99 after less before", func(s *Sample) float64 { return s.P99AfterFault - s.P99BeforeFault }
	case RestartFollower:
		return "start", func(s *Sample) float64 { return s.StartupMillis }
	}
	return "no write", writeOutage
}

// Document returns the report as a table.
func (r *Report) Document() *report.Document {
	var b report.Document
	s := &r.Settings
	b.Paragraph(r.Summary(s.JVMHeap))
	b.Paragraphf("%d servers, %d znodes, %d sessions each writing %d bytes at a time, %d rounds of each fault. Times in ms.",
		s.Servers, s.Znodes, s.Sessions, s.ValueBytes, s.Rounds)
	b.Header("fault", "target", "figure", "median", "worst", "median gap", "worst gap", "gap before", "p99 before", "p99 after",
		"writes/s", "lost", "failed", "missed", "disconnected there", "disconnected elsewhere", "new sessions failed")
	for _, row := range r.Rows {
		for i := range row.Targets {
			row.line(&b, &row.Targets[i])
		}
	}
	b.EmptyLine()
	b.Paragraph("Failed writes and disconnected sessions are totals of all rounds. " +
		"The columns lost and disconnected there count those of the faulty server, which is the leader in a short partition. " +
		"The columns failed and disconnected elsewhere count those of the other servers. " +
		"A new session fails unless the first server that it tries answers its first read.")
	return &b
}

// line writes the table's line for one target.
func (r *FaultResults) line(b *report.Document, t *TargetSamples) {
	name, headline := headlineMetric(r.Fault)
	values, gaps := report.Collect(t.Samples, headline), report.Collect(t.Samples, writeOutage)
	typical := func(metric func(*Sample) float64) float64 { return report.Median(report.Collect(t.Samples, metric)) }
	d := t.Disturbance()
	b.Rowf("%s | %s | %s | %.1f | %.1f | %.1f | %.1f | %.1f | %.1f | %.1f | %.0f | %d | %d | %.0f | %v | %v | %v", r.Fault, t.Target,
		name, report.Median(values), slices.Max(values), report.Median(gaps), slices.Max(gaps),
		typical(func(s *Sample) float64 { return s.BaselineOutageMillis }), typical(func(s *Sample) float64 { return s.P99BeforeFault }),
		typical(func(s *Sample) float64 { return s.P99AfterFault }), typical(func(s *Sample) float64 { return s.WritesPerSecond }),
		d.IndeterminateWrites, d.FailedWrites, typical(func(s *Sample) float64 { return float64(s.WritesWhileDown) }), d.FaultyServer, d.OtherServers,
		d.NewSessions)
}
