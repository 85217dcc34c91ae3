package backup

import (
	"context"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/rs/zerolog"
)

// Scheduler takes a backup at a fixed interval, and retries failed backups indefinitely.
type Scheduler struct {
	every time.Duration
	log   zerolog.Logger

	registry       *prometheus.Registry
	lastSuccess    prometheus.Gauge
	failures, gaps prometheus.Counter
}

// NewScheduler returns a Scheduler with the given interval. Call Run to start it.
func NewScheduler(every time.Duration, log zerolog.Logger) *Scheduler {
	c := &Scheduler{every: every, log: log, registry: prometheus.NewRegistry(),
		lastSuccess: prometheus.NewGauge(prometheus.GaugeOpts{Name: "troupe_backup_last_success_timestamp_seconds",
			Help: "The backup has all writes that were acknowledged before this time; 0 if no backup is known."}),
		failures: prometheus.NewCounter(prometheus.CounterOpts{Name: "troupe_backup_failures_total", Help: "Backups that have failed."}),
		gaps: prometheus.NewCounter(prometheus.CounterOpts{Name: "troupe_backup_gaps_total",
			Help: "Backups that could not continue the log, so that a range of time cannot be restored."})}
	interval := prometheus.NewGauge(prometheus.GaugeOpts{Name: "troupe_backup_interval_seconds", Help: "The value of --every."})
	interval.Set(every.Seconds())
	c.registry.MustRegister(c.lastSuccess, c.failures, c.gaps, interval)
	return c
}

// Handler serves /metrics, and /healthz for a liveness probe.
func (c *Scheduler) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(c.registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok\n")) })
	return mux
}

// Run calls the take function once per interval until ctx ends. After a failure it retries sooner, with an exponential
// backoff up to the interval.
func (c *Scheduler) Run(ctx context.Context, store *Store, take func(context.Context) (*Result, error)) {
	c.log.Info().Str("code", "backup_started").Stringer("to", store).Dur("every_ms", c.every).Msg("continuous backup started")
	if m, err := read(store); err == nil { // initialize the last-success metric from the existing backup, so that it survives a restart
		c.lastSuccess.Set(float64(m.Time.Unix()))
	}
	for backoff := time.Second; ; {
		began := time.Now()
		done, err := take(ctx)
		if ctx.Err() != nil {
			break
		}
		wait := c.every - rand.N(c.every/10+1) - time.Since(began) // random jitter keeps concurrent backup processes from colliding repeatedly
		if err != nil {
			c.failures.Inc()
			// Wait at least as long as the failed attempt took, so that repeated snapshot copies do not keep a server
			// busy.
			wait, backoff = max(min(backoff, c.every), min(time.Since(began), c.every)), min(2*backoff, c.every)
			c.log.Error().Str("code", "backup_failed").Err(err).Dur("retry_ms", wait).Msg("backup failed")
		} else {
			backoff = time.Second
			c.lastSuccess.Set(float64(began.Unix()))
			c.report(done, time.Since(began))
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
			continue
		}
		break
	}
	c.log.Info().Str("code", "backup_stopped").Msg("continuous backup stopped")
}

func (c *Scheduler) report(r *Result, took time.Duration) {
	if r.LogGapReason != "" {
		c.gaps.Inc()
		c.log.Warn().Str("code", "backup_gap").Str("reason", r.LogGapReason).Msg("an incremental backup was not possible, so a full snapshot was taken instead; some earlier points in time may not be restorable")
	}
	if r.SyncErr != nil {
		c.log.Warn().Str("code", "backup_stale_source").Err(r.SyncErr).Msg("the backup may lack the latest writes: the server could not sync with its leader")
	}
	if r.CleanupErr != nil {
		c.log.Warn().Str("code", "backup_cleanup_failed").Err(r.CleanupErr).Msg("the backup is complete, but older backup files could not be merged or removed")
	}
	if r.LocalClockAhead > 0 {
		c.log.Warn().Str("code", "backup_clock_skew").Dur("ahead_ms", r.LocalClockAhead).Msg("this machine's clock is ahead of the server's, so the backup uses the server's time")
	}
	e := c.log.Info().Str("code", "backup_published").Stringer("zxid", r.Zxid).Int("transactions", r.AddedTransactions).Int64("bytes", r.Bytes).Bool("snapshot", r.CopiedSnapshot).
		Int("merged", r.MergedLogs).Int("removed", r.PrunedFiles).Dur("took_ms", took)
	if r.FailedSources != "" {
		e.Str("from", r.Source).Str("skipped", r.FailedSources)
	}
	e.Msg("backup published")
}
