package model

import (
	"fmt"
	"strconv"

	"troupe/bench/report"
	"troupe/bench/sweep"
)

// VoterCounts and ObserverCounts are the ensemble sizes in the tables. Ensembles with observers have
// VotersInObserverEnsembles voters.
var (
	VoterCounts    = []int{1, 3, 5, 7, 9, 11, 13}
	ObserverCounts = []int{0, 5, 10, 30, 100}
)

// VotersInObserverEnsembles is the number of voters in predictions with observers.
const VotersInObserverEnsembles = 3

// assumptions are printed above the predictions.
var assumptions = []string{
	"Each server has a machine of its own, with cores as fast as those of the sweep, and uses all cores equally.",
	"Costs per operation depend on the ensemble size in two ways only: the leader's grow with each other server, and those of\n" +
		"another server with its share of the clients. They are the costs at full load and at the given share of reads, with the\n" +
		"batches that writes form there.",
	"An observer costs the leader, and itself, as much as a follower. (That is too much: it sends no acknowledgements.)",
	"All bytes between servers leave through the leader's network. (That is too many: half of them, forwarded writes and\n" +
		"acknowledgements, arrive there, and a network is not slower when both directions are busy.)",
	"Clients are spread evenly over all servers, and are never the limit. Nothing fails.",
	"A write waits for one sync and two round trips; syncs are shared by all writes that wait.",
}

// Document returns the report as tables.
func (r *Report) Document() *report.Document {
	var b report.Document
	b.Paragraph("Costs from a sweep: " + r.sweep.Summary(r.sweep.Settings.JVMHeap))
	b.Paragraph(r.sweep.Settings.Describe())
	b.Paragraph("Writes only:")
	writeCostTable(&b, r.WriteCosts)
	b.Paragraphf("%d %% reads:", r.MixedReadPercent)
	writeCostTable(&b, r.MixedCosts)
	for _, c := range r.WriteCosts {
		writeValidationTable(&b, r.sweep, c.Target)
	}
	b.Paragraph("The rates below are estimates, not measurements. 'troupe help performance' states their error against servers with a CPU quota.")
	m := r.Machine
	b.Paragraphf("Predicted, every server with %v cores, %.3g Gbit/s, a sync of %v and a round trip of %v to the others, %d requests outstanding:",
		m.Cores, m.BytesPerSecond*8/1e9, m.FsyncTime, m.RoundTrip, r.Outstanding)
	b.List(assumptions...)
	b.EmptyLine()
	r.writeVoterTable(&b)
	r.writeObserverTable(&b)
	return &b
}

// writeCostTable writes the table of CPU time and network bytes per operation, with a column for each target.
func writeCostTable(b *report.Document, all []OperationCosts) {
	columns := []string{"per operation"}
	for _, c := range all {
		columns = append(columns, c.Target)
	}
	b.Header(columns...)
	row := func(what, format string, of func(*OperationCosts) float64) {
		cells := []string{what}
		for i := range all {
			cells = append(cells, fmt.Sprintf(format, of(&all[i])))
		}
		b.Row(cells...)
	}
	row("read, the server that answers, us", "%.1f", func(c *OperationCosts) float64 { return c.ReadCPU })
	row("write, the leader, us", "%.1f", func(c *OperationCosts) float64 { return c.LeaderWriteCPU })
	row("and for each other server, us", "%.2f", func(c *OperationCosts) float64 { return c.LeaderCPUPerFollower })
	row("write, each other server, us", "%.1f", func(c *OperationCosts) float64 { return c.FollowerWriteCPU })
	row("and for the one whose client it was, us", "%.1f", func(c *OperationCosts) float64 { return c.ForwardingCPU })
	row("read, bytes to and from the client", "%.0f", func(c *OperationCosts) float64 { return c.ReadBytes })
	row("write, bytes to and from the client", "%.0f", func(c *OperationCosts) float64 { return c.WriteBytes })
	row("write, bytes to and from each other server", "%.0f", func(c *OperationCosts) float64 { return c.PeerBytes })
	b.EmptyLine()
}

// writeValidationTable writes the table that compares the model's predictions with the throughput that the sweep measured.
func writeValidationTable(b *report.Document, r *sweep.Report, target string) {
	all := CompareWithSweep(r, target)
	b.Paragraphf("%s on the machine of the sweep, by the model and as measured; the rate is off by %.0f %% (median).", target, 100*MedianError(all))
	b.Header("servers", "reads", "us per operation", "measured", "ops/s", "measured", "off")
	for _, x := range all {
		b.Rowf("%d | %d %% | %.1f | %.1f | %.0f | %.0f | %+.0f %%",
			x.Servers, x.ReadPercent, x.PredictedCPU, x.MeasuredCPU, x.PredictedRate, x.MeasuredRate, 100*x.RelativeError())
	}
	b.EmptyLine()
}

// writeVoterTable writes the predicted throughput by number of voters, next to the results of the ZooKeeper paper.
func (r *Report) writeVoterTable(b *report.Document) {
	columns := []string{"voters (estimate)"}
	for _, c := range r.WriteCosts {
		columns = append(columns, c.Target+", reads only", c.Target+", writes only", "limited by")
	}
	b.Header(append(columns, "the paper, reads", "writes")...)
	for _, n := range VoterCounts {
		cells := []string{strconv.Itoa(n)}
		for _, e := range r.estimate(n, 0) {
			cells = append(cells, formatRate(e.Reads), formatRate(e.Writes), string(e.WritesLimitedBy))
		}
		b.Row(append(cells, paperResultCells(n)...)...)
	}
	b.EmptyLine()
}

// paperResultCells returns the two table cells with the ZooKeeper paper's results.
func paperResultCells(servers int) []string {
	for _, p := range ZooKeeperPaperThroughput {
		if p.Servers == servers {
			return []string{formatRate(p.Reads), formatRate(p.Writes)}
		}
	}
	return []string{"-", "-"}
}

func formatRate(perSecond float64) string { return fmt.Sprintf("%.0f", perSecond) }

// writeObserverTable writes the predictions by number of observers.
func (r *Report) writeObserverTable(b *report.Document) {
	columns := []string{fmt.Sprintf("%d voters and observers (estimate)", VotersInObserverEnsembles)}
	for _, c := range r.WriteCosts {
		columns = append(columns, c.Target+", reads only", fmt.Sprintf("%d %% reads", r.MixedReadPercent), "writes only")
	}
	b.Header(columns...)
	for _, n := range ObserverCounts {
		cells := []string{strconv.Itoa(n)}
		for _, e := range r.estimate(VotersInObserverEnsembles, n) {
			cells = append(cells, formatRate(e.Reads), formatRate(e.Mixed), formatRate(e.Writes))
		}
		b.Row(cells...)
	}
	b.EmptyLine()
}
