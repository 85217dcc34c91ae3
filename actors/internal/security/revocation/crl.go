package revocation

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

// maxCRL is the maximum size of a CRL in bytes, enough for about 400,000 certificates.
const maxCRL = 16 << 20

// revocationList is a certificate revocation list whose signature is verified.
type revocationList struct {
	revoked    map[string]struct{} // serial numbers
	scope      crlScope
	nextUpdate time.Time // nextUpdate: when the CRL expires
	modified   string    // the Last-Modified header of the CRL's download
}

// crlScope is a CRL's issuingDistributionPoint extension: which certificates it covers.
type crlScope struct {
	Point struct {
		Names    []asn1.RawValue  `asn1:"optional,tag:0"`
		Relative pkix.RDNSequence `asn1:"optional,tag:1"`
	} `asn1:"optional,tag:0"`
	Users      bool           `asn1:"optional,tag:1"`
	Issuers    bool           `asn1:"optional,tag:2"`
	Reasons    asn1.BitString `asn1:"optional,tag:3"`
	Indirect   bool           `asn1:"optional,tag:4"`
	Attributes bool           `asn1:"optional,tag:5"`
}

var scopeExtension = asn1.ObjectIdentifier{2, 5, 29, 28}

// checkCRLs looks a certificate up in the first of its distribution points that is readable and covers it.
func (c *Checker) checkCRLs(ctx context.Context, cert, issuer *x509.Certificate) error {
	places := httpURLs(cert.CRLDistributionPoints)
	if len(places) == 0 {
		return errors.New("the certificate has no HTTP CRL distribution point")
	}
	by := sha256.Sum256(issuer.RawSubjectPublicKeyInfo)
	var failed []error
	for _, place := range places {
		l, _, err := c.crlCache.get(ctx, string(by[:])+place,
			func(last *revocationList) (*revocationList, time.Time, error) { return c.read(place, issuer, last) })
		if err == nil {
			err = l.scope.covers(cert)
		}
		if err != nil {
			failed = append(failed, fmt.Errorf("CRL %s: %w", place, err))
			continue
		}
		if _, is := l.revoked[string(cert.SerialNumber.Bytes())]; is {
			return ErrRevoked
		}
		return nil
	}
	return errors.Join(failed...)
}

// crlParseMu serializes the parsing of CRLs, since a large one needs much memory.
var crlParseMu sync.Mutex

// read downloads and parses the CRL at a URL. If the server answers 304 Not Modified, it returns the previous CRL.
func (c *Checker) read(place string, issuer *x509.Certificate, last *revocationList) (*revocationList, time.Time, error) {
	q, err := http.NewRequest(http.MethodGet, place, nil)
	if err != nil {
		return nil, time.Time{}, err
	}
	if last != nil && last.modified != "" {
		q.Header.Set("If-Modified-Since", last.modified)
	}
	data, header, err := c.fetch(q, maxCRL, crlTimeout)
	if err != nil {
		return nil, time.Time{}, err
	}
	next := last
	if data != nil {
		next, err = parse(data, issuer)
		if err != nil {
			return nil, time.Time{}, err
		}
		next.modified = header.Get("Last-Modified")
	}
	if next == nil || !time.Now().Before(next.nextUpdate) {
		return nil, time.Time{}, errors.New("the CRL has expired")
	}
	return next, next.nextUpdate, nil
}

// parse decodes a CRL, and verifies that issuer has signed it.
func parse(data []byte, issuer *x509.Certificate) (*revocationList, error) {
	crlParseMu.Lock()
	defer crlParseMu.Unlock()
	crl, err := x509.ParseRevocationList(fromPEM(data))
	if err != nil {
		return nil, err
	}
	if err := crl.CheckSignatureFrom(issuer); err != nil {
		return nil, fmt.Errorf("the CRL is not signed by the certificate's issuer: %w", err)
	}
	if time.Now().Add(maxClockSkew).Before(crl.ThisUpdate) {
		return nil, errors.New("the CRL is not valid yet")
	}
	l := &revocationList{revoked: make(map[string]struct{}, len(crl.RevokedCertificateEntries)), nextUpdate: crl.NextUpdate.Add(maxClockSkew)}
	for _, e := range crl.Extensions {
		switch {
		case e.Id.Equal(scopeExtension):
			if rest, err := asn1.Unmarshal(e.Value, &l.scope); err != nil || len(rest) > 0 {
				return nil, errors.New("the CRL's issuingDistributionPoint cannot be decoded")
			}
		case e.Critical:
			return nil, fmt.Errorf("the CRL has an unsupported critical extension: %v", e.Id)
		}
	}
	for _, e := range crl.RevokedCertificateEntries {
		l.revoked[string(e.SerialNumber.Bytes())] = struct{}{}
	}
	return l, nil
}

// covers returns an error unless the certificate is within the CRL's scope. Without this check, an attacker could
// substitute one partition of a CRL for another.
func (s *crlScope) covers(cert *x509.Certificate) error {
	named := func(n asn1.RawValue) bool {
		const uri = 6
		return n.Class == asn1.ClassContextSpecific && n.Tag == uri && slices.Contains(cert.CRLDistributionPoints, string(n.Bytes))
	}
	switch {
	case s.Indirect || s.Reasons.BitLength > 0 || len(s.Point.Relative) > 0:
		return errors.New("this kind of CRL is not supported: it is indirect, covers only some revocation reasons, or has a relative distribution point name")
	case s.Attributes || s.Users && cert.IsCA || s.Issuers && !cert.IsCA:
		return errors.New("the CRL covers other certificates: its issuingDistributionPoint excludes this kind of certificate")
	case len(s.Point.Names) > 0 && !slices.ContainsFunc(s.Point.Names, named):
		return errors.New("the downloaded CRL's distribution point does not match the certificate's CRL distribution point")
	}
	return nil
}
