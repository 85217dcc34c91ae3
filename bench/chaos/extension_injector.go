package chaos

import (
	"context"
	"math/rand/v2"
	"slices"

	"troupe/bench/internal/mesh"
)

// NewInjectorDuringChange is like NewInjector for an ensemble that an operator is changing. It needs no leader. Its faults
// spare the offline servers, and those of the network also hit the spare machines.
func (o *Options) NewInjectorDuringChange(ctx context.Context, e *mesh.Ensemble, damaged map[int]bool, seed uint64, offline []int, spares int) *Injector {
	in := o.newInjector(ctx, e, damaged, seed)
	in.offline = offline
	in.spares = spares
	online := in.Online()
	in.leader = online[in.rnd.IntN(len(online))] // if a spare leads, or nobody does
	if leaders := e.ResponsiveServersInMode(ctx, "leader"); len(leaders) > 0 {
		in.leader = leaders[0]
	}
	return in
}

// Context returns the context that ends the injector's waits.
func (s *Injector) Context() context.Context { return s.ctx }

// WithContext returns a copy with another context. What the copy hits or has to repair is unknown to the original.
func (s *Injector) WithContext(ctx context.Context) *Injector {
	in := *s
	in.ctx = ctx
	return &in
}

// Rand returns the random source of the step.
func (s *Injector) Rand() *rand.Rand { return s.rnd }

// Online returns the servers that a fault may hit.
func (s *Injector) Online() []int { return allServers(s) }

// PickFollower selects a random follower as a victim.
func (s *Injector) PickFollower() int { return s.victims(oneFollower)[0] }

// MarkAffected records that a fault has hit a server.
func (s *Injector) MarkAffected(server int) { s.affected = Union(s.affected, server) }

// Affected returns the servers that the faults have hit.
func (s *Injector) Affected() []int { return slices.Clone(s.affected) }

// Detail returns the value for FaultEvent.Detail.
func (s *Injector) Detail() string { return s.detail }

// OnUndo adds a function that ends a fault.
func (s *Injector) OnUndo(undo func() error) { s.undo = append(s.undo, undo) }

// OnRestart adds a function that starts a server, once all faults have ended.
func (s *Injector) OnRestart(start func() error) { s.starts = append(s.starts, start) }

// Partition disconnects a server from all others, until the faults are undone.
func (s *Injector) Partition(server int) {
	s.healLater()
	s.cut([]int{server}, dropBothWays)
}
