package chaos

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"troupe/bench/checks"
)

// The faults that make one part of one server stuck, while the rest of the server goes on.
const (
	HangDisk    Fault = "hang-disk"
	BlockOutput Fault = "block-output"
	StallActor  Fault = "stall-actor"
)

// stuckFault has the traits of those faults.
const stuckFault = traitStuck | traitExclusive | traitOptIn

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

var stuckWords = []string{roleLeader, roleFollower, roleObserver, loadQuiet, loadBusy, withRestart, noRestart}

// stallableKinds lists the targets of StallActor and SlowActor. The actor "reader" is missing, because it exists only without a quorum.
var stallableKinds = slices.Concat(actorKinds, []string{"members", "quorum", "frame"})

const megabit = 1_000_000

// StuckScenario says how a stuck or slow fault hits.
type StuckScenario struct {
	Role          string `json:"role"`
	Busy          bool   `json:"busy"`                    // otherwise the only writes are the oracle's, a few seconds apart
	Restart       bool   `json:"restart"`                 // a healthy server is restarted during the fault
	Actor         string `json:"actor,omitempty"`         // the kind of actor that StallActor or SlowActor hits
	BitsPerSecond int    `json:"bitsPerSecond,omitempty"` // the bandwidth of each link that SlowLink hits
	BothWays      bool   `json:"bothWays,omitempty"`      // otherwise only the direction from the leader is slow
}

func (s StuckScenario) String() string {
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

// StuckOutcome is what the clients have seen of a stuck fault.
type StuckOutcome struct {
	StuckScenario
	LongestPause time.Duration `json:"longestPause"` // of the writes on a healthy server, in nanoseconds
	Serves       bool          `json:"serves"`       // the stuck server took a new client's write at the end of the fault
	LocksPassed  int           `json:"locksPassed"`  // the number of locks that the stuck server's clients have lost

	Applied    []string           `json:"-"` // the names of the checks that were applied
	Violations []checks.Violation `json:"-"`
}

func (s *StuckOutcome) Summary() string {
	state := "did not serve"
	if s.Serves {
		state = "served"
	}
	return fmt.Sprintf("%v: writes paused for %d ms; the stuck server %s; %s passed on",
		s.StuckScenario, s.LongestPause.Milliseconds(), state, plural(s.LocksPassed, "lock"))
}

// checkStuckOptions returns what is wrong with the options of the stuck faults.
func (o *Options) checkStuckOptions() (wrong []error) {
	for _, word := range o.StuckWords {
		if !slices.Contains(stuckWords, word) {
			wrong = append(wrong, fmt.Errorf("stuck %q: want some of %s", word, strings.Join(stuckWords, ", ")))
		}
	}
	for _, kind := range o.StuckActors {
		if !slices.Contains(stallableKinds, kind) {
			wrong = append(wrong, fmt.Errorf("stuck-actors %q: want some of %s", kind, strings.Join(stallableKinds, ", ")))
		}
	}
	if o.Observers == 0 && slices.Contains(o.StuckWords, roleObserver) {
		wrong = append(wrong, fmt.Errorf("--stuck %s needs --observers", roleObserver))
	}
	if o.MaxPause <= 0 || o.MaxPause > time.Minute {
		wrong = append(wrong, fmt.Errorf("max-pause %v: want a positive time of at most 1m", o.MaxPause))
	}
	return wrong
}

// DrawScenario draws the scenario of a stuck step. The kinds of actors take turns, so it needs the run's earlier faults.
func (o *Options) DrawScenario(step FaultStep, earlier []FaultEvent) StuckScenario {
	rnd := rand.New(rand.NewPCG(step.Seed, scenarioStream))
	s := StuckScenario{
		Busy:    Pick(rnd, narrow([]string{loadQuiet, loadBusy}, o.StuckWords...)...) == loadBusy,
		Restart: Pick(rnd, narrow([]string{withRestart, noRestart}, o.StuckWords...)...) == withRestart,
	}
	roles := []string{roleLeader, roleFollower}
	if o.Observers > 0 {
		roles = append(roles, roleObserver)
	}
	roles = narrow(roles, o.StuckWords...)
	if step.Fault == StallActor || step.Fault == SlowActor {
		turn := 0
		for _, e := range earlier {
			if e.Fault == step.Fault {
				turn++
			}
		}
		kinds := narrow(stallableKinds, o.StuckActors...)
		order := rand.New(rand.NewPCG(o.Seed, scenarioStream)).Perm(len(kinds))
		s.Actor = kinds[order[turn%len(kinds)]]
	}
	switch s.Actor { // these exist only in their roles
	case "leader":
		roles = narrow(roles, roleLeader)
	case "follower":
		roles = narrow(roles, roleFollower, roleObserver)
	}
	s.Role = Pick(rnd, roles...)
	if step.Fault == SlowLink {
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
