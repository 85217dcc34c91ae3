package chaos

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"syscall"

	"troupe/bench/internal/mesh"
	"troupe/bench/servers"
)

// ProcedureFault is a fault that hits while an operator performs a procedure. It spares stopped servers.
type ProcedureFault struct {
	Fault         Fault // "" for none
	Seed          uint64
	SpareMachines int
	Spares        map[int]*servers.Server // the running servers of spare machines
	Joining       []int                   // the ensemble's machines whose servers wait to become members
	Damaged       map[int]bool            // see injector.damaged
}

// InjectedFault is a fault that has begun.
type InjectedFault struct {
	Affected []int
	Detail   string // see FaultEvent.Detail
	Undo     func() error
}

// Inject begins the fault. The caller must undo it, also after an error.
func (p ProcedureFault) Inject(ctx context.Context, o *Options, e *mesh.Ensemble) (InjectedFault, error) {
	in := &injector{Ensemble: e, ctx: ctx, voters: o.Voters, spares: p.SpareMachines, damaged: p.Damaged,
		retryStart: o.RetryStart, awaitVoters: o.AwaitVoters, rnd: rand.New(rand.NewPCG(p.Seed, 0))}
	for machine, server := range e.Servers {
		if !server.Running() || slices.Contains(p.Joining, machine) {
			in.offline = append(in.offline, machine)
		}
	}
	in.leader = Pick(in.rnd, allServers(in)...) // if a spare leads, or nobody does
	if leaders := e.ResponsiveServersInMode(ctx, "leader"); len(leaders) > 0 {
		in.leader = leaders[0]
	}
	err := p.inject(in)
	return InjectedFault{Affected: in.affected, Detail: in.detail, Undo: in.undoFaults}, err
}

// inject injects the fault. Every other time, a fault for a follower hits a spare machine's server instead, which
// is joining or leaving.
func (p ProcedureFault) inject(in *injector) error {
	if p.Fault == "" {
		return nil
	}
	if len(p.Spares) == 0 || in.rnd.IntN(2) == 0 {
		return p.Fault.info().inject(in)
	}
	machine := Pick(in.rnd, slices.Sorted(maps.Keys(p.Spares))...)
	spare := p.Spares[machine]
	var err error
	switch p.Fault {
	case KillFollower:
		in.starts = append(in.starts, spare.StartWithoutWaiting)
		err = spare.Kill()
	case PauseFollower:
		in.undo = append(in.undo, func() error { return spare.Signal(syscall.SIGCONT) })
		err = spare.Signal(syscall.SIGSTOP)
	case IsolateFollower:
		in.healLater()
		in.cut([]int{machine}, dropBothWays)
	default:
		return p.Fault.info().inject(in)
	}
	in.affected = append(in.affected, machine)
	return err
}
