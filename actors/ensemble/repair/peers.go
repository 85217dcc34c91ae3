package repair

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"troupe/actors/ensemble/resolver"
	"troupe/cluster/membership"
	rules "troupe/cluster/repair"
	"troupe/persistence/wal"
	"troupe/wire/peermsg"
)

const (
	askTimeout    = 2 * time.Second
	lookupTimeout = 10 * time.Second
	// maxAddresses limits the number of peer addresses that are collected from health check responses.
	maxAddresses = 256
)

// PeerClient sends requests to the quorum ports of other servers.
type PeerClient interface {
	Health(ctx context.Context, address string) (*peermsg.Health, error)
	Resolver() *resolver.Resolver
}

// Health returns this server's response to the health check of a peer with corrupt files. log is nil before the first
// recovery.
func (r *Repairer) Health(log *wal.Log) peermsg.Health {
	h := peermsg.Health{Server: r.Config.MyID, Damaged: r.State.DiskFault() != peermsg.DiskOK, Membership: r.Config.List().String()}
	if list := r.State.Membership.Load(); list.OverridesFile() {
		h.Membership = list.String()
	}
	if local := r.awaitingRepair.Load(); local != nil {
		h.ClusterID = local.ClusterID
		if !local.IdentityLost {
			h.RecoverableZxid = &local.RecoverableZxid
		}
		return h
	}
	if log == nil {
		return h
	}
	ends, err := log.LastZxidPerEpoch(0)
	if err != nil { // for example while the replica restarts
		return h
	}
	if low := log.TrimmedZxid(); low != 0 && len(ends) < wal.MaxListedEpochs {
		ends = append(ends, low)
	}
	h.ClusterID = log.ClusterID()
	h.LastZxidPerEpoch = ends
	h.History = log.EpochHistory()
	h.LogIntact = log.IsIntact()
	h.LogLost = !log.IsIntact()
	h.Serving = h.LogIntact && r.State.HasQuorum()
	return h
}

// learn adds the addresses of servers. The configuration file may lack some that were added at run time.
func (d *Damage) learn(servers []membership.Server) {
	for _, s := range servers {
		for address := range strings.SplitSeq(s.QuorumAddress(), "|") {
			if s.ID != d.Local.Self && !slices.Contains(d.addresses, address) && len(d.addresses) < maxAddresses {
				d.addresses = append(d.addresses, address)
			}
		}
	}
}

// askPeers sends one health check to each peer, and returns the answers.
func (d *Damage) askPeers(ctx context.Context, client PeerClient) (peers []rules.PeerHealth) {
	addresses := slices.Concat(d.addresses, d.seeds(ctx, client))
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answers := make([]*peermsg.Health, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			// A peer that does not answer counts as unreachable.
			if h, err := client.Health(ctx, address); err == nil {
				answers[i] = h
			}
		})
	}
	all.Wait()
	for _, h := range answers {
		if h == nil {
			continue
		}
		if list, err := membership.Parse(h.Membership); err == nil && len(list.Voters()) > 0 {
			peers = append(peers, rules.PeerHealth{Health: *h, Config: list.QuorumConfig()})
			if h.ClusterID != "" && h.ClusterID == d.Local.ClusterID {
				d.learn(list.Servers)
			}
		}
	}
	return peers
}

// seeds resolves ensemble.servers to addresses. It returns none if that key is not set or the DNS lookup fails.
func (d *Damage) seeds(ctx context.Context, client PeerClient) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	// Ignore DNS errors, because the last known members are asked anyway.
	addresses, _ := client.Resolver().ResolveSeeds(ctx, d.cfg.Gather.Names)
	return addresses
}
