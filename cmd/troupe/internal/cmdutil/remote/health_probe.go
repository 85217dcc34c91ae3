package remote

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"troupe/cluster/health"
	"troupe/wire"
	"troupe/wire/probe"
)

// ErrHealthUnsupported means that a server answers, but not with the ensemble's health.
var ErrHealthUnsupported = errors.New("no answer to the four-letter word hlth: " +
	"hlth is not in the server's 4lw.commands.whitelist, or it is at maxClientCnxns or maxCnxns")

// FetchHealth asks the servers at these client addresses for the ensemble's health, all at once. It returns the best
// informed report: the leader's, or else one from a server that has a leader, or else any.
func FetchHealth(ctx context.Context, settings func(host string) *tls.Config, addrs []string) (health.Report, error) {
	r, _, err := FetchHealthAndReporter(ctx, settings, addrs)
	return r, err
}

// othersGrace is how long the other servers may take after the leader, if only their answers tell their addresses.
const othersGrace = 500 * time.Millisecond

// FetchHealthAndReporter is FetchHealth, and also returns the address that has given the report.
func FetchHealthAndReporter(ctx context.Context, settings func(host string) *tls.Config, addrs []string) (health.Report, string, error) {
	ctx, cancel := context.WithTimeout(ctx, HealthTimeout)
	defer cancel()
	reports, errs := make([]health.Report, len(addrs)), make([]error, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			reports[i], errs[i] = askHealth(ctx, settings, addr)
			switch isLeader := errs[i] == nil && reports[i].LeaderID == reports[i].ReportedBy; {
			case isLeader && reports[i].HidesAddresses():
				time.AfterFunc(othersGrace, cancel)
			case isLeader:
				cancel() // the other answers are not needed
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
		return health.Report{}, "", errors.Join(append(errs, errors.New("no server has reported the ensemble's health"))...)
	}
	for i, r := range reports {
		if errs[i] == nil {
			host, _, _ := net.SplitHostPort(addrs[i]) // cannot fail: the address has been dialed
			reports[best].RevealAddress(r.ReportedBy, host, addrs[i])
		}
	}
	return reports[best], addrs[best], nil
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
