// Package revocation checks whether certificates are revoked, with the OCSP responders and CRLs that they name.
//
// It fails closed, as Java does: a certificate whose status is unknown is refused. Results are cached, so that a busy
// port causes few requests and a short outage of a responder is harmless. An open connection is judged more leniently: see Accepted.
package revocation

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"time"
)

// Methods selects the revocation checks.
type Methods struct {
	CRL bool
	// OCSP is tried first. CRLs are the fallback.
	OCSP bool
}

const (
	// ocspTimeout and crlTimeout limit an OCSP request and a CRL download. A download may outlast the TLS handshake
	// that started it; later handshakes then use the cached CRL.
	ocspTimeout, crlTimeout = 3 * time.Second, time.Minute
	// crlGrace is how long a handshake waits for a CRL while a stale OCSP response is still valid.
	crlGrace = time.Second
	// maxClockSkew is the largest difference between the clocks of this machine and of a responder. Java allows the same.
	maxClockSkew = 15 * time.Minute
)

// Checker checks certificates for revocation. It is safe for concurrent use. A nil Checker accepts all certificates.
type Checker struct {
	methods   Methods
	client    *http.Client
	crlCache  *cache[*revocationList]
	ocspCache *cache[ocspResponse]
}

// New returns a Checker, or nil if neither CRL nor OCSP checks are enabled.
func New(m Methods) *Checker {
	if m == (Methods{}) {
		return nil
	}
	return &Checker{methods: m, client: &http.Client{CheckRedirect: limitRedirects},
		crlCache: newCache[*revocationList](maxCachedCRLs), ocspCache: newCache[ocspResponse](mostAnswers)}
}

// ErrRevoked is returned for a certificate that has been revoked.
var ErrRevoked = errors.New("the certificate has been revoked")

// CheckAnyChain returns nil if one of the chains has no revoked certificate. The last certificate of each chain is that
// of a trusted authority, which is not checked.
func (c *Checker) CheckAnyChain(ctx context.Context, chains [][]*x509.Certificate) error {
	if c == nil {
		return nil
	}
	err := errors.New("cannot check for revocation: there is no verified certificate chain")
	for _, chain := range chains {
		if err = c.check(ctx, chain); err == nil {
			return nil
		}
	}
	return err
}

func (c *Checker) check(ctx context.Context, chain []*x509.Certificate) error {
	for i := 0; i+1 < len(chain); i++ {
		if err := c.checkCertificate(ctx, chain[i], chain[i+1]); err != nil {
			return fmt.Errorf("certificate %s: %w", formatSerial(chain[i].SerialNumber), err)
		}
	}
	return nil
}

// checkCertificate checks the revocation status of a single certificate: by OCSP first, if that is enabled, and then by CRL.
func (c *Checker) checkCertificate(ctx context.Context, cert, issuer *x509.Certificate) error {
	var unknown []error
	if c.methods.OCSP {
		err := c.checkOCSP(ctx, cert, issuer)
		if err == nil || errors.Is(err, ErrRevoked) {
			return err
		}
		if errors.Is(err, errStale) { // a CRL may have revoked the certificate since the stale response
			soon, cancel := context.WithTimeout(ctx, crlGrace)
			defer cancel()
			if err := c.checkCRLs(soon, cert, issuer); errors.Is(err, ErrRevoked) {
				return err
			}
			return nil
		}
		unknown = append(unknown, err)
	}
	err := c.checkCRLs(ctx, cert, issuer)
	if err == nil || errors.Is(err, ErrRevoked) {
		return err
	}
	return fmt.Errorf("the certificate's revocation status cannot be determined: %w", errors.Join(append(unknown, err)...))
}

// formatSerial returns a serial number as openssl and keytool print it.
func formatSerial(n *big.Int) string { return fmt.Sprintf("%X", n) }
