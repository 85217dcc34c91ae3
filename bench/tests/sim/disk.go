package sim

import (
	"slices"
	"sort"
	"time"

	"github.com/cespare/xxhash/v2"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/apache"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/cluster/startup"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// entry is a record in a simulated log. Its sum is a hash chain over all records so far, so two logs with the same sum
// at a zxid are equal up to that zxid.
type entry struct {
	zxid           wire.Zxid
	hash           uint64 // hash of the record's data
	cumulativeHash uint64
	record         schema.Record
	data           []byte
}

// simLog is a log. It has the entries after low; earlier ones have been trimmed.
type simLog struct {
	entries     []entry
	trimmedZxid wire.Zxid
	trimmedHash uint64
}

func (j *simLog) last() (wire.Zxid, uint64) {
	if k := len(j.entries); k > 0 {
		return j.entries[k-1].zxid, j.entries[k-1].cumulativeHash
	}
	return j.trimmedZxid, j.trimmedHash
}

// indexAfter returns the index of the first entry after a zxid.
func (j *simLog) indexAfter(z wire.Zxid) int {
	return sort.Search(len(j.entries), func(i int) bool { return j.entries[i].zxid > z })
}

// sumAt returns the cumulative hash of the log up to zxid z, or false if the log does not have that record.
func (j *simLog) sumAt(z wire.Zxid) (uint64, bool) {
	if i := j.indexAfter(z); i > 0 && j.entries[i-1].zxid == z {
		return j.entries[i-1].cumulativeHash, true
	}
	return j.trimmedHash, z == j.trimmedZxid
}

// at returns a record of the log, or nil.
func (j *simLog) at(z wire.Zxid) *entry {
	if i := j.indexAfter(z); i > 0 && j.entries[i-1].zxid == z {
		return &j.entries[i-1]
	}
	return nil
}

func chainSum(before, hash uint64) uint64 {
	return (before+0x9e3779b97f4a7c15)*0xff51afd7ed558ccd ^ hash
}

// diskOp is a queued disk operation.
type diskOp struct {
	kind       operationKind
	entries    []entry
	zxid       wire.Zxid // for a truncation, the last zxid to keep; for an append, the last zxid known to be committed
	epoch      wire.Epoch
	ensemble   string
	markIntact bool
	state      *state
	history    peermsg.EpochHistory
	runs       peermsg.StandaloneRuns
	rules      []string
}

type operationKind int

const (
	diskAppend operationKind = iota
	diskTruncate
	diskSetAcceptedEpoch
	diskSetCurrentEpoch
	diskReplace
	diskSetEpochHistory
	diskSetCommitted
	diskResetEpochs
	diskSetQuorumRules
	diskSetRuns
)

// state is a checkpoint: an immutable tree, and its position in the log.
type state struct {
	tree  *znode.Tree
	zxid  wire.Zxid
	index int // position in the global history of committed records
	last  deliveredRecord
}

// disk is a server's simulated disk. Operations complete in order. In a crash, a random prefix of the queued operations
// completes, and the rest is lost. TestDisk_MatchesTheWAL keeps its metadata like that of package wal.
type disk struct {
	w              *world
	node           *node
	maxFsyncJitter time.Duration // maximum random extra latency of each fsync
	fsyncLatency   time.Duration // fixed extra latency of each fsync

	log               simLog
	committed         wire.Zxid // the last zxid known to be committed, as of the last append
	accepted, current wire.Epoch
	ensemble          string
	history           peermsg.EpochHistory
	runs              peermsg.StandaloneRuns
	logIntact         bool
	integrityStored   bool                  // until it is, logIntact says whether the log has records
	quorumRules       []string              // the persisted rules (voters, groups and weights) by which quorums are counted
	lastMembers       membership.Membership // the members when the server last served
	state             *state
	memberState       bootstrap.MemberState // the stored identity and membership of a self-managed server
	damage            *damage               // nil while the disk is intact
	emptied           bool                  // a repair has discarded the data, so the server must not bootstrap
	awaitsRecovery    bool                  // 'troupe ensemble recover' has found the disk empty
	absentVoters      []wire.ServerID       // the voters without which a first election has gone on, until they link
	migration         startup.Migration
	lostWritesState
	restoreMetadata

	queue        []diskOp
	busy         bool
	pendingImage simLog   // the log as it will be after all operations in the queue
	onIdle       []func() // called when the queue is empty
}

func newDisk(w *world, n *node) *disk {
	return &disk{w: w, node: n, state: &state{tree: znode.New()}}
}

func (d *disk) enqueue(o diskOp) {
	d.queue = append(d.queue, o)
	d.runNextOp()
}

// appendBatch appends records to the log.
func (d *disk) appendBatch(b *zab.Batch, committed wire.Zxid) {
	o := diskOp{kind: diskAppend, zxid: committed, entries: make([]entry, len(b.Records))}
	last, sum := d.pendingImage.last()
	for i := range b.Records {
		e := &b.Entries[i]
		if z := e.Zxid; z != last+1 && (z.Epoch() <= last.Epoch() || z.Counter() > 1) || b.Records[i].Zxid != z {
			d.w.fail(Synchronization, "server %d: %v is appended out of order, after %v", d.node.id, z, last)
		}
		data := e.Bytes()
		hash := xxhash.Sum64(data)
		last, sum = e.Zxid, chainSum(sum, hash)
		o.entries[i] = entry{last, hash, sum, b.Records[i], data}
		d.w.checkLogged(d.node, &o.entries[i])
	}
	d.pendingImage.entries = append(d.pendingImage.entries, o.entries...)
	d.enqueue(o)
	if d.w.o.PlantedBug == AckBeforeFsync {
		n, inc := d.node, d.node.incarnation
		d.w.after(0, func() { n.runUnlessPaused(inc, func() { n.stepRole(zab.Logged{Zxid: last}) }) })
	}
}

func (d *disk) truncate(after wire.Zxid) {
	if last, _ := d.pendingImage.last(); after < d.pendingImage.trimmedZxid || after > last {
		d.w.fail(Synchronization, "server %d: its log (%v, %v] is truncated to %v, which is not in it", d.node.id, d.pendingImage.trimmedZxid, last, after)
		return
	}
	d.pendingImage.entries = d.pendingImage.entries[:d.pendingImage.indexAfter(after):d.pendingImage.indexAfter(after)]
	d.enqueue(diskOp{kind: diskTruncate, zxid: after})
}

// runNextOp executes the next queued operation. Consecutive appends are batched (group commit).
func (d *disk) runNextOp() {
	if d.busy || len(d.queue) == 0 || d.node.isStuck(diskPart, d.runNextOp) {
		return
	}
	k := 1
	for k < len(d.queue) && d.queue[k-1].kind == diskAppend && d.queue[k].kind == diskAppend {
		k++
	}
	d.busy = true
	d.node.after(d.w.randBetween(d.w.params.fsyncLatency/2, d.w.params.fsyncLatency*3/2)+d.fsyncLatency+d.w.randUpTo(d.maxFsyncJitter), func() {
		d.busy = false
		done := d.queue[:k]
		d.queue = d.queue[k:]
		d.w.snapshotIfUnwritten(d)
		for i := range done {
			d.makeDurable(&done[i])
		}
		d.w.countDiskWrite()
		d.w.maybeCutPowerAfterCutover(d.node)
		d.runNextOp()
		d.notify(&done[k-1])
		if len(d.queue) == 0 {
			callbacks := d.onIdle
			d.onIdle = nil
			for _, f := range callbacks {
				f()
			}
		}
	})
}

// makeDurable makes an operation durable.
func (d *disk) makeDurable(o *diskOp) {
	switch o.kind {
	case diskAppend:
		d.log.entries = append(d.log.entries, o.entries...)
		d.committed = max(d.committed, o.zxid)
		for i := range o.entries {
			d.w.history.noteDurable(d.node, &o.entries[i])
			d.w.history.rules.checkStored(d, o.entries[i].zxid, o.entries[i].hash)
		}
	case diskTruncate:
		if i := d.log.indexAfter(o.zxid); d.w.o.PlantedBug.truncateSucceeds(d) {
			d.log.entries = d.log.entries[:i:i]
		}
	case diskSetAcceptedEpoch:
		if o.epoch < d.accepted {
			d.w.fail(OneLeader, "server %d: its accepted epoch goes back from %d to %d", d.node.id, d.accepted, o.epoch)
		}
		d.accepted = o.epoch
		d.integrityStored = d.integrityStored || !d.logIntact
		d.node.highestAccepted = max(d.node.highestAccepted, o.epoch)
	case diskSetCurrentEpoch:
		if o.epoch < d.current {
			d.w.fail(OneLeader, "server %d: its current epoch goes back from %d to %d", d.node.id, d.current, o.epoch)
		}
		last, _ := d.log.last()
		hasFinalID := d.ensemble != "" && last != 0 && last.Epoch() <= d.current && last != d.w.cutoverZxid()
		if hasFinalID && d.ensemble != o.ensemble {
			d.w.fail(OneLeader, "server %d belongs to ensemble %s, but enters an epoch of ensemble %s", d.node.id, d.ensemble, o.ensemble)
		}
		d.current = o.epoch
		d.node.highestCurrent = max(d.node.highestCurrent, o.epoch)
		if o.markIntact {
			d.ensemble = o.ensemble
			d.storeIntegrity(true)
		}
	case diskReplace:
		d.w.history.rules.checkStored(d, o.state.zxid, o.state.last.recordHash)
		old := d.node.diskState()
		next := old.AfterSnapshot(o.state.zxid, o.history)
		d.accepted = next.AcceptedEpoch
		d.current = next.CurrentEpoch
		d.ensemble = next.ClusterID
		d.storeIntegrity(next.LogIntact)
		d.state, d.committed = o.state, o.state.zxid
		d.log = simLog{trimmedZxid: o.state.zxid, trimmedHash: o.state.last.cumulativeHash}
		d.history, d.node.diverged = o.history, false
		d.runs = o.runs
	case diskSetRuns:
		d.runs = o.runs
	case diskSetEpochHistory:
		d.history = o.history
	case diskSetQuorumRules:
		d.quorumRules = o.rules
	case diskSetCommitted:
		d.committed = max(d.committed, o.zxid)
	case diskResetEpochs:
		next := d.node.diskState()
		next.ResetEpochs()
		d.current = next.CurrentEpoch
		d.history = next.History
		d.runs = next.Runs
		d.ensemble = next.ClusterID
		d.logIntact = next.LogIntact
		d.integrityStored = true
	}
	if last, _ := d.log.last(); !d.integrityStored {
		d.logIntact = last != 0
	}
}

// storeIntegrity is called once the log has a leader's data, which ends an import or a repair.
func (d *disk) storeIntegrity(intact bool) {
	d.logIntact = intact
	d.integrityStored = true
	d.imported = false
	d.unverified = false
	d.emptied = false
}

// markEmptied records that a repair has discarded the data.
func (d *disk) markEmptied() {
	d.storeIntegrity(false)
	d.emptied = true
}

// storeImport replaces the log and the checkpoint by imported data.
func (d *disk) storeImport(s *state, accepted, current wire.Epoch) {
	d.removeImport()
	d.state = s
	d.log = simLog{trimmedZxid: s.zxid, trimmedHash: s.last.cumulativeHash}
	d.pendingImage = d.log
	d.accepted = accepted
	d.current = current
	d.storeIntegrity(true)
	d.imported = true
	d.importedZxid = s.zxid
}

// removeImport deletes the log and the checkpoint.
func (d *disk) removeImport() {
	migration := d.migration
	d.wipe()
	d.migration = migration
}

// notify notifies the server that a disk operation is complete.
func (d *disk) notify(o *diskOp) {
	switch o.kind {
	case diskAppend:
		if d.node.apacheConn != nil {
			d.node.stepApacheFollower(apache.Logged{Zxid: o.entries[len(o.entries)-1].zxid})
			return
		}
		d.node.stepRole(zab.Logged{Zxid: o.entries[len(o.entries)-1].zxid})
	case diskSetAcceptedEpoch:
		d.node.stepRole(zab.AcceptedEpochStored{Epoch: o.epoch})
	case diskSetCurrentEpoch:
		d.node.stepRole(zab.CurrentEpochStored{Epoch: o.epoch})
	case diskReplace:
		d.node.restartFromSnapshot()
	}
}

// noteCommitted stores the commit point without a sync, as the high watermark does. It draws no random numbers.
func (d *disk) noteCommitted(z wire.Zxid) {
	if last, _ := d.log.last(); len(d.queue) == 0 && !d.imported {
		d.committed = max(d.committed, min(z, last))
	}
}

// whenIdle calls f once all operations are done.
func (d *disk) whenIdle(f func()) {
	if len(d.queue) == 0 {
		f()
		return
	}
	d.onIdle = append(d.onIdle, f)
}

// crash completes a random prefix of the queued operations, and loses the rest.
func (d *disk) crash() {
	for i := range d.w.rnd.IntN(len(d.queue) + 1) {
		d.makeDurable(&d.queue[i])
	}
	d.queue, d.onIdle, d.busy = nil, nil, false
	d.w.checkStored(d)
	d.pendingImage = simLog{entries: d.log.entries[:len(d.log.entries):len(d.log.entries)], trimmedZxid: d.log.trimmedZxid, trimmedHash: d.log.trimmedHash}
}

// wipe replaces the disk by an empty one.
func (d *disk) wipe() { *d = *newDisk(d.w, d.node) }

// checkpoint stores the current tree, and trims a random part of the log before it. It does nothing unless every record
// that the tree has applied is durable in the log.
func (d *disk) checkpoint(t *znode.Tree, index int, last deliveredRecord) {
	z := t.AppliedZxid()
	_, ok := d.log.sumAt(z)
	if !ok && d.w.o.PlantedBug == CheckpointAheadOfWAL {
		d.state = &state{tree: clone(t), zxid: z, index: index, last: last}
	}
	if end, _ := d.log.last(); !ok || z > end || len(d.queue) > 0 {
		return
	}
	d.state = &state{tree: d.w.o.PlantedBug.checkpointTree(d, t), zxid: z, index: index, last: last}
	keep := d.log.indexAfter(z)
	if i := keep - d.w.rnd.IntN(keep+1); i > 0 {
		e := d.log.entries[i-1]
		d.log = simLog{entries: append([]entry(nil), d.log.entries[i:]...), trimmedZxid: e.zxid, trimmedHash: e.cumulativeHash}
		d.pendingImage = simLog{entries: append([]entry(nil), d.log.entries...), trimmedZxid: d.log.trimmedZxid, trimmedHash: d.log.trimmedHash}
	}
}

// epochEnds returns the last record of each epoch in the log, newest first.
func (d *disk) epochEnds() (ends []wire.Zxid) {
	for _, v := range slices.Backward(d.log.entries) {
		if z := v.zxid; len(ends) == 0 || ends[len(ends)-1].Epoch() != z.Epoch() {
			ends = append(ends, z)
		}
	}
	if z := d.log.trimmedZxid; z > 0 && (len(ends) == 0 || ends[len(ends)-1].Epoch() != z.Epoch()) {
		ends = append(ends, z)
	}
	return ends
}

// read returns a random number of records after a zxid, or reports that they have been trimmed from the log.
func (d *disk) read(after wire.Zxid) (entries []schema.Entry, trimmed bool) {
	if after < d.log.trimmedZxid {
		return nil, true
	}
	rest := d.log.entries[d.log.indexAfter(after):]
	for i := range rest[:min(len(rest), 1+d.w.rnd.IntN(20))] {
		entries = append(entries, schema.Entry{Zxid: rest[i].zxid, Data: rest[i].data})
	}
	return entries, false
}
