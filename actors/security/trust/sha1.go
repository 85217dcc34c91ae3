package trust

import (
	"bytes"
	"crypto/x509"
	"slices"
	"time"
)

// maxChain limits the length of a certificate chain.
const maxChain = 10

// chainWithSHA1 builds a chain to an anchor that may have SHA-1 signatures. crypto/x509 rejects those, but private CAs
// still use them.
func (a *Anchors) chainWithSHA1(shown []*x509.Certificate, use x509.ExtKeyUsage) []*x509.Certificate {
	if !allowsKeyUsage(shown[0], use) || len(shown[0].UnhandledCriticalExtensions) > 0 {
		return nil
	}
	now := time.Now()
	for chain := shown[:1:1]; len(chain) <= maxChain; {
		last := chain[len(chain)-1]
		if !validAt(last, now) {
			return nil
		}
		signed := func(by *x509.Certificate) bool { return isSignedBy(by, last) }
		if i := slices.IndexFunc(a.list, signed); i >= 0 {
			return append(chain, a.list[i])
		}
		i := slices.IndexFunc(shown[1:], func(by *x509.Certificate) bool { return mayIssue(by, len(chain)-1) && signed(by) })
		if i < 0 {
			return nil
		}
		chain = append(chain, shown[1+i])
	}
	return nil
}

// allowsKeyUsage reports whether a certificate's extended key usage permits the given use.
func allowsKeyUsage(c *x509.Certificate, use x509.ExtKeyUsage) bool {
	return use == x509.ExtKeyUsageAny || len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 ||
		slices.Contains(c.ExtKeyUsage, use) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// isSignedBy reports whether the first certificate is a CA that has signed the second.
func isSignedBy(by, c *x509.Certificate) bool {
	return isAuthority(by) && bytes.Equal(by.RawSubject, c.RawIssuer) && by.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
}

func isAuthority(c *x509.Certificate) bool { return c.Version < 3 || c.BasicConstraintsValid && c.IsCA }

// mayIssue reports whether c is a valid intermediate CA, given the number of intermediates below it in the chain. It
// returns false for a CA with name constraints, which only crypto/x509 can check.
func mayIssue(c *x509.Certificate, below int) bool {
	limited := len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains)+len(c.PermittedIPRanges)+len(c.ExcludedIPRanges)+
		len(c.PermittedEmailAddresses)+len(c.ExcludedEmailAddresses)+len(c.PermittedURIDomains)+len(c.ExcludedURIDomains) > 0
	return c.Version == 3 && (c.KeyUsage == 0 || c.KeyUsage&x509.KeyUsageCertSign != 0) && !limited && len(c.UnhandledCriticalExtensions) == 0 &&
		(c.MaxPathLen < 0 || below <= c.MaxPathLen)
}
