package load

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"

	"troupe/bench/load/ceiling"
	"troupe/bench/loadgen"
	"troupe/wire"
)

// znodeOverhead is what a znode counts against Options.MaxDataBytes besides its value: its path, its stat and its index.
const znodeOverhead = 300

func (o *Options) znodeBytes() uint64 { return uint64(o.ValueBytes + znodeOverhead) }

// datasetBytes is the size of the znodes that exist throughout the benchmark.
func (o *Options) datasetBytes() uint64 {
	parents := (2 + o.mostSessions()) * znodeOverhead
	listed := ceiling.NumChildren * (min(o.ValueBytes, maxListedValue) + znodeOverhead)
	return uint64(parents+listed) + uint64(o.Keys)*o.znodeBytes()
}

// neededBytes is the least bound within which the load can be measured.
func (o *Options) neededBytes() uint64 {
	const createsPerSlot = 2 // with fewer, a session would never have all its requests outstanding for long
	created := 0
	if slices.ContainsFunc(o.Workloads, Workload.createsZnodes) {
		for _, c := range o.ConcurrencyLevels {
			created = max(created, createsPerSlot*c.Sessions*c.Outstanding)
		}
	}
	return o.datasetBytes() + uint64(created)*o.znodeBytes()
}

// fitData makes the load fit into MaxDataBytes. It first lowers the number of keys, and then raises the bound, but
// changes neither if the user has chosen it.
func (o *Options) fitData() error {
	if fitting := o.fittingKeys(); fitting < uint64(o.Keys) && !o.FixedKeys {
		if err := o.Progressf("Using %d keys instead of %d, to limit the data. --keys overrides that.", fitting, o.Keys); err != nil {
			return err
		}
		o.Keys = int(fitting)
	}
	if o.neededBytes() <= o.MaxDataBytes {
		return nil
	}
	bound := humanize.IBytes(o.MaxDataBytes)
	neededMiB := o.neededBytes()>>20 + 1
	if o.FixedMaxData {
		return fmt.Errorf("this load needs more than %s of znodes: lower --keys, --value or the shape, or pass --max-data %dMiB if every server has the memory",
			bound, neededMiB)
	}
	o.MaxDataBytes = neededMiB << 20
	return o.Progressf("Warning: this load needs %d MiB of every server's memory, more than the default bound of %s.", neededMiB, bound)
}

// fittingKeys returns how many keys fit into MaxDataBytes beside the other znodes or, if none does, into half of it.
func (o *Options) fittingKeys() uint64 {
	others := o.neededBytes() - uint64(o.Keys)*o.znodeBytes()
	if others+o.znodeBytes() > o.MaxDataBytes {
		others = o.MaxDataBytes / 2
	}
	return max((o.MaxDataBytes-others)/o.znodeBytes(), 1)
}

func (w Workload) createsZnodes() bool { return w == Create || w == Delete }

// measureInBatches measures creates or deletes within Options.MaxDataBytes. It fills and empties that space in turns,
// and measures one of the two directions.
func (t *target) measureInBatches(ctx context.Context, r run) (Sample, error) {
	o := t.external.options
	perSession := (o.MaxDataBytes - o.datasetBytes()) / o.znodeBytes() / uint64(r.Sessions)
	creates := func(session int) loadgen.RequestSource {
		next := t.data.requestGenerator(Create, session)
		return func() wire.Request {
			if uint64(t.data.created[session]) == perSession {
				return nil
			}
			return next()
		}
	}
	r.warmup = 0 // a batch may be shorter
	total := recording{latencies: loadgen.NewLatencies()}
	for end := time.Now().Add(r.duration); r.duration > 0; r.duration = time.Until(end) {
		measured := creates
		if r.Workload == Delete {
			measured = t.data.cleanupScript
			prefill := run{Workload: Create, Concurrency: r.Concurrency, duration: prefillFactor * r.duration}
			if _, err := t.record(ctx, prefill, nil, creates); err != nil {
				return Sample{}, err
			}
		}
		batch, err := t.record(ctx, r, nil, measured)
		if err != nil {
			return Sample{}, err
		}
		total.latencies.Merge(batch.latencies.Histogram)
		total.after.at = total.after.at.Add(batch.after.at.Sub(batch.before.at))
		total.after.client += batch.after.client - batch.before.client
		if err := t.external.deleteCreated(ctx, t.data, r.Sessions); err != nil {
			return Sample{}, err
		}
	}
	return newSample(total.latencies, total.before, total.after), nil
}
