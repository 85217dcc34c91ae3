package load

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
)

// Sample holds the results of one run of a workload against one target.
type Sample struct {
	Seconds      float64 `json:"seconds"`
	Ops          uint64  `json:"ops"`
	OpsPerSecond float64 `json:"rate"` // operations per second
	// Errors counts failed requests and lost sessions. Only ClickHouseWorkloads, and runs on external servers, continue
	// after an error.
	Errors int64 `json:"errors"`
	// Latency percentiles in microseconds. A latency ends when the reply's callback runs. It starts before the request
	// is encoded or, at a fixed rate, at the request's scheduled send time.
	P50  float64 `json:"p50"`
	P90  float64 `json:"p90"`
	P99  float64 `json:"p99"`
	P999 float64 `json:"p999"`
	Max  float64 `json:"max"`
	// ReadP99 and WriteP99 are P99 for each kind of request. Only an open loop measures them.
	ReadP99  float64 `json:"readP99,omitempty"`
	WriteP99 float64 `json:"writeP99,omitempty"`
	// CPU time per operation, in microseconds. ServerCPU is 0 if the benchmark did not start the servers.
	ServerCPU float64 `json:"serverCPU"`
	ClientCPU float64 `json:"clientCPU"`
	// LeaderCPU is the leader's part of ServerCPU; 0 for a standalone server.
	LeaderCPU float64 `json:"leaderCPU"`
	// BusiestCPU is the largest part of ServerCPU that one server has.
	BusiestCPU float64 `json:"busiestCPU,omitempty"`
	// CPUBusy and DiskBusy are the shares of the run, from 0 to 1, for which this machine's CPUs and the servers' disk were
	// busy. ForeignCPU is the part of CPUBusy that other processes, or the hypervisor, have taken. DiskBusy shows no limit,
	// because an SSD with one request in flight can serve many more.
	CPUBusy    float64 `json:"cpuBusy,omitempty"`
	ForeignCPU float64 `json:"foreignCPU,omitempty"`
	DiskBusy   float64 `json:"diskBusy,omitempty"`
	// CompilerCPU is the JIT compiler's part of ServerCPU.
	CompilerCPU float64 `json:"compilerCPU,omitempty"`
	// Machine-wide counts per operation, or 0 if unavailable: bytes of loopback traffic including headers, disk
	// cache flushes, and bytes written to the disk.
	NetworkBytesPerOp float64 `json:"wireBytes"`
	DiskFlushesPerOp  float64 `json:"flushes"`
	DiskBytesPerOp    float64 `json:"diskBytes,omitempty"`
	// ClientCores is how many cores the load generator kept busy.
	ClientCores      float64           `json:"clientCores"`
	SlowRequestStats *SlowRequestStats `json:"slow,omitempty"` // slow requests from the servers' logs, if Options.SlowRequestMillis is set
}

// usageSample is a sample of the cumulative resource use of the processes and the machine.
type usageSample struct {
	at             time.Time
	server, client time.Duration // CPU time of the servers, and of the load generator
	leader         time.Duration // the leader's share of the servers' CPU time
	compiler       time.Duration // the JIT compiler's share
	wire, flushes  uint64
	diskBytes      uint64
	byServer       []time.Duration
	diskBusy       time.Duration
	machine        machineCPU
}

// machineCPU is the time of all CPUs that this process may use, in seconds.
type machineCPU struct{ busy, total float64 }

func (t *target) usage() (usageSample, error) {
	client, err := ownCPUTime()
	if err != nil {
		return usageSample{}, err
	}
	u := usageSample{at: time.Now(), client: client, wire: loopbackBytes(), flushes: diskFlushes(t.dir), diskBytes: diskBytesWritten(t.dir)}
	u.machine = readMachineCPU()
	u.diskBusy = diskBusyTime(t.dir)
	for i, pid := range t.pids {
		spent, err := cpuTime(pid)
		if err != nil {
			return usageSample{}, err
		}
		u.server += spent
		u.byServer = append(u.byServer, spent)
		if i == t.leader {
			u.leader = spent
		}
		if runner.IsZooKeeper(t.name) {
			compiling, err := compilerCPUTime(pid)
			if err != nil {
				return usageSample{}, err
			}
			u.compiler += compiling
		}
	}
	return u, nil
}

// run holds the parameters of one benchmark run.
type run struct {
	Workload
	Concurrency
	rate             float64       // requests per second in an open loop; 0 selects a closed loop
	burst            time.Duration // interval between bursts; 0 for a steady load
	warmup, duration time.Duration // durations of the warm-up and of the measurement
}

// measure performs one run against one target. It counts the operations that complete during the measurement period or,
// in an open loop, that are scheduled in it.
func (t *target) measure(ctx context.Context, r run) (Sample, error) {
	if slices.Contains(ClickHouseWorkloads, r.Workload) {
		return t.measureClickHouse(ctx, r)
	}
	if t.external != nil {
		return t.measureExternal(ctx, r)
	}
	if r.Workload == Delete { // the delete workload needs znodes to delete
		stock := run{Workload: Create, Concurrency: r.Concurrency, duration: prefillFactor * r.duration}
		r.warmup = 0 // skip the warm-up: creating the znodes has already warmed the servers up
		if _, err := t.runWorkload(ctx, stock); err != nil {
			return Sample{}, err
		}
	}
	sample, err := t.runWorkload(ctx, r)
	if err != nil {
		return Sample{}, err
	}
	return sample, t.deleteCreated(ctx, r.Sessions)
}

// measureExternal performs one run on servers that others use too. It counts errors, and goes on.
func (t *target) measureExternal(ctx context.Context, r run) (sample Sample, err error) {
	meter := t.external.meter
	meter.setActivity(fmt.Sprintf("%s, %s", r.Workload, r.Concurrency))
	before := meter.errors.Load()
	if r.Workload.createsZnodes() || t.external.overfillsLog(r.Workload) {
		sample, err = t.measureInBatches(ctx, r)
	} else {
		sample, err = t.runWorkload(ctx, r)
	}
	sample.Errors = meter.errors.Load() - before
	return sample, err
}

// prefillFactor is how long the benchmark creates znodes before a delete run, as a multiple of the run's duration. The run
// ends early if a session runs out of znodes to delete.
const prefillFactor = 2

// runWorkload performs one benchmark run. It does not delete the znodes that the run creates.
func (t *target) runWorkload(ctx context.Context, r run) (Sample, error) {
	switch {
	case t.name == Etcd:
		return t.runEtcd(ctx, r)
	case r.Workload == Connect && t.external != nil:
		if err := t.external.retry(ctx, justConnect); err != nil { // the workers never give up
			return Sample{}, err
		}
		return t.runWorkers(ctx, r, r.Sessions, t.connectWithFailover)
	case r.Workload == Connect:
		return t.runWorkers(ctx, r, r.Sessions, t.connectOnce)
	}
	return t.runScripts(ctx, r, nil, func(session int) loadgen.RequestSource { return t.data.requestGenerator(r.Workload, session) })
}

// runScripts performs one run, in which each session sends the requests of its script. If the error counter is not
// nil, failed requests are counted there instead of ending the run.
func (t *target) runScripts(ctx context.Context, r run, errors *atomic.Int64, script func(session int) loadgen.RequestSource) (Sample, error) {
	found, err := t.record(ctx, r, errors, script)
	if err != nil {
		return Sample{}, err
	}
	return found.sample(), nil
}

// recording is the raw result of a run.
type recording struct {
	latencies     loadgen.Latencies
	byKind        *loadgen.ReadsAndWrites
	before, after usageSample
}

func (r recording) sample() Sample {
	s := newSample(r.latencies, r.before, r.after)
	s.ReadP99 = r.byKind.Reads.PercentileMicros(99)
	s.WriteP99 = r.byKind.Writes.PercentileMicros(99)
	return s
}

func (t *target) record(ctx context.Context, r run, errors *atomic.Int64, script func(session int) loadgen.RequestSource) (recording, error) {
	scripts := make([]loadgen.RequestSource, r.Sessions)
	for i := range scripts {
		scripts[i] = script(i)
	}
	var marks []usageSample
	work := loadgen.Measurement{Outstanding: r.Outstanding, Rate: r.rate, BurstInterval: r.burst, Warmup: r.warmup, Duration: r.duration, ErrorCount: errors}
	work.ByKind = loadgen.NewReadsAndWrites()
	if e := t.external; e != nil {
		work.ErrorCount = &e.meter.errors
		work.OperationCount = &e.meter.operations
		work.MaxOutage = e.options.MaxOutage
		work.FinishesScripts = e.options.hasLargeWrites(r.Workload)
		work.OnRefused = e.refusal.recorder(r.Workload)
	}
	all, err := work.Measure(ctx, t.options(), t.addrs, scripts, func() (time.Time, error) {
		if len(marks) == 0 {
			t.leader = t.leaderIndex(ctx)
		}
		u, err := t.usage()
		marks = append(marks, u)
		return u.at, err
	})
	if err != nil {
		return recording{}, err
	}
	return recording{latencies: all, byKind: work.ByKind, before: marks[0], after: marks[1]}, nil
}

func newSample(l loadgen.Latencies, before, after usageSample) Sample {
	seconds := after.at.Sub(before.at).Seconds()
	client := after.client - before.client
	ops := l.TotalCount()
	each := float64(max(ops, 1))
	s := Sample{
		Seconds: seconds, Ops: uint64(ops), OpsPerSecond: float64(ops) / seconds,
		P50: l.PercentileMicros(50), P90: l.PercentileMicros(90), P99: l.PercentileMicros(99), P999: l.PercentileMicros(99.9), Max: l.PercentileMicros(100),
		ServerCPU: report.Micros(after.server-before.server) / each, LeaderCPU: report.Micros(after.leader-before.leader) / each,
		NetworkBytesPerOp: float64(after.wire-before.wire) / each, DiskFlushesPerOp: float64(after.flushes-before.flushes) / each,
		DiskBytesPerOp: float64(after.diskBytes-before.diskBytes) / each,
		CompilerCPU:    report.Micros(max(after.compiler-before.compiler, 0)) / each,
		ClientCPU:      report.Micros(client) / each, ClientCores: client.Seconds() / seconds,
		DiskBusy: min((after.diskBusy-before.diskBusy).Seconds()/seconds, 1),
	}
	for i := range after.byServer {
		s.BusiestCPU = max(s.BusiestCPU, report.Micros(after.byServer[i]-before.byServer[i])/each)
	}
	own := (client + after.server - before.server).Seconds()
	s.CPUBusy = min(own/seconds/float64(runtime.GOMAXPROCS(0)), 1) // GOMAXPROCS reflects a container's quota
	if total := after.machine.total - before.machine.total; total > 0 {
		busy := after.machine.busy - before.machine.busy
		s.CPUBusy = max(s.CPUBusy, busy/total)
		s.ForeignCPU = max(busy-own, 0) / total
	}
	return s
}

// deleteCreated deletes the znodes that a run has created, so that every run finds the same tree.
func (t *target) deleteCreated(ctx context.Context, sessions int) error {
	var scripts []loadgen.RequestSource
	for i := range sessions {
		if t.data.created[i] > 0 {
			scripts = append(scripts, t.data.cleanupScript(i))
		}
	}
	if len(scripts) == 0 {
		return nil
	}
	return loadgen.ExecuteWith(ctx, t.options(), t.addrs, scripts...)
}
