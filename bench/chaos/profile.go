package chaos

import (
	"math/rand/v2"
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
	Grants            bool   `json:"grants,omitempty"`  // the servers enforce grants and quotas
	Prometheus        bool   `json:"prometheus"`        // the servers have a port for metrics
	FourLetterWords   string `json:"fourLetterWords"`   // the whitelist; "" for the default
}

// drawProfile draws the configuration from the seed, and lowers the client load. Flags that the user has set take precedence.
func (o *Options) drawProfile(isSet func(flag string) bool) {
	rnd := rand.New(rand.NewPCG(o.Seed, profileStream))
	if !o.ManualProfile { // which has the defaults of these flags
		setUnless(isSet("servers"), &o.Voters, Pick(rnd, 3, 3, 5))
		setUnless(isSet("observers"), &o.Observers, rnd.IntN(2))
		setUnless(isSet("tls"), &o.TLS, Pick(rnd, false, true))
		setUnless(isSet("linearizable-reads"), &o.LinearizableReads, Pick(rnd, false, false, true))
	}
	setUnless(isSet("sessions"), &o.Sessions, o.Voters+o.Observers+1)
	setUnless(isSet("pace"), &o.OpInterval, 200*time.Millisecond)
	setUnless(isSet("holders"), &o.Holders, 2)
	o.maxLockHold = 500 * time.Millisecond // each grant starts four processes
	o.Profile = Profile{
		SelfManaged:       Pick(rnd, false, true),
		Voters:            o.Voters,
		Observers:         o.Observers,
		QuorumTLS:         o.TLS,
		ClientTLS:         Pick(rnd, false, true),
		SASL:              Pick(rnd, false, true),
		LinearizableReads: o.LinearizableReads,
		MemoryLimitMiB:    Pick(rnd, 256, 512, 1024),
		MaxRequestBytes:   Pick(rnd, 1<<20-1, 1<<20-1, 4<<20),
		SnapCount:         Pick(rnd, 200, 1000, 10000),
		Audit:             Pick(rnd, false, true),
		ReadOnlyMode:      Pick(rnd, false, true) && !o.LinearizableReads, // a server refuses both together
		LocalSessions:     Pick(rnd, false, false, true),
		Aged:              Pick(rnd, false, true),
	}
	o.Profile.drawAddresses(rand.New(rand.NewPCG(o.Seed, addressStream)))
	if o.ManualProfile {
		o.Profile = o.Profile.likeManual()
		o.Profile.Grants = o.PreviousBinary == "" // release 0.14.0 refuses to start with them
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
	p.HostNames = Pick(rnd, false, true)
	p.WildcardSelf = Pick(rnd, false, true) && !p.SelfManaged
	p.ClientPortInLine = Pick(rnd, false, true) && !p.SelfManaged
	p.TLSPortOnly = Pick(rnd, false, true) && !p.ClientTLS
	p.FourLetterWords = Pick(rnd, "*", "", "", "conf,mntr") // the harness itself needs conf and mntr
}

func setUnless[T any](keep bool, option *T, value T) {
	if !keep {
		*option = value
	}
}
