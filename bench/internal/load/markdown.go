package load

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"troupe/bench/internal/report"
)

// Document returns the report as tables.
func (r *Report) Document() *report.Document {
	var b report.Document
	r.writeHeading(&b)
	r.writeSummary(&b)
	r.writeDetails(&b)
	r.writeReadsAndWrites(&b)
	r.writeSlowRequests(&b)
	if r.Footprint != nil {
		r.Footprint.tables(&b)
	}
	for _, sentence := range r.ensembleWarnings() {
		b.Line(sentence)
	}
	return &b
}

// DescribeErrors explains a report's number of errors.
func DescribeErrors(n int64) string {
	return fmt.Sprintf("Errors, including the warm-up: %d. They are failed requests, and connections that were lost or refused. "+
		"A row with errors does not show a healthy ensemble.", n)
}

func (r *Report) writeHeading(b *report.Document) {
	machine := r.Summary(r.Settings.JVMHeap)
	if r.Settings.External {
		machine = "Load generator: " + machine
	}
	b.Paragraph(machine)
	b.Paragraph(r.Settings.Describe())
}

// Describe explains how the results were measured, for the text above the tables.
func (s *Settings) Describe() string {
	return fmt.Sprintf("Median of %d interleaved runs of %.1f s each, after %.1f s unmeasured and %s; "+
		"values of %d bytes, %d keys%s%s. Spread is lowest to highest rate.%s%s%s%s%s",
		s.Rounds, s.Seconds, s.WarmupSeconds, s.describeWarmup(), s.ValueBytes, s.Keys, s.describeSkew(), s.describeFsync(), s.describeLoop(),
		s.describeCPUs(), s.describeSecurity(), s.placement(), s.describeBatches())
}

func (s *Settings) describeBatches() string {
	if !s.BatchesWrites {
		return ""
	}
	return " Large writes were measured in short batches."
}

func (s *Settings) describeFsync() string {
	if s.External {
		return ""
	}
	return ", " + cmp.Or(s.ForceSync, "fsync on")
}

func (s *Settings) describeWarmup() string {
	if s.AutoWarmup && s.External {
		return "a warm-up until the rate is level"
	}
	if s.AutoWarmup {
		return "a warm-up until the CPU time per operation is level"
	}
	return fmt.Sprintf("%.0f s of warming up", s.InitialWarmupSeconds)
}

func (s *Settings) describeSkew() string {
	if s.ZipfExponent == 0 {
		return ""
	}
	return fmt.Sprintf(" by Zipf's law (%v)", s.ZipfExponent)
}

func (s *Settings) describeLoop() string {
	if s.BurstSeconds > 0 {
		return fmt.Sprintf(" All sessions send at once, every %v s.", s.BurstSeconds)
	}
	if s.Rate == 0 {
		return ""
	}
	return fmt.Sprintf(" Open loop: %.0f requests per second, latency from when each was due.", s.Rate)
}

func (s *Settings) describeCPUs() string {
	text := ""
	if s.CPUs > 0 {
		text = fmt.Sprintf(" The servers of a target share %v CPUs.", s.CPUs)
	}
	if s.CPUQuota > 0 {
		text += fmt.Sprintf(" Each server has a quota of %v CPUs.", s.CPUQuota)
	}
	if s.GOMAXPROCS > 0 {
		text += fmt.Sprintf(" Troupe's servers use %d cores (GOMAXPROCS).", s.GOMAXPROCS)
	}
	return text
}

func (s *Settings) describeSecurity() (text string) {
	if s.TLS {
		text = " Clients use TLS 1.3 with a client certificate; keys are 2048-bit RSA."
	}
	if s.QuorumTLS {
		text += " The servers use mutual TLS between them."
	}
	return text
}

func (s *Settings) placement() string {
	text := ""
	if s.RoundTripMillis > 0 {
		text = fmt.Sprintf(" Proxies add a round trip of %v ms between the servers.", s.RoundTripMillis)
	}
	if s.ClientsOn != "" {
		text += fmt.Sprintf(" All sessions are on the %s.", s.ClientsOn)
	}
	return text
}

// writeSummary writes a table that compares the targets' throughput, with a line for each workload and concurrency.
func (r *Report) writeSummary(b *report.Document) {
	if len(r.Rows) == 0 {
		return
	}
	columns := []string{"row"}
	for _, t := range r.Rows[0].Targets {
		columns = append(columns, t.Target+" ops/s")
	}
	columns = append(columns, "troupe/apache", "of the ceiling", "spread of troupe/apache", "notes")
	b.Header(columns...)
	for i := range r.Rows {
		row := &r.Rows[i]
		zooKeeper := row.FastestZooKeeper()
		cells := []string{row.title()}
		for _, t := range row.Targets {
			cells = append(cells, fmt.Sprintf("%.0f", t.Median.OpsPerSecond))
		}
		cells = append(cells, report.FormatRatio(row.ThroughputRatio(Troupe, zooKeeper)), report.FormatPercent(row.ThroughputRatio(Troupe, NoOpBaseline)),
			row.FormatRatioSpread(Troupe, zooKeeper), row.Notes())
		b.Row(cells...)
	}
	b.EmptyLine()
}

// writeDetails writes a table of throughput, latency and CPU time, with a line for each workload, concurrency and target.
func (r *Report) writeDetails(b *report.Document) {
	b.Header("row", "target", "ops/s", "spread", "p50 us", "p90 us", "p99 us", "p99.9 us", "longest us",
		"server CPU us/op", "client CPU us/op", "client cores")
	for i := range r.Rows {
		for _, t := range r.Rows[i].Targets {
			m := &t.Median
			server := "-"
			if m.ServerCPU > 0 {
				server = fmt.Sprintf("%.1f", m.ServerCPU)
			}
			b.Row(r.Rows[i].title(), t.Target, fmt.Sprintf("%.0f", m.OpsPerSecond),
				fmt.Sprintf("%.0f-%.0f", t.MinRate, t.MaxRate), fmt.Sprintf("%.0f", m.P50), fmt.Sprintf("%.0f", m.P90), fmt.Sprintf("%.0f", m.P99),
				fmt.Sprintf("%.0f", m.P999), fmt.Sprintf("%.0f", m.Max), server, fmt.Sprintf("%.1f", m.ClientCPU), fmt.Sprintf("%.2f", m.ClientCores))
		}
	}
	b.EmptyLine()
}

// writeReadsAndWrites writes a table of the p99 of reads and of writes, for the rows that have measured both.
func (r *Report) writeReadsAndWrites(b *report.Document) {
	var lines [][]string
	for i := range r.Rows {
		for _, t := range r.Rows[i].Targets {
			if m := t.Median; m.ReadP99 > 0 && m.WriteP99 > 0 {
				lines = append(lines, []string{r.Rows[i].title(), t.Target, fmt.Sprintf("%.0f", m.ReadP99), fmt.Sprintf("%.0f", m.WriteP99)})
			}
		}
	}
	if len(lines) == 0 {
		return
	}
	b.Header("row", "target", "p99 of reads us", "p99 of writes us")
	for _, cells := range lines {
		b.Row(cells...)
	}
	b.EmptyLine()
}

// writeSlowRequests writes a table of the stages in which slow requests spent their time, for each workload. It writes nothing if no
// slow requests were recorded.
func (r *Report) writeSlowRequests(b *report.Document) {
	begun := false
	for i := range r.Rows {
		for _, t := range r.Rows[i].Targets {
			all := SlowRequestStats{}
			for _, s := range t.Samples {
				all.add(s.SlowRequestStats)
			}
			if all.Requests == 0 {
				continue
			}
			if !begun {
				begun = true
				b.Header(append([]string{"row", "target", "slow requests"}, slowStages[:]...)...)
			}
			cells := []string{r.Rows[i].title(), t.Target, strconv.Itoa(all.Requests)}
			for _, stage := range slowStages {
				cells = append(cells, report.FormatPercent(all.share(stage)))
			}
			b.Row(cells...)
		}
	}
	if begun {
		b.EmptyLine()
	}
}

// FormatRatioSpread formats the lowest and the highest ratio of two targets' rates within a round.
func (r *WorkloadResults) FormatRatioSpread(numerator, denominator string) string {
	lowest, highest := r.ratioSpread(numerator, denominator)
	if highest == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f-%.2f", lowest, highest)
}

// Notes says with which ZooKeeper Troupe is compared, where a lone client was, whether the two tie, and whose runs drift.
func (r *WorkloadResults) Notes() string {
	var notes []string
	if r.SamplesOf(ApacheNetty) != nil && r.SamplesOf(Troupe) != nil {
		notes = append(notes, "against "+r.FastestZooKeeper())
	}
	for _, role := range []string{"follower", "leader"} {
		if names := r.targetsWhere(func(t TargetSamples) bool { return t.ClientOn == role }); names != "" {
			notes = append(notes, fmt.Sprintf("client on a %s: %s", role, names))
		}
	}
	if lowest, highest := r.ratioSpread(Troupe, r.FastestZooKeeper()); lowest < 1 && highest > 1 {
		notes = append(notes, "tie")
	}
	if names := r.targetsWhere(func(t TargetSamples) bool { return t.Drifts }); names != "" {
		notes = append(notes, "drifts: "+names)
	}
	for i := range r.Targets {
		if t := &r.Targets[i]; t.Target == ExternalTarget && t.Errors() > 0 {
			notes = append(notes, fmt.Sprintf("errors: %d", t.Errors()))
		}
	}
	return strings.Join(notes, "; ")
}

func (r *WorkloadResults) targetsWhere(holds func(TargetSamples) bool) string {
	var names []string
	for _, t := range r.Targets {
		if holds(t) {
			names = append(names, t.Target)
		}
	}
	return strings.Join(names, ", ")
}

func (r *WorkloadResults) title() string { return fmt.Sprintf("%s, %s", r.Workload, r.Concurrency) }

// tables writes the memory and startup results as a table, with a column for each server implementation.
func (f *Footprint) tables(b *report.Document) {
	columns := []string{"memory and start"}
	for _, t := range f.Targets {
		columns = append(columns, t.Target)
	}
	b.Header(columns...)
	add := func(what string, cell func(t *TargetFootprint) string) {
		cells := []string{what}
		for i := range f.Targets {
			cells = append(cells, cell(&f.Targets[i]))
		}
		b.Row(cells...)
	}
	per := func(resident func(*TargetFootprint) int64) func(*TargetFootprint) string {
		return func(t *TargetFootprint) string {
			each := f.BytesPerZnode(resident(t), t.EmptyRSS)
			return fmt.Sprintf("%.1f MiB, %.0f B per znode, %.0f beyond data and path", toMiB(resident(t)), each,
				each-float64(f.DataBytes)-f.PathBytes)
		}
	}
	millis := func(of func(*TargetFootprint) []float64) func(*TargetFootprint) string {
		return func(t *TargetFootprint) string { return fmt.Sprintf("%.0f ms", report.Median(of(t))) }
	}
	add("resident, empty", func(t *TargetFootprint) string { return fmt.Sprintf("%.1f MiB", toMiB(t.EmptyRSS)) })
	filled := fmt.Sprintf("%d znodes of %d B", f.Znodes, f.DataBytes)
	add("resident, "+filled, per(func(t *TargetFootprint) int64 { return t.FilledRSS }))
	add("the same after a restart", per(func(t *TargetFootprint) int64 { return t.RestartedRSS }))
	add("creates/s while filling", func(t *TargetFootprint) string { return fmt.Sprintf("%.0f", t.CreatesPerSecond) })
	add("start, empty", millis(func(t *TargetFootprint) []float64 { return t.EmptyStartMillis }))
	add("start, "+filled, millis(func(t *TargetFootprint) []float64 { return t.CleanStartMillis }))
	add("the same after kill -9", millis(func(t *TargetFootprint) []float64 { return t.CrashStartMillis }))
	b.EmptyLine()
}

func toMiB(bytes int64) float64 { return float64(bytes) / (1 << 20) }
