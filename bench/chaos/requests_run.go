package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"troupe/bench/checks"
	"troupe/bench/internal/history"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/servers"
)

// cooldown is how long the load continues after the last fault.
const cooldown = 2 * time.Second

// requestsRun is a run of the workload "requests", alone or beside the user's command.
type requestsRun struct {
	options  *Options
	ensemble *mesh.Ensemble
	workload *history.Workload
	damaged  map[int]bool // see Injector.damaged
	events   []FaultEvent
	usage    []ResourceSample
	failure  error // why the ensemble has not recovered
}

// runAndCheck executes the fault plan while the workload runs, and checks the recorded history.
func (o *Options) runAndCheck(ctx context.Context, e *mesh.Ensemble) (*Report, error) {
	addrs := e.Addrs(0)
	load := history.Options{Seed: o.Seed, Sessions: o.Sessions, OpInterval: o.OpInterval, Duration: o.Duration,
		UseTTLAndContainers: o.ChecksExpiry(), LinearizableReads: o.LinearizableReads,
		SyncBeforeJournalList: o.Target == string(servers.Apache)}
	if o.Workload == applicationWorkload {
		load.RetryPause = o.OpInterval
		load.ConnectTimeout = 2 * time.Second // the command may load the machine
	}
	workload, err := history.Start(ctx, addrs, load)
	if err != nil {
		return nil, err
	}
	leaders := &LeaderPoller{StartedAt: workload.StartTime, Addrs: addrs, Interval: LeaderPollInterval}
	if o.Workload == applicationWorkload {
		leaders.Interval *= 5 // each poll opens a connection to every server
	}
	watching, endWatching := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { leaders.Watch(watching) })
	run := &requestsRun{options: o, ensemble: e, workload: workload, damaged: make(map[int]bool)}
	var app *ApplicationResult
	if o.Workload == applicationWorkload {
		app, err = run.runApplication(ctx)
	} else {
		run.failure = run.runSteps(ctx)
	}
	ops, stopErr := workload.Stop()
	endWatching()
	watcher.Wait()
	if err := errors.Join(err, context.Cause(ctx)); err != nil {
		return nil, err
	}
	evidence := &checks.RunRecord{Ops: ops, LeaderObservations: leaders.Observations(), RecoveryErr: cmp.Or(run.failure, stopErr)}
	for _, event := range run.events {
		evidence.Outages = append(evidence.Outages, checks.Outage{Start: event.InjectedAt, End: event.RecoveredAt})
	}
	if evidence.RecoveryErr == nil && !app.hasSpoiledHistory() {
		evidence.RecoveryErr = o.awaitFinalTrees(ctx, evidence, addrs)
	}
	evidence.PanicsAndRaces, err = readLogs(e)
	if err := errors.Join(err, context.Cause(ctx)); err != nil { // an interrupted read of the trees is no failure of the ensemble
		return nil, err
	}
	r := NewReport(o, run.events, run.usage, evidence)
	r.addrs = addrs
	r.addObservations()
	r.addApplication(app)
	return r, nil
}

func (r *requestsRun) elapsed() time.Duration { return time.Since(r.workload.StartTime) }

// runSteps injects and repairs the planned faults in sequence. It returns an error if the servers do not recover.
func (r *requestsRun) runSteps(ctx context.Context) error {
	o := r.options
	for _, step := range withLeaderKill(PlanFaults(o.Seed, o.Faults, o.Duration), o.Seed, o.Faults, o.Duration) {
		if err := servers.Sleep(ctx, step.PauseBefore); err != nil {
			return err
		}
		if err := r.sample(ctx); err != nil {
			return err
		}
		event, err := r.runStep(ctx, step)
		if err := r.record(ctx, event, err); err != nil || event.IsViolated() {
			return err
		}
	}
	return servers.Sleep(ctx, cooldown)
}

func (r *requestsRun) runStep(ctx context.Context, step FaultStep) (FaultEvent, error) {
	o := r.options
	if _, isRegistered := registered[step.Fault]; isRegistered {
		return o.RunRegisteredStep(ctx, LoadedEnsemble{Ensemble: r.ensemble, Load: r.workload, Damaged: r.damaged, Events: r.events}, step)
	}
	return o.RunStep(ctx, r.ensemble, r.workload.StartTime, r.damaged, step)
}

func (r *requestsRun) sample(ctx context.Context) error {
	if runtime.GOOS != "linux" { // the figures come from /proc
		return nil
	}
	u, err := r.options.SampleUsage(ctx, r.ensemble, r.elapsed())
	if err == nil {
		r.usage = append(r.usage, u)
	}
	return err
}

// record adds a step's event. It returns the step's failure, or else prints its progress line.
func (r *requestsRun) record(ctx context.Context, event FaultEvent, failure error) error {
	r.events = AppendFault(r.events, event)
	switch {
	case event.Fault == "":
		return failure
	case failure != nil:
		return fmt.Errorf("%s at %s: %w", event.name(), seconds(event.InjectedAt), failure)
	case event.Fault.info().has(hitsApplication):
		return report.Progressf(r.options.Progress, "%7.1f s  %-16s for %s: %s",
			event.InjectedAt.Seconds(), event.name(), seconds(event.RepairedAt-event.InjectedAt), event.Detail)
	}
	return r.printServerFault(ctx, event)
}

// countDisconnected returns how many sessions have lost a connection to another server than the given one since a time.
func countDisconnected(ops []history.Op, except string, since time.Duration) int {
	sessions, serverOf := map[int]bool{}, map[int]string{}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Kind == history.Close, op.IsDeliberate:
			delete(serverOf, op.Session)
		case op.Kind != history.ConnectionLost:
			serverOf[op.Session] = cmp.Or(op.Server, serverOf[op.Session])
		case op.End >= since && serverOf[op.Session] != "" && serverOf[op.Session] != except:
			sessions[op.Session] = true
		}
	}
	return len(sessions)
}

func (r *requestsRun) printServerFault(ctx context.Context, event FaultEvent) error {
	// The outage ends with the next write, which may come after the recovery.
	hasEnded := pollUntil(ctx, history.SessionTimeout, func() bool { return r.workload.History.LastWriteAt() > event.RecoveredAt })
	ops, done := r.workload.History.Since(event.InjectedAt)
	effect := "no write for " + milliseconds(event.writeOutage(ops))
	if event.Observed != nil {
		effect = event.Observed.Summary
	} else if !hasEnded {
		effect = "writes have not resumed"
	}
	if event.Fault == KillLeader && event.ConcurrentFault == "" && len(event.AffectedServers) == 1 {
		killed := r.ensemble.Addrs(0)[event.AffectedServers[0]-1]
		recent, _ := r.workload.History.Since(event.InjectedAt - longestCalm) // earlier requests show each session's server
		effect += fmt.Sprintf(", %s of other servers disconnected", Plural(countDisconnected(recent, killed, event.InjectedAt), "client"))
	}
	notes := ""
	if event.Detail != "" {
		notes = event.Detail + "; "
	}
	if leaders := r.ensemble.ResponsiveServersInMode(ctx, "leader"); len(leaders) == 1 {
		notes += fmt.Sprintf("server %d leads; ", leaders[0]+1)
	}
	return report.Progressf(r.options.Progress, "%7.1f s  %-16s server %v, for %s: %s, all served %s after its end; %s%d operations",
		event.InjectedAt.Seconds(), event.name(), event.AffectedServers, seconds(event.RepairedAt-event.InjectedAt),
		effect, milliseconds(event.RecoveredAt-event.RepairedAt), notes, done)
}
