//go:build integration

package power

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/internal/disk"
	"troupe/bench/tests/servertest"
)

const variable = "TROUPE_POWER"

// powerLoss is a simulated power loss at one point in the recorded sequence of disk operations.
type powerLoss struct {
	steps int // number of disk operations completed before the power loss
	loss  disk.LossMode
	at    time.Time // the last moment before the next disk operation
}

// powerLossPlan selects the points at which a test simulates a power loss (cuts), and says how to check the recovery.
type powerLossPlan struct {
	from         int      // index of the first disk operation after which power may be lost; earlier ones are setup
	defaultCount int      // number of random power losses by default; long tests try three times as many
	always       string   // regular expression for the disk operations after which a power loss is always simulated
	after        []int    // operation counts after which a power loss destroys everything unsynced
	spared       []string // directories on the disk that lose nothing
	// check starts servers on the surviving files, and returns any violation.
	check func(powerLoss) error
}

// budget returns the number of simulated power losses to try.
func (s *site) budget(few int) int {
	s.Helper()
	switch value := os.Getenv(variable); {
	case value == "all":
		return math.MaxInt
	case value != "":
		n, err := strconv.Atoi(value)
		require.NoError(s.T, err)
		return n
	case servertest.LongTestsEnabled():
		return 3 * few
	}
	return few
}

func cutAfter(r *disk.Recording, steps int, loss disk.LossMode) powerLoss {
	if steps == len(r.Steps) {
		return powerLoss{steps, loss, time.Now()}
	}
	return powerLoss{steps, loss, r.Steps[steps].At}
}

var numbers = regexp.MustCompile(`\d+`)

// selectLosses selects the power losses to simulate, each of which leaves different files. Among those that leave the same
// files it takes the latest, when the most writes were acknowledged. Every kind of disk operation gets one power loss
// before any gets a second, so that log appends do not dominate. The final one follows the last operation, and loses
// everything unsynced.
func (t *powerLossPlan) selectLosses(r *disk.Recording, budget int) []powerLoss {
	var all []powerLoss
	kinds, turn := map[string]int{}, map[powerLoss]int{}
	for steps := t.from + 1; steps <= len(r.Steps); steps++ {
		for _, loss := range []disk.LossMode{disk.LoseNothing, disk.LoseAll, disk.LoseData, disk.LoseDirEntries, disk.TornWrites,
			disk.TornWrites + 1, disk.TornWrites + 2} {
			all = append(all, cutAfter(r, steps, loss))
		}
	}
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, c := range all {
		kind := numbers.ReplaceAllString(r.Steps[c.steps-1].String(), "")
		turn[c] = kinds[kind]
		kinds[kind]++
	}
	slices.SortStableFunc(all, func(a, b powerLoss) int { return cmp.Compare(turn[a], turn[b]) })
	last := map[uint64]powerLoss{}
	for _, c := range all {
		if len(last) >= budget {
			break
		}
		if sum := r.ImageAfterPowerLoss(c.steps, c.loss, t.spared...).Checksum(); c.steps > last[sum].steps {
			last[sum] = c
		}
	}
	chosen := slices.Collect(maps.Values(last))
	for n, step := range r.Steps {
		if t.always != "" && regexp.MustCompile(t.always).MatchString(step.String()) {
			chosen = append(chosen, cutAfter(r, n+1, disk.LoseNothing))
		}
	}
	for _, steps := range t.after {
		chosen = append(chosen, cutAfter(r, steps, disk.LoseAll))
	}
	slices.SortFunc(chosen, func(a, b powerLoss) int { return cmp.Compare(a.steps, b.steps) })
	return append(chosen, cutAfter(r, len(r.Steps), disk.LoseAll))
}

// simulateLosses stops recording disk operations, simulates each power loss that the trial selects, and checks the recovery.
func (s *site) simulateLosses(t powerLossPlan) {
	s.Helper()
	require.NoError(s.T, s.load.Stop())
	r := s.unmount()
	cuts, failed := t.selectLosses(r, s.budget(t.defaultCount)), 0
	for _, c := range cuts {
		image := r.ImageAfterPowerLoss(c.steps, c.loss, t.spared...)
		err := s.after(image, c, t.check)
		if err == nil {
			continue
		}
		s.Errorf("the power fails after step %d (%v), with %v: %v", c.steps, r.Steps[c.steps-1], c.loss, err)
		failed++
		if failed == 1 {
			s.Logf("the last steps:\n%sthe files that are left:\n%v%s", lastSteps(r, c.steps), image, s.logs())
		} else if failed == 10 {
			s.FailNow()
		}
	}
	s.Logf("%v; %d cuts in %d steps", s.load, len(cuts), len(r.Steps)-t.from)
	if len(r.Steps) == t.from {
		s.Error("no disk operation was recorded")
	}
}

// after restores the files that a simulated power loss has left, runs the check, and stops the servers.
func (s *site) after(image disk.Image, c powerLoss, judge func(powerLoss) error) error {
	s.Helper()
	require.NoError(s.T, image.Write(s.root()))
	for i := range s.running {
		require.NoError(s.T, os.RemoveAll(filepath.Join(s.home(i), "server.log")))
	}
	defer s.halt()
	return judge(c)
}

// lastSteps describes the last disk operations before a simulated power loss, for failure messages.
func lastSteps(r *disk.Recording, steps int) (text string) {
	for n := max(0, steps-30); n < steps; n++ {
		text += fmt.Sprintf("%6d %v\n", n+1, r.Steps[n])
	}
	return text
}

// steps returns the number of disk operations recorded so far.
func (s *site) steps() int { return len(s.disk.Steps()) }

// awaitDiskOp waits until a disk operation, at the given index or later, matches a regular expression.
func (s *site) awaitDiskOp(from int, pattern string) {
	s.Helper()
	want := regexp.MustCompile(pattern)
	require.NoError(s.T, wait.Retry(s.T, func(context.Context) error {
		for _, step := range s.disk.Steps()[from:] {
			from++
			if want.MatchString(step.String()) {
				return nil
			}
		}
		return fmt.Errorf("no disk operation matches %q", pattern)
	}))
}
