package monitor

import (
	"fmt"
	"slices"
	"time"

	"troupe/actors/security/tlsstore"
	"troupe/cluster/health"
	"troupe/wire"
)

const (
	// expiryWarningPeriod is how long before a certificate's expiry the server starts to warn. For short-lived certificates,
	// the warning starts in the last quarter of their lifetime instead.
	expiryWarningPeriod = 30 * 24 * time.Hour
	// maxExpiring is the maximum number of expiring certificates that are reported, since a trust store may have many
	// CAs.
	maxExpiring = 5
)

// CredentialStatus is the state of a server's certificates and of its last reload.
type CredentialStatus struct {
	EarliestExpiry time.Time // zero without certificates
	Expiring       []ExpiringCertificate
	ReloadErr      error                         // why the last reload of the configuration or of a store was refused
	Differences    []health.CredentialDifference // from the peers
	PeerGrants     map[wire.ServerID]bool        // whether each connected peer enforces grants
}

// ExpiringCertificate is a certificate in use that has expired, or soon will.
type ExpiringCertificate struct {
	tlsstore.Certificate
	Expired bool
}

func (e ExpiringCertificate) String() string {
	kind, verb := "certificate", "expires"
	if e.InTrustStore {
		kind = "trusted CA certificate"
	}
	if e.Expired {
		verb = "has expired"
	}
	return fmt.Sprintf("the %s %q in %s %s at %s", kind, e.Subject, e.Path, verb, e.NotAfter.UTC().Format(time.RFC3339))
}

// CheckCertificateExpiry returns the earliest expiry among the certificates, and those that have expired or soon will.
func CheckCertificateExpiry(all []tlsstore.Certificate, now time.Time) (c CredentialStatus) {
	for _, one := range all {
		if c.EarliestExpiry.IsZero() || one.NotAfter.Before(c.EarliestExpiry) {
			c.EarliestExpiry = one.NotAfter
		}
		if left := one.NotAfter.Sub(now); left <= min(expiryWarningPeriod, one.NotAfter.Sub(one.NotBefore)/4) {
			c.Expiring = append(c.Expiring, ExpiringCertificate{one, left < 0})
		}
	}
	slices.SortStableFunc(c.Expiring, func(a, b ExpiringCertificate) int { // sort the server's own certificates before the CAs
		if a.InTrustStore != b.InTrustStore {
			return boolToInt(a.InTrustStore) - boolToInt(b.InTrustStore)
		}
		return a.NotAfter.Compare(b.NotAfter)
	})
	c.Expiring = c.Expiring[:min(len(c.Expiring), maxExpiring)]
	return c
}

// credentialWarnings returns warnings about expiring certificates, differing credentials and refused reloads.
func (f *ServerInfo) credentialWarnings() (all []string) {
	c := f.CredentialStatus.Load()
	if c == nil {
		return nil
	}
	for _, e := range c.Expiring {
		all = append(all, e.String())
	}
	for _, d := range c.Differences {
		all = append(all, d.String())
	}
	if c.ReloadErr != nil { // the error may quote a secret from the file, so the warning only refers to the log
		all = append(all, "the last reload of the configuration or of a certificate store was refused, and the previous one stays in use: see the log")
	}
	return all
}

var credentialMetrics = []Metric{
	gauge("old_password_logins", "SASL authentications with a password of an old_user_ line, since the start",
		func(s *Sample) any { return s.Metrics.OldPasswordAuths.Load() }),
	gauge("credentials_differ", "1 if this server's users, super users or trusted CAs have differed from those of half or more of the servers for minutes",
		func(s *Sample) any {
			c := s.CredentialStatus.Load()
			return boolToInt(c != nil && slices.ContainsFunc(c.Differences, health.CredentialDifference.LacksMajority))
		}),
	gauge("config_reload_ok", "0 if the last reload of the configuration, of credentials or of a certificate store was refused, otherwise 1",
		func(s *Sample) any {
			c := s.CredentialStatus.Load()
			return boolToInt(c == nil || c.ReloadErr == nil)
		}),
}
