package chaos

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Profile is the configuration of a run of the workload "production".
type Profile struct {
	SelfManaged       bool `json:"selfManaged"`
	Voters            int  `json:"voters"`
	Observers         int  `json:"observers"`
	QuorumTLS         bool `json:"quorumTLS"` // certificates instead of a quorum secret
	ClientTLS         bool `json:"clientTLS"` // for the recipe commands
	SASL              bool `json:"sasl"`      // the recipe commands authenticate with SASL instead of a digest
	LinearizableReads bool `json:"linearizableReads"`
	MemoryLimitMiB    int  `json:"memoryLimitMiB"`
	MaxRequestBytes   int  `json:"maxRequestBytes"`
	SnapCount         int  `json:"snapCount"`
	Audit             bool `json:"audit"`
	ReadOnlyMode      bool `json:"readOnlyMode"`
	LocalSessions     bool `json:"localSessions"`
	Aged              bool `json:"aged"` // the run begins with enough bulk loads to trim the logs

	HostNames         bool   `json:"hostNames"`         // the files have host names instead of IP addresses
	WildcardSelf      bool   `json:"wildcardSelf"`      // each server lists itself at 0.0.0.0
	ClientPortInLine  bool   `json:"clientPortInLine"`  // the client port is in the server.N lines instead of its own key
	TLSPortOnly       bool   `json:"tlsPortOnly"`       // the servers have no plaintext client port
	RequireClientAuth bool   `json:"requireClientAuth"` // each client needs a certificate and SASL
	Prometheus        bool   `json:"prometheus"`        // the servers have a port for metrics
	FourLetterWords   string `json:"fourLetterWords"`   // the whitelist; "" for the default
}

// Each use of a seed has a random stream of its own, so that a change to one leaves the others as they are.
const (
	profileStream = iota + 1
	pairingStream
	procedureStream
	addressStream
	scenarioStream
	stuckStream
)

func pick[T any](rnd *rand.Rand, from ...T) T { return from[rnd.IntN(len(from))] }

// drawProfile draws the configuration from the seed, and lowers the client load. Flags that the user has set take precedence.
func (o *Options) drawProfile(isSet func(flag string) bool) {
	rnd := rand.New(rand.NewPCG(o.Seed, profileStream))
	if !o.ManualProfile { // which has the defaults of these flags
		setUnless(isSet("servers"), &o.Voters, pick(rnd, 3, 3, 5))
		setUnless(isSet("observers"), &o.Observers, rnd.IntN(2))
		setUnless(isSet("tls"), &o.TLS, pick(rnd, false, true))
		setUnless(isSet("linearizable-reads"), &o.LinearizableReads, pick(rnd, false, false, true))
	}
	setUnless(isSet("sessions"), &o.Sessions, o.Voters+o.Observers+1)
	setUnless(isSet("pace"), &o.OpInterval, 200*time.Millisecond)
	setUnless(isSet("holders"), &o.Holders, 2)
	o.maxLockHold = 500 * time.Millisecond // each grant starts four processes
	o.profile = Profile{
		SelfManaged:       pick(rnd, false, true),
		Voters:            o.Voters,
		Observers:         o.Observers,
		QuorumTLS:         o.TLS,
		ClientTLS:         pick(rnd, false, true),
		SASL:              pick(rnd, false, true),
		LinearizableReads: o.LinearizableReads,
		MemoryLimitMiB:    pick(rnd, 256, 512, 1024),
		MaxRequestBytes:   pick(rnd, 1<<20-1, 1<<20-1, 4<<20),
		SnapCount:         pick(rnd, 200, 1000, 10000),
		Audit:             pick(rnd, false, true),
		ReadOnlyMode:      pick(rnd, false, true) && !o.LinearizableReads, // a server refuses both together
		LocalSessions:     pick(rnd, false, false, true),
		Aged:              pick(rnd, false, true),
	}
	o.profile.drawAddresses(rand.New(rand.NewPCG(o.Seed, addressStream)))
	if o.ManualProfile {
		o.profile = o.profile.likeManual()
	}
}

// likeManual returns the configuration of production.md. It keeps what flags set, and the drawn sizes.
func (p Profile) likeManual() Profile {
	return Profile{
		Voters:            p.Voters,
		Observers:         p.Observers,
		QuorumTLS:         p.QuorumTLS,
		LinearizableReads: p.LinearizableReads,
		MemoryLimitMiB:    p.MemoryLimitMiB,
		MaxRequestBytes:   p.MaxRequestBytes,
		SnapCount:         p.SnapCount,
		Aged:              p.Aged,
		SASL:              true,
		HostNames:         true,
		TLSPortOnly:       true,
		RequireClientAuth: true,
		Prometheus:        true,
	}
}

// drawAddresses draws how the servers are addressed.
func (p *Profile) drawAddresses(rnd *rand.Rand) {
	p.HostNames = pick(rnd, false, true)
	p.WildcardSelf = pick(rnd, false, true) && !p.SelfManaged
	p.ClientPortInLine = pick(rnd, false, true) && !p.SelfManaged
	p.TLSPortOnly = pick(rnd, false, true) && !p.ClientTLS
	p.FourLetterWords = pick(rnd, "*", "", "", "conf,mntr") // the harness itself needs conf and mntr
}

func setUnless[T any](keep bool, option *T, value T) {
	if !keep {
		*option = value
	}
}

// canOverlap reports whether a fault may hit during a procedure. Three voters tolerate the loss of one, so while a procedure
// has taken a voter's data, no other may lose its data or its vote. The manual treats that as a disaster: see recovery.md.
func canOverlap(procedure, fault Fault, voters int) bool {
	takesVoter := procedure == ReplaceMember || procedure == Repair
	takesAnother := slices.Contains([]Fault{WipeFollower, TruncateFollowerWAL, CorruptFollowerWAL, DemoteFollower, RemoveFollower}, fault)
	return voters >= 5 || !takesVoter || !takesAnother
}

// pairsPerStuckFault is the number of procedures, each followed by another fault, between two stuck faults, which take long.
const pairsPerStuckFault = 8

// planProduction alternates procedures and other faults, and gives most procedures a concurrent fault. The plan for a
// longer span begins with the plan for a shorter one, so a slower machine can repeat a schedule.
func planProduction(seed uint64, faults []Fault, voters int, span time.Duration) (steps []FaultStep) {
	span = max(2*span, 10*time.Minute) // planFaults leaves long faults out of shorter plans
	var operated, stuck, others []Fault
	for _, f := range faults {
		switch {
		case f.info().has(traitProcedure):
			operated = append(operated, f)
		case f.info().has(traitStuck):
			stuck = append(stuck, f)
		default:
			others = append(others, f)
		}
	}
	if len(operated) == 0 || len(others) == 0 {
		return planFaults(seed, faults, span)
	}
	rnd := rand.New(rand.NewPCG(seed, pairingStream))
	procedureSteps := planFaults(rnd.Uint64(), operated, span)
	otherSteps := planFaults(seed, others, span)
	var stuckSteps []FaultStep
	if len(stuck) > 0 {
		stuckSteps = planFaults(rand.NewPCG(seed, stuckStream).Uint64(), stuck, 2*span) // more than are needed
	}
	for i := range min(len(procedureSteps), len(otherSteps)) {
		step := procedureSteps[i]
		candidates := slices.DeleteFunc(slices.Clone(others), func(f Fault) bool { return !canOverlap(step.Fault, f, voters) })
		needsFault := step.Fault == SafeStop
		if hasFault := rnd.IntN(4) > 0 || needsFault; hasFault && len(candidates) > 0 {
			step.ConcurrentFault = pick(rnd, candidates...)
		}
		steps = append(steps, step, otherSteps[i])
		if (i+1)%pairsPerStuckFault == 0 && len(stuckSteps) > 0 {
			steps = append(steps, stuckSteps[0])
			stuckSteps = stuckSteps[1:]
		}
	}
	return steps
}
