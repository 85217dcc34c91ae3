package production

import (
	"math/rand/v2"
	"time"

	"troupe/bench/cmd/chaos/internal/operator"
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

// DrawProfile draws the configuration from the seed, and lowers the client load. Flags that the user has set take precedence.
func (o *Options) DrawProfile(isSet func(flag string) bool) {
	rnd := rand.New(rand.NewPCG(o.Seed, operator.ProfileStream))
	if !o.ManualProfile { // which has the defaults of these flags
		setUnless(isSet("servers"), &o.Voters, operator.Pick(rnd, 3, 3, 5))
		setUnless(isSet("observers"), &o.Observers, rnd.IntN(2))
		setUnless(isSet("tls"), &o.TLS, operator.Pick(rnd, false, true))
		setUnless(isSet("linearizable-reads"), &o.LinearizableReads, operator.Pick(rnd, false, false, true))
	}
	setUnless(isSet("sessions"), &o.Sessions, o.Voters+o.Observers+1)
	setUnless(isSet("pace"), &o.OpInterval, 200*time.Millisecond)
	setUnless(isSet("holders"), &o.Recipes.Holders, 2)
	o.Recipes.MaxHold = 500 * time.Millisecond // each grant starts four processes
	o.Profile = Profile{
		SelfManaged:       operator.Pick(rnd, false, true),
		Voters:            o.Voters,
		Observers:         o.Observers,
		QuorumTLS:         o.TLS,
		ClientTLS:         operator.Pick(rnd, false, true),
		SASL:              operator.Pick(rnd, false, true),
		LinearizableReads: o.LinearizableReads,
		MemoryLimitMiB:    operator.Pick(rnd, 256, 512, 1024),
		MaxRequestBytes:   operator.Pick(rnd, 1<<20-1, 1<<20-1, 4<<20),
		SnapCount:         operator.Pick(rnd, 200, 1000, 10000),
		Audit:             operator.Pick(rnd, false, true),
		ReadOnlyMode:      operator.Pick(rnd, false, true) && !o.LinearizableReads, // a server refuses both together
		LocalSessions:     operator.Pick(rnd, false, false, true),
		Aged:              operator.Pick(rnd, false, true),
	}
	o.Profile.drawAddresses(rand.New(rand.NewPCG(o.Seed, operator.AddressStream)))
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
	p.HostNames = operator.Pick(rnd, false, true)
	p.WildcardSelf = operator.Pick(rnd, false, true) && !p.SelfManaged
	p.ClientPortInLine = operator.Pick(rnd, false, true) && !p.SelfManaged
	p.TLSPortOnly = operator.Pick(rnd, false, true) && !p.ClientTLS
	p.FourLetterWords = operator.Pick(rnd, "*", "", "", "conf,mntr") // the harness itself needs conf and mntr
}

func setUnless[T any](keep bool, option *T, value T) {
	if !keep {
		*option = value
	}
}
