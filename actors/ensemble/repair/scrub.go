package repair

import (
	"context"
	"errors"
	"time"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/health"
	"troupe/persistence"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
)

const (
	// scrubRate is the scrub's maximum read rate, in bytes per second. The scrub sleeps after every scrubStep bytes, so
	// that an fsync of the WAL never waits behind more than one small read.
	scrubRate = 4 << 20
	scrubStep = 64 << 10
	// housekeepingInterval is the delay of the first scrub after a start, and how often the quarantine is trimmed.
	housekeepingInterval = time.Minute
	// latentPollInterval is how often the peers are asked whether a repair is safe, once the scrub has found corruption.
	latentPollInterval = 2 * time.Second
)

// Scrub periodically verifies the snapshot and WAL files. If it finds corruption, it returns that error once a healthy
// quorum has confirmed that this server may stop and repair itself. Until then the server keeps serving from memory,
// because stopping it might cost the ensemble its quorum or the only good copy of the tree. Scrub returns nil when ctx
// ends or the files are closed.
func (r *Repairer) Scrub(ctx context.Context, state *snapshot.Snapshot, log *wal.Log) error {
	r.report(nil)
	interval := r.Config.ScrubInterval
	nextScrub, nextTrim := time.Now().Add(min(interval, housekeepingInterval)), time.Now()
	var damage error
	var q *healthPoller // polls the peers; nil until the scrub finds repairable damage
	for {
		if !time.Now().Before(nextTrim) {
			r.trimQuarantine()
			nextTrim = time.Now().Add(housekeepingInterval)
		}
		if interval > 0 && !time.Now().Before(nextScrub) {
			err := persistence.Scrub(r.Config.DataDir, state, log, r.pacer(ctx))
			if ctx.Err() != nil || errors.Is(err, persistence.ErrClosed) {
				return nil
			}
			if nextScrub = time.Now().Add(interval); err == nil || errors.Is(err, persistence.ErrDamaged) {
				damage, q = err, nil
				if r.finishPass(damage); damage != nil && CheckRepairable(r.Config, damage, time.Now()) == nil {
					q = r.newHealthPoller()
				}
			} else {
				r.Log.Warn().Str("code", "scrub_failed").Err(err).Msg("the scrub could not read the data files")
			}
		}
		wait := time.Until(nextTrim)
		if interval > 0 {
			wait = min(wait, time.Until(nextScrub))
		}
		if q != nil {
			if healthy, why := q.ask(ctx); why == "" {
				return &confirmedDamage{damage, healthy}
			}
			wait = min(wait, latentPollInterval)
		}
		if sleep(ctx, wait) != nil {
			return nil
		}
	}
}

func (r *Repairer) finishPass(damage error) {
	r.report(damage)
	if damage == nil {
		r.Metrics.Disk.LastScrub.Store(time.Now().Unix())
	} else {
		r.Log.Error().Str("code", "latent_damage").Str("damage", DescribeDamage(damage)).
			Msg("the scrub has found damaged files; this server keeps serving from memory, so do not restart it")
	}
	r.Metrics.Disk.Scrubs.Add(1)
}

// report publishes the scrub's result, which is nil if the files are intact, in the status for operators and in the
// responses to peers' health checks.
func (r *Repairer) report(damage error) {
	r.Metrics.Disk.Damaged.Store(damage != nil)
	var notice health.Reason
	if damage != nil {
		notice = reason.LatentCorruption.New(DescribeDamage(damage))
	}
	r.Metrics.PeerWarnings.Set(wire.Nobody, notice)
}

// pacer returns a rate limiter that the scrub calls after each read, to keep one pass at or below scrubRate.
func (r *Repairer) pacer(ctx context.Context) func(bytes int) error {
	owed := 0
	return func(bytes int) error {
		r.Metrics.Disk.ScrubBytes.Add(int64(bytes))
		if owed += bytes; owed < scrubStep {
			return ctx.Err()
		}
		pause := time.Duration(owed) * time.Second / scrubRate
		owed = 0
		return sleep(ctx, pause)
	}
}
