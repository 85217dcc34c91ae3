package load

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire/probe"
)

// availability is the state of a server, or of the best one among several.
type availability int

const (
	unreachable availability = iota
	leaderless
	available
)

const (
	outageCheckInterval = 500 * time.Millisecond
	outageProbeTimeout  = 2 * time.Second
	// maxElection is how long all servers may say that they have no leader. It does not include the time in which they
	// wait for a hung leader, which is 10 s with ZooKeeper's defaults.
	maxElection = 5 * time.Second
)

// outageDetector tells an outage from a failover, in which some server stays reachable, and soon has a leader again.
type outageDetector struct {
	unavailableSince time.Time // zero while a server is available
	wasUnreachable   bool
}

// observe returns an error if the servers have an outage.
func (d *outageDetector) observe(now time.Time, best availability) error {
	if best == available {
		*d = outageDetector{}
		return nil
	}
	if d.unavailableSince.IsZero() {
		d.unavailableSince = now
	}
	since := d.unavailableSince.Format(time.TimeOnly)
	if best == unreachable && d.wasUnreachable { // a load balancer may send one probe to the server that has failed
		return fmt.Errorf("an outage: no server in --connect answered at %s", since)
	}
	d.wasUnreachable = best == unreachable
	if now.Sub(d.unavailableSince) >= maxElection {
		return fmt.Errorf("an outage: no server in --connect answered requests for at least %v from %s", maxElection, since)
	}
	return nil
}

// watchForOutage probes the servers whenever no request succeeds. The returned function ends that, and returns the first outage.
func (e *external) watchForOutage(ctx context.Context) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	found := make(chan error, 1)
	go func() { found <- e.awaitOutage(ctx) }()
	return func() error {
		cancel()
		return <-found
	}
}

// awaitOutage returns nil if the context ends first.
func (e *external) awaitOutage(ctx context.Context) error {
	var detector outageDetector
	for {
		before := e.meter.operations.Load()
		isSilent := func() bool { return ctx.Err() == nil && e.meter.operations.Load() == before }
		if servers.Sleep(ctx, outageCheckInterval) != nil {
			return nil
		}
		best := available
		if isSilent() {
			if probed := e.probeAll(ctx); isSilent() {
				best = probed
			}
		}
		if err := detector.observe(time.Now(), best); err != nil {
			return err
		}
	}
}

func (e *external) probeAll(ctx context.Context) (best availability) {
	ctx, cancel := context.WithTimeout(ctx, outageProbeTimeout)
	defer cancel()
	states := make([]availability, len(e.client.Servers))
	var probes sync.WaitGroup
	for i, addr := range e.client.Servers {
		probes.Go(func() {
			answer, err := probe.FourLetterWordTLS(ctx, e.client.TLS, addr, "srvr")
			states[i] = availabilityOf(answer, err, e.meter.errors.Load() > 0)
		})
	}
	probes.Wait()
	for _, state := range states {
		best = max(best, state)
	}
	return best
}

// availabilityOf classifies a server by its answer to srvr.
func availabilityOf(answer string, err error, loadHasErrors bool) availability {
	// A proxy without a backend closes the connection, but so does a healthy server at maxClientCnxns.
	wasClosed := answer == ""
	switch {
	case err != nil && !loadgen.IsRefusal(err):
		return unreachable
	case wasClosed && loadHasErrors:
		return leaderless
	case probe.RefusalOf(answer) == probe.NotServing:
		return leaderless
	case strings.Contains(answer, "\nMode: read-only\n"): // it refuses the load's sessions
		return leaderless
	}
	return available
}

// checkStandalone returns an error if a standalone server has failed the load, however briefly: it has no failover.
func (e *external) checkStandalone() error {
	if e.ensemble == (Ensemble{Voters: 1}) && e.meter.errors.Load() > 0 {
		return errors.New("the only server has dropped or refused connections")
	}
	return nil
}
