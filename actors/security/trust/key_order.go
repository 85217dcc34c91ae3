package trust

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"time"
)

// SortKeysByPreference sorts keys in Java's order of preference for a use: valid certificates, then expired ones, then
// those for other uses. TLS presents the first that the peer supports.
func SortKeysByPreference(keys []tls.Certificate, use x509.ExtKeyUsage) []tls.Certificate {
	now := time.Now()
	rank := func(c *x509.Certificate) int {
		switch {
		case !allowsKeyUsage(c, use), c.KeyUsage != 0 && c.KeyUsage&(x509.KeyUsageDigitalSignature|x509.KeyUsageKeyEncipherment) == 0:
			return 2
		case !validAt(c, now):
			return 1
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(keys), func(a, b tls.Certificate) int { return rank(a.Leaf) - rank(b.Leaf) })
}

func validAt(c *x509.Certificate, t time.Time) bool {
	return !t.Before(c.NotBefore) && !t.After(c.NotAfter)
}
