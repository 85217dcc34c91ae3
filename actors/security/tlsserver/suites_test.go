package tlsserver

import (
	"crypto/tls"
	"os/exec"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
)

func openWithSuites(t *testing.T, suites ...uint16) *port {
	return open(t, false, func(s *Settings) {
		s.Suites = suites
		s.ClientAuth = tls.NoClientCert
	})
}

// TestSuites_RestrictTLS13: the client offers all three suites, and gets the listed one. This depends on an
// implementation detail of crypto/tls; see restrictTLS13Suites.
func TestSuites_RestrictTLS13(t *testing.T) {
	for _, suite := range []uint16{tls.TLS_AES_128_GCM_SHA256, tls.TLS_AES_256_GCM_SHA384, tls.TLS_CHACHA20_POLY1305_SHA256} {
		p := openWithSuites(t, suite, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384)
		client, err := p.dial(p.client(nil))
		require.NoError(t, err)
		p.accept()
		if got := client.ConnectionState().CipherSuite; got != suite {
			t.Errorf("suite = %s, want %s", tls.CipherSuiteName(got), tls.CipherSuiteName(suite))
		}
		require.NoError(t, client.Close())
	}
}

// TestSuites_OpenSSLClients covers what Go's client cannot send.
func TestSuites_OpenSSLClients(t *testing.T) {
	_, missing := exec.LookPath("openssl")
	servertest.RequireDependency(t, missing)
	p := openWithSuites(t, tls.TLS_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384)
	for flags, want := range map[string]string{
		"-groups X448:P-256":                           "TLS_AES_256_GCM_SHA384", // the first key share is unusable, which causes a HelloRetryRequest
		"-ciphersuites TLS_AES_128_GCM_SHA256":         "ECDHE-ECDSA-AES256-GCM-SHA384",
		"-ciphersuites TLS_AES_128_GCM_SHA256 -tls1_3": "(NONE)",
	} {
		args := append([]string{"s_client", "-connect", p.ln.Addr().String()}, strings.Fields(flags)...)
		out, err := exec.CommandContext(t.Context(), "openssl", args...).CombinedOutput()
		if !strings.Contains(string(out), "Cipher is "+want) {
			t.Errorf("%s: want the cipher %s, got %v:\n%s", flags, want, err, out)
		}
	}
}

func TestCheckSuite_RefusesASuiteThatIsNotListed(t *testing.T) {
	if checkSuite(tls.TLS_AES_128_GCM_SHA256, []uint16{tls.TLS_AES_256_GCM_SHA384}) == nil {
		t.Error("the suite is accepted")
	}
}
