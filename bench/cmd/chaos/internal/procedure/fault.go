package procedure

import (
	"context"
	"maps"
	"slices"
	"syscall"

	"troupe/bench/chaos"
	"troupe/bench/cmd/chaos/internal/operator"
	"troupe/bench/cmd/chaos/internal/production"
)

// injectFault begins the concurrent fault, which spares stopped servers. The caller must undo it, also after an error.
func (p *procedure) injectFault(ctx context.Context, seed uint64) (*chaos.Injector, error) {
	var offline []int
	for machine, server := range p.Servers {
		if !server.Running() || slices.Contains(p.joining, machine) {
			offline = append(offline, machine)
		}
	}
	in := p.Options.NewInjectorDuringChange(ctx, p.Ensemble, p.Damaged, seed, offline, production.SpareMachines)
	return in, p.inject(in)
}

// inject injects the fault. Every other time, a fault for a follower hits a spare machine's server instead, which
// is joining or leaving.
func (p *procedure) inject(in *chaos.Injector) error {
	if p.fault == "" {
		return nil
	}
	if len(p.Spares) == 0 || in.Rand().IntN(2) == 0 {
		return in.Inject(p.fault)
	}
	machine := operator.Pick(in.Rand(), slices.Sorted(maps.Keys(p.Spares))...)
	spare := p.Spares[machine]
	var err error
	switch p.fault {
	case chaos.KillFollower:
		in.OnRestart(spare.StartWithoutWaiting)
		err = spare.Kill()
	case chaos.PauseFollower:
		in.OnUndo(func() error { return spare.Signal(syscall.SIGCONT) })
		err = spare.Signal(syscall.SIGSTOP)
	case chaos.IsolateFollower:
		in.Partition(machine)
	default:
		return in.Inject(p.fault)
	}
	in.MarkAffected(machine)
	return err
}
