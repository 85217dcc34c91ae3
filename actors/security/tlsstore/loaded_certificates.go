package tlsstore

import (
	"bytes"
	"crypto/x509"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
)

// InUse tracks the key and trust stores that a running server has loaded. They can differ from the files on disk if
// these were replaced without a reload, or if the reload failed. It is safe for concurrent use.
type InUse struct {
	mu        sync.Mutex
	byPurpose map[string]*Credentials // credentials by purpose
}

func (u *InUse) add(what string, c *Credentials) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byPurpose == nil {
		u.byPurpose = make(map[string]*Credentials)
	}
	u.byPurpose[what] = c
}

func (u *InUse) list() (all []*Credentials) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, what := range slices.Sorted(maps.Keys(u.byPurpose)) {
		all = append(all, u.byPurpose[what])
	}
	return all
}

// Reload rereads all stores whose files have changed or whose last reload failed, including stores without automatic
// reloading.
func (u *InUse) Reload() {
	for _, c := range u.list() {
		c.mu.Lock()
		c.refresh(c.reloadErr != nil)
		c.mu.Unlock()
	}
}

// Certificate is a certificate in use.
type Certificate struct {
	*x509.Certificate
	Path         string // path of the certificate's store
	InTrustStore bool   // the certificate is in a trust store, not in a key store
}

// LoadedCertificates returns the distinct certificates in use, and the errors of stores whose last reload failed.
// Stores with automatic reloading are refreshed first.
func (u *InUse) LoadedCertificates() (certificates []Certificate, refused error) {
	add := func(c *x509.Certificate, path string, trusted bool) {
		if !slices.ContainsFunc(certificates, func(other Certificate) bool { return other.Equal(c) && other.InTrustStore == trusted }) {
			certificates = append(certificates, Certificate{c, path, trusted})
		}
	}
	for _, c := range u.list() {
		now := c.Current()
		for _, key := range now.Keys {
			for i, der := range key.Certificate {
				// skip the chain's self-signed root, whose validity dates are not checked
				if one, err := x509.ParseCertificate(der); err == nil && (i == 0 || !bytes.Equal(one.RawIssuer, one.RawSubject)) {
					add(one, c.key.Path, false)
				}
			}
		}
		for _, one := range now.Trust.Certificates() {
			add(one, c.trust.Path, true)
		}
		c.mu.Lock()
		if c.reloadErr != nil && (refused == nil || !strings.Contains(refused.Error(), c.reloadErr.Error())) {
			refused = errors.Join(refused, c.reloadErr)
		}
		c.mu.Unlock()
	}
	return certificates, refused
}
