package failover

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/bench/internal/runner"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
)

// target is an ensemble into which faults are injected.
type target struct {
	*mesh.Ensemble
	name string
}

// newTarget prepares an ensemble of the named kind below the options' directory.
func (o *Options) newTarget(name string, cuttable bool) (*target, error) {
	dir := filepath.Join(o.Dir, name)
	if cuttable {
		dir += "-cuttable"
	}
	e, err := mesh.New(mesh.Spec{Partitionable: cuttable, EnsembleSpec: o.Spec(name, dir).Ensemble(o.Servers)})
	if err != nil {
		return nil, err
	}
	return &target{e, name}, nil
}

// start starts all servers and fills the tree.
func (t *target) start(ctx context.Context, o *Options) error {
	if err := o.Progressf("%s: starting %d servers, %d znodes", t.name, o.Servers, o.Znodes); err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, runner.StartTimeout(o.Servers))
	defer cancel()
	if err := t.Start(starting); err != nil {
		return err
	}
	tree, err := loadgen.NewGrowingTree(ctx, t.Addrs(0), o.ValueBytes)
	if err != nil {
		return err
	}
	return tree.GrowTo(ctx, o.Znodes)
}

// victim waits until every server is a leader or a follower, and returns the index of the server into which the fault
// is to be injected. For a partition of all servers, that is the leader.
func (t *target) victim(ctx context.Context, fault Fault) (int, error) {
	const interval = 20 * time.Millisecond
	for {
		leader, err := t.Leader(ctx)
		if err != nil {
			return 0, err
		}
		followers := t.ResponsiveServersInMode(ctx, "follower")
		switch {
		case len(followers) < len(t.Servers)-1:
		case fault == KillFollower || fault == RestartFollower:
			return followers[0], nil
		default:
			return leader, nil
		}
		if err := servers.Sleep(ctx, interval); err != nil {
			return 0, fmt.Errorf("only %d servers follow: %w", len(followers), err)
		}
	}
}

// survivors returns the addresses of the servers that outlast a fault.
func (t *target) survivors(fault Fault, victim int) (addrs []string) {
	for i := range t.Servers {
		if i != victim || fault.IsShort() {
			addrs = append(addrs, t.Addr(i))
		}
	}
	return addrs
}

// inject injects the fault into a server.
func (t *target) inject(fault Fault, server int) error {
	s := t.Servers[server]
	switch fault {
	case StopLeader:
		return s.Signal(syscall.SIGTERM)
	case PauseLeader, ShortPause:
		return s.Signal(syscall.SIGSTOP)
	case IsolateLeader:
		t.Isolate(server)
		return nil
	case ShortPartition:
		for each := range t.Servers {
			t.Isolate(each)
		}
		return nil
	}
	return s.Signal(syscall.SIGKILL)
}

// repair undoes a fault and waits until the server serves.
func (t *target) repair(ctx context.Context, fault Fault, server int) error {
	s := t.Servers[server]
	switch fault {
	case PauseLeader, ShortPause:
		return errors.Join(s.Signal(syscall.SIGCONT), s.WaitServing(ctx))
	case IsolateLeader, ShortPartition:
		t.Heal()
		return s.WaitServing(ctx)
	case RestartFollower:
		return nil
	}
	if err := s.WaitExited(ctx); err != nil {
		return err
	}
	return t.Start(ctx, server)
}
