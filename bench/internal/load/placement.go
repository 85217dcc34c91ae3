package load

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"troupe/bench/internal/load/etcd"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/runner"
	"troupe/bench/servers"
)

// The values of Options.ClientsOn.
const (
	OnLeader    = "leader"
	OnFollowers = "followers"
)

const maxRoundTrip = 500 * time.Millisecond

// checkPlacement validates the options that say where the servers and the clients are.
func (o *Options) checkPlacement() error {
	switch {
	case o.RoundTrip < 0 || o.RoundTrip > maxRoundTrip:
		return fmt.Errorf("round-trip is %v, want 0 to %v", o.RoundTrip, maxRoundTrip)
	case o.ClientsOn != "" && o.ClientsOn != OnLeader && o.ClientsOn != OnFollowers:
		return fmt.Errorf("clients-on is %q, want %s or %s", o.ClientsOn, OnLeader, OnFollowers)
	case o.RoundTrip == 0 && o.ClientsOn == "":
		return nil
	case o.Servers < 2 || !o.startsOnlyZabServers():
		return fmt.Errorf("round-trip and clients-on are for ensembles that are started here: use --servers 3 --target %s,%s", Troupe, Apache)
	}
	return nil
}

func (o *Options) startsOnlyZabServers() bool {
	return o.ExternalServers == "" && !slices.Contains(o.Targets, NoOpBaseline) && !slices.Contains(o.Targets, Etcd)
}

// checkEnsemble validates the options that configure the servers of an ensemble.
func (o *Options) checkEnsemble() error {
	const minQuota = 0.05 // the kernel's least quota is a millisecond
	isValidQuota := o.CPUQuota >= minQuota && o.CPUQuota <= float64(runtime.NumCPU())
	switch {
	case o.Servers < 2 && (slices.Contains(o.Targets, TroupeTLS) || slices.Contains(o.Targets, ApacheTLS)):
		return fmt.Errorf("the targets %s and %s are ensembles: use --servers 3", TroupeTLS, ApacheTLS)
	case o.Observers == 0 && o.QuorumRSABits == 0 && o.CPUQuota == 0:
		return nil
	case !o.startsOnlyZabServers():
		return fmt.Errorf("observers, quota and quorum-tls are for the targets %s and %s that are started here", Troupe, Apache)
	case o.CPUQuota != 0 && !isValidQuota:
		return fmt.Errorf("quota is %v, want %v to %d", o.CPUQuota, minQuota, runtime.NumCPU())
	case o.QuorumRSABits > 0 && o.Servers < 2:
		return errors.New("quorum-tls is for ensembles: use --servers 3")
	}
	return nil
}

// startDirect starts servers that reach each other without proxies.
func (o *Options) startDirect(ctx context.Context, spec servers.ServerSpec) (*servers.Ensemble, error) {
	ctx, cancel := context.WithTimeout(ctx, runner.StartTimeout(o.Servers+o.Observers))
	defer cancel()
	if o.Observers == 0 {
		return servers.StartServers(ctx, spec, o.Servers)
	}
	ensemble := spec.Ensemble(o.Servers)
	ensemble.Observers = o.Observers
	ensemble.Config = append(ensemble.Config, "standaloneEnabled=false") // a single voter needs that
	return servers.StartEnsemble(ctx, ensemble)
}

// startServers starts a target's servers, and returns them with the function that ends them. That function
// fails if a server has raised an alarm.
func (o *Options) startServers(ctx context.Context, spec servers.ServerSpec) ([]*servers.Server, func() error, error) {
	if o.RoundTrip == 0 {
		e, err := o.startDirect(ctx, spec)
		if err != nil {
			return nil, nil, err
		}
		return e.Servers, func() error { return errors.Join(e.Kill(), e.CheckNoAlarm()) }, nil
	}
	e, err := mesh.New(mesh.Spec{EnsembleSpec: spec.Ensemble(o.Servers), Partitionable: true, RoundTrip: o.RoundTrip})
	if err != nil {
		return nil, nil, err
	}
	if err := e.Start(ctx); err != nil {
		return nil, nil, errors.Join(err, e.Kill())
	}
	return e.Servers, func() error { return errors.Join(e.Kill(), e.CheckNoAlarm()) }, nil
}

// placeClients restricts the addresses that sessions use to the leader, or to the followers.
func (t *target) placeClients(ctx context.Context, on string) error {
	if on == "" {
		return nil
	}
	leader := t.leaderIndex(ctx)
	switch {
	case leader < 0:
		return errors.New("the ensemble has no leader")
	case on == OnLeader:
		t.addrs = t.addrs[leader : leader+1]
	default:
		t.addrs = slices.Delete(t.addrs, leader, leader+1)
	}
	return nil
}

// placeLoneClient makes the first address, which a lone client uses, that of a follower if there is one among the
// addresses. Otherwise the outcome of each target's election would decide the comparison. It returns the role of that
// server, or "" if the target is no ensemble.
func (t *target) placeLoneClient(ctx context.Context) (role string, err error) {
	var leader string
	switch {
	case len(t.pids) < 2:
		return "", nil
	case t.name == NoOpBaseline:
		return "leader", nil
	case t.name == Etcd:
		leader, err = etcd.Leader(ctx, t.addrs)
	default:
		if i := t.leaderIndex(ctx); i >= 0 {
			leader = t.servers[i].Addr
		}
	}
	if leader == "" {
		return "", errors.Join(errors.New("the ensemble has no leader"), err)
	}
	follower := slices.IndexFunc(t.addrs, func(addr string) bool { return addr != leader })
	if follower < 0 {
		return "leader", nil
	}
	t.addrs[0], t.addrs[follower] = t.addrs[follower], t.addrs[0]
	return "follower", nil
}
