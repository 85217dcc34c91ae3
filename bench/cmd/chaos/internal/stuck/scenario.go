package stuck

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"troupe/bench/chaos"
	"troupe/bench/checks"
	"troupe/bench/cmd/chaos/internal/operator"
)

// The faults that make one part of one server stuck, while the rest of the server goes on.
const (
	HangDisk    chaos.Fault = "hang-disk"
	BlockOutput chaos.Fault = "block-output"
	StallActor  chaos.Fault = "stall-actor"
)

// The words of --stuck.
const (
	roleLeader   = "leader"
	roleFollower = "follower"
	roleObserver = "observer"
	loadQuiet    = "quiet"
	loadBusy     = "busy"
	withRestart  = "restart"
	noRestart    = "no-restart"
)

// Words are the values of --stuck.
var Words = []string{roleLeader, roleFollower, roleObserver, loadQuiet, loadBusy, withRestart, noRestart}

// stallableKinds lists the targets of StallActor and SlowActor. The actor "reader" is missing, because it exists only without a quorum.
var stallableKinds = slices.Concat(chaos.ActorKinds, []string{"members", "quorum", "frame"})

const megabit = 1_000_000

// Scenario says how a stuck or slow fault hits.
type Scenario struct {
	Role          string `json:"role"`
	Busy          bool   `json:"busy"`                    // otherwise the only writes are the oracle's, a few seconds apart
	Restart       bool   `json:"restart"`                 // a healthy server is restarted during the fault
	Actor         string `json:"actor,omitempty"`         // the kind of actor that StallActor or SlowActor hits
	BitsPerSecond int    `json:"bitsPerSecond,omitempty"` // the bandwidth of each link that SlowLink hits
	BothWays      bool   `json:"bothWays,omitempty"`      // otherwise only the direction from the leader is slow
}

func (s Scenario) String() string {
	text := loadQuiet + " " + s.Role
	if s.Busy {
		text = loadBusy + " " + s.Role
	}
	if s.Actor != "" {
		text += ", actor " + s.Actor
	}
	if s.BitsPerSecond > 0 {
		text += fmt.Sprintf(", %.1f Mbit/s", float64(s.BitsPerSecond)/megabit)
	}
	if s.BothWays {
		text += " in both directions"
	}
	if s.Restart {
		text += ", with a restart"
	}
	return text
}

// outcome is what the clients have seen of a stuck fault.
type outcome struct {
	Scenario
	LongestPause time.Duration `json:"-"`           // of the writes on a healthy server
	Serves       bool          `json:"serves"`      // the stuck server took a new client's write at the end of the fault
	LocksPassed  int           `json:"locksPassed"` // the number of locks that the stuck server's clients have lost

	Applied    []string           `json:"-"` // the names of the checks that were applied
	Violations []checks.Violation `json:"-"`
}

func (s *outcome) observation() *chaos.Observation {
	wasSkipped := func(c checks.Check) bool { return !slices.Contains(s.Applied, c.Name) }
	return &chaos.Observation{Summary: s.summary(), LongestPause: s.LongestPause, HasPausedLoad: !s.Busy, Detail: s,
		Applied: slices.DeleteFunc(slices.Clone(Checks), wasSkipped), Violations: s.Violations}
}

func (s *outcome) summary() string {
	state := "did not serve"
	if s.Serves {
		state = "served"
	}
	return fmt.Sprintf("%v: writes paused for %d ms; the stuck server %s; %s passed on",
		s.Scenario, s.LongestPause.Milliseconds(), state, chaos.Plural(s.LocksPassed, "lock"))
}

// Check returns what is wrong with the settings, for an ensemble with so many observers.
func (s Settings) Check(observers int) error {
	var wrong []error
	for _, word := range s.Words {
		if !slices.Contains(Words, word) {
			wrong = append(wrong, fmt.Errorf("stuck %q: want some of %s", word, strings.Join(Words, ", ")))
		}
	}
	for _, kind := range s.Actors {
		if !slices.Contains(stallableKinds, kind) {
			wrong = append(wrong, fmt.Errorf("stuck-actors %q: want some of %s", kind, strings.Join(stallableKinds, ", ")))
		}
	}
	if observers == 0 && slices.Contains(s.Words, roleObserver) {
		wrong = append(wrong, fmt.Errorf("--stuck %s needs --observers", roleObserver))
	}
	if s.MaxPause <= 0 || s.MaxPause > time.Minute {
		wrong = append(wrong, fmt.Errorf("max-pause %v: want a positive time of at most 1m", s.MaxPause))
	}
	return errors.Join(wrong...)
}

// DrawScenario draws the scenario of a stuck step. The kinds of actors take turns, so it needs the run's earlier faults.
func (r *Runner) DrawScenario(planned chaos.FaultStep, earlier []chaos.FaultEvent) Scenario {
	rnd := rand.New(rand.NewPCG(planned.Seed, operator.ScenarioStream))
	s := Scenario{
		Busy:    operator.Pick(rnd, narrow([]string{loadQuiet, loadBusy}, r.Words...)...) == loadBusy,
		Restart: operator.Pick(rnd, narrow([]string{withRestart, noRestart}, r.Words...)...) == withRestart,
	}
	roles := []string{roleLeader, roleFollower}
	if r.Observers > 0 {
		roles = append(roles, roleObserver)
	}
	roles = narrow(roles, r.Words...)
	if planned.Fault == StallActor || planned.Fault == SlowActor {
		turn := 0
		for _, e := range earlier {
			if e.Fault == planned.Fault {
				turn++
			}
		}
		kinds := narrow(stallableKinds, r.Actors...)
		order := rand.New(rand.NewPCG(r.Seed, operator.ScenarioStream)).Perm(len(kinds))
		s.Actor = kinds[order[turn%len(kinds)]]
	}
	switch s.Actor { // these exist only in their roles
	case "leader":
		roles = narrow(roles, roleLeader)
	case "follower":
		roles = narrow(roles, roleFollower, roleObserver)
	}
	s.Role = operator.Pick(rnd, roles...)
	if planned.Fault == SlowLink {
		s.BitsPerSecond = megabit
		if s.Role != roleLeader {
			s.BitsPerSecond *= 1 + rnd.IntN(3)
		}
		s.BothWays = rnd.IntN(2) == 0
	}
	return s
}

// narrow returns those of the choices that are named, or all of them if none is.
func narrow(choices []string, named ...string) []string {
	kept := slices.DeleteFunc(slices.Clone(choices), func(c string) bool { return !slices.Contains(named, c) })
	if len(kept) == 0 {
		return choices
	}
	return kept
}
