// Package repair finds damaged files while a server runs (Scrub), and replaces them by a copy from its peers (Repair).
// It drives the decisions of package cluster/repair. The root actor runs one of the two at a time, in a goroutine.
//
//	damage at a start, or in use --------------------> Repair: ask peers -> quarantine -> start with an empty log
//	Scrub finds damage -> ask peers -> stop serving --^
//
// The new, empty log is not marked as intact, so the server does not vote until it has synchronized with the leader.
package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/reason"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	rules "troupe/cluster/repair"
	"troupe/persistence"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
)

const (
	healthPollInterval = 500 * time.Millisecond // interval at which the peers' health is polled
	askTimeout         = 2 * time.Second
	lookupTimeout      = 10 * time.Second
	logInterval        = 30 * time.Second // interval at which a repeated reason for waiting is logged
	// maxAddresses limits the number of peer addresses that are collected from health check responses.
	maxAddresses = 256
)

// Repairer scrubs a server's files, and replaces corrupt ones from its peers.
type Repairer struct {
	Config  *config.Config
	Network *link.Network // nil for a standalone server
	Metrics *metrics.Registry
	Log     zerolog.Logger
}

// Health returns this server's response to the health check that a peer with corrupt files sends before it repairs
// itself. log is nil before the first recovery.
func (r *Repairer) Health(log *wal.Log) peermsg.Health {
	h := peermsg.Health{Server: r.Config.MyID, Damaged: r.Metrics.Disk.Damaged.Load(), Membership: r.Config.List().String()}
	if list := r.Metrics.Ensemble.Membership.Load(); list != nil {
		h.Membership = list.Servers
	}
	if role := r.Metrics.Role(); log == nil || role == "" || role == metrics.RoleReadOnly {
		return h
	}
	ends, err := log.LastZxidPerEpoch(0)
	h.ClusterID, h.LastZxidPerEpoch, h.Serving = log.ClusterID(), ends, err == nil && log.IsIntact()
	if low := log.TrimmedZxid(); low != 0 && len(ends) < wal.MaxListedEpochs {
		h.LastZxidPerEpoch = append(h.LastZxidPerEpoch, low)
	}
	return h
}

// LoadRepairHistory reads the times of earlier automatic repairs from disk, and sets the repair metrics.
func (r *Repairer) LoadRepairHistory() {
	times, err := persistence.RepairTimes(r.Config.DataDir)
	if err != nil {
		r.Log.Warn().Str("code", "repair_history_unreadable").Err(err).Msg("cannot read the history of automatic repairs")
	}
	r.Metrics.Disk.Repairs.Store(int64(len(times)))
	if len(times) > 0 {
		r.Metrics.Disk.LastRepair.Store(times[len(times)-1].Unix())
	}
}

// Repair waits until a healthy quorum confirms that it does not need this server's data, and then quarantines the
// corrupt files and returns nil. It also returns once an operator has replaced the data. The server's files must be
// closed, and CheckRepairable must allow the repair.
//
// If damage comes from Scrub, a quorum has already confirmed the repair and is not asked again. Asking again could
// block a server that was able to serve until it stopped for this repair.
func (r *Repairer) Repair(ctx context.Context, damage error) error {
	cfg, finding := r.Config, DescribeDamage(damage)
	r.Metrics.Disk.Damaged.Store(true)
	r.Metrics.PeerWarnings.Set(wire.Nobody, health.Reason{})
	r.Metrics.SetRole("")
	r.Metrics.SetUnavailableReason(reason.DiskDamaged.New(finding, "this server is asking its peers"))
	r.Log.Error().Str("code", "disk_damaged").Str("damage", finding).Msg("data files are damaged; this server does not vote or serve until it has repaired them")
	pair, q := persistence.DataVersionToken(cfg.DataDir), r.newHealthPoller()
	if c, ok := errors.AsType[*confirmedDamage](damage); ok {
		return r.quarantine(finding, c.healthy)
	}
	said, saidAt := "", time.Time{}
	for persistence.DataVersionToken(cfg.DataDir) == pair {
		healthy, why := q.ask(ctx)
		if why == "" {
			err := r.quarantine(finding, healthy)
			if !errors.Is(err, persistence.ErrInUse) {
				return err
			}
			why = "another process is using the files"
		}
		status := reason.DiskDamaged.New(finding, why)
		r.Metrics.SetUnavailableReason(status)
		if why != said || time.Since(saidAt) > logInterval {
			said, saidAt = why, time.Now()
			r.Log.Warn().Str("code", "disk_repair_waiting").Str("reason", status.Text).Msg("this server has damaged data, and waits for a healthy quorum of its peers before it repairs itself")
		}
		if err := sleep(ctx, healthPollInterval); err != nil {
			return err
		}
	}
	r.Log.Info().Str("code", "disk_repaired_by_operator").Msg("'troupe repair' has replaced this server's damaged data")
	return persistence.AwaitRepair(cfg.DataDir)
}

// confirmedDamage wraps a corruption error with the ids of the healthy peers that have confirmed that a repair is safe.
type confirmedDamage struct {
	error
	healthy []wire.ServerID
}

func (c *confirmedDamage) Unwrap() error { return c.error }

func (r *Repairer) quarantine(finding string, healthy []wire.ServerID) error {
	dir, err := persistence.Quarantine(r.Config.DataDir, r.Config.DataLogDir, persistence.QuarantineOptions{ConfirmedByQuorum: true, SelfManaged: r.Config.Gather.Enabled(), Now: time.Now()})
	if err != nil {
		return fmt.Errorf("%s; automatic repair failed, because the damaged files cannot be quarantined: %w", finding, err)
	}
	r.LoadRepairHistory()
	r.Log.Warn().Str("code", "disk_repair").Str("damage", finding).Str("quarantine", dir).Str("confirmed_by", numbers(healthy)).Int64("repairs", r.Metrics.Disk.Repairs.Load()).
		Msg("automatic repair: the damaged files are quarantined, and the data will be copied from the leader; check this server's disk")
	r.trimQuarantine()
	return nil
}

func (r *Repairer) trimQuarantine() {
	removed, err := persistence.TrimQuarantine(r.Config.DataDir, r.Config.DataLogDir, time.Now())
	if err != nil {
		r.Log.Warn().Str("code", "quarantine_not_removed").Err(err).Msg("cannot remove quarantined data")
	} else if len(removed) > 0 {
		r.Log.Info().Str("code", "quarantine_removed").Strs("directories", removed).Msg("removed quarantined copies of damaged data, because they have expired or the disk is low on space")
	}
}

// healthPoller polls the peers' health to decide whether this server may discard its corrupt data.
type healthPoller struct {
	*Repairer
	local     rules.LocalData
	addresses []string
}

// newHealthPoller returns a questioner with this server's cluster id and last committed zxid, read from disk.
// Metrics.Disk.Damaged must be set before the first call of ask.
func (r *Repairer) newHealthPoller() *healthPoller {
	p := persistence.InspectDamagedData(r.Config.DataDir, r.Config.DataLogDir)
	q := &healthPoller{Repairer: r, local: rules.LocalData{Self: r.Config.MyID, ClusterID: p.ClusterID, CommittedZxid: p.CommittedZxid, Empty: p.Empty}}
	q.learn(r.Config.Servers)
	return q
}

// learn adds the addresses of servers. The configuration file may lack some that were added at run time.
func (q *healthPoller) learn(servers []serverlist.Server) {
	for _, s := range servers {
		for _, address := range strings.Split(s.QuorumAddress(), "|") {
			if s.ID != q.local.Self && !slices.Contains(q.addresses, address) && len(q.addresses) < maxAddresses {
				q.addresses = append(q.addresses, address)
			}
		}
	}
}

// ask sends one health check to each peer, and returns the healthy ones. why is "" if they confirm that the repair is
// safe, and otherwise explains why it must wait.
func (q *healthPoller) ask(ctx context.Context) (healthy []wire.ServerID, why string) {
	addresses := slices.Concat(q.addresses, q.seeds(ctx))
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answers := make([]*peermsg.Health, len(addresses))
	var all sync.WaitGroup
	for i, address := range addresses {
		all.Go(func() {
			// A peer that does not answer does not count as healthy.
			if info, err := q.Network.ExchangeNodeInfo(ctx, address, peermsg.NodeInfo{HealthCheck: true}); err == nil {
				answers[i] = info.Health
			}
		})
	}
	all.Wait()
	var peers []rules.PeerHealth
	for _, h := range answers {
		if h == nil {
			continue
		}
		if list, err := serverlist.Parse(h.Membership); err == nil && len(list.Voters()) > 0 {
			peers = append(peers, rules.PeerHealth{Health: *h, Config: list.QuorumConfig()})
			if h.ClusterID != "" && h.ClusterID == q.local.ClusterID {
				q.learn(list.Servers)
			}
		}
	}
	verdict, healthy := rules.DecideRepair(q.local, peers)
	return healthy, q.explain(verdict, healthy)
}

// seeds resolves ensemble.servers to addresses. It returns none if that key is not set or the DNS lookup fails.
func (q *healthPoller) seeds(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	// Ignore DNS errors, because the last known members are asked anyway.
	addresses, _ := q.Network.Resolver().ResolveSeeds(ctx, q.Config.Gather.Names)
	return addresses
}

func (q *healthPoller) explain(v rules.Verdict, healthy []wire.ServerID) string {
	byHand := fmt.Sprintf("; to discard its data and copy theirs anyway, run '%s'", RepairCommand(q.Config))
	switch v {
	case rules.SafeToRepair:
		return ""
	case rules.UnknownCluster:
		return "the damaged files no longer show which cluster they belong to, so this server's peers may lack the data" + byHand
	case rules.OtherCluster:
		return "the serving peers belong to another cluster, so this may be the last copy" + byHand
	case rules.PeersLackWrites:
		return fmt.Sprintf("the quorum lacks the committed zxid %v, so this may be the last copy%s", q.local.CommittedZxid, byHand)
	}
	const startOthers = "; start the other servers or, if they cannot form a quorum, follow Repair without a quorum"
	if len(healthy) == 0 {
		return "no peer confirms that it is intact and serving" + startOthers
	}
	return "the intact peers that serve (" + numbers(healthy) + ") are not a quorum" + startOthers
}

func numbers(ids []wire.ServerID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

func sleep(ctx context.Context, d time.Duration) error {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
