package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"troupe/bench/internal/load"
	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
)

// part is one benchmark. Its name is also that of its result file, and of its place in the manual.
type part struct {
	name        string
	minutes     int    // on two CPUs
	command     string // what is measured: the arguments of "troupe bench"
	full, smoke string // how long, and at what size
	troupeOnly  bool
	zooKeeper   string // the target, if not both transports are measured
	alsoEtcd    bool
	slowDisks   string // if not empty, each server gets a simulated disk with this latency, except in a smoke run
	page        string // where its table is, unless on the performance page
	// alsoTLS adds the targets with TLS to the run, so that a drift of the machine does not pass for an effect of TLS.
	// Their results are those of the part NAME-tls, which has no command of its own.
	alsoTLS bool
	write   func(b *report.Document, all results, name string) error
}

const (
	throughputCommand = "--servers 3 --workloads get,set"
	throughputRuns    = "--rounds 5 --seconds 10 --lead 0.2" // the ratios of shorter runs vary far more
	latencyCommand    = "--servers 3 --workloads mixed:90 --shapes 200x1 --rate 2000"
	latencyRuns       = "--rounds 5 --seconds 12" // about 2,400 writes, so that chance leaves no run below 2,000
	tinyRuns          = "--rounds 1 --seconds 0.1 --lead 0 --warm 0"
)

var parts = []part{
	// The transport makes no difference to a write that waits for a slow disk.
	{name: "writers", minutes: 3, zooKeeper: load.Apache, slowDisks: "8ms", write: from(writeWriters), command: "writers",
		full: "--seconds 3", smoke: "--writers 2+1000/s --rounds 1 --seconds 0.5 --warm 0"},
	// Netty is the faster transport in the part throughput, and a second JVM's warm-up would take minutes.
	{name: "small", minutes: 6, zooKeeper: load.ApacheNetty, alsoEtcd: true, write: from(writeSmall),
		command: "--servers 3 --workloads set,get --shapes 10x40 --value 100", full: "--keys 100000 --rounds 3 --seconds 5", smoke: tinyRuns},
	// ZooKeeper would need half an hour to warm up at all sizes.
	{name: "sweep", minutes: 10, troupeOnly: true, write: writeSweep, command: "sweep --quick",
		full: "--reads 0,50,90,100 --rounds 3 --seconds 10 --warm 1", smoke: "--servers 1,3 " + tinyRuns},
	{name: "throughput", minutes: 38, page: resultsPage, alsoTLS: true, write: from(writeThroughput),
		command: throughputCommand, full: throughputRuns, smoke: tinyRuns},
	{name: "throughput-tls", page: resultsPage, write: from(writeThroughput)},
	{name: "java-client", minutes: 15, page: resultsPage, write: from(writeJavaClient),
		command: "java-client", full: "--rounds 3", smoke: "--rounds 1 --seconds 0.1 --warm 0"},
	{name: "sync", minutes: 3, page: resultsPage, zooKeeper: load.ApacheNetty, write: from(writeThroughput),
		command: "--servers 3 --workloads sync --shapes 20x1,1x1", full: "--rounds 3 --seconds 5", smoke: tinyRuns},
	{name: "latency", minutes: 14, page: resultsPage, alsoTLS: true, write: from(writeLatency),
		command: latencyCommand, full: latencyRuns, smoke: tinyRuns},
	{name: "latency-tls", page: resultsPage, write: from(writeLatency)},
	{name: "idle", minutes: 7, page: resultsPage, write: from(writeIdle), command: "idle", smoke: "--settle 0s --for 200ms"},
	{name: "footprint", minutes: 2, write: from(writeFootprint), command: "--workloads=", full: "--rounds 3", smoke: "--rounds 1 --znodes 1000"},
	{name: "failover", minutes: 6, write: from(writeFailover), command: "failover --faults kill-leader,pause-leader,short-pause,short-partition",
		full: "--rounds 3", smoke: "--rounds 1 --lead 1 --after 1 --interruption 0.5 --znodes 100"},
	{name: "large-values", minutes: 4, page: resultsPage, write: from(writeLargeValues), command: "large-values --servers 3 --values 100000,900000",
		full: "--rounds 3 --seconds 5", smoke: "--keys 2 " + tinyRuns},
	{name: "overload", minutes: 7, troupeOnly: true, page: methodsPage, write: from(writeScenarios),
		command: "scenario --servers 3 --scenarios overload",
		full:    "--rounds 3 --for 40s", // each result takes a quarter of that
		smoke:   "--rounds 1 --for 1s --loads big-reads"},
	{name: "sessions", minutes: 2, troupeOnly: true, page: methodsPage, write: from(writeScenarios),
		command: "scenario --servers 3 --scenarios failover,storm --rounds 1",
		full:    "--settle 3s --failover-sessions 27000", // two thirds of them must fit a limit of 20,000 open files
		smoke:   "--settle 0s --for 1s --failover-sessions 200 --failover-watches 2000 --storm-sessions 200"},
	{name: "tree", minutes: 3, troupeOnly: true, page: methodsPage, write: from(writeScenarios),
		command: "scenario --scenarios watches,large-tree --offline-fill --rounds 1",
		full:    "--settle 3s --for 40s --watches 5000000 --tree-znodes 5000000", smoke: "--settle 0s --for 400ms --watches 10000 --tree-znodes 20000"},
}

func selectParts(names []string) (selected []part, err error) {
	if slices.Equal(names, []string{"all"}) {
		names = namesOf(parts)
	}
	if slices.Equal(names, []string{"readme"}) {
		names = namesOf(headlines)
	}
	for _, name := range names {
		i := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown part %q: -help lists the parts", name)
		}
		p := parts[i].measuredBy()
		if !slices.ContainsFunc(selected, func(other part) bool { return other.name == p.name }) {
			selected = append(selected, p)
		}
	}
	return selected, nil
}

// measuredBy returns the part whose command has this part's results: the part itself, unless it is one with TLS.
func (p part) measuredBy() part {
	name := strings.TrimSuffix(p.name, runner.TLSSuffix)
	return parts[slices.IndexFunc(parts, func(other part) bool { return other.name == name })]
}

func (o options) measuresZooKeeper(p part) bool {
	if o.isSmoke() && o.classPath == "" {
		return false
	}
	return !p.troupeOnly
}

func (o options) measuresEtcd(p part) bool {
	if o.isSmoke() && o.etcd == "" {
		return false
	}
	return p.alsoEtcd
}

func (o options) usesSlowDisks(p part) bool { return p.slowDisks != "" && !o.isSmoke() }

// commandLine returns the part's command for a reader, without local paths.
func (p part) commandLine(o options) string {
	command := "troupe " + report.ShellCommand(p.arguments(o)...)
	if o.usesSlowDisks(p) {
		return fmt.Sprintf("go run %s %s %s", slowdiskPackage, p.slowDisks, command)
	}
	return command
}

func (p part) arguments(o options) []string {
	size := p.full
	if o.isSmoke() {
		size = p.smoke
	}
	targets := "troupe"
	if o.measuresZooKeeper(p) {
		targets += "," + cmp.Or(p.zooKeeper, "apache,apache-netty")
	}
	if o.measuresEtcd(p) {
		targets += ",etcd"
	}
	if p.alsoTLS {
		targets += ",troupe-tls"
	}
	if p.alsoTLS && o.measuresZooKeeper(p) {
		targets += ",apache-tls"
	}
	return strings.Fields(fmt.Sprintf("bench %s %s --target %s", p.command, size, targets))
}
