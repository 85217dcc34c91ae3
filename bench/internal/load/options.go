package load

import (
	"errors"
	"fmt"
	"net"
	"runtime"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/wire/client"
)

// NoOpServerCommand is the subcommand of "troupe bench" that runs the no-op baseline server.
const NoOpServerCommand = "ceiling-server"

// Options configure the load benchmark.
type Options struct {
	runner.Options

	// Servers is the number of servers per target: 1 for standalone, more for an ensemble, over which the sessions are
	// spread.
	Servers int
	// Observers is the number of observers in addition to Servers. They get sessions too.
	Observers int
	// QuorumRSABits, if not 0, enables TLS between the servers, with a key of this size.
	QuorumRSABits int
	// CPUQuota is the number of CPUs that each server may use, such as 0.2; 0 is no limit.
	CPUQuota float64
	// RoundTrip is the round-trip time that proxies add between any two servers of an ensemble; 0 uses no proxies.
	RoundTrip time.Duration
	// ClientsOn is OnLeader or OnFollowers; if it is empty, the sessions are spread over all servers.
	ClientsOn string
	// ExternalServers lists running servers, as host:port,host:port, to benchmark instead of Targets.
	ExternalServers string
	// MaxDataBytes bounds the znodes that the benchmark keeps on ExternalServers at any time.
	MaxDataBytes uint64
	// These say that the user has chosen Keys, ConcurrencyLevels and MaxDataBytes, which are otherwise fitted to each other.
	FixedKeys, FixedShapes, FixedMaxData bool
	// MaxOutage is how long the benchmark waits for ExternalServers to serve again.
	MaxOutage time.Duration
	// ClientOptions has the TLS settings and credentials for the servers in ExternalServers.
	ClientOptions             client.Options
	Workloads                 []Workload
	ConcurrencyLevels         []Concurrency
	Duration                  time.Duration // measured duration of a run
	Warmup                    time.Duration // unmeasured time at the start of a run
	InitialWarmup             time.Duration // warm-up of each target before its first measurement
	AutoWarmup                bool          // each row also warms up each target until its cost has levelled off
	IdleWaitTimeout           time.Duration // maximum wait for the servers to become idle before a run; twice this for memory to stabilize
	ValueBytes                int           // bytes of data per znode
	Keys                      int           // number of znodes from which the get and set workloads choose
	ZipfExponent              float64       // exponent of the Zipf distribution by which znodes are chosen; 0 is uniform
	Rate                      float64       // requests per second of all sessions, in an open loop; 0 is a closed loop
	ClickHouseProductionScale float64       // size and rate of the ClickHouseProduction workload, relative to the original
	BurstInterval             time.Duration // interval at which all sessions send at once; 0 for a steady load
	Znodes                    int           // tree size for the memory and startup benchmarks; 0 skips them
	TLS                       bool          // clients use TLS, which the no-op baseline server does not support
	GOMAXPROCS                int           // GOMAXPROCS of a troupe server; 0 is all cores
	// CPUs limits each target's servers. A whole number pins them to the first CPUs, and the load generator to the
	// rest; a fraction is a cgroup quota; 0 is no limit.
	CPUs              float64
	SlowRequestMillis int          // threshold in milliseconds at which troupe logs a request's stages; 0 disables that
	warmupStepLimit   int          // steps after which a row's automatic warm-up gives up; 0 is maxWarmupSteps
	applyCPULimit     func() error // applies the CPU limit; see servers.ServerSpec.EnterNamespace
}

// Defaults returns the default options.
func Defaults() Options {
	return Options{
		Options: runner.Defaults(Targets, 5), Workloads: slices.Clone(Workloads), ConcurrencyLevels: slices.Clone(ConcurrencyLevels),
		Servers: 1, Duration: 5 * time.Second, Warmup: 500 * time.Millisecond, InitialWarmup: 12 * time.Second, AutoWarmup: true,
		IdleWaitTimeout: 10 * time.Second, ValueBytes: 1024, Keys: 1000, Znodes: 200000,
		MaxDataBytes: 16 << 20, MaxOutage: 30 * time.Second,
	}
}

const (
	maxValue         = 1_000_000 // bytes; a write of this size fits the default jute.maxbuffer
	maxBaselineValue = 128 << 10 // bytes; a write of this size fits the baseline server's input buffer
	maxKeys          = 1000000
	maxZnodes        = 10000000
	maxSkew          = 10.0
	maxRate          = 1e6
)

// check validates the options.
func (o *Options) check() error {
	var wrong report.OptionErrors
	wrong.CheckRange("servers", o.Servers, 1, runner.MaxServers)
	wrong.CheckRange("observers", o.Observers, 0, runner.MaxObservers)
	o.Validate(&wrong, append(slices.Clone(Targets), ApacheNetty, TroupeTLS, ApacheTLS, Etcd))
	valueLimit := maxValue
	if slices.Contains(o.Targets, NoOpBaseline) {
		valueLimit = maxBaselineValue
	}
	wrong.CheckRange("value", o.ValueBytes, 0, valueLimit)
	wrong.CheckRange("keys", o.Keys, 1, maxKeys)
	wrong.CheckRange("znodes", o.Znodes, 0, maxZnodes)
	wrong.CheckRange("slow", o.SlowRequestMillis, 0, 60000)
	wrong.CheckRange("procs", o.GOMAXPROCS, 0, runtime.NumCPU())
	if slices.Contains(o.Workloads, Multi) {
		wrong.CheckRange("value", o.ValueBytes, 0, valueLimit/setsPerMulti) // a multi sends setsPerMulti values in one frame
	}
	if !(o.ZipfExponent >= 0 && o.ZipfExponent <= maxSkew) {
		wrong = append(wrong, fmt.Errorf("skew is %v, want 0 to %v", o.ZipfExponent, maxSkew))
	}
	if !(o.Rate >= 0 && o.Rate <= maxRate) {
		wrong = append(wrong, fmt.Errorf("rate is %v, want 0 to %v", o.Rate, maxRate))
	}
	if !(o.CPUs >= 0 && o.CPUs <= float64(runtime.NumCPU())) || // the negated form also rejects NaN
		o.CPUs > 0 && o.ExternalServers != "" {
		wrong = append(wrong, fmt.Errorf("processors is %v, want 0 to %d, for servers that are started here", o.CPUs, runtime.NumCPU()))
	}
	if o.BurstInterval < 0 || o.BurstInterval > 0 && o.Rate > 0 {
		wrong = append(wrong, errors.New("the time between bursts must not be negative, and a rate is for a steady load"))
	}
	if o.Duration <= 0 || o.Warmup < 0 || o.InitialWarmup < 0 || o.IdleWaitTimeout < 0 {
		wrong = append(wrong, errors.New("the length of a run must be positive, other times not negative"))
	}
	if o.TLS && (o.ExternalServers != "" || slices.Contains(o.Targets, NoOpBaseline)) {
		wrong = append(wrong, fmt.Errorf("TLS is for the targets %s and %s that are started here", Troupe, Apache))
	}
	wrong = append(wrong, o.checkPlacement(), o.checkEnsemble())
	if slices.Contains(o.Targets, Etcd) {
		wrong = append(wrong, o.checkEtcd())
	}
	if o.ExternalServers == "" && len(o.Targets) == 0 {
		wrong = append(wrong, fmt.Errorf("no target: want some of %v, or a server to connect to", Targets))
	}
	if o.ExternalServers != "" {
		wrong = append(wrong, checkConnectString(o.ExternalServers))
	}
	return wrong.Err()
}

func checkConnectString(connect string) error {
	addrs, _, err := client.ParseServers(connect)
	for _, addr := range addrs {
		if _, err := net.LookupPort("tcp", addr[strings.LastIndex(addr, ":")+1:]); err != nil {
			return fmt.Errorf("--connect %s: invalid port", addr)
		}
	}
	return err
}

// mostSessions returns the number of sessions in the largest row.
func (o *Options) mostSessions() (n int) {
	for _, c := range o.ConcurrencyLevels {
		n = max(n, c.Sessions)
	}
	return n
}
