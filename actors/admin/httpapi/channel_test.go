package httpapi

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/access"
	"troupe/actors/admin/httpapi/local"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
)

func TestAccess_ACertificateCountsOnlyIfTheAdminPortNeedsIt(t *testing.T) {
	ca, dir := certtest.NewCA(t, "authority"), t.TempDir()
	own := ca.Issue(t, certtest.NamedTemplate("server"))
	certtest.Write(t, dir, map[string][]byte{"own.pem": own.PEM(t), "ca.pem": ca.CertificatePEM()})
	https := tlsserver.HTTPS{KeyStore: tlsstore.Store{Path: filepath.Join(dir, "own.pem")}, TrustStore: tlsstore.Store{Path: filepath.Join(dir, "ca.pem")}}
	r := httptest.NewRequest("GET", "/", nil)
	r.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{own.Certificate}}
	for isNeeded, want := range map[bool]access.Channel{true: access.ChannelAdminCertificate, false: access.ChannelOrdinary} {
		auth := newFakeServer(t).start().auth
		https.NeedCert = isNeeded
		var err error
		auth.clientCertVerifier, err = tlsserver.NewAdminTLS(&https, nil, nil, zerolog.Nop())
		require.NoError(t, err)
		if got := auth.connectionIdentity(r).Channel; got != want {
			t.Errorf("admin.needClientAuth=%t: channel %d, want %d", isNeeded, got, want)
		}
	}
}

func TestAccess_TheOwnerActsAsAnotherUserWithoutACertificate(t *testing.T) {
	f := newProtectedServer(t)
	f.requireCertificate()
	require.NoError(t, os.MkdirAll(filepath.Join(f.cfg.DataDir, "troupe"), 0o755))
	require.NoError(t, f.start().ListenUnixSocket())
	if w := f.send("GET /debug/config", authorization("sasl ann:a")); w.Code != http.StatusForbidden {
		t.Errorf("on the admin port: %d, want 403", w.Code)
	}
	owner, err := local.NewTransport(t.Context(), f.cfg.DataDir, time.Minute)
	require.NoError(t, err)
	r, err := http.NewRequest("GET", "http://localhost/debug/config", nil)
	require.NoError(t, err)
	r.Header = authorization("sasl ann:a")
	response, err := owner.RoundTrip(r)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	if response.StatusCode != http.StatusOK {
		t.Errorf("on the local socket: %d, want 200", response.StatusCode)
	}
}
