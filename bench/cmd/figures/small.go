package main

import (
	"context"
	"os"
	"path/filepath"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
)

const (
	etcdModule  = "go.etcd.io/etcd/server/v3"
	etcdVersion = "v3.7.5" // distributions have releases that are years older
)

// installEtcd puts the program etcd into dir: a link to the given binary or, if that is "", a build of etcdVersion.
func installEtcd(ctx context.Context, binary, dir string) error {
	program := filepath.Join(dir, "etcd")
	if binary != "" {
		binary, err := filepath.Abs(binary)
		if err != nil {
			return err
		}
		return os.Symlink(binary, program)
	}
	// "go install" refuses the module, because it has replace directives.
	module := filepath.Join(dir, "etcd-build")
	if err := writeFile(filepath.Join(module, "go.mod"), []byte("module build\nrequire "+etcdModule+" "+etcdVersion+"\n")); err != nil {
		return err
	}
	return execute(ctx, "go", "-C", module, "build", "-mod=mod", "-o", program, etcdModule)
}

var smallRequests = map[load.Workload]string{load.Set: "writes", load.Get: "reads"}

// writeSmall has a column for each system.
func writeSmall(b *report.Document, r *load.Report) {
	headings := []string{""}
	for _, t := range r.Rows[0].Targets {
		headings = append(headings, load.DisplayName(t.Target))
	}
	b.Header(headings...)
	for _, row := range r.Rows {
		rates := []string{smallRequests[row.Workload] + " per second"}
		p99s := []string{"their p99, ms"}
		cpuTimes := []string{"the servers' CPU time for each, µs"}
		for _, t := range row.Targets {
			rates = append(rates, markDrift(t.Spread(opsPerSecond).String(), t))
			p99s = append(p99s, report.FormatNumber(t.Median.P99/1000))
			cpuTimes = append(cpuTimes, report.FormatNumber(t.Median.ServerCPU))
		}
		b.Row(rates...)
		b.Row(p99s...)
		b.Row(cpuTimes...)
	}
	b.EmptyLine()
	b.Paragraph(describeSource(r.Header, timedRuns(r.Settings)))
}

func summarizeSmall(b *report.Document, r *load.Report) {
	for _, row := range r.Rows {
		summarizeRate(b, "small pipelined "+smallRequests[row.Workload]+" per second", row, r.Settings)
	}
}
