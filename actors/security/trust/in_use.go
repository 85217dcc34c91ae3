package trust

import (
	"bytes"
	"crypto/x509"
	"slices"
)

// A trust store may be the system's CA bundle, most of whose roots verify no certificate here, and some of which have
// expired. So the anchors record which of them are in use.

// InUse returns the anchors that have verified a peer, or were marked by MarkIssuerInUse. The only certificate of a trust
// store is always in use.
func (a *Anchors) InUse() (list []*x509.Certificate) {
	for i, c := range a.Certificates() {
		if len(a.list) == 1 || a.used[i].Load() {
			list = append(list, c)
		}
	}
	return list
}

// MarkIssuerInUse marks the anchor on which a chain depends, whatever the dates in the chain.
func (a *Anchors) MarkIssuerInUse(chain []*x509.Certificate) {
	a.markLatest(func(anchor *x509.Certificate) bool {
		return slices.ContainsFunc(chain, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawIssuer, anchor.RawSubject) && anchor.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature) == nil
		})
	})
}

// markRootInUse marks the anchor on which a peer with these verified chains depends.
func (a *Anchors) markRootInUse(chains [][]*x509.Certificate) {
	a.markLatest(func(anchor *x509.Certificate) bool {
		return slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return chain[len(chain)-1].Equal(anchor) })
	})
}

// markLatest marks the matching anchor that expires last. With a cross-signed or reissued CA, the others are not needed.
func (a *Anchors) markLatest(matches func(*x509.Certificate) bool) {
	latest := -1
	for i, c := range a.Certificates() {
		if matches(c) && (latest < 0 || c.NotAfter.After(a.list[latest].NotAfter)) {
			latest = i
		}
	}
	if latest >= 0 {
		a.used[latest].Store(true)
	}
}
