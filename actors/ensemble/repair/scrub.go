package repair

import (
	"context"
	"errors"
	"time"

	"troupe/actors/sys/coalesce"
	"troupe/persistence"
	"troupe/wire/ctxtime"
)

const (
	// scrubRate is the scrub's maximum read rate, in bytes per second. The scrub sleeps after every scrubChunkBytes bytes, so
	// that an fsync of the WAL never waits behind more than one small read.
	scrubRate       = 4 << 20
	scrubChunkBytes = 64 << 10
	// firstScrubDelay is the time from a start to the first scrub.
	firstScrubDelay = time.Minute
	// sizeCheckInterval is how often the files' sizes are checked between scrubs.
	sizeCheckInterval = 2 * time.Second
)

// scrub periodically verifies the checksums of the files, until ctx ends, and at once if a file stays missing or too
// short. The store keeps the result.
func (r *Repairer) scrub(ctx context.Context, store *persistence.Store) {
	interval := r.Config.ScrubInterval
	due := time.Now().Add(min(interval, firstScrubDelay))
	var suspect, scrubbedFor string
	for interval > 0 && ctxtime.Sleep(ctx, coalesce.Round(min(interval, sizeCheckInterval))) == nil {
		if store.Condition().Lost != nil {
			continue
		}
		previous := suspect
		suspect = store.SuspectFile()
		if err := r.State.MetadataError(); suspect == "" && errors.Is(err, persistence.ErrDamaged) {
			suspect = err.Error() // the failed write cannot succeed before the file is repaired
		}
		if suspect != "" && suspect == previous && suspect != scrubbedFor {
			scrubbedFor = suspect
		} else if time.Now().Before(due) {
			continue
		}
		switch err := store.Scrub(r.scrubRateLimiter(ctx)); {
		case ctx.Err() != nil, errors.Is(err, persistence.ErrClosed):
		case err == nil:
			r.Metrics.Disk.LastScrub.Store(time.Now().Unix())
			r.Metrics.Disk.Scrubs.Add(1)
		case errors.Is(err, persistence.ErrDamaged):
			r.Metrics.Disk.Scrubs.Add(1)
		default:
			r.Log.Warn().Str("code", "scrub_failed").Err(err).Msg("the scrub could not read the data files")
		}
		due = time.Now().Add(interval)
	}
}

// scrubRateLimiter returns a rate limiter that the scrub calls after each read, to keep one pass at or below scrubRate.
func (r *Repairer) scrubRateLimiter(ctx context.Context) func(bytes int) error {
	owed := 0
	return func(bytes int) error {
		r.Metrics.Disk.ScrubBytes.Add(int64(bytes))
		owed += bytes
		if owed < scrubChunkBytes {
			return ctx.Err()
		}
		pause := time.Duration(owed) * time.Second / scrubRate
		owed = 0
		return ctxtime.Sleep(ctx, pause)
	}
}
