// Package recipes is the workload "recipes". Its clients are processes of the commands lock, register and mirror, and are
// checked while they run.
package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
	"troupe/wire/recipe"
)

// Name is the value of --workload.
const Name = "recipes"

const (
	checkExclusive = "one-holder"
	checkTokens    = "tokens"
	checkLive      = "granted"
	CheckNoOrphans = "no-orphans"
	checkFiles     = "files"
)

// Checks lists the guarantees that the workload "recipes" is checked for.
var Checks = []checks.Check{
	{Name: checkExclusive, Summary: "two commands never run under one lock",
		Guarantee: "no process of an unpaused holder's command exists when the next holder's command starts"},
	{Name: checkTokens, Summary: "fencing tokens only rise",
		Guarantee: "each grant has a higher fencing token than the grant before it"},
	{Name: checkLive, Summary: "the lock passes on after every fault",
		Guarantee: "the lock passes on when its holder fails, and is granted again after every fault"},
	{Name: CheckNoOrphans, Summary: "an unused lock leaves no znode behind",
		Guarantee: "the lock's directory disappears when all contenders have exited; needs the fault empty-lock"},
	{Name: checkFiles, Summary: "mirrored files catch up, and never go back",
		Guarantee: "mirrored files never go back, and after every fault have the latest value and all instances"},
}

// Report holds the results of a run of the workload "recipes".
type Report struct {
	chaos.Header
	Target     string             `json:"target"`
	Seed       uint64             `json:"seed"`
	Grants     int                `json:"grants"`
	LostLocks  int                `json:"lostLocks"` // holders that were stopped because they could not renew their lock
	Events     []chaos.FaultEvent `json:"events"`
	Violations []checks.Violation `json:"violations"`
}

// Run is like chaos.Run for the workload "recipes".
func Run(ctx context.Context, o chaos.Options, settings Settings) (r *Report, err error) {
	err = o.WithEnsemble(ctx, func(e *mesh.Ensemble) (err error) {
		c, err := recipe.Connect(ctx, strings.Join(e.Addrs(0), ","))
		if err != nil {
			return err
		}
		defer func() {
			closing, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_ = c.Close(closing) // the servers are killed next
		}()
		op := &Operator{Client: c}
		if err := op.ChangeConfig(ctx); err != nil {
			return err
		}
		w, err := Start(ctx, &o, settings, e, op)
		if err != nil {
			return err
		}
		o.Injections = w.injections()
		events, err := w.runSteps(ctx, e)
		if err := errors.Join(err, w.Close(), context.Cause(ctx)); err != nil {
			return err
		}
		r = &Report{Target: o.Target, Seed: o.Seed, Grants: w.Grants, LostLocks: w.lostLocks, Events: events, Violations: w.Violations}
		return nil
	})
	return r, err
}

// runSteps injects the planned faults. It stops at the first step with a violation.
func (w *Workload) runSteps(ctx context.Context, e *mesh.Ensemble) (events []chaos.FaultEvent, err error) {
	o := w.options
	damaged := make(map[int]bool)
	if !w.AwaitRecovery(ctx, "the start") {
		return nil, nil
	}
	for i, s := range chaos.PlanFaults(o.Seed, o.Faults, o.Duration) {
		if err := servers.Sleep(ctx, s.PauseBefore); err != nil {
			return events, err
		}
		if s.Fault.HitsClients() {
			s.Duration = 0 // these faults last until they have had their effect, so the time may end before the plan
		}
		fault := chaos.StepName(s.Fault, s.ConcurrentFault)
		var kept *holder // in every other step, one holder tries to keep the lock throughout
		if i%2 == 0 {
			pinning, cancel := context.WithTimeout(ctx, o.RecoveryTimeout)
			kept, err = w.pin(pinning)
			cancel()
			if err != nil {
				w.reportViolation(checkLive, "nobody holds the lock before %s", fault)
				return events, nil
			}
		}
		churning, stopChurn := context.WithCancel(ctx)
		var churn sync.WaitGroup
		churn.Go(func() { w.churnConfig(churning) })
		event, err := o.RunStep(ctx, e, w.began, damaged, s)
		stopChurn()
		churn.Wait()
		outcome := ""
		if kept != nil && !s.Fault.HitsClients() {
			outcome = "; the holder was stopped"
			if kept.isAlive() {
				outcome = "; the holder kept its lock"
			}
		}
		if event.Detail != "" {
			outcome += "; " + event.Detail
		}
		w.Unpin()
		events = chaos.AppendFault(events, event)
		if err != nil {
			w.reportViolation(checkLive, "%s: %v", fault, err)
			return events, nil
		}
		healthy := w.AwaitRecovery(ctx, fault)
		err = report.Progressf(o.Progress, "%7.1f s  %-21s for %.1f s: %d grants so far%s",
			event.InjectedAt.Seconds(), fault, (event.RepairedAt - event.InjectedAt).Seconds(), w.grantCount(), outcome)
		if err != nil || !healthy || time.Since(w.began) > o.Duration {
			return events, err
		}
	}
	return events, nil
}

// AwaitRecovery waits until the lock is granted again and all files are current. It reports whether no check is violated.
func (w *Workload) AwaitRecovery(ctx context.Context, after string) (healthy bool) {
	ctx, cancel := context.WithTimeout(ctx, w.options.RecoveryTimeout)
	defer cancel()
	// One grant for each machine, so that a contender that blocks the queue reaches its front.
	if err := w.awaitGrant(ctx, w.grantCount()+len(w.machines)); err != nil {
		w.reportViolation(checkLive, "the lock has stopped being granted after %s", after)
	} else if err := chaos.RetryUntil(ctx, func() error { return w.compareFiles(ctx) }); err != nil {
		w.reportViolation(checkFiles, "after %s, %v", after, err)
	}
	w.WithLock(func() { healthy = len(w.Violations) == 0 })
	return healthy
}

func (r *Report) Document() *chaos.Document {
	return chaos.Findings{
		Header: &r.Header,
		Summary: fmt.Sprintf("%s, seed %d: %s, %s, %s stopped after losing the lock", r.Target, r.Seed,
			chaos.Plural(len(r.Events), "fault"), chaos.Plural(r.Grants, "grant"), chaos.Plural(r.LostLocks, "holder")),
		Checks:     chaos.CheckResults(Checks, r.Violations, r.whySkipped),
		Violations: r.Violations,
		Events:     r.Events,
	}.Document()
}

func (r *Report) whySkipped(c checks.Check) string {
	if c.Name == CheckNoOrphans && !slices.ContainsFunc(r.Events, func(e chaos.FaultEvent) bool { return e.Fault == EmptyLock }) {
		return "the fault empty-lock has not run"
	}
	return ""
}

// Save writes the report into a directory.
func (r *Report) Save(dir string) error { return chaos.SaveSummary(dir, r) }
