package chaos

import (
	"math/rand/v2"
	"slices"
	"time"
)

// planApplication returns the order of the first round, which has each of the application's faults, and the steps after
// it: each server fault, and then both kinds in turn. Those are more than fit into span.
//
// The faults are listed by how soon they find a bug, so a short command misses the last ones. Seed 2 therefore moves the
// last fault to the front, seed 3 the one before it, and so on. A shuffle would also delay the best ones. A fault that
// waits for a write or for a certain session moves only to the second place, since a command fails if it ends without a fault.
func planApplication(seed uint64, faults []Fault, span time.Duration) (first []Fault, later []FaultStep) {
	var ofClients, ofServers []Fault
	for _, f := range faults {
		if f.info().has(hitsApplication) {
			ofClients = Union(ofClients, f)
		} else {
			ofServers = append(ofServers, f)
		}
	}
	var serverSteps []FaultStep
	if len(ofServers) > 0 {
		serverSteps = PlanFaults(seed, ofServers, span)
	}
	if len(ofClients) == 0 {
		return nil, serverSteps
	}
	n := uint64(len(ofClients))
	promoted := ofClients[(n+1-seed%n)%n]
	if promoted == LoseReplies || applicationFaults[promoted].hitsOneSession {
		first = []Fault{ofClients[0]}
	}
	first = Union(Union(first, promoted), ofClients...)
	rnd := rand.New(rand.NewPCG(seed, 1))
	once := min(len(ofServers), len(serverSteps))
	later = slices.Clone(serverSteps[:once])
	for i := range int(span/shortestCalm) + 1 {
		if i%len(ofClients) == 0 {
			rnd.Shuffle(len(ofClients), func(a, b int) { ofClients[a], ofClients[b] = ofClients[b], ofClients[a] })
		}
		later = append(later, FaultStep{Fault: ofClients[i%len(ofClients)], PauseBefore: randomCalm(rnd)})
		if once+i < len(serverSteps) {
			later = append(later, serverSteps[once+i])
		}
	}
	return first, later
}

func randomCalm(rnd *rand.Rand) time.Duration {
	return shortestCalm + time.Duration(rnd.Int64N(int64(longestCalm-shortestCalm)))
}

// maxAttempts limits how often the first round tries a fault.
const maxAttempts = 3

// faultProgress is what one of the application's faults has achieved.
type faultProgress struct {
	attempts     int
	isMet        bool // it has hit the command, and has run to its end
	hasHitTarget bool // the command then had what the fault aims at, such as an ephemeral znode for an expiry
}

// firstRound decides which fault is next until each has had its effect.
type firstRound struct {
	order    []Fault
	progress map[Fault]*faultProgress
}

func newFirstRound(order []Fault) firstRound {
	r := firstRound{order: order, progress: make(map[Fault]*faultProgress)}
	for _, f := range order {
		r.progress[f] = new(faultProgress)
	}
	return r
}

// next returns "" at the end of the round. A service may connect seconds before it registers or writes, so a fault that
// came too early is repeated when it has a target, and one that singles out a session lets the others go first until then.
func (r firstRound) next(hasTarget func(Fault) bool) Fault {
	for i, f := range r.order {
		p := r.progress[f]
		waitsForTarget := i > 1 && applicationFaults[f].hitsOneSession // a promoted fault keeps its place
		switch {
		case p.attempts == 0 && !waitsForTarget:
			return f
		case p.attempts < maxAttempts-1 && !p.hasHitTarget && hasTarget(f):
			return f
		}
	}
	for _, f := range r.order {
		switch p := r.progress[f]; {
		case p.attempts == 0:
			return f
		case p.attempts < maxAttempts && !p.isMet && hasTarget(f):
			return f
		}
	}
	return ""
}

func (r firstRound) unmet() []Fault {
	return slices.DeleteFunc(slices.Clone(r.order), func(f Fault) bool { return r.progress[f].isMet })
}
