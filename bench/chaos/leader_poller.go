package chaos

import (
	"context"
	"slices"
	"sync"
	"time"

	"troupe/bench/checks"
	"troupe/wire/probe"
)

const (
	LeaderPollInterval = 100 * time.Millisecond
	askTimeout         = 80 * time.Millisecond // how long a server may take to report its mode
)

// LeaderPoller asks all servers several times a second whether they lead, and keeps the answers.
type LeaderPoller struct {
	StartedAt time.Time
	Addrs     []string
	Interval  time.Duration

	mu      sync.Mutex
	leaders []checks.LeaderObservation
}

// Watch polls the servers until the context ends.
func (l *LeaderPoller) Watch(ctx context.Context) {
	tick := time.NewTicker(l.Interval)
	defer tick.Stop()
	for {
		now := checks.LeaderObservation{At: time.Since(l.StartedAt), LeaderID: l.poll(ctx)}
		l.mu.Lock()
		l.leaders = append(l.leaders, now)
		l.mu.Unlock()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// poll polls all servers, and returns the id of the one that reports itself as leader; 0 if none or several do.
func (l *LeaderPoller) poll(ctx context.Context) (leader int) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	leads := make([]bool, len(l.Addrs))
	var asking sync.WaitGroup
	for i, addr := range l.Addrs {
		asking.Go(func() {
			mode, err := probe.Mode(ctx, addr)
			leads[i] = err == nil && mode == "leader" // a server that does not answer in time counts as not being the leader
		})
	}
	asking.Wait()
	for i, yes := range leads {
		if yes && leader != 0 {
			return 0
		} else if yes {
			leader = i + 1
		}
	}
	return leader
}

// Observations returns a copy of the leader observations recorded so far.
func (l *LeaderPoller) Observations() []checks.LeaderObservation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.leaders)
}
