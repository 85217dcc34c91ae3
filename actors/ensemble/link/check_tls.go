package link

import (
	"context"

	"troupe/actors/config"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// CheckTLS returns why a peer with the same key and trust stores would reject this server at one of the hosts. It does
// not check revocation.
func CheckTLS(ctx context.Context, q *config.QuorumTLS, hosts []string) error {
	own, err := tlsstore.Open(q.KeyStore, q.TrustStore)
	if err != nil {
		return err
	}
	s := AuthByCertificates(own)
	s.skipHostnameCheck, s.noReverseDNS = q.AnyName, q.NoReverseLookup
	return tlsserver.LoopbackHandshake(ctx, s.config(true, hosts), s.config(false, nil))
}
