//go:build integration

package sim

import (
	"fmt"
	"iter"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
	"troupe/wire/peermsg"
)

// firstElection is one case of the exhaustive check. Servers are named by their place in the order of the starts.
type firstElection struct {
	provenance provenance
	disks      []diskKind
	lateStarts uint // bit i is set if server i starts more than initLimit after the one before it
	trusted    bool // the empty servers have trustEmptyServers
	failure    serverFailure
	trimmed    bool // each log has only its last record
}

// serverFailure is the one restart, permanent loss or partition of a case.
type serverFailure struct {
	kind   failureKind
	step   int // it follows the start of this server
	server int
}

type failureKind string

const (
	noFailure     failureKind = ""
	restartOnce   failureKind = "restart"
	permanentLoss failureKind = "loss"
	partition     failureKind = "partition"
	neverStarts   failureKind = "never starts"
)

func (c firstElection) String() string {
	return fmt.Sprintf("%v %v, late starts %b, trusted %t, trimmed %t, %+v", c.provenance, c.disks, c.lateStarts, c.trusted, c.trimmed, c.failure)
}

// failuresOf returns no failure, and each failure of each server that has started, after each start.
func failuresOf(servers int, mayFail func(step, server int) bool) []serverFailure {
	all := []serverFailure{{kind: noFailure}, {kind: neverStarts, server: servers - 1}}
	for step := range servers {
		for server := range step + 1 {
			if mayFail(step, server) {
				all = append(all, serverFailure{restartOnce, step, server}, serverFailure{permanentLoss, step, server})
			}
		}
	}
	return all
}

// threeVoters yields every sequence of three related disks, with every choice of gaps, trust and failure.
func threeVoters(yield func(firstElection) bool) {
	failures := failuresOf(3, func(int, int) bool { return true })
	for p := range numProvenances {
		for i := range numRelatedKinds * numRelatedKinds * numRelatedKinds {
			disks := []diskKind{i % numRelatedKinds, i / numRelatedKinds % numRelatedKinds, i / numRelatedKinds / numRelatedKinds}
			for _, trusted := range []bool{false, true} {
				if trusted && !slices.ContainsFunc(disks, diskKind.isEmpty) {
					continue
				}
				for _, late := range []uint{0b000, 0b010, 0b100, 0b110} {
					for _, f := range failures {
						if !yield(firstElection{provenance: p, disks: disks, lateStarts: late, trusted: trusted, failure: f}) {
							return
						}
					}
				}
			}
		}
	}
}

// fiveVoters yields an original at every place among every mix of clones and empty disks. At most one start is late, and the
// server that fails is the original or the one that has just started.
func fiveVoters(yield func(firstElection) bool) {
	for _, p := range []provenance{plain, fromZooKeeper} {
		for others := range mixes([]diskKind{emptyDisk, olderClone, longBootedClone, originalDisk}, 4) {
			for place := range 5 {
				disks := slices.Insert(slices.Clone(others), place, originalDisk)
				for _, late := range []uint{0, 1 << 1, 1 << 2, 1 << 3, 1 << 4} {
					for _, f := range failuresOf(5, func(step, server int) bool { return server == step || server == place }) {
						if !yield(firstElection{provenance: p, disks: disks, lateStarts: late, failure: f}) {
							return
						}
					}
				}
			}
		}
	}
}

// otherHistories yields three disks among which may be unrelated or rolled-back ones, trimmed or not, with at most one partition.
func otherHistories(yield func(firstElection) bool) {
	kinds := []diskKind{emptyDisk, originalDisk, olderClone, bootedClone, memberDisk, recoveredDisk, strangerDisk, rolledBackDisk, recoveredRolledBackDisk}
	failures := []serverFailure{{kind: noFailure}, {partition, 2, 0}, {partition, 2, 1}, {partition, 2, 2}}
	for _, p := range []provenance{plain, fromZooKeeper} {
		for i := range len(kinds) * len(kinds) * len(kinds) {
			disks := []diskKind{kinds[i%len(kinds)], kinds[i/len(kinds)%len(kinds)], kinds[i/len(kinds)/len(kinds)]}
			for _, late := range []uint{0b000, 0b100} {
				for _, f := range failures {
					for _, trimmed := range []bool{false, true} {
						if !yield(firstElection{provenance: p, disks: disks, lateStarts: late, failure: f, trimmed: trimmed}) {
							return
						}
					}
				}
			}
		}
	}
}

// ordinaryStarts yields the cases that must serve without a remedy, which a stride over the other cases would rarely meet.
func ordinaryStarts(yield func(firstElection) bool) {
	for _, cases := range []iter.Seq[firstElection]{threeVoters, fiveVoters} {
		for c := range cases {
			if !c.isOrdinary() {
				continue
			}
			for _, c.trimmed = range []bool{false, true} {
				if !yield(c) {
					return
				}
			}
		}
	}
}

// partitionedGrowth yields five voters that start in time, and a partition of each just after the last start.
func partitionedGrowth(yield func(firstElection) bool) {
	for c := range fiveVoters {
		if !c.isOrdinary() {
			continue
		}
		for server := range 5 {
			c.failure = serverFailure{partition, 4, server}
			if !yield(c) {
				return
			}
		}
	}
}

// isOrdinary reports whether all voters start in time, with compatible disks and without trustEmptyServers.
func (c firstElection) isOrdinary() bool {
	return c.lateStarts == 0 && !c.trusted && c.failure.kind == noFailure && areCompatible(c.disks)
}

// mixes yields the multisets of a size.
func mixes(kinds []diskKind, size int) iter.Seq[[]diskKind] {
	return func(yield func([]diskKind) bool) {
		if size == 0 {
			yield(nil)
			return
		}
		for i, k := range kinds {
			for rest := range mixes(kinds[i:], size-1) {
				if !yield(append([]diskKind{k}, rest...)) {
					return
				}
			}
		}
	}
}

const (
	shortGap = initTimeout / 3
	longGap  = 2 * initTimeout
)

// prepare gives a server its configuration and its disk.
func (r *firstElectionRun) prepare(n *node, kind diskKind, trimmed bool) {
	r.w.configure(n)
	r.disks.give(n, kind, trimmed)
	if kind.isRecovered() {
		r.recover(n, true)
	}
	r.expect(n, kind)
	r.w.tracef("%v has the disk %v", n, kind)
}

// run simulates a case. The seed draws the servers' ids, the latencies, and the moment of the failure within its step.
func (c firstElection) run(seed int, disks *diskSet, bug PlantedBug, trace func(string)) error {
	script := func(w *world) {
		r := newFirstElectionRun(w, disks)
		r.isOrdinary = c.isOrdinary()
		servers := make([]*node, len(c.disks))
		var at time.Duration
		for i, id := range w.rnd.Perm(len(c.disks)) {
			n := w.nodes[id]
			servers[i] = n
			r.prepare(n, c.disks[i], c.trimmed)
			n.trustsEmptyServers = c.trusted && c.disks[i].isEmpty()
			gap := shortGap
			if i == len(c.disks)-1 || c.lateStarts>>(i+1)&1 == 1 {
				gap = longGap
			}
			switch f := c.failure; {
			case f.kind == neverStarts && f.server == i:
				n.decommissioned = true
			case f.kind == partition && f.step == i:
				w.at(at, n.boot)
				w.at(at+w.randUpTo(1500*time.Millisecond), func() { partitionUnnoticed(w, servers[f.server], longGap) })
				gap += longGap
			case f.kind == restartOnce && f.step == i, f.kind == permanentLoss && f.step == i:
				w.at(at+w.randUpTo(pick(w, []time.Duration{300 * time.Millisecond, gap})), func() { r.fail(servers[f.server], f.kind) })
				fallthrough
			default:
				w.at(at, n.boot)
			}
			at += gap
		}
		r.lastFailure = at
		r.lastChange = at
		// A quorum of members elects as Zab does, and cannot know of another history before it has met that server.
		if slices.ContainsFunc(c.disks, func(k diskKind) bool { return k >= numRelatedKinds }) {
			r.warningsDueFrom = at - longGap
		}
		r.watch()
	}
	_, err := Run(Options{Seed: uint64(seed), Scenario: OperatorMistakes, OperatorPlan: &OperatorPlan{Servers: len(c.disks)}, PlantedBug: bug,
		Trace: trace, script: script})
	return err
}

// TestFirstElection enumerates first elections. TROUPE_SIM_STRIDE=n runs every nth case, from TROUPE_SIM_FIRST on.
func TestFirstElection(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	stride := number(t, "TROUPE_SIM_STRIDE", servertest.Rounds(1009, 61))
	first := number(t, "TROUPE_SIM_FIRST", 0)
	only := number(t, "TROUPE_SIM_SEED", -1)
	var trace func(string)
	if os.Getenv("TROUPE_SIM_TRACE") != "" {
		trace = func(line string) { fmt.Println(line) }
	}
	for name, group := range map[string]struct {
		cases   iter.Seq[firstElection]
		density int // how many times more of its cases run
	}{
		"three": {threeVoters, 1}, "five": {fiveVoters, 1}, "histories": {otherHistories, 1}, "ordinary": {ordinaryStarts, 8}, "partition": {partitionedGrowth, 8},
	} {
		stride := stride
		if group.density > 1 {
			stride = stride/group.density | 1 // an odd stride meets both values of each choice
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var runs, failures atomic.Int64
			// One group has most of the cases, so each group is divided among the CPUs.
			var workers sync.WaitGroup
			shards := runtime.GOMAXPROCS(0)
			for shard := range shards {
				workers.Go(func() {
					seed := -1
					for c := range group.cases {
						seed++
						isSelected := only == seed || only < 0 && seed%stride == first%stride
						if !isSelected || seed/stride%shards != shard {
							continue
						}
						runs.Add(1)
						if err := c.run(seed, &sets[c.provenance], NoPlantedBug, trace); err != nil && failures.Add(1) <= 40 {
							t.Errorf("TROUPE_SIM_SEED=%d: %v: %v", seed, c, err)
						}
					}
				})
			}
			workers.Wait()
			t.Logf("%d cases ran, and %d failed", runs.Load(), failures.Load())
		})
	}
}

// A warning or a refusal is no excuse when nothing has gone wrong.
func TestFirstElection_DemandsServiceOfOrdinaryStarts(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	c := firstElection{disks: []diskKind{olderClone, olderClone, originalDisk}, trimmed: true}
	if err := c.run(0, &sets[plain], NoPlantedBug, nil); err != nil {
		t.Errorf("without a bug: %v", err)
	}
	if c.run(0, &sets[plain], BootstrapWithoutWaiting, nil) == nil {
		t.Error("the check accepts an election that waits for no silent voter")
	}
	refused := sets[plain]
	refused.byKind[olderClone].runs = peermsg.StandaloneRuns{}.Begin(0, 1)
	if c.run(0, &refused, NoPlantedBug, nil) == nil {
		t.Error("the check accepts the refusal of every clone")
	}
}

// Server 0 is still the only voter when the operator restores its backup on server 2, which it then refuses for its voters.
func TestFirstElection_AdviceLinksARestoredServerToAGrowingOne(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	c := firstElection{provenance: fromBackup, disks: []diskKind{emptyDisk, bootedClone, recoveredDisk}, lateStarts: 0b100,
		failure: serverFailure{kind: permanentLoss, step: 1, server: 0}}
	var isFollowed bool
	err = c.run(266330, &sets[c.provenance], NoPlantedBug, func(line string) {
		isFollowed = isFollowed || strings.Contains(line, "REMEDY: give the stored voters")
	})
	if err != nil || !isFollowed {
		t.Errorf("error %v; the advice on stored voters was followed: %t", err, isFollowed)
	}
}

// A lagging member and a trusted empty server elect without server 0. It returns with later writes, keeps a copy, stores a
// report, and is permanently lost 7 ms after it has installed the leader's snapshot.
func TestFirstElection_ExcusesAReportThatIsLostWithItsServer(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	const seed = 166697
	c := firstElection{provenance: fromZooKeeper, disks: []diskKind{repairedDisk, memberDisk, memberDisk}, lateStarts: 0b100, trusted: true,
		failure: serverFailure{kind: permanentLoss, step: 2, server: 2}}
	if err := c.run(seed, &sets[c.provenance], NoPlantedBug, nil); err != nil {
		t.Errorf("without a bug: %v", err)
	}
	if c.run(seed, &sets[c.provenance], OnlyLogLostWrites, nil) == nil {
		t.Error("the check excuses a server that has stored no report")
	}
	if c.run(seed, &sets[c.provenance], DiscardDivergedData, nil) == nil {
		t.Error("the check excuses a server that has kept no copy")
	}
}
