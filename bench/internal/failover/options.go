package failover

import (
	"fmt"
	"slices"
	"time"

	"troupe/bench/internal/report"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

// Fault is the name of a fault.
type Fault string

// The faults whose write outage the benchmark measures by default.
const (
	KillLeader      Fault = "kill-leader"     // the leader gets SIGKILL
	StopLeader      Fault = "stop-leader"     // the leader gets SIGTERM
	PauseLeader     Fault = "pause-leader"    // the leader gets SIGSTOP: its connections stay open, but it answers nothing
	IsolateLeader   Fault = "isolate-leader"  // the leader is partitioned from the other servers; Troupe only
	KillFollower    Fault = "kill-follower"   // a follower gets SIGKILL
	RestartFollower Fault = "restart"         // a killed follower starts again and has to catch up
	ShortPause      Fault = "short-pause"     // the leader gets SIGSTOP, and SIGCONT after Options.Interruption
	ShortPartition  Fault = "short-partition" // no data passes between any two servers for Options.Interruption
)

// Faults are all faults, in the order in which they are measured.
var Faults = []Fault{KillLeader, StopLeader, PauseLeader, IsolateLeader, KillFollower, RestartFollower, ShortPause, ShortPartition}

// IsShort reports whether the fault ends after a fixed time, whether or not the ensemble has recovered.
func (f Fault) IsShort() bool { return f == ShortPause || f == ShortPartition }

func (f Fault) needsProxies() bool { return f == IsolateLeader || f == ShortPartition }

// worksWith reports whether the fault can be measured on a target. Apache's servers do not re-form an ensemble after
// they have given up on stalled connections through the proxies.
func (f Fault) worksWith(target string) bool {
	return f != IsolateLeader || target == string(servers.Troupe)
}

// Targets lists the server implementations that the failover benchmark measures by default.
var Targets = []string{string(servers.Troupe), string(servers.Apache)}

// Options configure the failover benchmark.
type Options struct {
	runner.Options

	Servers          int           // voters per ensemble
	Faults           []Fault       // the faults to measure
	Znodes           int           // size of the tree before the first fault
	Sessions         int           // number of writing sessions
	ValueBytes       int           // bytes of data in each write
	Warmup           time.Duration // duration of the load before the fault
	LoadAfterFault   time.Duration // minimum duration of the load after the fault
	LatencyWindow    time.Duration // length of the windows before and after the fault that are compared
	FollowerDowntime time.Duration // how long a restarted follower stays down
	Interruption     time.Duration // how long a short pause or partition lasts
	RecoveryTimeout  time.Duration // how long an ensemble may take to accept writes again
}

// Defaults returns the default options.
func Defaults() Options {
	return Options{Options: runner.Defaults(Targets, 20), Servers: 3, Faults: slices.Clone(Faults), Znodes: 10000,
		Sessions: 20, ValueBytes: 100, Warmup: 1500 * time.Millisecond, LoadAfterFault: 1200 * time.Millisecond,
		LatencyWindow: time.Second, FollowerDowntime: 2 * time.Second, Interruption: 3 * time.Second, RecoveryTimeout: time.Minute}
}

// check validates the options.
func (o *Options) check() error {
	var wrong report.OptionErrors
	wrong.CheckRange("servers", o.Servers, 3, runner.MaxServers)
	o.Validate(&wrong, runner.ZabTargets)
	wrong.CheckRange("znodes", o.Znodes, 0, 10_000_000)
	wrong.CheckRange("sessions", o.Sessions, 1, 1000)
	wrong.CheckRange("value", o.ValueBytes, 0, 128<<10)
	if min(o.LatencyWindow, o.FollowerDowntime, o.Interruption, o.RecoveryTimeout) <= 0 || min(o.Warmup, o.LoadAfterFault) < o.LatencyWindow {
		wrong = append(wrong, fmt.Errorf("load before and after a fault must last %v or more, and other times must be positive", o.LatencyWindow))
	}
	if len(o.Targets) == 0 || len(o.Faults) == 0 {
		wrong = append(wrong, fmt.Errorf("nothing to do: want targets of %v and faults of %v", Targets, Faults))
	}
	report.CheckNames(&wrong, "fault", o.Faults, Faults, "")
	return wrong.Err()
}
