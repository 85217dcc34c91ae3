package writers

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
)

const (
	probes    = 50
	blockSize = 4096
)

// Limit is the least time that a replicated write can take.
type Limit struct {
	RoundTripMillis float64 `json:"roundTripMillis"`
	DiskMillis      float64 `json:"diskMillis"`
}

// Millis is one round trip plus one disk write.
func (l Limit) Millis() float64 { return l.RoundTripMillis + l.DiskMillis }

func measureLimit(ctx context.Context, roundTrip time.Duration, disks []string) (Limit, error) {
	roundTrips, err := mesh.TimeRoundTrips(roundTrip, probes)
	if err != nil {
		return Limit{}, err
	}
	var writes []time.Duration
	for _, dir := range disks {
		times, err := timeDiskWrites(ctx, dir)
		if err != nil {
			return Limit{}, err
		}
		writes = append(writes, times...)
	}
	return Limit{RoundTripMillis: fastMillis(roundTrips), DiskMillis: fastMillis(writes)}, nil
}

// timeDiskWrites times the cheapest durable write: that of a block which the file has already, so that no metadata change.
func timeDiskWrites(ctx context.Context, dir string) (times []time.Duration, err error) {
	file, err := os.OpenFile(filepath.Join(dir, "probe"), os.O_CREATE|os.O_WRONLY|syscall.O_DSYNC, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	block := make([]byte, blockSize)
	for range 1 + probes {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		rand.Read(block)
		begun := time.Now()
		if _, err := file.WriteAt(block, 0); err != nil {
			return nil, err
		}
		times = append(times, time.Since(begun))
	}
	return times[1:], nil // the first write allocates the block
}

// fastMillis returns the 10th percentile. A busy machine would raise the mean or the median, and so flatter every result.
func fastMillis(times []time.Duration) float64 {
	return report.Percentile(report.Collect(times, func(d *time.Duration) float64 { return report.Millis(*d) }), 10)
}
