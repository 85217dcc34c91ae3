package load

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"troupe/bench/internal/load/ceiling"
	"troupe/bench/internal/report"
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

// createsPerSlot is how many znodes a batch of creates needs for each outstanding request. With fewer, a session would
// never have all its requests outstanding for long.
const createsPerSlot = 2

// slotBytes is the memory that a server needs for each outstanding request: for the znodes that it creates, or for the
// values in the request or its reply.
func (o *Options) slotBytes() uint64 {
	most := uint64(1)
	for _, w := range o.Workloads {
		switch w {
		case Exists, GetChildren, Connect:
		case Create, Delete:
			most = max(most, createsPerSlot*o.znodeBytes())
		case Multi:
			most = max(most, setsPerMulti*o.znodeBytes())
		default:
			most = max(most, o.znodeBytes())
		}
	}
	return most
}

// mostSlots returns the number of outstanding requests in the largest row.
func (o *Options) mostSlots() (n uint64) {
	for _, c := range o.ConcurrencyLevels {
		n = max(n, uint64(c.Sessions*c.Outstanding))
	}
	return n
}

// storedBytes is the least size of the znodes with which the load can be measured.
func (o *Options) storedBytes() uint64 {
	if slices.ContainsFunc(o.Workloads, Workload.createsZnodes) {
		return o.datasetBytes() + o.mostSlots()*createsPerSlot*o.znodeBytes()
	}
	return o.datasetBytes()
}

// neededBytes is storedBytes with the values in flight.
func (o *Options) neededBytes() uint64 { return o.datasetBytes() + o.mostSlots()*o.slotBytes() }

// fitData reduces the default keys and shapes until the load fits into MaxDataBytes. If what the user has chosen does not
// fit by itself, it raises the bound, unless the user has chosen that too.
func (o *Options) fitData() error {
	keys := o.Keys
	shapes := formatShapes(o.ConcurrencyLevels)
	o.reduceDefaults()
	bound := humanize.IBytes(o.MaxDataBytes)
	neededMiB := o.neededBytes()>>20 + 1
	if o.FixedMaxData && o.storedBytes() > o.MaxDataBytes {
		return report.Usagef("this load needs more than %s of znodes: lower --keys, --value or the shape, or pass --max-data %dMiB if every server has the memory",
			bound, neededMiB)
	}
	var notices []string
	if o.Keys < keys {
		notices = append(notices, fmt.Sprintf("Using %d keys instead of %d, to limit the data. --keys overrides that.", o.Keys, keys))
	}
	if reduced := formatShapes(o.ConcurrencyLevels); reduced != shapes {
		notices = append(notices, fmt.Sprintf("Using the %s %s instead of %s, to limit the data. --max-data allows more.",
			english.PluralWord(len(o.ConcurrencyLevels), "shape", ""), reduced, shapes))
	}
	if o.neededBytes() > o.MaxDataBytes {
		notices = append(notices, fmt.Sprintf("Warning: with your flags, this load needs %d MiB of every server's memory, more than the bound of %s.", neededMiB, bound))
	}
	if o.storedBytes() > o.MaxDataBytes {
		o.MaxDataBytes = neededMiB << 20
	}
	if len(notices) == 0 {
		return nil
	}
	return o.Progressf("%s", strings.Join(notices, "\n"))
}

// reduceDefaults shares the room that the user's own choices leave between the default shapes and keys. Each may take half,
// and what the other does not need.
func (o *Options) reduceDefaults() {
	keys := uint64(o.Keys)
	shapes := o.ConcurrencyLevels
	if !o.FixedKeys {
		o.Keys = 1
	}
	if !o.FixedShapes {
		o.ConcurrencyLevels = limitShapes(shapes, 1)
	}
	limit := o.MaxDataBytes
	if o.neededBytes() > limit { // a load of one key, or of one request at a time, would save little
		limit = o.neededBytes() + o.spareBytes()
	}
	if !o.FixedShapes {
		room := limit - o.neededBytes()
		room -= min(room/2, (keys-uint64(o.Keys))*o.znodeBytes())
		o.ConcurrencyLevels = limitShapes(shapes, 1+room/(o.slotBytes()+znodeOverhead)) // each session has a parent znode
	}
	room := limit - o.neededBytes()
	if o.FixedMaxData && o.storedBytes() <= o.MaxDataBytes {
		room = min(room, o.MaxDataBytes-o.storedBytes())
	}
	o.Keys = int(min(keys, uint64(o.Keys)+room/o.znodeBytes()))
}

// spareBytes is what a default may take beside a choice of the user's.
func (o *Options) spareBytes() uint64 { return o.MaxDataBytes / 8 }

// externalWarmupShape has no more sessions than the rows, since the servers may limit connections. It has more outstanding
// requests only if those are small.
func (o *Options) externalWarmupShape() Concurrency {
	shape := warmupConcurrency
	shape.Sessions = min(shape.Sessions, max(o.mostSessions(), 1))
	return shape.limitedTo(max(1, o.mostSlots(), o.spareBytes()/o.slotBytes()))
}

func (w Workload) createsZnodes() bool { return w == Create || w == Delete }
