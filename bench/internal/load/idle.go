package load

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

// IdleEnsemble is an ensemble whose cost without clients is measured.
type IdleEnsemble struct {
	Ensemble
	RSABits int `json:"rsaBits,omitempty"` // key size of the TLS between the servers; 0 for plaintext
}

// IdleEnsembles cover what makes an idle ensemble expensive: handshakes, voters and observers.
var IdleEnsembles = []IdleEnsemble{
	{Ensemble{Voters: 3}, 0},
	{Ensemble{Voters: 3}, 2048},
	{Ensemble{Voters: 7}, 4096},
	{Ensemble{Voters: 3, Observers: 12}, 2048},
}

func (e IdleEnsemble) String() string {
	text := fmt.Sprintf("%d voters", e.Voters)
	if e.Observers > 0 {
		text += fmt.Sprintf(" and %d observers", e.Observers)
	}
	if e.RSABits == 0 {
		return text + ", plaintext"
	}
	return fmt.Sprintf("%s, TLS with RSA %d", text, e.RSABits)
}

// IdleReport holds the results of RunIdle.
type IdleReport struct {
	report.Header
	JVMHeap         string    `json:"heap"`
	MeasuredSeconds float64   `json:"seconds"`
	Targets         []string  `json:"targets"`
	Rows            []IdleRow `json:"rows"`
}

// IdleRow holds the cost of one ensemble.
type IdleRow struct {
	IdleEnsemble
	// CPUPercent is, by target, the CPU time of all servers in percent of one CPU.
	CPUPercent map[string]float64 `json:"cpuPercent"`
	// ConnectionsPerMinute counts the new TCP connections of the whole network namespace.
	ConnectionsPerMinute float64 `json:"connectionsPerMinute"`
}

// IdleDefaults returns the default options of RunIdle. A minute covers the servers' periodic work.
func IdleDefaults() Options {
	o := Defaults()
	o.Targets = []string{Troupe, Apache}
	o.JVMHeap = "256m"
	o.Warmup = 15 * time.Second
	o.Duration = time.Minute
	return o
}

// RunIdle measures what ensembles without clients cost. The targets run side by side, over the same period.
func RunIdle(ctx context.Context, o Options, ensembles []IdleEnsemble) (*IdleReport, error) {
	var wrong report.OptionErrors
	report.CheckNames(&wrong, "target", o.Targets, runner.ZabTargets, "")
	if err := errors.Join(wrong.Err(), o.check()); err != nil {
		return nil, err
	}
	r := &IdleReport{JVMHeap: o.JVMHeap, MeasuredSeconds: o.Duration.Seconds(), Targets: o.Targets}
	return r, o.Run(ctx, &r.Header, func() error {
		for i, e := range ensembles {
			one := o
			one.Servers = e.Voters
			one.Observers = e.Observers
			one.QuorumRSABits = e.RSABits
			one.Dir = filepath.Join(o.Dir, strconv.Itoa(i))
			if err := one.measureIdle(ctx, e, r); err != nil {
				return fmt.Errorf("%s: %w", e, err)
			}
		}
		return nil
	})
}

func (o *Options) measureIdle(ctx context.Context, e IdleEnsemble, r *IdleReport) (err error) {
	if err := o.Progressf("measuring %s", e); err != nil {
		return err
	}
	targets, err := o.startAll(ctx)
	defer func() { err = errors.Join(err, stopAll(targets)) }()
	if err != nil {
		return err
	}
	if err := servers.Sleep(ctx, o.Warmup); err != nil {
		return err
	}
	before, opensBefore, err := idleCounters(targets)
	if err != nil {
		return err
	}
	if err := servers.Sleep(ctx, o.Duration); err != nil {
		return err
	}
	after, opensAfter, err := idleCounters(targets)
	if err != nil {
		return err
	}
	row := IdleRow{IdleEnsemble: e, CPUPercent: make(map[string]float64), ConnectionsPerMinute: (opensAfter - opensBefore) / o.Duration.Minutes()}
	for i, t := range targets {
		row.CPUPercent[t.name] = 100 * float64(after[i].server-before[i].server) / float64(after[i].at.Sub(before[i].at))
		if err := t.recordVersion(ctx, &r.Machine); err != nil {
			return err
		}
	}
	r.Rows = append(r.Rows, row)
	return nil
}

func idleCounters(targets []*target) (usage []usageSample, opens float64, err error) {
	for _, t := range targets {
		u, err := t.usage()
		if err != nil {
			return nil, 0, t.withServerLog(err)
		}
		usage = append(usage, u)
	}
	opens, err = openedConnections()
	return usage, opens, err
}

// Document returns the report as a table.
func (r *IdleReport) Document() *report.Document {
	var b report.Document
	b.Paragraph(r.Summary(r.JVMHeap))
	b.Paragraphf("CPU time of all servers over %v s, in percent of one CPU.", r.MeasuredSeconds)
	b.Table(r.Table())
	return &b
}

// Table returns a row for each ensemble.
func (r *IdleReport) Table() (headings []string, rows [][]string) {
	headings = []string{"without clients"}
	for _, target := range r.Targets {
		headings = append(headings, DisplayName(target))
	}
	for _, row := range r.Rows {
		cells := []string{row.String()}
		for _, target := range r.Targets {
			cells = append(cells, fmt.Sprintf("%.1f %%", row.CPUPercent[target]))
		}
		rows = append(rows, append(cells, fmt.Sprintf("%.0f", row.ConnectionsPerMinute)))
	}
	return append(headings, "new connections a minute, on the whole machine"), rows
}
