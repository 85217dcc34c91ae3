package tlsstore

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"troupe/actors/security/trust"
)

// ClientCAsDigest identifies the set of certificates that verify clients, whatever the store's format and order.
func (k KeyMaterial) ClientCAsDigest() string { return digestOf(k.ServerTrust.Certificates()) }

// PeerCAsDigest is like ClientCAsDigest for the certificates that verify peers, in both roles.
func (k KeyMaterial) PeerCAsDigest() string {
	return digestOf(withOwnLeaves(k.Trust, k.Keys)) + " " + digestOf(withOwnLeaves(k.ServerTrust, k.ClientKeys))
}

// withOwnLeaves completes a trust store that has only the other servers' certificates, so that it equals theirs.
func withOwnLeaves(anchors *trust.Anchors, keys []tls.Certificate) []*x509.Certificate {
	all := slices.Clone(anchors.Certificates())
	if !trustsIssuer(anchors, keys) {
		for _, key := range keys {
			all = append(all, key.Leaf)
		}
	}
	return all
}

func digestOf(list []*x509.Certificate) string {
	var sums []string
	for _, c := range list {
		sums = append(sums, fmt.Sprintf("%x", sha256.Sum256(c.Raw)))
	}
	slices.Sort(sums)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, slices.Compact(sums))))
}
