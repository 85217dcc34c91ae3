package tlsstore

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/trust"
)

// Stores are the stores for one kind of connection. Any of them may have an empty path, which means that there is none.
//
// As in ZooKeeper 3.10, each role in a handshake may have a store of its own:
//
//	role               presents                 verifies the other side with
//	server (accepts)   Key                      ServerTrust, or else Trust
//	client (dials)     ClientKey, or else Key   Trust
type Stores struct {
	Key, Trust             Store
	ClientKey, ServerTrust Store
}

// KeyMaterial is the content of Stores.
type KeyMaterial struct {
	Keys  []tls.Certificate // sorted by preference for server authentication
	Trust *trust.Anchors    // nil if there is no trust store
	// ClientKeys and ServerTrust equal Keys and Trust, unless they have stores of their own.
	ClientKeys  []tls.Certificate
	ServerTrust *trust.Anchors
}

func (s *Stores) all() []*Store {
	return slices.DeleteFunc([]*Store{&s.Key, &s.ClientKey, &s.Trust, &s.ServerTrust}, func(one *Store) bool { return one.Path == "" })
}

// String lists the stores' paths.
func (s Stores) String() string {
	var paths []string
	for _, store := range s.all() {
		paths = append(paths, store.Path)
	}
	return strings.Join(slices.Compact(paths), ", ")
}

// ForDialing returns the key store and the trust store of the client role.
func (s Stores) ForDialing() Stores {
	if s.ClientKey.Path != "" {
		return Stores{Key: s.ClientKey, Trust: s.Trust}
	}
	return Stores{Key: s.Key, Trust: s.Trust}
}

// Files returns the paths of the files that make up the stores.
func (s Stores) Files() (all []string) {
	for _, store := range s.all() {
		all = append(all, store.files()...)
	}
	return all
}

func (s Stores) read() (k KeyMaterial, err error) {
	if k.Keys, err = readKeys(s.Key, x509.ExtKeyUsageServerAuth, nil); err != nil {
		return k, err
	}
	if k.ClientKeys, err = readKeys(s.ClientKey, x509.ExtKeyUsageClientAuth, k.Keys); err != nil {
		return k, err
	}
	if k.Trust, err = readTrust(s.Trust, nil); err != nil {
		return k, err
	}
	if k.ServerTrust, err = readTrust(s.ServerTrust, k.Trust); err != nil {
		return k, err
	}
	for _, key := range k.allKeys() {
		chain := parseChain(key)
		k.Trust.MarkIssuerInUse(chain)
		k.ServerTrust.MarkIssuerInUse(chain)
	}
	return k, nil
}

func readKeys(s Store, use x509.ExtKeyUsage, fallback []tls.Certificate) ([]tls.Certificate, error) {
	if s.Path == "" {
		return fallback, nil
	}
	keys, err := s.Keys()
	if err != nil {
		return nil, fmt.Errorf("key store %s: %w", s.Path, err)
	}
	return trust.SortKeysByPreference(keys, use), nil
}

func readTrust(s Store, fallback *trust.Anchors) (*trust.Anchors, error) {
	if s.Path == "" {
		return fallback, nil
	}
	list, err := s.CACertificates()
	if err != nil {
		return nil, fmt.Errorf("trust store %s: %w", s.Path, err)
	}
	return trust.New(list), nil
}

// parseChain returns a key's certificates, leaf first. It skips those that cannot be parsed, which a peer would reject.
func parseChain(key tls.Certificate) (chain []*x509.Certificate) {
	for _, der := range key.Certificate {
		if c, err := x509.ParseCertificate(der); err == nil {
			chain = append(chain, c)
		}
	}
	return chain
}

// describeChanges names the CAs that a reload has added to the trust stores, or removed from them.
func (s Stores) describeChanges(before, after KeyMaterial) (all []string) {
	compare := func(store Store, before, after *trust.Anchors) {
		if store.Path == "" {
			return
		}
		for _, c := range missingIn(before, after) {
			all = append(all, fmt.Sprintf("added the CA %s to %s", describeCA(c), store.Path))
		}
		for _, c := range missingIn(after, before) {
			all = append(all, fmt.Sprintf("removed the CA %s from %s", describeCA(c), store.Path))
		}
	}
	compare(s.Trust, before.Trust, after.Trust)
	compare(s.ServerTrust, before.ServerTrust, after.ServerTrust)
	return all
}

// missingIn returns the certificates of other that a lacks.
func missingIn(a, other *trust.Anchors) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(other.Certificates()), func(c *x509.Certificate) bool {
		return slices.ContainsFunc(a.Certificates(), c.Equal)
	})
}

// describeCA includes the start of the fingerprint, because a reissued CA keeps its subject.
func describeCA(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return fmt.Sprintf("%q (SHA-256 %s...)", c.Subject, strings.ReplaceAll(fmt.Sprintf("% X", sum[:4]), " ", ":"))
}
