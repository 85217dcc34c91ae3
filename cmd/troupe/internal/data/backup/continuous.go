package backup

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/sys/fstab"
)

// Scheduler takes a backup at a fixed interval, and retries failed backups indefinitely.
type Scheduler struct {
	interval time.Duration
	log      zerolog.Logger
	store    *Store // nil until it has been opened
	// mountPoint is that of the directory at the last successful backup; "" before it, and for a bucket.
	mountPoint string

	registry       *prometheus.Registry
	lastSuccess    prometheus.Gauge
	hasLastSuccess bool
	failures, gaps prometheus.Counter
	toBucket       prometheus.Gauge
}

// NewScheduler returns a Scheduler with the given interval. Call Run to start it.
func NewScheduler(every time.Duration, log zerolog.Logger) *Scheduler {
	c := &Scheduler{interval: every, log: log, registry: prometheus.NewRegistry(),
		lastSuccess: prometheus.NewGauge(prometheus.GaugeOpts{Name: "troupe_backup_last_success_timestamp_seconds",
			Help: "The backup has all writes that were acknowledged before this time; 0 if no backup is known."}),
		failures: prometheus.NewCounter(prometheus.CounterOpts{Name: "troupe_backup_failures_total", Help: "Backups that have failed."}),
		gaps: prometheus.NewCounter(prometheus.CounterOpts{Name: "troupe_backup_gaps_total",
			Help: "Backups that could not continue the log, so that a range of time cannot be restored."})}
	interval := prometheus.NewGauge(prometheus.GaugeOpts{Name: "troupe_backup_interval_seconds", Help: "The value of --every."})
	interval.Set(every.Seconds())
	c.toBucket = prometheus.NewGauge(prometheus.GaugeOpts{Name: "troupe_backup_to_bucket",
		Help: "1 if the backup is in S3, where any process keeps it current; 0 for a directory, which may be a copy of its own."})
	c.registry.MustRegister(c.lastSuccess, c.failures, c.gaps, interval, c.toBucket)
	return c
}

// Handler serves /metrics, and /healthz for a liveness probe.
func (c *Scheduler) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(c.registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok\n")) })
	return mux
}

// startGrace is how long after its start a continuous backup waits for the servers without reporting a failure. A backup
// usually starts together with its server.
const startGrace = 2 * time.Minute

// Run takes a backup once per interval until ctx ends. After a failure it retries sooner, with an exponential backoff up to
// the interval. It calls open until that succeeds, so that a wrong setting raises an alert like any other failure.
func (c *Scheduler) Run(ctx context.Context, location string, open func() (*Store, error), take func(context.Context, *Store) (*Result, error)) {
	c.log.Info().Str("code", "backup_started").Str("to", location).Dur("every_ms", c.interval).Msg("continuous backup started")
	defer func() { c.log.Info().Str("code", "backup_stopped").Msg("continuous backup stopped") }()
	if IsURL(location) {
		c.toBucket.Set(1)
	}
	graceEnds, backoff := time.Now().Add(startGrace), time.Second
	for {
		began := time.Now()
		done, err := c.takeOne(ctx, open, take)
		if ctx.Err() != nil {
			return
		}
		took := time.Since(began)
		wait := c.interval - rand.N(c.interval/10+1) - took // random jitter keeps concurrent backup processes from colliding repeatedly
		if err == nil {
			graceEnds, backoff = time.Time{}, time.Second
			c.report(done, took)
		} else {
			// Wait at least as long as the failed attempt took, so that repeated snapshot copies do not keep a server
			// busy.
			wait, backoff = min(max(backoff, took), c.interval), min(2*backoff, c.interval)
			c.reportFailure(err, wait, began.Before(graceEnds))
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

// takeOne takes a backup, and updates the last-success metric. Until the first success, that metric comes from the
// existing backup, so that it survives a restart.
func (c *Scheduler) takeOne(ctx context.Context, open func() (*Store, error), take func(context.Context, *Store) (*Result, error)) (*Result, error) {
	if c.store == nil {
		store, err := open()
		if err != nil {
			return nil, err
		}
		c.store = store
		c.setLastSuccess(store.knownCoverage())
	}
	dir, isDir := c.store.storage.(dirStorage)
	if isDir {
		if err := cmp.Or(fstab.CheckMounted(string(dir)), checkMounted(string(dir), c.mountPoint)); err != nil {
			return nil, err
		}
	}
	done, err := take(ctx, c.store)
	if err == nil {
		if isDir && checkMounted(string(dir), c.mountPoint) == nil { // the mount may have gone during the backup
			c.mountPoint = mountPointOf(string(dir))
		}
		c.setLastSuccess(done.Time)
	} else if !c.hasLastSuccess {
		c.setLastSuccess(c.store.writer.coveredUntil)
	}
	return done, err
}

func (c *Scheduler) setLastSuccess(t time.Time) {
	if !t.IsZero() {
		c.hasLastSuccess = true
		c.lastSuccess.Set(float64(t.Unix()))
	}
}

func (c *Scheduler) reportFailure(err error, wait time.Duration, starting bool) {
	_, unavailable := errors.AsType[*unavailableError](err)
	unconfirmed := errors.Is(err, errUnconfirmed)
	if starting && (unavailable || unconfirmed) {
		c.log.Info().Str("code", "backup_waiting").Str("reason", err.Error()).Dur("retry_ms", wait).Msg("waiting for the ensemble to start")
		return
	}
	if unconfirmed {
		c.log.Warn().Str("code", "backup_stale_source").Msg("the backup lacks the latest writes: no server that it can reach is part of a quorum")
	}
	c.failures.Inc()
	c.log.Error().Str("code", "backup_failed").Err(config.ExplainPermission(err)).Dur("retry_ms", wait).Msg("backup failed")
}

func (c *Scheduler) report(r *Result, took time.Duration) {
	if r.LogGapReason != "" {
		c.gaps.Inc()
		c.log.Warn().Str("code", "backup_gap").Str("reason", r.LogGapReason).
			Msg("an incremental backup was not possible, so a full snapshot was taken instead; some earlier points in time may not be restorable")
	}
	if r.StartedTimeline {
		c.log.Warn().Str("code", "backup_timeline_started").Int("timeline", r.Timeline).
			Msg("this ensemble was restored, rolled back or copied from the one in the backup, and is backed up in a timeline of its own")
	}
	if r.RebuiltBecause != "" {
		c.log.Warn().Str("code", "backup_manifest_rebuilt").Str("reason", r.RebuiltBecause).Msg("the backup's manifest was rebuilt from its other files")
	}
	if r.CleanupErr != nil {
		c.log.Warn().Str("code", "backup_cleanup_failed").Err(r.CleanupErr).
			Msg("the backup is complete, but older backup files could not be merged or removed")
	}
	if r.LocalClockAhead != 0 {
		c.log.Warn().Str("code", "backup_clock_skew").Dur("ahead_ms", r.LocalClockAhead).
			Msg("this machine's clock differs from the leader's; the backup uses the leader's time")
	}
	e := c.log.Info().Str("code", "backup_published").Int("timeline", r.Timeline).Stringer("zxid", r.Zxid).Int("transactions", r.AddedTransactions).
		Int64("bytes", r.Bytes).Bool("snapshot", r.CopiedSnapshot).
		Int("merged", r.MergedLogs).Int("removed", r.PrunedFiles).Dur("took_ms", took)
	if r.FailedSources != "" {
		e.Str("from", r.Source).Str("skipped", r.FailedSources)
	}
	e.Msg("backup published")
}
