package procedure

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
	"troupe/bench/servers"
	"troupe/cluster/health"
	"troupe/wire"
)

// procedure is one run of a procedure from the manual. It begins and ends with a healthy ensemble on the machines of a site.
type procedure struct {
	*production.Run
	ctx           context.Context
	rnd           *rand.Rand
	before        health.Report // the ensemble when the procedure began
	fault         chaos.Fault   // the concurrent fault, if any
	joining       []int         // the ensemble's machines whose servers wait to become members
	faultDuration time.Duration
	faultDetail   string // see FaultEvent.Detail
	killedCommand bool
	output        []byte // the standard output of the last command that perform has run
}

// procedures has the implementation of each procedure that package production registers.
var procedures = map[chaos.Fault]func(*procedure) error{
	production.ReplaceMember:      (*procedure).replaceMember,
	production.Scale:              (*procedure).scale,
	production.RotateCredentials:  (*procedure).rotateCredentials,
	production.TransferLeadership: (*procedure).transferLeadership,
	production.SafeStop:           (*procedure).safeStop,
	production.RollBack:           (*procedure).rollBackAndUpgrade,
	production.Repair:             (*procedure).repairFollower,
	production.UndoDeletion:       (*procedure).undoDeletion,
	production.RestoreDrill:       (*procedure).restoreDrill,
	production.Restore:            (*procedure).restoreEnsemble,
	production.FailOver:           (*procedure).failOver,
	production.BulkLoad:           (*procedure).bulkLoad,
	production.RepairRunning:      (*procedure).repairRunningServer,
	production.Diagnose:           (*procedure).diagnose,
	production.EndSession:         (*procedure).endSession,
}

// Perform is the production.ProcedureRunner.
func Perform(ctx context.Context, r *production.Run, step chaos.FaultStep) (fault chaos.FaultEvent, err error) {
	fault = chaos.FaultEvent{Fault: step.Fault, ConcurrentFault: step.ConcurrentFault, InjectedAt: time.Since(r.Began)}
	p := &procedure{Run: r, ctx: ctx, rnd: rand.New(rand.NewPCG(step.Seed, operator.ProcedureStream)),
		fault: step.ConcurrentFault, faultDuration: step.Duration}
	p.before, err = r.AwaitHealthy(ctx)
	if err == nil {
		err = procedures[step.Fault](p)
	}
	fault.End(time.Since(r.Began), err)
	fault.Detail = p.faultDetail
	fault.AffectedServers = chaos.ServerNumbers(slices.Compact(slices.Sorted(slices.Values(r.Touched))))
	return fault, err
}

// member returns the member that a machine had when the procedure began.
func (p *procedure) member(machine int) health.Member {
	for _, m := range p.before.Members {
		if p.IsHostOf(machine, m.Host) {
			return m
		}
	}
	return health.Member{ID: wire.Nobody}
}

// pickMachine returns a random machine of the ensemble whose member satisfies a condition.
func (p *procedure) pickMachine(suits func(health.Member) bool) int {
	order := p.rnd.Perm(len(p.Servers))
	return order[max(0, slices.IndexFunc(order, func(machine int) bool { return suits(p.member(machine)) }))]
}

func isFollower(m health.Member) bool { return m.Voter && !m.Leader }

// kill kills a machine's server.
func (p *procedure) kill(machine int) error {
	p.Touched = append(p.Touched, machine)
	return p.Servers[machine].Kill()
}

// start starts the servers of some machines, or of all, and waits until they serve.
func (p *procedure) start(machines ...int) error {
	ctx, cancel := context.WithTimeout(p.ctx, p.Options.RecoveryTimeout)
	defer cancel()
	return p.Start(ctx, machines...)
}

// withFault injects the concurrent fault, calls hold, and repairs the fault.
func (p *procedure) withFault(seed uint64, hold func(ctx context.Context, affected []int) error) error {
	ctx, cancel := context.WithTimeout(p.ctx, 3*p.Options.RecoveryTimeout)
	defer cancel()
	hit, err := p.injectFault(ctx, seed)
	p.Touched = append(p.Touched, hit.Affected()...)
	p.faultDetail = hit.Detail()
	if err == nil {
		err = hold(ctx, hit.Affected())
	}
	// The servers that the operator is adding or removing need not serve, so this does not wait for all.
	return errors.Join(err, hit.UndoFaults())
}

// commandDelay returns a time within the run of a command. Commands take milliseconds to seconds, so its logarithm is uniform.
func (p *procedure) commandDelay() time.Duration {
	return time.Duration(float64(10*time.Millisecond) * math.Pow(50, p.rnd.Float64()))
}

// duringFault performs an action while the concurrent fault begins and ends. The action must not start or stop servers.
func (p *procedure) duringFault(action func() error) error {
	if p.fault == "" {
		return action()
	}
	seed := p.rnd.Uint64()
	faultDelay := p.commandDelay()
	actionDelay := operator.Pick(p.rnd, 0, 0, faultDelay+p.faultDuration/2)
	done := make(chan error, 1)
	go func() { done <- errors.Join(servers.Sleep(p.ctx, actionDelay), action()) }()
	err := servers.Sleep(p.ctx, faultDelay)
	if err == nil {
		err = p.withFault(seed, func(context.Context, []int) error { return servers.Sleep(p.ctx, p.faultDuration) })
	}
	return errors.Join(err, <-done)
}

// perform runs a command during the concurrent fault, until it succeeds. Every other time, the first attempt is killed.
func (p *procedure) perform(machine int, args ...string) error {
	return p.performAttempts(func(ctx context.Context) (err error) {
		p.output, err = p.Command(ctx, machine, args...)
		return err
	})
}

// performAttempts is perform for an operator who looks at the ensemble before each attempt.
func (p *procedure) performAttempts(attempt func(context.Context) error) error {
	killAfter := operator.Pick(p.rnd, p.commandDelay(), p.Options.RecoveryTimeout)
	return p.duringFault(func() error {
		first, cancel := context.WithTimeout(p.ctx, killAfter)
		defer cancel()
		if err := attempt(first); !errors.Is(err, operator.ErrCommandFailed) {
			return err
		}
		if first.Err() != nil {
			p.killedCommand = true
			p.Report.KilledCommands++
		}
		return p.Eventually(p.ctx, attempt)
	})
}

// withoutFault performs an action while the step's fault cannot hit, because no server runs.
func (p *procedure) withoutFault(action func() error) error {
	defer func(fault chaos.Fault) { p.fault = fault }(p.fault)
	p.fault = ""
	return action()
}

// verifyEffect checks a condition that must hold because a command has exited with status 0.
func (p *procedure) verifyEffect(holds bool, command, format string, args ...any) error {
	p.Report.Checked[production.CheckEffect]++
	if holds {
		return nil
	}
	return production.Violated(production.CheckEffect, "troupe %s has exited with status 0, but %s", command, fmt.Sprintf(format, args...))
}

// performAdvice is perform for the command that an output advises. env has words of the form NAME=value.
func (p *procedure) performAdvice(machine int, output string, env ...string) error {
	args, err := p.AdviceArgs(p.ctx, output)
	if err != nil {
		return err
	}
	return blameAdvice(p.perform(machine, append(env, args...)...))
}

// blameAdvice turns the failure of a command that the operator was told to run into a violation.
func blameAdvice(err error) error {
	if errors.Is(err, operator.ErrCommandFailed) {
		return production.Violated(production.CheckAdvice, "the advice does not work: %v", err)
	}
	return err
}
