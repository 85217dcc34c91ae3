//go:build integration

package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"troupe/bench/tests/servertest"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// lostOriginal is a growth in which the original is permanently lost while a new server has stored it as the sole voter, and
// has no data yet. The enumeration draws the moment of a failure, and so rarely meets these few milliseconds.
type lostOriginal struct {
	servers int
	copies  int // how many new servers have received data by then
	// replaced means that an empty machine takes the original's id. Otherwise the operator has to delete its line.
	replaced bool
	disk     diskKind // of the new servers
}

func (c lostOriginal) run(seed int, disks *diskSet) error {
	var r *firstElectionRun
	script := func(w *world) {
		r = newFirstElectionRun(w, disks)
		all := r.running()
		original := all[seed%len(all)]
		added := r.those(func(n *node) bool { return n != original })
		for _, n := range all {
			kind := c.disk
			if n == original {
				kind = originalDisk
			}
			r.prepare(n, kind, seed%2 == 0)
			n.boot()
		}
		var slow *node
		var poll func()
		poll = func() {
			i := slices.IndexFunc(added, func(n *node) bool { return n.disk.quorumRules != nil && n.disk.isEmpty() })
			if slow == nil && i >= 0 {
				slow = added[i]
				slow.crash(false)
			}
			if slow == nil || len(r.those(func(n *node) bool { return n != original && !n.disk.isEmpty() })) < c.copies {
				if w.now > initTimeout {
					w.fail(Liveness, "the growth does not reach the planned state: %s", w.describeAll())
					return
				}
				w.after(50*time.Microsecond, poll)
				return
			}
			original.crash(false)
			r.giveUp(original) // it was the sole voter
			original.decommissioned = !c.replaced
			if c.replaced {
				original.disk.wipe()
				original.boot()
			}
			slow.boot()
			r.lastFailure = w.now
			r.lastChange = w.now
			r.watch()
		}
		poll()
	}
	_, err := Run(Options{Seed: uint64(seed), Scenario: OperatorMistakes, OperatorPlan: &OperatorPlan{Servers: c.servers}, script: script})
	if err == nil && c.copies > 0 && len(r.remedies) > 1 {
		return fmt.Errorf("one recovery must suffice, but the remedies were %q", r.remedies)
	}
	return err
}

func TestFirstElection_AdviceEndsTheWaitForALostOriginal(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []lostOriginal{{servers: 3}, {servers: 3, copies: 1}, {servers: 5}, {servers: 5, copies: 1}, {servers: 5, copies: 2}} {
		for _, c.replaced = range []bool{false, true} {
			for _, c.disk = range []diskKind{emptyDisk, repairedDisk, expectingDisk} {
				for seed := range servertest.Rounds(2, 12) {
					if err := c.run(seed, &sets[provenance(seed)%numProvenances]); err != nil {
						t.Errorf("%+v, seed %d: %v", c, seed, err)
					}
				}
			}
		}
	}
}

// The original is lost after only one of two empty servers has stored it as the sole voter. No setting lets the other one
// bootstrap, so its status must not name one. The seeds vary who has stored the rule, and whose status is read first.
func TestFirstElection_AdviceEndsTheWaitBesideAPeerWithOtherVoters(t *testing.T) {
	sets, err := diskSets()
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range []diskKind{emptyDisk, repairedDisk, expectingDisk} {
		for seed := range 4 {
			script := func(w *world) {
				r := newFirstElectionRun(w, &sets[plain])
				w.nodes[2].decommissioned = true
				for _, n := range r.running() {
					r.prepare(n, kind, false)
					if n.slot == seed/2 {
						n.disk.quorumRules = quorum.Config{Voters: []wire.ServerID{2}}.Rules()
					}
					n.boot()
				}
				r.watch()
			}
			if _, err := Run(Options{Seed: uint64(seed), Scenario: OperatorMistakes, OperatorPlan: &OperatorPlan{Servers: 3}, script: script}); err != nil {
				t.Errorf("%v, seed %d: %v", kind, seed, err)
			}
		}
	}
}
