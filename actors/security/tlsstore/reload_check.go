package tlsstore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"troupe/actors/security/trust"
)

// recheckInterval is how often files that the check has rejected are tried again without a change. A certificate may
// not be valid yet, or a name may not resolve yet.
const recheckInterval = 10 * time.Second

// errRejected marks the errors of the reload check.
var errRejected = errors.New("the other servers would reject this server")

// CheckReloads makes every reload pass a check, which gets the new keys and certificates. The check also holds back the
// other users of the same key store, so that a refused reload changes nothing. Call it before Register.
func (c *Credentials) CheckReloads(check func(*Credentials) error) { c.check = check }

// vet returns why keys and certificates that were just read must not replace those in use.
func (c *Credentials) vet(next KeyMaterial) error {
	if c.check != nil {
		return c.vetOwn(next)
	}
	if c.stores.Key.InUse == nil {
		return nil
	}
	for _, other := range c.stores.Key.InUse.list() {
		if other.check == nil || other.stores.Key.Path != c.stores.Key.Path {
			continue
		}
		theirs, err := other.stores.read()
		if err != nil {
			continue // its own reload reports that
		}
		if err := other.vetOwn(theirs); err != nil {
			return err
		}
	}
	return nil
}

// vetOwn runs the check. It assumes that the peers trust what this server trusts. Where they do not, as when each trust
// store has only the others' certificates, it fails for the credentials in use too, and proves nothing.
func (c *Credentials) vetOwn(next KeyMaterial) error {
	err := c.check(fixed(next))
	if err == nil {
		return nil
	}
	if current := c.loaded.Load().KeyMaterial; c.check(fixed(current)) != nil && !current.isFailedRenewal(next) {
		return nil
	}
	return fmt.Errorf("the key and trust stores %v: %w: %w", c.stores, errRejected, err)
}

// isFailedRenewal reports whether next replaces an expired certificate, so that the check says something about next although
// it fails for both. A new trust store alone is no renewal: it is the first step towards certificates of a new CA.
func (k KeyMaterial) isFailedRenewal(next KeyMaterial) bool {
	sameChain := func(a, b tls.Certificate) bool { return slices.EqualFunc(a.Certificate, b.Certificate, bytes.Equal) }
	if !k.hasExpired() || slices.EqualFunc(k.allKeys(), next.allKeys(), sameChain) {
		return false
	}
	return trustsIssuer(k.Trust, k.Keys) || next.hasExpired()
}

// trustsIssuer reports whether a trust store has one of the keys' certificates or its issuer, whatever their dates.
func trustsIssuer(anchors *trust.Anchors, keys []tls.Certificate) bool {
	for _, key := range keys {
		for _, own := range parseChain(key) {
			isOwnAnchor := func(anchor *x509.Certificate) bool {
				return anchor.Equal(own) || bytes.Equal(anchor.RawSubject, own.RawIssuer) && own.CheckSignatureFrom(anchor) == nil
			}
			if slices.ContainsFunc(anchors.Certificates(), isOwnAnchor) {
				return true
			}
		}
	}
	return false
}

func (k KeyMaterial) allKeys() []tls.Certificate { return slices.Concat(k.Keys, k.ClientKeys) }

func (k KeyMaterial) hasExpired() bool {
	for _, key := range k.allKeys() {
		if leaf, err := x509.ParseCertificate(key.Certificate[0]); err == nil && time.Now().After(leaf.NotAfter) {
			return true
		}
	}
	return false
}
