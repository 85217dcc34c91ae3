package load

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"troupe/bench/loadgen"
	"troupe/wire"
	"troupe/wire/client"
)

// committedLogLength is how many of its last transactions ZooKeeper keeps in the heap by default (zookeeper.commitLogCount).
// Overwriting a single znode of 200 KB thus takes 100 MB.
const committedLogLength = 500

// writeBytes is the data in the largest write of a workload. Deletes need creates.
func (o *Options) writeBytes(w Workload) uint64 {
	switch reads, isMixed := w.ReadPercent(); {
	case w == Multi:
		return setsPerMulti * uint64(o.ValueBytes)
	case w == Set, w.createsZnodes(), isMixed && reads < 100:
		return uint64(o.ValueBytes)
	}
	return 0
}

func (o *Options) hasLargeWrites(w Workload) bool {
	return committedLogLength*o.writeBytes(w) > o.MaxDataBytes
}

// overfillsLog reports whether a steady load would exceed the bound in ZooKeeper's committed log.
func (e *external) overfillsLog(w Workload) bool { return !e.isTroupe() && e.options.hasLargeWrites(w) }

// describeBatches says why writes get no steady load, or returns "".
func (e *external) describeBatches() string {
	var largest uint64
	for _, w := range e.options.Workloads {
		if e.overfillsLog(w) {
			largest = max(largest, e.options.writeBytes(w))
		}
	}
	if largest == 0 {
		return ""
	}
	return fmt.Sprintf("Measuring writes in short batches, because ZooKeeper keeps its last %d writes in memory. "+
		"--max-data %dMiB allows a steady load, which needs several times that much heap.", committedLogLength, committedLogLength*largest>>20+1)
}

// measureInBatches measures writes within Options.MaxDataBytes. It fills and empties that space in turns, and measures one of
// the two directions.
func (t *target) measureInBatches(ctx context.Context, r run) (Sample, error) {
	r.warmup = 0 // a batch may be shorter
	total := recording{latencies: loadgen.NewLatencies(), byKind: loadgen.NewReadsAndWrites()}
	for end := time.Now().Add(r.duration); r.duration > 0; r.duration = time.Until(end) {
		batch, err := t.recordBatch(ctx, r)
		if err == nil && r.Workload.createsZnodes() {
			err = t.external.deleteCreated(ctx, t.data, r.Sessions)
		}
		if err == nil && t.external.overfillsLog(r.Workload) {
			err = t.external.displaceLog(ctx, t.data)
		}
		if err != nil {
			return Sample{}, err
		}
		total.latencies.Merge(batch.latencies.Histogram)
		total.byKind.Reads.Merge(batch.byKind.Reads.Histogram)
		total.byKind.Writes.Merge(batch.byKind.Writes.Histogram)
		total.after.at = total.after.at.Add(batch.after.at.Sub(batch.before.at))
		total.after.client += batch.after.client - batch.before.client
	}
	return total.sample(), nil
}

func (t *target) recordBatch(ctx context.Context, r run) (recording, error) {
	switch r.Workload {
	case Create:
		return t.record(ctx, r, nil, t.batchOfCreates(r))
	case Delete:
		prefill := run{Workload: Create, Concurrency: r.Concurrency, duration: prefillFactor * r.duration}
		if _, err := t.record(ctx, prefill, nil, t.batchOfCreates(r)); err != nil {
			return recording{}, err
		}
		return t.record(ctx, r, nil, t.data.cleanupScript)
	}
	return t.record(ctx, r, nil, t.batchOfOverwrites(r))
}

func (t *target) batchOfCreates(r run) func(session int) loadgen.RequestSource {
	o := t.external.options
	perSession := (o.MaxDataBytes - o.datasetBytes()) / o.znodeBytes() / uint64(r.Sessions)
	return func(session int) loadgen.RequestSource {
		next := t.data.requestGenerator(Create, session)
		return func() wire.Request {
			if uint64(t.data.created[session]) == perSession {
				return nil
			}
			return next()
		}
	}
}

// batchOfOverwrites ends when the sessions together have written half of the bound. The keys may take the other half.
func (t *target) batchOfOverwrites(r run) func(session int) loadgen.RequestSource {
	o := t.external.options
	limit := max(uint64(r.Sessions*r.Outstanding), o.MaxDataBytes/2/o.writeBytes(r.Workload))
	var writes atomic.Uint64
	return func(int) loadgen.RequestSource {
		next := t.data.requestGenerator(r.Workload, rand.Int()) // so that the batches differ
		return func() wire.Request {
			if writes.Load() >= limit {
				return nil
			}
			request := next()
			if request.Op().IsWrite() {
				writes.Add(1)
			}
			return request
		}
	}
}

// displaceLog pushes a batch out of ZooKeeper's committed log with empty writes.
func (e *external) displaceLog(ctx context.Context, d *dataset) error {
	empty := []wire.Request{&wire.SetData{Path: d.listedParent(), Version: client.AnyVersion}}
	return e.retry(ctx, func(conn *client.Conn) error {
		_, err := pipeline(ctx, conn, slices.Repeat(empty, committedLogLength))
		return err
	})
}
