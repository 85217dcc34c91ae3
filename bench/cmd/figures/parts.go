package main

import (
	"fmt"
	"slices"
	"strings"

	"troupe/bench/report"
)

// part is one benchmark. Its name is also that of its result file, and of its place in the manual.
type part struct {
	name        string
	minutes     int    // on two CPUs
	command     string // what is measured: the arguments of "troupe bench"
	full, smoke string // how long, and at what size
	troupeOnly  bool
	write       func(b *report.Document, all results, name string) error
}

const (
	throughputCommand = "--servers 3 --workloads get,set"
	throughputRuns    = "--rounds 5 --seconds 10 --lead 0.2" // the ratios of shorter runs vary far more
	latencyCommand    = "--servers 3 --workloads mixed:90 --shapes 200x1 --rate 2000"
	latencyRuns       = "--rounds 5 --seconds 12" // about 2,400 writes, so that chance leaves no run below 2,000
	withTLS           = " --tls --quorum-tls"
	tinyRuns          = "--rounds 1 --seconds 0.1 --lead 0 --warm 0"
)

var parts = []part{
	// ZooKeeper would need half an hour to warm up at all sizes.
	{name: "sweep", minutes: 4, troupeOnly: true, write: writeSweep, command: "sweep --quick",
		full: "--reads 0,50,90,100 --rounds 7 --seconds 1.2 --warm 1", smoke: "--servers 1,3 " + tinyRuns},
	// The quotas of five servers leave one of two CPUs to the load generator.
	{name: "model", minutes: 2, troupeOnly: true, write: writeModelCheck, command: "sweep --quick --quota 0.2",
		full: "--servers 1,3,5 --rounds 3 --seconds 1.5 --lead 0.3 --warm 1", smoke: "--servers 3 --keys 10 " + tinyRuns},
	{name: "throughput", minutes: 22, write: from(writeThroughput), command: throughputCommand, full: throughputRuns, smoke: tinyRuns},
	{name: "throughput-tls", minutes: 17, write: from(writeThroughput), command: throughputCommand + withTLS, full: throughputRuns, smoke: tinyRuns},
	{name: "sync", minutes: 4, write: from(writeThroughput), command: "--servers 3 --workloads sync --shapes 1x1", full: throughputRuns, smoke: tinyRuns},
	{name: "ycsb-a", minutes: 10, write: from(writeThroughput), command: "--servers 3 --workloads mixed:50 --shapes 10x40 --value 64 --skew 0.99",
		full: "--keys 1000000 --heap 2g --rounds 5 --seconds 3", smoke: tinyRuns},
	{name: "latency", minutes: 8, write: from(writeLatency), command: latencyCommand, full: latencyRuns, smoke: tinyRuns},
	{name: "latency-tls", minutes: 6, write: from(writeLatency), command: latencyCommand + withTLS, full: latencyRuns, smoke: tinyRuns},
	{name: "idle", minutes: 7, write: from(writeIdle), command: "idle", smoke: "--settle 0s --for 200ms"},
	{name: "footprint", minutes: 2, write: from(writeFootprint), command: "--workloads=", full: "--rounds 3", smoke: "--rounds 1 --znodes 1000"},
	{name: "failover", minutes: 6, write: from(writeFailover), command: "failover --faults kill-leader,pause-leader,short-pause,short-partition",
		full: "--rounds 3", smoke: "--rounds 1 --lead 1 --after 1 --interruption 0.5 --znodes 100"},
	{name: "large-values", minutes: 4, write: from(writeLargeValues), command: "large-values --servers 3 --values 100000,900000",
		full: "--rounds 3", smoke: "--keys 2 " + tinyRuns},
	{name: "overload", minutes: 3, troupeOnly: true, write: from(writeScenarios), command: "scenario --servers 3 --scenarios overload",
		full: "--rounds 3 --for 12s", smoke: "--rounds 1 --for 1s --loads big-reads"},
	{name: "sessions", minutes: 2, troupeOnly: true, write: from(writeScenarios), command: "scenario --servers 3 --scenarios failover,storm --rounds 1",
		full:  "--settle 3s --failover-sessions 27000", // two thirds of them must fit a limit of 20,000 open files
		smoke: "--settle 0s --for 1s --failover-sessions 200 --failover-watches 2000 --storm-sessions 200"},
	{name: "tree", minutes: 2, troupeOnly: true, write: from(writeScenarios), command: "scenario --scenarios watches,large-tree --offline-fill --rounds 1",
		full: "--settle 3s --for 8s --watches 5000000 --tree-znodes 5000000", smoke: "--settle 0s --for 400ms --watches 10000 --tree-znodes 20000"},
}

func selectParts(names []string) (selected []part, err error) {
	if slices.Equal(names, []string{"all"}) {
		return parts, nil
	}
	if slices.Equal(names, []string{"readme"}) {
		names = headlinePartNames()
	}
	for _, name := range names {
		i := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown part %q: -help lists the parts", name)
		}
		selected = append(selected, parts[i])
	}
	return selected, nil
}

func (o options) measuresZooKeeper(p part) bool {
	if o.isSmoke() && o.classPath == "" {
		return false
	}
	return !p.troupeOnly
}

func (p part) arguments(o options) []string {
	size := p.full
	if o.isSmoke() {
		size = p.smoke
	}
	targets := "troupe"
	if o.measuresZooKeeper(p) {
		targets += ",apache"
		if !strings.Contains(p.command, withTLS) { // with TLS, that target has Netty already
			targets += ",apache-netty"
		}
	}
	return strings.Fields(fmt.Sprintf("bench %s %s --target %s", p.command, size, targets))
}
