package trust

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// Anchors are the certificates of a trust store. A nil *Anchors trusts nobody.
type Anchors struct {
	list []*x509.Certificate
	used []atomic.Bool // by index in list: see InUse
	pool *x509.CertPool
}

// New returns the anchors for the certificates of a trust store.
func New(list []*x509.Certificate) *Anchors {
	a := &Anchors{list: list, used: make([]atomic.Bool, len(list)), pool: x509.NewCertPool()}
	for _, c := range list {
		// Trust anchors are exempt from date and usage checks, so give crypto/x509 a copy without those limits.
		always := withoutDates(c)
		always.KeyUsage, always.ExtKeyUsage, always.UnknownExtKeyUsage = 0, nil, nil
		a.pool.AddCert(always)
	}
	return a
}

// withoutDates returns a copy of a certificate that is valid at all times. Its signature still verifies, since that covers the raw bytes.
func withoutDates(c *x509.Certificate) *x509.Certificate {
	always := *c
	always.NotBefore = time.Time{}
	always.NotAfter = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)
	return &always
}

// Pool returns the anchors as the acceptable CAs that a server announces; nil for none.
func (a *Anchors) Pool() *x509.CertPool {
	if a == nil {
		return nil
	}
	return a.pool
}

// VerifyChains verifies a peer's certificates, leaf first, and returns the chains to trust anchors. It does not check
// host names: see VerifyHost.
func (a *Anchors) VerifyChains(shown []*x509.Certificate, use x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	chains, err := a.findChains(shown, use)
	a.markRootInUse(chains)
	return chains, err
}

// ChainsIgnoringDates is like VerifyChains for the certificates of an open connection, which may have expired since its
// handshake. It returns no chain if they are not trusted.
func (a *Anchors) ChainsIgnoringDates(shown []*x509.Certificate, use x509.ExtKeyUsage) [][]*x509.Certificate {
	timeless := make([]*x509.Certificate, len(shown))
	for i, c := range shown {
		timeless[i] = withoutDates(c)
	}
	chains, _ := a.VerifyChains(timeless, use) // the peer learns the reason at its next handshake
	return chains
}

func (a *Anchors) findChains(shown []*x509.Certificate, use x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	if len(shown) == 0 {
		return nil, errors.New("the peer presents no certificate")
	}
	if a == nil {
		return nil, errors.New("cannot verify the peer's certificate: there is no trust store")
	}
	leaf := shown[0]
	if slices.ContainsFunc(a.list, leaf.Equal) {
		return [][]*x509.Certificate{{leaf}}, nil
	}
	intermediates := x509.NewCertPool()
	for _, c := range shown[1:] {
		intermediates.AddCert(c)
	}
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: a.pool, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{use}})
	if err == nil {
		return chains, nil
	}
	if chain := a.chainWithSHA1(shown, use); chain != nil {
		return [][]*x509.Certificate{chain}, nil
	}
	if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); unknown {
		return nil, a.explainUnknown(err, shown)
	}
	return nil, explainVerifyError(err, leaf)
}

// explainUnknown explains an unknown-authority error. crypto/x509 also reports that for a SHA-1 signature, which may
// hide the real cause.
func (a *Anchors) explainUnknown(err error, shown []*x509.Certificate) error {
	leaf := shown[0]
	if a.chainWithSHA1(shown, x509.ExtKeyUsageAny) != nil {
		return explainVerifyError(x509.CertificateInvalidError{Cert: leaf, Reason: x509.IncompatibleUsage}, leaf)
	}
	for _, c := range shown {
		if !validAt(c, time.Now()) && !bytes.Equal(c.RawIssuer, c.RawSubject) {
			return explainVerifyError(x509.CertificateInvalidError{Cert: c, Reason: x509.Expired, Detail: "it is in the chain"}, leaf)
		}
	}
	for _, c := range shown {
		for _, named := range a.list {
			if !bytes.Equal(named.RawSubject, c.RawIssuer) {
				continue
			}
			failed := named.CheckSignature(c.SignatureAlgorithm, c.RawTBSCertificate, c.Signature)
			_, insecure := errors.AsType[x509.InsecureAlgorithmError](failed)
			switch {
			case insecure:
				return fmt.Errorf("%w: the certificate of %q is signed with %v, an insecure signature algorithm", err, c.Subject, c.SignatureAlgorithm)
			case failed != nil, bytes.Equal(c.RawIssuer, c.RawSubject) && !isAuthority(named):
				return fmt.Errorf("%w: the trust store's certificate for %q does not match the peer's certificate chain; "+
					"if that certificate was reissued, import the new one into the trust store", err, named.Subject)
			case !isAuthority(named):
				return fmt.Errorf("%w: the certificate of %q in the trust store is not marked as a CA (keytool -ext bc:c)", err, named.Subject)
			}
			return err // the issuer is trusted; err names the constraint that the chain violates
		}
	}
	return fmt.Errorf("%w: the trust store has neither the certificate of %q nor that of its issuer %q", err, leaf.Subject, leaf.Issuer)
}

// explainVerifyError adds the dates or the key usage to a verification error.
func explainVerifyError(err error, leaf *x509.Certificate) error {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		switch invalid.Reason {
		case x509.Expired:
			return fmt.Errorf("%w: the certificate of %q is valid from %s to %s only",
				err, invalid.Cert.Subject, formatDate(invalid.Cert.NotBefore), formatDate(invalid.Cert.NotAfter))
		case x509.IncompatibleUsage:
			return fmt.Errorf("%w: the extended key usage of the certificate of %q does not allow this use (TLS client or server authentication)",
				err, leaf.Subject)
		}
	}
	return err
}

func formatDate(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// Certificates returns the certificates of the trust store. The caller must not change them.
func (a *Anchors) Certificates() []*x509.Certificate {
	if a == nil {
		return nil
	}
	return a.list
}
