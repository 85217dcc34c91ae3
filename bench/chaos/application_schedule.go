package chaos

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"troupe/bench/internal/application"
	"troupe/wire/ctxtime"
)

const (
	// applicationDuration is the default --for with a command and its default faults.
	applicationDuration = 2 * time.Minute
	// maxReconnectWait is how long the next fault waits for a connection that is missing.
	maxReconnectWait = 10 * time.Second
	// timeToNotice is how long the command is left with the effect of an expiry, before the next step could undo it.
	timeToNotice = 5 * time.Second
	// timeToStall exceeds a long outage, which a program has to tolerate before it can call its election stalled.
	timeToStall = 45 * time.Second
)

// faultSchedule is the state of the faults of a run with a command.
type faultSchedule struct {
	round      firstRound
	laterSteps []FaultStep
	activity   *application.Activity

	usualConnections int // how many connections the command has when it is healthy
	writesBeforeLoss int // the command's writes when LoseReplies was first tried
	hasAwaitedStall  bool
	hitResources     map[string]int // how often the holder of each was isolated or paused
}

// prepareFaults has to be called before the command starts.
func (a *applicationRun) prepareFaults() {
	first, later := planApplication(a.options.Seed, a.options.Faults, a.options.Duration)
	a.faultSchedule = faultSchedule{round: newFirstRound(first), laterSteps: later, activity: application.NewActivity(a.journal),
		hitResources: make(map[string]int)}
	a.monitor.Observe(a.activity)
	// Without an expiry, an election creates its znode only at its start. A start is otherwise spared, since many programs
	// rightly give up on an error then.
	hasExpiry := slices.ContainsFunc(first, func(f Fault) bool { return applicationFaults[f].endsSessions })
	if slices.Contains(first, LoseReplies) && !hasExpiry {
		a.monitor.LoseFirstCreates(1, true)
	}
}

// injectFaults follows the plan until the time is over or the command has ended. As in every workload, the first fault
// runs in full however short the time is. Without --for, the whole first round does.
func (a *applicationRun) injectFaults() (err error) {
	defer func() {
		a.monitor.LoseFirstCreates(0, false)
		err = errors.Join(err, a.recordLostCreates())
		a.result.Unmet = a.round.unmet()
	}()
	inTime, cancel := context.WithTimeout(a.running, a.options.Duration)
	defer cancel()
	inRound := inTime
	if a.options.completesRound {
		inRound = a.running
	}
	faultCtx := a.running
	rnd := rand.New(rand.NewPCG(a.options.Seed, 2))
	for len(a.round.order) > 0 {
		if err := a.pauseBeforeStep(faultCtx, randomCalm(rnd)); err != nil || faultCtx.Err() != nil {
			return err
		}
		fault := a.round.next(a.hasTarget)
		if fault == "" {
			faultCtx = inTime
			break
		}
		if err := a.injectAndRecover(faultCtx, inRound, FaultStep{Fault: fault}); err != nil {
			return err
		}
		faultCtx = inRound
	}
	for _, step := range a.laterSteps {
		if err := a.pauseBeforeStep(faultCtx, step.PauseBefore); err != nil || faultCtx.Err() != nil {
			return err
		}
		if err := a.injectAndRecover(faultCtx, inRound, step); err != nil {
			return err
		}
		faultCtx = inTime
	}
	return nil
}

// pauseBeforeStep restarts its pause while the command is starting further clients.
func (a *applicationRun) pauseBeforeStep(faultCtx context.Context, duration time.Duration) error {
	a.awaitConnections(faultCtx, maxReconnectWait)
	pollUntil(faultCtx, maxReconnectWait, func() bool {
		before := a.monitor.Stats().Connections
		_ = ctxtime.Sleep(faultCtx, duration)
		return a.monitor.Stats().Connections <= before
	})
	a.awaitConnections(faultCtx, maxReconnectWait) // a lost reply to a first create may have broken one again
	if a.options.IsService {
		return errors.Join(a.awaitService(faultCtx), a.recordLostCreates(), a.sample(a.ctx))
	}
	return errors.Join(a.recordLostCreates(), a.awaitStall(faultCtx), a.sample(a.ctx))
}

// awaitStall leaves the command alone with an orphaned znode, once in a run, since the next expiry would delete the znode.
func (a *applicationRun) awaitStall(faultCtx context.Context) error {
	if a.hasAwaitedStall || faultCtx.Err() != nil || !a.activity.SuspectsOrphan() {
		return nil
	}
	err := a.announce("a lost reply seems to have left an orphaned znode; the next fault waits for up to %v", timeToStall)
	a.hasAwaitedStall = !pollUntil(faultCtx, timeToStall, func() bool { return !a.activity.SuspectsOrphan() })
	return err
}

// awaitConnections waits until the command has its usual connections, or shows that its sessions come and go.
func (a *applicationRun) awaitConnections(ctx context.Context, limit time.Duration) {
	before := a.monitor.Stats()
	isBack := pollUntil(ctx, limit, func() bool {
		now := a.monitor.Stats()
		return now.Connections >= a.usualConnections || now.Sessions-before.Sessions > a.usualConnections
	})
	if !isBack {
		a.usualConnections = a.monitor.Stats().Connections
	}
}

// awaitAnySession waits until the command is connected, however briefly.
func (a *applicationRun) awaitAnySession(ctx context.Context, limit time.Duration) {
	before := a.monitor.Stats()
	pollUntil(ctx, limit, func() bool {
		now := a.monitor.Stats()
		return now.Connections > 0 || now.Sessions > before.Sessions
	})
}

// hasTarget reports whether the command has what a fault aims at.
func (a *applicationRun) hasTarget(f Fault) bool {
	stats := a.monitor.Stats()
	switch f {
	case LoseReplies:
		return stats.Writes > a.writesBeforeLoss
	case LaggingServer:
		return slices.ContainsFunc(a.activity.Readers(), dependsOnOthers)
	case IsolateSession, PauseClient:
		return a.activity.UsesEphemerals() && stats.Connections > 1
	case ExpireSession, LongOutage:
		return a.activity.UsesEphemerals()
	}
	return stats.Connections > 0
}

// injectAndRecover runs a step, and waits for the command's recovery. It shortens or skips a step that would outlast faultCtx.
func (a *applicationRun) injectAndRecover(faultCtx, recoveryCtx context.Context, step FaultStep) error {
	a.awaitAnySession(faultCtx, maxReconnectWait)
	fault, hitsCommand := applicationFaults[step.Fault]
	progress := new(faultProgress)
	if hitsCommand {
		progress = a.round.progress[step.Fault]
	}
	progress.attempts++
	if end, isLimited := faultCtx.Deadline(); isLimited {
		step.Duration = min(step.Duration, time.Until(end))
		if fault.length != nil && fault.length(a) > time.Until(end) {
			return nil
		}
	}
	if faultCtx.Err() != nil {
		return nil
	}
	sessions := a.monitor.Sessions()
	// Every expiry deletes the orphans of the one before, and a stalled election may take long to show. So each leaves new ones.
	if fault.endsSessions && slices.Contains(a.round.order, LoseReplies) {
		a.monitor.LoseFirstCreates(len(sessions), false)
	}
	a.usualConnections = a.monitor.Stats().Connections
	hadTarget := a.hasTarget(step.Fault)
	began := time.Now()
	hasHit, err := a.inject(faultCtx, step)
	if err != nil || !hasHit {
		return err
	}
	isCutShort := fault.length != nil && faultCtx.Err() != nil
	err = a.awaitRecovery(recoveryCtx, sessions, time.Since(began))
	if step.Fault == LongOutage && recoveryCtx.Err() != nil { // its effect comes when the old sessions expire
		isCutShort = true
	}
	if !isCutShort {
		progress.isMet = true
		progress.hasHitTarget = progress.hasHitTarget || hadTarget || step.Fault == LoseReplies
	}
	return err
}

// inject runs one step, and records whether the command was there to meet it.
func (a *applicationRun) inject(faultCtx context.Context, step FaultStep) (hasHit bool, err error) {
	before := a.monitor.Stats()
	event := FaultEvent{Fault: step.Fault, InjectedAt: a.elapsed()}
	if fault, is := applicationFaults[step.Fault]; is {
		event.Detail, err = fault.hit(a, faultCtx)
		a.network.Heal()
		event.End(a.elapsed(), err)
		if err == nil && event.Detail == "" {
			if a.round.progress[step.Fault].isMet {
				return false, nil
			}
			a.result.missed = Union(a.result.missed, step.Fault)
			return false, a.announce("%s has found nothing to hit, and does not count", step.Fault)
		}
	} else {
		event, err = a.options.RunStep(a.ctx, a.ensemble, a.workload.StartTime, a.damaged, step)
	}
	err = a.record(a.ctx, event, err)
	if before.Connections == 0 && a.monitor.Stats().Sessions == before.Sessions {
		a.awaitAnySession(faultCtx, maxReconnectWait) // a command with short sessions may have been kept out
	}
	hasHit = before.Connections > 0 || a.monitor.Stats().Sessions > before.Sessions
	if hasHit {
		a.result.FaultsMet++
	}
	return hasHit, err
}

// awaitRecovery waits until the command has reconnected after a fault, and the sessions that it has given up have expired.
// Only then does it show whether a client has taken such a session's znode for its own.
func (a *applicationRun) awaitRecovery(ctx context.Context, before []application.Session, faultLength time.Duration) error {
	a.awaitAnySession(ctx, a.options.RecoveryTimeout)
	a.awaitConnections(ctx, maxReconnectWait+faultLength) // an exponential backoff may sleep for as long as the fault has lasted
	expired, err := a.awaitExpiries(ctx, func(s liveSession) bool {
		return !a.isConnected(s.ID) && len(s.ephemerals) > 0 && slices.ContainsFunc(before, func(old application.Session) bool { return old.ID == s.ID })
	})
	if expired > 0 {
		_ = ctxtime.Sleep(ctx, timeToNotice)
	}
	return err
}

// recordLostCreates adds an event for the replies that were lost between the steps.
func (a *applicationRun) recordLostCreates() error {
	lostAt := a.monitor.TakeLostCreates()
	if len(lostAt) == 0 {
		return nil
	}
	a.round.progress[LoseReplies].isMet = true
	a.result.FaultsMet++
	event := FaultEvent{Fault: LoseReplies, InjectedAt: lostAt[0],
		Detail: Plural(len(lostAt), "ephemeral create") + " applied without a reply at the start of a session"}
	event.End(lostAt[len(lostAt)-1], nil)
	err := a.record(a.ctx, event, nil)
	slices.SortStableFunc(a.events, func(x, y FaultEvent) int { return cmp.Compare(x.InjectedAt, y.InjectedAt) })
	return err
}
