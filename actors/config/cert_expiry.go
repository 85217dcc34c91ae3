package config

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"time"

	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// expiryWarningPeriod is how long before a certificate expires the server warns of it.
const expiryWarningPeriod = 30 * 24 * time.Hour

// certificatesOf returns the certificates whose expiry matters: for a key store, its certificate chains without their roots;
// for a trust store, its CAs.
func certificatesOf(s tlsstore.Store, isKeyStore bool) (list []*x509.Certificate, err error) {
	if !isKeyStore {
		return s.CACertificates()
	}
	keys, err := s.Keys()
	for _, k := range keys {
		list = append(list, k.Leaf)
		for _, der := range k.Certificate[1:] {
			c, err := x509.ParseCertificate(der)
			if err != nil {
				return nil, err
			}
			if !bytes.Equal(c.RawIssuer, c.RawSubject) { // skip a self-signed root, whose validity dates are not checked
				list = append(list, c)
			}
		}
	}
	return list, err
}

// warnOfExpiry warns of the certificates in a store that have expired or soon will.
func (p *parser) warnOfExpiry(e entry, own bool, list []*x509.Certificate) {
	const most = 5
	late := 0
	for _, c := range list {
		left := time.Until(c.NotAfter)
		if left > expiryWarningPeriod {
			continue
		}
		late++
		if late > most {
			continue
		}
		on := c.NotAfter.UTC().Format(time.DateOnly)
		switch {
		case left > 0:
			p.warn(e, fmt.Sprintf("the certificate of %q expires on %s", c.Subject, on))
		case own:
			p.warn(e, fmt.Sprintf("the certificate of %q expired on %s: peers and clients reject it unless their trust stores contain it", c.Subject, on))
		default:
			p.warn(e, fmt.Sprintf("the certificate of %q expired on %s; it is still trusted, as in Java", c.Subject, on))
		}
	}
	if late > most {
		p.warn(e, fmt.Sprintf("%d more certificates expire within %d days or have expired", late-most, expiryWarningPeriod/(24*time.Hour)))
	}
}

// tlsStores returns the stores of each TLS port, and those for a live migration.
func (c *Config) tlsStores() []tlsstore.Stores {
	all := []tlsstore.Stores{c.Secure.PortStores()}
	for _, q := range []*QuorumTLS{c.QuorumTLS, c.FollowTLS} {
		if q != nil {
			all = append(all, q.Stores())
		}
	}
	for _, h := range []*tlsserver.HTTPS{c.Admin.HTTPS, c.Exporter.HTTPS, c.Keeper.HTTPS} {
		if h != nil {
			all = append(all, tlsstore.Stores{Key: h.KeyStore, Trust: h.TrustStore})
		}
	}
	return all
}

// FirstExpiry reads the stores, and returns the earliest expiry of the server's certificates and of their trusted issuers;
// the zero time if it has none.
func (c *Config) FirstExpiry() (first time.Time) {
	for _, s := range c.tlsStores() {
		stores, err := s.Open()
		if err != nil {
			continue // the code that opens the store for TLS reports this error
		}
		for _, one := range stores.CertificatesInUse() {
			if first.IsZero() || one.NotAfter.Before(first) {
				first = one.NotAfter
			}
		}
	}
	return first
}
