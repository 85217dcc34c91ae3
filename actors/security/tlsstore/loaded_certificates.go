package tlsstore

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
)

// The purposes under which the credentials of the client port and of the quorum port are registered.
const (
	ForClients = "certificates for clients"
	ForPeers   = "certificates between servers"
)

// maxChanges bounds the changes that wait for TakeChanges.
const maxChanges = 1000

// InUse tracks the key and trust stores that a running server has loaded. They can differ from the files on disk if
// these were replaced without a reload, or if the reload failed. It is safe for concurrent use.
type InUse struct {
	mu      sync.Mutex
	byName  map[string]*Credentials // by purpose and paths
	changes []string                // see TakeChanges
	reloads uint64
}

func (u *InUse) add(c *Credentials) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.byName == nil {
		u.byName = make(map[string]*Credentials)
	}
	u.byName[c.purpose+" "+c.stores.String()] = c
}

func (u *InUse) list() (all []*Credentials) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(u.byName)) {
		all = append(all, u.byName[name])
	}
	return all
}

// Loaded returns the keys and certificates that are in use for a purpose, or the zero value. It accesses no file.
func (u *InUse) Loaded(purpose string) KeyMaterial {
	for _, c := range u.list() {
		if c.purpose == purpose {
			return c.Loaded()
		}
	}
	return KeyMaterial{}
}

// Reload rereads all stores whose files have changed or whose last reload failed, including stores without automatic
// reloading.
func (u *InUse) Reload() {
	var reloads sync.WaitGroup
	for _, c := range u.list() {
		reloads.Go(c.Reload)
	}
	reloads.Wait()
}

// RefreshIfDue has changed files read again, for the stores with automatic reloading.
func (u *InUse) RefreshIfDue() {
	for _, c := range u.list() {
		c.Current()
	}
}

// Reloads returns how often a reload has replaced keys and certificates.
func (u *InUse) Reloads() uint64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.reloads
}

func (u *InUse) recordReload(changes []string) {
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.reloads++
	for _, change := range changes {
		if len(u.changes) < maxChanges && !slices.Contains(u.changes, change) { // several ports may share a store
			u.changes = append(u.changes, change)
		}
	}
}

// TakeChanges describes the CAs that reloads have added or removed since its last call.
func (u *InUse) TakeChanges() (changes []string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	changes, u.changes = u.changes, nil
	return changes
}

// Certificate is a certificate in use.
type Certificate struct {
	*x509.Certificate
	Path         string // path of the certificate's store
	InTrustStore bool   // the certificate is in a trust store, not in a key store
}

// LoadedCertificates returns the distinct certificates whose expiry matters, and the errors of stores whose last reload
// failed. It accesses no file.
func (u *InUse) LoadedCertificates() (certificates []Certificate, refused error) {
	for _, c := range u.list() {
		for _, one := range c.CertificatesInUse() {
			isSame := func(other Certificate) bool {
				return other.Equal(one.Certificate) && other.InTrustStore == one.InTrustStore
			}
			if !slices.ContainsFunc(certificates, isSame) {
				certificates = append(certificates, one)
			}
		}
		if err := c.reloadError(); err != nil && (refused == nil || !strings.Contains(refused.Error(), err.Error())) {
			refused = errors.Join(refused, err)
		}
	}
	return certificates, refused
}

// CertificatesInUse returns the certificates whose expiry matters: the server's own chains, and the trusted certificates
// that are in use.
func (c *Credentials) CertificatesInUse() (all []Certificate) {
	now := c.loaded.Load()
	addOwn := func(keys []tls.Certificate, path string) {
		for _, key := range keys {
			for i, one := range parseChain(key) {
				if i == 0 || !bytes.Equal(one.RawIssuer, one.RawSubject) { // the dates of the chain's self-signed root are not checked
					all = append(all, Certificate{one, path, false})
				}
			}
		}
	}
	addOwn(now.Keys, c.stores.Key.Path)
	if c.stores.ClientKey.Path != "" {
		addOwn(now.ClientKeys, c.stores.ClientKey.Path)
	}
	for _, one := range now.Trust.InUse() {
		all = append(all, Certificate{one, c.stores.Trust.Path, true})
	}
	for _, one := range now.ServerTrust.InUse() {
		all = append(all, Certificate{one, cmp.Or(c.stores.ServerTrust.Path, c.stores.Trust.Path), true})
	}
	return all
}
