package revocation

import (
	"context"
	"crypto/x509"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"troupe/actors/security/trust"
)

// Verifier is how a port verifies the certificates of the other side.
type Verifier struct {
	Anchors func() *trust.Anchors // returns the loaded trust store, without accessing a file
	Use     x509.ExtKeyUsage
	Checker *Checker
}

// Accepted is a certificate that a handshake has accepted, for as long as its connection lasts. Only a removed CA or a
// definite revocation withdraws it: an expiry does not, nor does a status that is unknown. It is safe for concurrent use.
type Accepted struct {
	verifier  *Verifier
	shown     []*x509.Certificate // leaf first
	isRevoked atomic.Bool

	mu        sync.Mutex
	judgedBy  *trust.Anchors // the trust store for which isTrusted and chains hold
	isTrusted bool
	chains    [][]*x509.Certificate // nil until they are needed
}

// Accept records the certificates of a handshake, or returns nil if there are none. before is the trust store that was loaded
// when the handshake began, so that a reload which has overtaken the handshake counts as a change.
func (v *Verifier) Accept(shown []*x509.Certificate, before *trust.Anchors) *Accepted {
	if len(shown) == 0 {
		return nil
	}
	return &Accepted{verifier: v, shown: shown, judgedBy: before, isTrusted: true}
}

// IsWithdrawn reports whether the certificate's CA has left the trust store, or Recheck has found the certificate revoked.
// It verifies signatures once after each change of the trust store, and contacts nobody. A nil Accepted is never withdrawn.
func (a *Accepted) IsWithdrawn() bool {
	if a == nil {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.judgedBy != a.verifier.Anchors() {
		a.verifyLocked()
	}
	return !a.isTrusted || a.isRevoked.Load()
}

func (a *Accepted) verifyLocked() {
	a.judgedBy = a.verifier.Anchors()
	a.chains = a.judgedBy.ChainsIgnoringDates(a.shown, a.verifier.Use)
	a.isTrusted = len(a.chains) > 0
}

func (a *Accepted) currentChains() [][]*x509.Certificate {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.chains == nil || a.judgedBy != a.verifier.Anchors() {
		a.verifyLocked()
	}
	return a.chains
}

// maxConcurrentRechecks bounds the requests that Recheck has open at a responder.
const maxConcurrentRechecks = 16

// Recheck looks up the revocation status of certificates until ctx ends, and reports whether one is revoked. The order is
// random and the results are cached, so repeated calls reach all certificates even if no call has the time for them.
func Recheck(ctx context.Context, all []*Accepted) (foundRevoked bool) {
	var found atomic.Bool
	var lookups sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentRechecks)
	for _, i := range rand.Perm(len(all)) {
		a := all[i]
		if a.verifier.Checker == nil || ctx.Err() != nil {
			continue
		}
		slots <- struct{}{}
		lookups.Go(func() {
			defer func() { <-slots }()
			if a.verifier.Checker.isRevoked(ctx, a.currentChains()) {
				a.isRevoked.Store(true)
				found.Store(true)
			}
		})
	}
	lookups.Wait()
	return found.Load()
}

// ExpireCachedResults makes the next lookups of the certificates' checkers ask the responders and CRL servers again.
func ExpireCachedResults(all []*Accepted) {
	for _, a := range all {
		if c := a.verifier.Checker; c != nil {
			c.crlCache.expire()
			c.ocspCache.expire()
		}
	}
}

// isRevoked reports whether each chain has a certificate that is known to be revoked.
func (c *Checker) isRevoked(ctx context.Context, chains [][]*x509.Certificate) bool {
	mayBeValid := func(chain []*x509.Certificate) bool {
		for i := range len(chain) - 1 {
			if errors.Is(c.checkCertificate(ctx, chain[i], chain[i+1]), ErrRevoked) {
				return false
			}
		}
		return true
	}
	return len(chains) > 0 && !slices.ContainsFunc(chains, mayBeValid)
}
