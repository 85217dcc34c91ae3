package load

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/bench/loadgen"
	"troupe/cluster/membership"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// Ensemble is the size of a measured ensemble.
type Ensemble struct {
	Voters    int `json:"voters"`
	Observers int `json:"observers,omitempty"`
	// QuorumUnknown is set if a quorum is not known to be a majority of the voters: the ensemble has groups, or its
	// configuration is unreadable. In the latter case, Voters is the number of addresses.
	QuorumUnknown bool `json:"quorumUnknown,omitempty"`
	// Named is the number of addresses in Options.ExternalServers, if the ensemble has more servers than that.
	Named int `json:"named,omitempty"`
}

// DescribeNamed explains a load that was sent to only some of an ensemble's servers.
func DescribeNamed(named, members int) string {
	return fmt.Sprintf("--connect names only %d of %d servers. Unless a load balancer spreads the sessions, the other servers answer no reads.", named, members)
}

// externalInfo is what running servers say about themselves.
type externalInfo struct {
	ensemble Ensemble
	version  string // the first line of the answer to srvr; "" if there is none
}

func (i *externalInfo) isTroupe() bool { return strings.Contains(i.version, "-troupe.") }

// inspect learns the ensemble's size and version, and warns of what will distort the results. It writes nothing.
func (e *external) inspect(ctx context.Context) error {
	addrs := slices.Compact(slices.Sorted(slices.Values(e.client.Servers)))
	var reachable string
	err := e.retry(ctx, func(conn *client.Conn) error {
		reachable = conn.Server()
		config, _, err := conn.Absolute().Get(ctx, "/zookeeper/config", false)
		if unlessRefused(err) != nil {
			return err
		}
		e.ensemble = ensembleOf(string(config), err == nil, len(addrs))
		return e.reportOtherRoots(ctx, conn)
	})
	if err != nil {
		return err
	}
	e.version = e.askVersion(ctx, reachable)
	if members := e.ensemble.Voters + e.ensemble.Observers; members > len(addrs) {
		e.ensemble.Named = len(addrs)
		if err := e.options.Progressf("%s", DescribeNamed(len(addrs), members)); err != nil {
			return err
		}
	}
	if notice := e.describeBatches(); notice != "" {
		if err := e.options.Progressf("%s", notice); err != nil {
			return err
		}
	}
	return e.trySessions(ctx)
}

func ensembleOf(config string, isReadable bool, addresses int) Ensemble {
	if isReadable && config == "" && addresses == 1 {
		return Ensemble{Voters: 1}
	}
	members, err := membership.Parse(config)
	if err != nil || len(members.Servers) == 0 {
		return Ensemble{Voters: addresses, QuorumUnknown: true}
	}
	return Ensemble{Voters: len(members.Voters()), Observers: len(members.Observers()), QuorumUnknown: members.Groups.IsHierarchical()}
}

func (e *external) askVersion(ctx context.Context, addr string) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	answer, err := probe.FourLetterWordTLS(ctx, e.client.TLS, addr, "srvr")
	line, _, _ := strings.Cut(answer, "\n")
	if err != nil || !strings.Contains(line, " version: ") { // the word may be disabled
		return ""
	}
	return line
}

// trySessions opens as many sessions as the largest row needs, so that a connection limit shows before any load.
func (e *external) trySessions(ctx context.Context) error {
	addrs := e.client.Servers
	conns, err := loadgen.ConnectWithFailover(ctx, e.options.mostSessions(), addrs, e.client, e.options.MaxOutage)
	if err != nil {
		return err
	}
	defer loadgen.CloseAll(ctx, conns) // if that fails, the empty sessions expire
	warned := make(map[string]bool)
	for i, conn := range conns {
		if addr := addrs[i%len(addrs)]; conn.Server() != addr && !warned[addr] {
			warned[addr] = true
			if err := e.options.Progressf("%s is unavailable, or at maxClientCnxns. Its sessions move to other servers, and count as errors.", addr); err != nil {
				return err
			}
		}
	}
	return nil
}
