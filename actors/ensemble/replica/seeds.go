package replica

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"troupe/cluster/bootstrap"
	"troupe/cluster/discovery"
	"troupe/wire/peermsg"
)

const (
	probeTimeout   = 2 * time.Second // timeout of one discovery request
	resolveTimeout = 5 * time.Second // timeout for resolving the seeds; the lookup goes on in the background
)

// seeds resolves ensemble.servers to addresses.
func (r *Replica) seeds(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	return r.o.Network.Resolver().ResolveSeeds(ctx, r.o.Config.Gather.Names)
}

// self returns the inputs from which package discovery determines this server's own address.
func (r *Replica) self() discovery.AddressSelector {
	g := r.o.Config.Gather
	return discovery.AddressSelector{ProcessID: r.o.ProcessID, ConfiguredAddress: g.Own, SRV: g.UsesSRV(), Port: r.o.Network.Port()}
}

// probeAll sends a discovery request to all addresses concurrently, and returns the responses or errors in the same
// order.
func (r *Replica) probeAll(ctx context.Context, addresses []string, info peermsg.NodeInfo) []discovery.Probe {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	probes := make([]discovery.Probe, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			answer, err := r.o.Network.ExchangeNodeInfo(ctx, address, info)
			if probes[i] = (discovery.Probe{Address: address, Info: &answer}); err != nil {
				probes[i] = discovery.Probe{Address: address, Error: err.Error(), Unresolved: errors.As(err, new(*net.DNSError))}
			}
		})
	}
	all.Wait()
	return probes
}

// claimPort binds the quorum port that the seed addresses give for this machine, in addition to the default port, if
// the two may differ. It is called while a server has not found its own address among the seeds.
func (r *Replica) claimPort(ctx context.Context, seeds []string) {
	if r.o.Config.Gather.PortMayDiffer() {
		ctx, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		r.o.Network.BindAdvertisedPort(ctx, seeds)
	}
}

// survey probes addresses, which include the seeds, for a server that is not a member yet. It returns the answers and
// this server's server.N line, which is "" while its own address is unknown.
func (g *bootstrapRun) survey(ctx context.Context, seeds, addresses []string) (answers []bootstrap.Answer, line string, err error) {
	cfg, self := g.o.Config, g.self()
	probes := g.probeAll(ctx, addresses, *g.info.Load())
	if len(cfg.Gather.Names) == 1 && !self.SRV {
		probes = discovery.UsableProbes(probes)
	}
	for _, p := range probes {
		answers = append(answers, bootstrap.Answer{Address: p.Address, NodeInfo: p.Info, Error: p.Error, FromCaller: !slices.Contains(seeds, p.Address)})
	}
	ofSeeds := slices.DeleteFunc(slices.Clone(probes), func(p discovery.Probe) bool { return !slices.Contains(seeds, p.Address) })
	if g.own = cmp.Or(self.ConfiguredAddress, self.AmongSeeds(ofSeeds, g.own), g.own); g.own == "" {
		g.claimPort(ctx, seeds)
	}
	own := g.own
	if own == "" && len(seeds) > 0 {
		own = self.NonSeedAddress(probes, time.Since(g.began))
	}
	if own != "" {
		line, err = cfg.ServerLine(own)
	}
	return answers, line, err
}
