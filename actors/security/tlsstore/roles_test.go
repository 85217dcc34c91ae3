package tlsstore

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
)

func TestStores_TrustOnlyTheClientCAOfTheLastReload(t *testing.T) {
	dir := t.TempDir()
	servers, old, next := certtest.NewCA(t, "servers"), certtest.NewCA(t, "old"), certtest.NewCA(t, "a CA whose file has another size")
	certtest.Write(t, dir, map[string][]byte{"servers.pem": servers.CertificatePEM(), "clients.pem": old.CertificatePEM()})
	c, err := Stores{Trust: Store{Path: filepath.Join(dir, "servers.pem")}, ServerTrust: Store{Path: filepath.Join(dir, "clients.pem")}}.Open()
	require.NoError(t, err)
	c.Register("clients", false, func(error) {})
	for _, trusted := range []*certtest.Identity{old, next} {
		certtest.Write(t, dir, map[string][]byte{"clients.pem": trusted.CertificatePEM()})
		c.Reload()
		for _, ca := range []*certtest.Identity{servers, old, next} {
			shown := []*x509.Certificate{ca.Issue(t, certtest.NamedTemplate("app")).Certificate}
			if _, err := c.Current().ServerTrust.VerifyChains(shown, x509.ExtKeyUsageClientAuth); (err == nil) != (ca == trusted) {
				t.Errorf("a client of %s while %s is trusted: error %v", ca.Certificate.Subject, trusted.Certificate.Subject, err)
			}
		}
	}
}

func TestStores_FollowTheirFilesButRefuseATruncatedOne(t *testing.T) {
	dir := t.TempDir()
	ca := certtest.NewCA(t, "ca").CertificatePEM()
	certtest.Write(t, dir, map[string][]byte{"ca.pem": ca})
	c, err := Open(Store{}, Store{Path: filepath.Join(dir, "ca.pem")})
	require.NoError(t, err)
	reloads := make(chan error, 2)
	c.Register("clients", true, func(err error) { reloads <- err })
	certtest.Write(t, dir, map[string][]byte{"ca.pem": slices.Concat(ca, ca[:100])})
	wait.Until(t, "the file is read again", func() bool { return c.Current().Trust != nil && len(reloads) > 0 })
	if <-reloads == nil {
		t.Error("a truncated file is accepted")
	}
}

func TestReadSecret_RefusesALongFile(t *testing.T) {
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"secret": make([]byte, 2*maxSecret)})
	if _, err := ReadSecret(filepath.Join(dir, "secret")); err == nil {
		t.Error("the beginning of the file is taken for the secret")
	}
}
