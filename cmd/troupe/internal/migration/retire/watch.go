package retire

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/actors/ensemble/apache"
	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/migration/inplace"
	"troupe/wire/ctxtime"
)

const (
	cutoverPollInterval = 250 * time.Millisecond
	// An old server logs each probe. So the probes are frequent only while an operator is likely to be at work.
	fastProbeInterval = 2 * time.Second
	fastProbePeriod   = 10 * time.Minute
	slowProbeInterval = 15 * time.Second
)

// WatchOldServers waits for the cutover of a live migration. Until ctx ends, it then calls warn with the warning about
// old servers that still answer, which is zero if none does.
func WatchOldServers(ctx context.Context, c *config.Config, hasOwnLeader func() bool, warn func(health.Reason)) {
	prepared, _ := inplace.PredecessorOf(c.File) // the server reports a damaged record, and follow= is left to go by
	if len(c.Follow) == 0 && !prepared.IsLive() {
		return
	}
	for !hasOwnLeader() {
		if ctxtime.Sleep(ctx, cutoverPollInterval) != nil {
			return
		}
	}
	for began, interval := time.Now(), fastProbeInterval; ; {
		var warning health.Reason
		if found := findOldServers(ctx, c, prepared); len(found) > 0 {
			warning = reason.TakeoverAtRisk.New(fmt.Sprintf("ZooKeeper still answers after the cutover, at %s, and can serve its old tree again: "+
				"retire the old servers, with 'troupe takeover%s --finish' on each machine", strings.Join(found, ", "), output.ConfigArgument(c.File)))
		}
		warn(warning)
		if time.Since(began) > fastProbePeriod {
			interval = slowProbeInterval
		}
		if ctxtime.Sleep(ctx, interval) != nil {
			return
		}
	}
}

// findOldServers returns the addresses at which an old server answers.
func findOldServers(ctx context.Context, c *config.Config, prepared inplace.Predecessor) []string {
	addresses := oldPeerAddresses(c, prepared.IsLive())
	var probing sync.WaitGroup // each probe may time out
	for i, address := range addresses {
		probing.Go(func() {
			if open, _ := apache.IsPortOpen(ctx, address); !open { // a machine that cannot be reached does not answer
				addresses[i] = ""
			}
		})
	}
	probing.Wait()
	old := prepared.Preparation
	isOwn := func(p clientPort) bool { return p.Port == old.ClosedPort }
	if prepared.IsLive() && !slices.ContainsFunc(clientPortsOf(c), isOwn) {
		// With TLS, a ZooKeeper that has no quorum, or wants another certificate, does not identify itself.
		answer := identify(ctx, c, old.ClosedAddress(), old.ClosedIsTLS)
		if answer == servingZooKeeper || answer == notServing || answer == unknown && old.ClosedIsTLS {
			addresses = append(addresses, old.ClosedAddress())
		}
	}
	return slices.DeleteFunc(addresses, func(address string) bool { return address == "" })
}

// oldPeerAddresses returns ports at which only old servers listen, while the server has follow=. At a quorum port, only
// their leader does. But on the same machines, the server.N lines have ZooKeeper's election ports, which Troupe does not use.
func oldPeerAddresses(c *config.Config, isInPlace bool) (all []string) {
	if isInPlace && len(c.Follow) > 0 {
		for _, s := range c.OtherServers() {
			all = append(all, net.JoinHostPort(s.Host, strconv.Itoa(s.ElectionPort)))
		}
		return all
	}
	return slices.DeleteFunc(slices.Clone(c.Follow), func(address string) bool {
		return slices.ContainsFunc(c.Servers, func(s membership.Server) bool { return isQuorumAddressOf(s, address) })
	})
}
