//go:build integration

package live

import (
	"math/rand/v2"
	"time"

	"troupe/bench/tests/servertest"
)

// fault is what goes wrong during the cutover.
type fault string

const (
	noFault         fault = "none"
	killOldLeader   fault = "the old leader is killed"
	killRequester   fault = "the server that takes over is killed"
	killAnother     fault = "another new server is killed"
	killAllNew      fault = "all new servers are killed"
	partitionOne    fault = "a new server is partitioned"
	partitionBefore fault = "a new server is partitioned before the cutover"
)

// mistake is what the operator gets wrong in the first attempt to start a new server.
type mistake string

const (
	noMistake     mistake = "none"
	wrongCA       mistake = "wrong CA"
	noPeerTLS     mistake = "no quorum TLS"
	wrongPassword mistake = "wrong password"
)

// plan is what a seed draws.
type plan struct {
	Version           string
	OldIDs, NewIDs    []int64 // the voters first
	OldVoters         int
	NewVoters         int
	ReconfigEnabled   bool
	PeerTLS, PeerSASL bool
	PortUnification   bool // of the old quorum ports
	NewPeerTLS        bool // true with PeerTLS, and sometimes without
	ClientTLS         bool
	PlaintextPort     bool
	ClientSASL        bool
	JavaClient        bool
	Mistake           mistake
	Reconfigure       bool          // the method of the cutover
	Distance          time.Duration // one-way delay between the last new voter and all other servers
	Fault             fault
	FaultAfter        time.Duration // from the start of the cutover
	RollBack          bool
	// WorkedRun selects the manual's example: Debian's package, and host names.
	WorkedRun bool
}

const oldestVersion = "3.4.14"

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func draw(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 0))
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	p := plan{Version: pick(r, oldestVersion, "3.5.10", "3.6.4", "3.8.4",
		servertest.ApacheVersion, servertest.ApacheVersion, servertest.NewestApacheVersion, servertest.NewestApacheVersion)}
	hasTLSAndReconfig := p.Version != oldestVersion

	p.OldVoters = 3
	if hasTLSAndReconfig {
		p.OldVoters = pick(r, 1, 1, 1, 1, 3, 3, 3, 3, 3, 3, 3, 5)
	}
	p.NewVoters = pick(r, 1, 3, 3, 3, 3, 3)
	p.OldIDs = ids(pick[int64](r, 0, 1, 1, 199, 201, 201, 248, 1001), 1, p.OldVoters+pick(r, 0, 0, 0, 1))
	p.NewIDs = ids(pick[int64](r, 1, 1, 0, 201), pick[int64](r, 1, 1, 55), p.NewVoters+pick(r, 0, 0, 0, 0, 1))
	if p.NewVoters == 1 {
		p.NewIDs = p.NewIDs[:1]
	}
	if p.OldVoters == 1 { // ZooKeeper refuses observers beside a single voter
		p.OldIDs = p.OldIDs[:1]
	}

	p.PeerSASL = oneIn(2)
	p.ClientSASL = oneIn(2)
	p.PlaintextPort = true
	if hasTLSAndReconfig {
		p.PeerTLS = oneIn(2)
		p.PortUnification = p.PeerTLS && oneIn(2)
		p.ClientTLS = !oneIn(3)
		p.PlaintextPort = !p.ClientTLS || oneIn(2)
		p.Reconfigure = !oneIn(3)
		p.ReconfigEnabled = p.Reconfigure || oneIn(4)
	}
	p.NewPeerTLS = p.PeerTLS || oneIn(4)
	p.JavaClient = oneIn(3)
	mistakes := []mistake{noMistake}
	if p.PeerTLS {
		mistakes = append(mistakes, wrongCA, noPeerTLS)
	}
	if p.PeerSASL {
		mistakes = append(mistakes, wrongPassword)
	}
	p.Mistake = pick(r, mistakes...)
	if p.Mistake == noPeerTLS && p.PortUnification { // that is allowed
		p.Mistake = wrongCA
	}

	p.Fault = pick(r, noFault, killOldLeader, killRequester)
	if p.NewVoters > 1 {
		p.Fault = pick(r, noFault, noFault, killOldLeader, killRequester, killAnother, killAllNew, partitionOne, partitionBefore)
		p.Distance = pick[time.Duration](r, 0, 0, 100, 200) * time.Millisecond
	}
	p.FaultAfter = pick[time.Duration](r, 0, 5, 10, 20, 40, 80, 160, 320) * time.Millisecond
	p.RollBack = oneIn(3)
	return p
}

func ids(first, step int64, n int) (all []int64) {
	for i := range int64(n) {
		all = append(all, first+i*step)
	}
	return all
}
