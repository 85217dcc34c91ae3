package tlsstore

import (
	"crypto/x509"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// TestOpen_PrefersValidServerCertificate: like Java, a server shows the certificate that is valid and for servers,
// wherever it is in the store.
func TestOpen_PrefersValidServerCertificate(t *testing.T) {
	old, forClients := certtest.NamedTemplate("expired"), certtest.NamedTemplate("for clients")
	old.NotBefore, old.Expiry = time.Now().Add(-48*time.Hour), time.Now().Add(-24*time.Hour)
	forClients.ExtKeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	var store []byte
	for _, w := range []certtest.Template{forClients, old, certtest.NamedTemplate("first"), certtest.NamedTemplate("second")} {
		store = append(store, certtest.SelfSigned(t, w).PEM(t)...)
	}
	dir := t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"keys.pem": store})
	c, err := Open(Store{Path: filepath.Join(dir, "keys.pem")}, Store{})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, k := range c.Current().Keys {
		got = append(got, k.Leaf.Subject.CommonName)
	}
	if want := []string{"first", "second", "expired", "for clients"}; !slices.Equal(got, want) {
		t.Errorf("the keys are tried as %q, want %q", got, want)
	}
}
