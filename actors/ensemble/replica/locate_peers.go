package replica

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"troupe/actors/config/serverlist"
	"troupe/actors/ensemble/link"
	"troupe/cluster/discovery"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Members of a self-managed ensemble may change their addresses. While a link is down or an address in the membership
// is out of date, each member probes for the current addresses of the others and for its own. This file does the
// probing; package discovery interprets the results.

const (
	minLocatePause = 250 * time.Millisecond
	maxLocatePause = 4 * time.Second
	// maxLocateInterval is the maximum interval between address discovery rounds. Rounds run even while all links are up,
	// because this server's DNS name may change.
	maxLocateInterval = time.Minute
	maxProbes         = 256 // maximum number of addresses probed per round, besides the seeds
)

// locator is the state of the background search for members' addresses.
type locator struct {
	stop func()        // stops the search; nil if it has not started
	wake chan struct{} // triggers a discovery round at once

	mu    sync.Mutex
	hints map[wire.ServerID]hint     // addresses that members have announced in their discovery requests
	moves []membership.AddressChange // address changes that the last round found
}

type hint struct {
	address       string
	process       uint64
	authenticated bool // the member that announced the address had authenticated
}

func (e *ensemble) startLocating() {
	ctx, stop := context.WithCancel(context.Background())
	e.locator.stop, e.locator.wake, e.locator.hints = stop, make(chan struct{}, 1), make(map[wire.ServerID]hint)
	if own := e.r.o.Config.Gather.Own; own != "" {
		e.r.o.Network.SetAdvertisedAddress(own)
	}
	e.r.busy.Go(func() { e.locate(ctx) })
}

// stopLocating stops the background address discovery, which must end before the data files can be closed.
func (e *ensemble) stopLocating() {
	if e != nil && e.locator.stop != nil {
		e.locator.stop()
	}
}

func (e *ensemble) locate(ctx context.Context) {
	tick := time.NewTicker(minLocatePause)
	defer tick.Stop()
	var last time.Time
	for pause := minLocatePause; ; {
		woken := false
		select {
		case <-e.locator.wake:
			woken, pause = true, minLocatePause
		default:
		}
		limit := maxLocateInterval
		if e.needsAddressDiscovery() {
			limit = pause
		} else {
			pause = minLocatePause
		}
		if woken || time.Since(last) >= limit {
			e.locateOnce(ctx)
			last, pause = time.Now(), min(2*pause, maxLocatePause)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// needsAddressDiscovery reports whether a member is disconnected, or is not at its address in the membership.
func (e *ensemble) needsAddressDiscovery() bool {
	peers, listed := e.peers()
	own := e.ownAddress(listed)
	g := e.r.o.Config.Gather
	awaitsName := g.UsesSRV() && g.Own == "" && !discovery.HasHostName(own)
	return own != listed || awaitsName || slices.ContainsFunc(peers, func(p discovery.Peer) bool {
		return p.ProcessID == 0 || p.DialedAddress != p.ConfiguredAddress
	})
}

// peers returns the other members, and this server's listed address.
func (e *ensemble) peers() (peers []discovery.Peer, listed string) {
	cfg, network := e.r.o.Config, e.r.o.Network
	listed = cfg.Self().FirstQuorumAddress()
	for _, s := range e.list.Load().Servers {
		if s.ID == cfg.MyID {
			listed = s.FirstQuorumAddress()
		}
		// Keep a member's multiple addresses: discovery would replace them with a single one.
		if s.ID == cfg.MyID || len(s.More) > 0 {
			continue
		}
		p := discovery.Peer{ID: s.ID, ConfiguredAddress: membership.QuorumAddress(s.FirstQuorumAddress()), DialedAddress: e.addressOf(s)}
		if h := network.PeerHello(s.ID); h != nil {
			p.ProcessID = h.ProcessID
		}
		peers = append(peers, p)
	}
	return peers, membership.QuorumAddress(listed)
}

func (e *ensemble) ownAddress(listed string) string {
	return membership.QuorumAddress(cmp.Or(e.r.o.Network.AdvertisedAddress(), listed))
}

// addressOf returns the address at which a member is now, as far as this server knows.
func (e *ensemble) addressOf(s serverlist.Server) string {
	if s.ID == e.r.o.Config.MyID {
		return e.ownAddress(s.FirstQuorumAddress())
	}
	if dialed := e.r.o.Network.Address(s.ID); dialed != "" && dialed != s.QuorumAddress() {
		return membership.QuorumAddress(dialed)
	}
	return membership.QuorumAddress(s.FirstQuorumAddress())
}

// addAddresses adds this server's address to its NodeInfo, and the addresses of members that have moved.
func (e *ensemble) addAddresses(c *peermsg.NodeInfo) {
	peers, listed := e.peers()
	// Cannot fail, because the address has been parsed before.
	c.ServerLine, _ = e.r.o.Config.ServerLine(e.ownAddress(listed))
	for _, p := range peers {
		if p.DialedAddress != p.ConfiguredAddress {
			c.ChangedPeerAddresses = append(c.ChangedPeerAddresses, p.DialedAddress)
		}
	}
}

// noteCaller triggers an address discovery round if a member's discovery request shows a new address or process id. The
// announced address is probed only if the caller has authenticated.
func (e *ensemble) noteCaller(own peermsg.NodeInfo, q link.DiscoveryCaller) {
	h := hint{discovery.AdvertisedAddress(own, q.Info), q.Info.ProcessID, q.Authenticated}
	if h.address == "" || !slices.ContainsFunc(e.list.Load().Servers, func(s serverlist.Server) bool { return s.ID == q.Info.ID }) {
		return
	}
	e.locator.mu.Lock()
	defer e.locator.mu.Unlock()
	if e.locator.hints[q.Info.ID] == h {
		return
	}
	e.locator.hints[q.Info.ID] = h
	select {
	case e.locator.wake <- struct{}{}:
	default:
	}
}

// locateOnce probes the seeds and the known addresses, then the addresses that the answers lead to, and applies what it has found.
func (e *ensemble) locateOnce(ctx context.Context) {
	r, info := e.r, e.nodeInfo()
	info.Request = ""
	seeds, err := r.seeds(ctx)
	if err != nil {
		r.o.Log.Debug().Err(err).Msg("ensemble.servers does not resolve; only the known addresses are probed")
	}
	peers, listed := e.peers()
	addresses := withAddresses(slices.Clone(seeds), len(seeds), append(e.knownAddresses(peers), listed, e.ownAddress(listed)))
	probes, self := r.probeAll(ctx, addresses, info), r.addressSelector()
	addresses = withAddresses(addresses, len(seeds), append(discovery.AddressesToProbe(info, probes), self.ObservedAddress(probes)))
	probes = append(probes, r.probeAll(ctx, addresses[len(probes):], info)...)
	if ctx.Err() != nil {
		return
	}
	peers, listed = e.peers() // links may have gone up or down during the probes
	var moves []membership.AddressChange
	for _, l := range discovery.Locate(info, peers, probes) {
		if l.AddressChange != nil {
			moves = append(moves, *l.AddressChange)
		}
		if slices.ContainsFunc(peers, func(p discovery.Peer) bool { return p.ID == l.ID && p.DialedAddress != l.Address }) {
			r.o.Log.Info().Str("code", "peer_address_changed").Int64("peer", int64(l.ID)).Str("address", l.Address).Msg("a member's address has changed; this server now connects to the new address")
			r.o.Network.OverrideAddress(l.ID, l.Address)
		}
	}
	own := membership.QuorumAddress(self.MemberAddress(listed, probes[:len(seeds)], probes[len(seeds):]))
	if own != e.ownAddress(listed) {
		r.o.Log.Info().Str("code", "own_address_changed").Str("address", own).Str("listed", listed).Msg("this server's address has changed")
	}
	r.o.Network.SetAdvertisedAddress(own)
	if !self.IsOwnAddress(own, probes) {
		r.bindSeedPort(ctx, seeds)
	} else if line, err := r.o.Config.ServerLine(own); err == nil && own != listed && len(r.o.Config.Self().More) == 0 {
		moves = append(moves, membership.AddressChange{ID: info.ID, OldAddress: listed, ServerLine: line})
		e.rejoinLegacyLeader(ctx, probes)
	}
	e.locator.mu.Lock()
	defer e.locator.mu.Unlock()
	e.locator.moves = moves
}

// knownAddresses returns the peers' dialed and configured addresses, followed by the addresses that authenticated
// members have announced. It forgets addresses announced by former members.
func (e *ensemble) knownAddresses(peers []discovery.Peer) (all []string) {
	for _, p := range peers {
		all = append(all, p.DialedAddress, p.ConfiguredAddress)
	}
	e.locator.mu.Lock()
	defer e.locator.mu.Unlock()
	for id, h := range e.locator.hints {
		if !slices.ContainsFunc(peers, func(p discovery.Peer) bool { return p.ID == id }) {
			delete(e.locator.hints, id)
		} else if h.authenticated {
			all = append(all, h.address)
		}
	}
	return all
}

// withAddresses appends further addresses to the list of those to probe, skipping duplicates. The list is capped at
// maxProbes entries besides the seeds.
func withAddresses(list []string, seeds int, more []string) []string {
	for _, address := range more {
		if address != "" && len(list) < seeds+maxProbes && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}
	return list
}

// moves returns the members' address changes that the last discovery round found, for the autopilot to apply.
func (e *ensemble) moves() []membership.AddressChange {
	e.locator.mu.Lock()
	defer e.locator.mu.Unlock()
	return e.locator.moves
}
