package production

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"troupe/actors/sys/subprocess"
	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/stuck"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/bench/tests/library"
	"troupe/wire"
)

// stepsPerSegment bounds the history that the harness holds in memory.
const stepsPerSegment = 30

// bulkLoadsToTrim loads exceed the 128 MiB that a log retains by more than a segment, and make two checkpoints due.
const bulkLoadsToTrim = 5

// ProcedureRunner is like Options.RunStep for a procedure. Package procedure implements it, and imports this one.
type ProcedureRunner func(context.Context, *Run, chaos.FaultStep) (chaos.FaultEvent, error)

// Run is a run of the workload "production".
type Run struct {
	*Deployment // the site that serves
	Began       time.Time
	Report      *Report
	Ledger      *Ledger
	backup      *subprocess.Child // the continuous backup; nil while it is stopped
	segment     *segment          // nil while the clients are stopped

	runProcedure   ProcedureRunner
	libraryKinds   []library.Kind
	AdviceFollowed atomic.Int64 // a procedure and its fault may follow advice concurrently

	StepBegan      time.Time
	Damaged        map[int]bool // see Injector.damaged
	Touched        []int        // the machines that this step has hit
	touchedEarlier []int        // the machines that the previous step has hit, whose alarms may come late
	// explained has the alarms that this step may cause on the machines that it hits.
	explained, explainedEarlier []string
	ExpectedEvents              []expectedEvent
	Membership                  string     // the server.N lines when they were last read
	Epoch                       wire.Epoch // the latest epoch whose election has been expected
}

// Perform runs the workload. A run ends at the first step that violates a check.
func Perform(ctx context.Context, o Options, runProcedure ProcedureRunner) (*Report, error) {
	if err := o.checkPreviousBuild(); err != nil {
		return nil, err
	}
	o.stuckFaults = stuck.NewRunner(o.Options, o.Stuck)
	site := newDeployment(&o)
	o.Sites = site
	o.Recipes.Flags = site.recipeFlags()
	r := &Run{
		Deployment:   site,
		runProcedure: runProcedure,
		Began:        time.Now(),
		Report:       &Report{Seed: o.Seed, Profile: o.Profile, Checked: make(map[string]int)},
		Ledger:       &Ledger{MaxValueBytes: o.Profile.MaxRequestBytes - requestOverhead},
		Damaged:      make(map[int]bool),
	}
	o.RetryStart = r.retryStart
	if o.Profile.SelfManaged {
		o.AwaitVoters = r.awaitOddVoters
	}
	if err := r.installLibraries(); err != nil {
		return nil, err
	}
	test := func(*mesh.Ensemble) error {
		failure := r.runPlan(ctx)
		r.record(failure)
		if failure != nil && ctx.Err() == nil {
			r.record(r.dumpGoroutines())
		}
		r.record(r.endSegment(ctx, failure))
		r.record(r.CheckLogs())
		return errors.Join(r.StopBackup(), r.KillSpares(), context.Cause(ctx))
	}
	err := o.stuckFaults.WithVolumes(func() error { return o.WithEnsemble(ctx, test) })
	r.Report.Checked[CheckAdvice] += int(r.AdviceFollowed.Load())
	r.Report.Duration = time.Since(r.Began)
	return r.Report, err
}

// errSegmentViolated ends a step whose violations are in the report already, before it destroys the evidence.
var errSegmentViolated = errors.New("the segment's history violates a check")

// record adds a failure to the report. One that names no check means that the ensemble or a procedure is stuck.
func (r *Run) record(failure error) {
	if failure == nil || errors.Is(failure, errSegmentViolated) {
		return
	}
	check := chaos.CheckReturns
	if v, ok := errors.AsType[*violationError](failure); ok {
		check = v.check
	}
	r.Report.Violations = append(r.Report.Violations, checks.Violation{CheckName: check, Description: failure.Error(), At: time.Since(r.Began)})
}

func (r *Run) runPlan(ctx context.Context) error {
	o := r.Options
	if err := errors.Join(report.Progressf(o.Progress, "%+v", o.Profile), r.StartBackup()); err != nil {
		return err
	}
	steps := planProduction(o.Seed, o.Faults, o.Voters, o.Duration)
	if o.Profile.Aged && slices.Contains(o.Faults, BulkLoad) {
		steps = append(slices.Repeat([]chaos.FaultStep{{Fault: BulkLoad}}, bulkLoadsToTrim), steps...)
	}
	for i, step := range steps {
		if err := r.runAndCheckStep(ctx, step); err != nil {
			return fmt.Errorf("step %d, %s: %w", i+1, chaos.StepName(step.Fault, step.ConcurrentFault), err)
		}
		if (i+1)%stepsPerSegment == 0 {
			if err := r.endSegment(ctx, nil); err != nil {
				return err
			}
		}
		if len(r.Report.Violations) > 0 || time.Since(r.Began) > o.Duration {
			break
		}
	}
	return nil
}

func (r *Run) runAndCheckStep(ctx context.Context, step chaos.FaultStep) (err error) {
	isStuck := stuck.Has(step.Fault)
	scenario := r.Options.stuckFaults.DrawScenario(step, r.Report.Events)
	if isStuck && !scenario.Busy {
		err = r.StopClients(ctx)
	} else if err = r.EnsureSegment(ctx); err == nil {
		// In two steps of three, one holder tries to keep the lock throughout.
		holders := r.segment.recipes
		holders.WithLock(func() { holders.Pinned = len(r.Report.Events)%3 < 2 })
	}
	if err != nil {
		return err
	}
	if err := servers.Sleep(ctx, step.PauseBefore); err != nil {
		return err
	}
	r.touchedEarlier = r.Touched
	r.Touched = nil
	r.explainedEarlier = r.explained
	r.explained = slices.Concat(alarmsOf(step.Fault), alarmsOf(step.ConcurrentFault))
	r.StepBegan = time.Now()
	defer clear(r.Damaged) // awaitRecovery repairs them
	var fault chaos.FaultEvent
	switch {
	case step.Fault.IsProcedure():
		fault, err = r.runProcedure(ctx, r, step)
	case isStuck:
		fault, err = r.runStuckFault(ctx, step, scenario)
	default:
		fault, err = r.Options.RunStep(ctx, r.Ensemble, r.Began, r.Damaged, step)
	}
	for _, number := range fault.AffectedServers {
		r.Touched = append(r.Touched, number-1)
	}
	r.Report.Events = chaos.AppendFault(r.Report.Events, fault)
	if err != nil {
		return err
	}
	if err := r.EnsureSegment(ctx); err != nil {
		return err
	}
	if err := r.awaitRecovery(ctx); err != nil {
		return err
	}
	r.expectElections(step)
	if err := errors.Join(r.CheckLogs(), r.checkEvents(ctx), r.checkGrowth(ctx)); err != nil {
		return err
	}
	effect := ""
	if isStuck {
		effect = ": " + fault.Observed.Summary
	} else if fault.Detail != "" {
		effect = ": " + fault.Detail
	}
	return report.Progressf(r.Options.Progress, "%7.1f s  %-42s server %v, for %.1f s%s",
		fault.InjectedAt.Seconds(), chaos.StepName(step.Fault, step.ConcurrentFault), fault.AffectedServers, time.Since(r.StepBegan).Seconds(), effect)
}

// runStuckFault runs a stuck fault, and adds the results of its checks to the report.
func (r *Run) runStuckFault(ctx context.Context, step chaos.FaultStep, scenario stuck.Scenario) (chaos.FaultEvent, error) {
	fault, err := r.Options.stuckFaults.RunStep(ctx, r.Ensemble, r.Began, r.Damaged, step, scenario, r.libraryOptions())
	for _, check := range fault.Observed.Applied {
		r.Report.Checked[check.Name]++
	}
	if !fault.IsViolated() {
		return fault, err
	}
	r.record(err)
	r.Report.Violations = append(r.Report.Violations, fault.Observed.Violations...)
	return fault, errSegmentViolated
}

// StopClients ends the segment. It returns errSegmentViolated if that violates a check.
func (r *Run) StopClients(ctx context.Context) error {
	if err := r.endSegment(ctx, nil); err != nil {
		return err
	}
	if len(r.Report.Violations) > 0 {
		return errSegmentViolated
	}
	return nil
}

// awaitRecovery waits until the ensemble is healthy, and all clients make progress.
func (r *Run) awaitRecovery(ctx context.Context) error {
	// Latent damage would add to the next fault, and two faults may exceed what the ensemble tolerates.
	for machine := range r.Damaged {
		if err := r.RunUntilSuccess(ctx, machine, "repair", "zoo.cfg"); err != nil {
			return err
		}
	}
	if !r.backup.Running() {
		return Violated(CheckBackup, "the continuous backup has exited with status %d; see %s", r.backup.ExitCode(), operator.BackupLog)
	}
	if _, err := r.AwaitHealthy(ctx); err != nil {
		return err
	}
	if err := r.checkStatus(ctx); err != nil {
		return err
	}
	if _, err := r.ReadMembership(ctx); err != nil {
		return err
	}
	return r.AwaitClients(ctx)
}

// violationError is an error that shows a check to be violated.
type violationError struct{ check, description string }

func (v *violationError) Error() string { return v.description }

func Violated(check, format string, args ...any) error {
	return &violationError{check: check, description: fmt.Sprintf(format, args...)}
}
