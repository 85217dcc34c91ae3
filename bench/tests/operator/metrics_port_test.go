//go:build integration

package operator

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

// TestMetricsPort_AcceptsPlaintextOnlyIfUnified: HTTP and HTTPS may share a port, as in ZooKeeper 3.10.
func TestMetricsPort_AcceptsPlaintextOnlyIfUnified(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"key.pem": ca.Issue(t, certtest.NamedTemplate("zk1", "127.0.0.1")).PEM(t)})
	roots := x509.NewCertPool()
	roots.AddCert(ca.Certificate)
	scraper := http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	for only, plaintext := range map[bool]int{false: http.StatusOK, true: http.StatusBadRequest} {
		s := start(t, 1, func(cfg *config.Config) {
			cfg.Exporter.Address = "127.0.0.1"
			cfg.Exporter.HTTPS = &tlsserver.HTTPS{Only: only, KeyStore: tlsstore.Store{Path: filepath.Join(dir, "key.pem")}}
		})[0]
		address, err := s.admin.ListenMetricsHTTPS()
		require.NoError(t, err)
		for scheme, want := range map[string]int{"http": plaintext, "https": http.StatusOK} {
			reply, err := scraper.Get(scheme + "://" + address.String() + "/metrics")
			require.NoError(t, err)
			require.NoError(t, reply.Body.Close())
			if reply.StatusCode != want {
				t.Errorf("HTTPS only = %t: status over %s = %d, want %d", only, scheme, reply.StatusCode, want)
			}
		}
	}
}
