package tlsstore

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/security/certtest"
)

func openFiles(t *testing.T, key, trust []byte) *Credentials {
	t.Helper()
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": key, "ca.pem": trust})
	c, err := Open(Store{Path: filepath.Join(dir, "key.pem")}, Store{Path: filepath.Join(dir, "ca.pem")})
	require.NoError(t, err)
	return c
}

func TestCertificatesInUse_OmitTheUnusedRootsOfABundle(t *testing.T) {
	past := certtest.NamedTemplate("expired")
	past.IsCA = true
	past.NotBefore = time.Now().Add(-48 * time.Hour)
	past.Expiry = time.Now().Add(-24 * time.Hour)
	expired, servers, clients := certtest.SelfSigned(t, past), certtest.NewCA(t, "servers"), certtest.NewCA(t, "clients")
	key := servers.Issue(t, certtest.NamedTemplate("own")).PEM(t)
	want := func(c *Credentials, names string) {
		t.Helper()
		var got []string
		for _, one := range c.CertificatesInUse() {
			got = append(got, one.Subject.CommonName)
		}
		if got := strings.Join(slices.Compact(slices.Sorted(slices.Values(got))), " "); got != names {
			t.Errorf("in use: %s; want %s", got, names)
		}
	}
	c := openFiles(t, key, slices.Concat(expired.CertificatePEM(), clients.CertificatePEM(), servers.CertificatePEM()))
	want(c, "own servers")
	client := clients.Issue(t, certtest.NamedTemplate("app")).Certificate
	_, err := c.Current().ServerTrust.VerifyChains([]*x509.Certificate{client}, x509.ExtKeyUsageClientAuth)
	require.NoError(t, err)
	want(c, "clients own servers")
	want(openFiles(t, key, expired.CertificatePEM()), "expired own")
}

func TestPeerCAsDigest_IsEqualForStoresThatTrustTheSameServers(t *testing.T) {
	ca, other := certtest.NewCA(t, "CA"), certtest.NewCA(t, "other")
	one, two := ca.Issue(t, certtest.NamedTemplate("one")), ca.Issue(t, certtest.NamedTemplate("two"))
	digest := func(own *certtest.Identity, trusted ...*certtest.Identity) string {
		var store []byte
		for _, c := range trusted {
			store = append(store, c.CertificatePEM()...)
		}
		return openFiles(t, own.PEM(t), store).Current().PeerCAsDigest()
	}
	if digest(one, ca, other) != digest(two, other, ca, ca) {
		t.Error("the order of the CAs, or a repeated one, changes the digest")
	}
	if digest(one, two) != digest(two, one) {
		t.Error("servers that trust only each other's certificates have different digests")
	}
	if digest(one, ca) == digest(two, ca, other) {
		t.Error("a further CA does not change the digest")
	}
}
