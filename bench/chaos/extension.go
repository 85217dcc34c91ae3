package chaos

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/pflag"

	"troupe/bench/checks"
	"troupe/bench/internal/chart"
	"troupe/bench/internal/history"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
)

// Extension adds workloads to the command. The tool bench/cmd/chaos has those that only test Troupe itself.
type Extension interface {
	// AddFlags adds its flags. One of them sets Options.Workload.
	AddFlags(*pflag.FlagSet, *Options)
	// DefaultFaults returns the faults of a run for which the user names none, or an error if there is no such workload.
	DefaultFaults(workload string) ([]Fault, error)
	// Checks lists its checks for --list.
	Checks() []CheckGroup
	// NewRunner prepares one run, and may adapt its options to the seed.
	NewRunner(o *Options, isSet func(flag string) bool) (Runner, error)
}

// Runner is one run of a workload of an Extension.
type Runner interface {
	// CheckOptions returns what is wrong with the options on any machine.
	CheckOptions(*Options) error
	// CheckFault returns why a fault cannot be injected with these options on any machine, or nil.
	CheckFault(*Options, Fault) error
	// CheckMachine returns why this machine or the binaries rule a fault out, or nil.
	CheckMachine(*Options, Fault) error
	Run(context.Context, Options) (RunReport, error)
}

// Hooks let a Runner take part in a run. Each is optional.
type Hooks struct {
	Sites        Sites
	RetryStart   StartRetrier
	AwaitVoters  VoterWaiter
	ServerOutput func() servers.Output // where a server that starts now must write its output
	// Injections implement registered faults for RunStep.
	Injections map[Fault]func(*Injector) error
	// RunRegisteredStep replaces RunStep for the registered faults of the workload "requests".
	RunRegisteredStep func(context.Context, LoadedEnsemble, FaultStep) (FaultEvent, error)
	// EndsByClock is set if a slower machine gets through fewer steps of the plan.
	EndsByClock bool
	// Logs names the files that an interrupted run keeps besides the servers' logs.
	Logs []string
}

// Sites are the machines of a workload that writes the servers' files itself.
type Sites interface {
	// Hosts returns the number of machines of all sites.
	Hosts() int
	Configure(machine int, spec *servers.ServerSpec)
	InstallSites(*mesh.Ensemble, mesh.Spec) error
	CloseSites() error
}

// LoadedEnsemble is a run of the workload "requests" between two steps.
type LoadedEnsemble struct {
	Ensemble *mesh.Ensemble
	Load     *history.Workload
	Damaged  map[int]bool // see Injector.damaged
	Events   []FaultEvent
}

// Registration describes a fault that an Extension implements. It never overlaps with another one in a plan of PlanFaults.
type Registration struct {
	Fault       Fault
	Description string
	Workloads   []string // those with which it works
	Needs       Requirement
	Duration    time.Duration // of each of its steps; random if 0
	HitsClients bool
	IsProcedure bool
}

var registered = make(map[Fault]Registration)

// Register appends faults to Faults, in place of any with the same names. Call it from init.
func Register(faults ...Registration) {
	for _, r := range faults {
		info := FaultInfo{Fault: r.Fault, Description: r.Description, needs: r.Needs, traits: traitExclusive | traitOptIn}
		if r.HitsClients {
			info.traits |= hitsClients
		}
		if r.IsProcedure {
			info.traits |= traitProcedure
		}
		Faults = append(slices.DeleteFunc(Faults, func(f FaultInfo) bool { return f.Fault == r.Fault }), info)
		registered[r.Fault] = r
	}
}

// HitsClients reports whether the fault hits the clients of an Extension's workload.
func (f Fault) HitsClients() bool { return f.info().has(hitsClients) }

// IsProcedure reports whether an operator performs the step.
func (f Fault) IsProcedure() bool { return f.info().has(traitProcedure) }

// Findings are the content of the report of an Extension's workload.
type Findings struct {
	Header     *Header
	Summary    string
	Checks     []CheckResult
	Violations []checks.Violation
	Events     []FaultEvent
	Duration   time.Duration // the length of the charts' time axis; 0 for no charts
	Samples    []ResourceSample
}

// Document lays the findings out.
func (f Findings) Document() *Document {
	d := &Document{Header: f.Header, summary: f.Summary, checks: f.Checks, violations: f.Violations, events: f.Events, faults: faultTable(f.Events, nil)}
	if f.Duration > 0 {
		t := timeline{duration: f.Duration, events: f.Events}
		d.charts = append([]chart.Chart{t.faultChart()}, t.resourceCharts(f.Samples)...)
	}
	return d
}
