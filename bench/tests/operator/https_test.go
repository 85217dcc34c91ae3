//go:build integration

package operator

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// TestHTTPS_SupportsPortUnificationAndClientCertificates: the admin port accepts HTTPS, with port unification also
// HTTP, and can require client certificates.
func TestHTTPS_SupportsPortUnificationAndClientCertificates(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	own, operator := ca.Issue(t, certtest.NamedTemplate("zk1", "127.0.0.1")), ca.Issue(t, certtest.NamedTemplate("operator"))
	key, trust := filepath.Join(dir, "key.p12"), filepath.Join(dir, "trust.p12")
	for path, store := range map[string][]byte{key: own.PKCS12(t), trust: ca.TrustPKCS12(t)} {
		if err := os.WriteFile(path, store, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.Certificate)
	anonymous := &tls.Config{RootCAs: roots}
	known := anonymous.Clone()
	known.Certificates = []tls.Certificate{{Certificate: [][]byte{operator.Certificate.Raw}, PrivateKey: operator.Key}}
	ask := func(url string, with *tls.Config) (status int, header http.Header) {
		c := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: with, DisableKeepAlives: true}}
		a, err := c.Get(url)
		if err != nil {
			return 0, nil
		}
		defer a.Body.Close()
		_, _ = io.Copy(io.Discard, a.Body) // discard the body: only the status is checked
		return a.StatusCode, a.Header
	}
	for _, c := range []struct {
		only, need            bool
		plain, anonymous, own int // the status that each kind of client gets
	}{{false, false, 200, 200, 200}, {false, true, 200, 0, 200}, {true, false, 400, 200, 200}, {true, true, 400, 0, 200}} {
		s := start(t, 1, func(cfg *config.Config) {
			cfg.Admin.HTTPS = &tlsserver.HTTPS{Only: c.only, NeedCert: c.need, KeyStore: tlsstore.Store{Path: key, Password: certtest.Password},
				TrustStore: tlsstore.Store{Path: trust, Password: certtest.Password}}
		})[0]
		url := s.commands + "/commands/ruok"
		secure := strings.Replace(url, "http:", "https:", 1)
		plain, _ := ask(url, nil)
		anonymousStatus, _ := ask(secure, anonymous)
		theirs, header := ask(secure, known)
		if plain != c.plain || anonymousStatus != c.anonymous || theirs != c.own {
			t.Errorf("%+v: got status %d over plain HTTP, %d without a certificate and %d with one", c, plain, anonymousStatus, theirs)
		}
		if !strings.HasPrefix(header.Get("Strict-Transport-Security"), "max-age=86400") {
			t.Errorf("headers = %v, want Strict-Transport-Security with max-age=86400", header)
		}
	}
}
