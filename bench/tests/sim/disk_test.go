//go:build integration

package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/cluster/zab"
	"troupe/persistence"
	"troupe/persistence/faultfs"
	"troupe/persistence/snapshot"
	"troupe/persistence/wal"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// logFacts are what a server's start and its elections depend on.
type logFacts struct {
	Accepted, Current             wire.Epoch
	Last, Trimmed, Committed      wire.Zxid
	ClusterID, History            string
	Intact                        bool
	Imported, Unverified, Emptied bool
}

func simulatedFacts(d *disk) logFacts {
	last, _ := d.log.last()
	return logFacts{Accepted: d.accepted, Current: d.current, Last: last, Trimmed: d.log.trimmedZxid, Committed: d.committed,
		ClusterID: d.ensemble, History: fmt.Sprint(d.node.diskState().History), Intact: d.logIntact, Imported: d.imported, Unverified: d.unverified, Emptied: d.emptied}
}

func realFacts(l *wal.Log) logFacts {
	f := logFacts{Last: max(l.LastZxid(), l.TrimmedZxid()), Trimmed: l.TrimmedZxid(), Committed: l.CommittedZxid(),
		ClusterID: l.ClusterID(), History: fmt.Sprint(l.EpochHistory()), Intact: l.IsIntact(), Emptied: l.WasEmptied()}
	f.Accepted, f.Current = l.Epochs()
	f.Imported, f.Unverified = l.ImportStatus()
	return f
}

// twinDisks are a simulated disk, and real data files on a disk that can lose its power.
type twinDisks struct {
	t         *testing.T
	rnd       *rand.Rand
	simulated *disk
	device    *faultfs.Disk // nil for the real file system, whose power stays on
	dir       string
	snapshot  *snapshot.Snapshot
	log       *wal.Log
	done      []string
}

// twinOp is one operation on both disks.
type twinOp struct {
	name string
	sim  diskOp
	real func() error
}

// TestDisk_MatchesTheWAL gives the simulated disk and the real WAL the same operations, and cuts the power during some. The WAL
// must then be like the simulated disk with that operation, or without it.
func TestDisk_MatchesTheWAL(t *testing.T) {
	covered := make(map[string]int)
	for seed := range scenarioSeeds(t, 40, 100) {
		d := newTwinDisks(t, seed)
		for range 25 {
			op := d.randomOp()
			covered[op.name]++
			if d.device == nil || d.rnd.IntN(3) > 0 {
				d.complete(op)
			} else {
				covered[d.interrupt(op)]++
			}
		}
		d.check(d.close())
	}
	t.Log(covered)
	for _, what := range []string{"append", "truncate", "accept", "set current", "enter", "history", "commit", "reset", "snapshot", "kept", "lost"} {
		if covered[what] == 0 {
			t.Errorf("no seed has covered %q", what)
		}
	}
}

// newTwinDisks returns disks that are new, imported, restored from a backup, or emptied by a repair.
func newTwinDisks(t *testing.T, seed int) *twinDisks {
	w := &world{rnd: rand.New(rand.NewPCG(uint64(seed), 1))}
	w.history = w.newGlobalHistory(0)
	d := &twinDisks{t: t, dir: "/data", rnd: w.rnd, simulated: newNode(w, 0, true).disk, device: faultfs.New(int64(seed), nil), done: []string{fmt.Sprint("seed ", seed)}}
	switch kind := seed % 4; kind {
	case 1, 2:
		at := wire.MakeZxid(1, 5)
		d.simulated.storeImport(&state{tree: znode.New(), zxid: at}, 2, 1)
		d.simulated.unverified = kind == 2
		d.check(persistence.Import(d.dir, d.dir, d.options(), &persistence.ImportedData{Checkpoint: &snapshot.Checkpoint{Zxid: at},
			SourceZxid: at, AcceptedEpoch: 2, CurrentEpoch: 1, UnverifiedImport: kind == 2}))
	case 3:
		d.simulated.markEmptied()
		d.device = nil // a repair needs real files
		d.dir = t.TempDir()
		d.open()
		d.check(d.close())
		plan, err := persistence.PlanSalvage(d.dir, d.dir, func(string) (wire.Zxid, string, error) { return 0, "", nil })
		d.check(err)
		_, err = plan.Discard(persistence.RepairOptions{Member: true})
		d.check(err)
	}
	d.open()
	d.wantEqual()
	return d
}

func (d *twinDisks) options() persistence.Options {
	if d.device == nil {
		return persistence.Options{NoSync: true}
	}
	return persistence.Options{Open: d.device.Open, Files: d.device}
}

func (d *twinDisks) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatalf("%q: %v", d.done, err)
	}
}

func (d *twinDisks) open() {
	var err error
	d.snapshot, d.log, _, err = persistence.Open(d.dir, d.dir, d.options())
	d.check(err)
}

func (d *twinDisks) close() error { return errors.Join(d.log.Close(), d.snapshot.Close()) }

func (d *twinDisks) wantEqual() {
	d.t.Helper()
	if simulated, real := simulatedFacts(d.simulated), realFacts(d.log); simulated != real {
		d.t.Fatalf("%q:\nsimulated %+v\nreal      %+v", d.done, simulated, real)
	}
}

func (d *twinDisks) complete(op twinOp) {
	d.done = append(d.done, op.name)
	d.check(op.real())
	d.simulated.makeDurable(&op.sim)
	if op.sim.kind == diskReplace {
		d.check(d.close())
		d.open()
	}
	d.wantEqual()
}

// interrupt cuts the power during an operation or right after it, and reports whether the operation was kept or lost.
func (d *twinDisks) interrupt(op twinOp) string {
	d.done = append(d.done, op.name+" with a power loss")
	within := 4
	if op.sim.kind == diskReplace {
		within = 80
	}
	d.device.CrashAtNthOp(1 + d.rnd.IntN(within))
	err := op.real()
	if !d.device.Crashed() {
		d.check(err)
	}
	survivor, lossErr := d.device.AfterPowerLoss()
	d.check(lossErr)
	_ = d.close() // its disk is gone
	d.device = survivor
	d.open()
	if err != nil && realFacts(d.log) == simulatedFacts(d.simulated) {
		return "lost"
	}
	d.simulated.makeDurable(&op.sim)
	d.wantEqual()
	return "kept"
}

// randomOp returns an operation that a server could give its log next.
func (d *twinDisks) randomOp() twinOp {
	f := simulatedFacts(d.simulated)
	entries := d.simulated.log.entries
	epoch := max(f.Accepted, f.Current, f.Last.Epoch())
	for {
		switch d.rnd.IntN(10) {
		case 0, 1:
			z := max(f.Last, wire.MakeZxid(epoch, 0)) + 1
			committed := pick(d.simulated.w, []wire.Zxid{0, f.Committed, f.Last})
			return twinOp{"append", diskOp{kind: diskAppend, entries: []entry{{zxid: z}}, zxid: committed},
				func() error { return d.log.Append([]schema.Entry{{Zxid: z, Data: make([]byte, 700)}}, committed) }}
		case 2:
			if len(entries) > 0 {
				z := max(f.Committed, f.Trimmed, pick(d.simulated.w, entries).zxid-1)
				return twinOp{"truncate", diskOp{kind: diskTruncate, zxid: z}, func() error { return d.log.TruncateAfter(z) }}
			}
		case 3:
			return twinOp{"accept", diskOp{kind: diskSetAcceptedEpoch, epoch: epoch + 1}, func() error { return d.log.SetAcceptedEpoch(epoch + 1) }}
		case 4:
			return twinOp{"set current", diskOp{kind: diskSetCurrentEpoch, epoch: epoch, ensemble: "id"}, func() error { return d.log.SetCurrentEpoch(epoch) }}
		case 5:
			if d.rnd.IntN(2) == 0 {
				return twinOp{"enter", diskOp{kind: diskSetCurrentEpoch, epoch: epoch, ensemble: "id", markIntact: true},
					func() error { return d.log.EnterEpoch(epoch, "id") }}
			}
		case 6:
			h := peermsg.EpochHistory{{First: epoch + 1}}
			return twinOp{"history", diskOp{kind: diskSetEpochHistory, history: h}, func() error { return d.log.SetEpochHistory(h) }}
		case 7:
			return twinOp{"commit", diskOp{kind: diskSetCommitted, zxid: f.Last}, func() error { return d.log.SetCommitted(f.Last) }}
		case 8:
			if f.Last == 0 {
				return twinOp{"reset", diskOp{kind: diskResetEpochs}, func() error { return d.log.ResetEpochs() }}
			}
		case 9:
			if d.rnd.IntN(3) == 0 {
				z := pick(d.simulated.w, []wire.Zxid{0, f.Committed, f.Last, f.Last + 3})
				return twinOp{"snapshot", diskOp{kind: diskReplace, state: &state{tree: znode.New(), zxid: z}}, func() error { return d.installSnapshot(z) }}
			}
		}
	}
}

func (d *twinDisks) installSnapshot(z wire.Zxid) error {
	f := realFacts(d.log)
	old := zab.DiskState{AcceptedEpoch: f.Accepted, CurrentEpoch: f.Current, LastZxid: f.Last, ClusterID: f.ClusterID, LogIntact: f.Intact}
	next := old.AfterSnapshot(z, nil)
	in, err := persistence.ReceiveSnapshot(d.dir, d.dir, d.options(), z, 0)
	if err != nil {
		return err
	}
	if err := in.StoreCheckpoint(&snapshot.Checkpoint{Zxid: z}); err != nil {
		return err
	}
	return in.Finish(next.AcceptedEpoch, next.CurrentEpoch, next.ClusterID, next.LogIntact)
}
