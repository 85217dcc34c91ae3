package remote

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/probe"
)

// ErrHealthUnsupported means that a server answers, but not with the ensemble's health.
var ErrHealthUnsupported = errors.New("no answer to the four-letter word hlth: " +
	"the server runs an earlier release, hlth is not in its 4lw.commands.whitelist, or it is at maxClientCnxns or maxCnxns")

// FetchHealth asks the servers at these client addresses for the ensemble's health, all at once. It returns the best
// informed report: the leader's, or else one from a server that has a leader, or else any.
func FetchHealth(ctx context.Context, settings func(host string) *tls.Config, addrs []string) (health.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, HealthTimeout)
	defer cancel()
	reports, errs := make([]health.Report, len(addrs)), make([]error, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			reports[i], errs[i] = askHealth(ctx, settings, addr)
			if errs[i] == nil && reports[i].LeaderID == reports[i].ReportedBy {
				cancel() // the leader has answered, so stop the other requests
			}
		})
	}
	all.Wait()
	best := -1
	for i, r := range reports {
		if errs[i] == nil && (best < 0 || rank(r) > rank(reports[best])) {
			best = i
		}
	}
	if best < 0 {
		return health.Report{}, errors.Join(append(errs, errors.New("no server has reported the ensemble's health"))...)
	}
	return reports[best], nil
}

func rank(r health.Report) int {
	switch {
	case r.LeaderID == r.ReportedBy:
		return 2
	case r.LeaderID == wire.Nobody && !r.FollowsZooKeeper:
		return 0
	}
	return 1
}

func askHealth(ctx context.Context, settings func(host string) *tls.Config, addr string) (r health.Report, err error) {
	answer, err := probe.FourLetterWordTLS(ctx, settings, addr, "hlth")
	if errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return r, fmt.Errorf("%w; the server may be at maxClientCnxns or maxCnxns", err)
	}
	if err != nil {
		return r, err
	}
	if json.Unmarshal([]byte(answer), &r) != nil || r.Status == "" {
		return r, fmt.Errorf("%s: %w", addr, ErrHealthUnsupported)
	}
	return r, nil
}

// HealthTimeout is how long one server may take to report the ensemble's health.
const HealthTimeout = 3 * time.Second
