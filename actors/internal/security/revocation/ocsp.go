package revocation

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"golang.org/x/crypto/ocsp"
)

// maxOCSPResponse is the maximum size of an OCSP response, in bytes.
const maxOCSPResponse = 64 << 10

// ocspResponse is a verified OCSP response.
type ocspResponse struct {
	status       int    // ocsp.Good, ocsp.Revoked or ocsp.Unknown
	responderURL string // URL of the responder
}

// errStale means that the responder is unreachable, but its last response is still valid and says good.
var errStale = errors.New("the OCSP responder is unreachable, but its last response is still valid")

// checkOCSP queries a certificate's OCSP responders. The status "unknown" is a response too, and replaces a cached one.
func (c *Checker) checkOCSP(ctx context.Context, cert, issuer *x509.Certificate) error {
	responders := httpURLs(cert.OCSPServer)
	if len(responders) == 0 {
		return errors.New("the certificate names no OCSP responder")
	}
	by := sha256.Sum256(issuer.RawSubjectPublicKeyInfo)
	a, old, err := c.ocspCache.get(ctx, string(by[:])+string(cert.SerialNumber.Bytes()), func(ocspResponse) (ocspResponse, time.Time, error) {
		unknown, valid := ocspResponse{}, time.Time{}
		var failed []error
		for _, r := range responders {
			a, until, err := c.queryResponder(r, cert, issuer)
			switch {
			case err != nil:
				failed = append(failed, err)
			case a.status == ocsp.Unknown: // the next responder may know the certificate
				unknown, valid = a, until
			default:
				return a, until, nil
			}
		}
		if unknown.status == ocsp.Unknown {
			return unknown, valid, nil
		}
		return ocspResponse{}, time.Time{}, errors.Join(failed...)
	})
	switch {
	case err != nil:
		return err
	case a.status == ocsp.Revoked:
		return ErrRevoked
	case a.status == ocsp.Unknown:
		return fmt.Errorf("OCSP responder %s answers \"unknown\": it does not know the certificate", a.responderURL)
	case old:
		return errStale
	}
	return nil
}

func (c *Checker) queryResponder(responder string, cert, issuer *x509.Certificate) (a ocspResponse, until time.Time, err error) {
	question, err := ocsp.CreateRequest(cert, issuer, nil)
	if err != nil {
		return a, until, err
	}
	q, err := http.NewRequest(http.MethodPost, responder, bytes.NewReader(question))
	if err != nil {
		return a, until, err
	}
	q.Header.Set("Content-Type", "application/ocsp-request")
	data, _, err := c.fetch(q, maxOCSPResponse, ocspTimeout)
	if err != nil {
		return a, until, err
	}
	r, err := ocsp.ParseResponseForCert(data, cert, issuer)
	if err == nil {
		until, err = checkOCSPResponse(r, issuer, time.Now())
	}
	if err != nil {
		return a, until, fmt.Errorf("OCSP responder %s: %w", q.URL.Redacted(), err)
	}
	return ocspResponse{r.Status, q.URL.Redacted()}, until, nil
}

// checkOCSPResponse does the checks that ParseResponseForCert omits: the validity period, and that the CA has authorized the
// signer. It returns when the response expires.
func checkOCSPResponse(r *ocsp.Response, issuer *x509.Certificate, now time.Time) (time.Time, error) {
	until := r.NextUpdate
	if until.IsZero() {
		until = r.ThisUpdate
	}
	until = until.Add(maxClockSkew)
	signer := r.Certificate
	switch {
	case now.Add(maxClockSkew).Before(r.ThisUpdate) || !now.Before(until):
		return until, fmt.Errorf("the OCSP response is not current: it is valid from %s to %s",
			r.ThisUpdate.Format(time.RFC3339), r.NextUpdate.Format(time.RFC3339))
	case signer == nil || signer.Equal(issuer):
		return until, nil
	case !slices.Contains(signer.ExtKeyUsage, x509.ExtKeyUsageOCSPSigning):
		return until, errors.New("the OCSP response's signer is not authorized: its certificate lacks the extended key usage OCSPSigning")
	case now.Before(signer.NotBefore) || now.After(signer.NotAfter):
		return until, errors.New("the OCSP signer's certificate has expired")
	}
	return until, nil
}
