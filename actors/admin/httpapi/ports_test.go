package httpapi

import (
	"crypto/tls"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/actors/security/certtest"
	"troupe/actors/security/tlsserver"
	"troupe/actors/security/tlsstore"
	"troupe/wire"
)

func TestPorts_EnforceTheirTLSSettings(t *testing.T) {
	own, dir := certtest.SelfSigned(t, certtest.NamedTemplate("operator")), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"own.pem": own.PEM(t)})
	store := tlsstore.Store{Path: filepath.Join(dir, "own.pem")}
	only := &tlsserver.HTTPS{KeyStore: store, TrustStore: store, NeedCert: true, Only: true}
	unified := &tlsserver.HTTPS{KeyStore: store, TrustStore: store, NeedCert: true}
	const refused = 0 // by TLS
	for name, c := range map[string]struct {
		listen           func(*Server) (net.Addr, error)
		https            *tlsserver.HTTPS
		plain, certified int
	}{
		"admin":            {listen: (*Server).Listen, plain: 401},
		"admin, unified":   {listen: (*Server).Listen, https: unified, plain: 401, certified: 200},
		"admin, HTTPS":     {listen: (*Server).Listen, https: only, plain: refused, certified: 200},
		"Keeper's HTTPS":   {listen: (*Server).ListenHTTPS, https: unified, plain: refused, certified: 200},
		"metrics":          {listen: (*Server).ListenMetrics, plain: 404},
		"metrics by HTTPS": {listen: (*Server).ListenMetricsHTTPS, https: only, plain: refused, certified: 404},
	} {
		f := newFakeServer(t)
		f.tree.RootACL = []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "x509", ID: "CN=operator"}}}
		f.cfg.Admin = config.Admin{Address: "127.0.0.1", HTTPS: c.https}
		f.cfg.Exporter = config.Exporter{Address: "127.0.0.1", HTTPS: c.https}
		f.cfg.Keeper.HTTPS = c.https
		address, err := c.listen(f.start())
		require.NoError(t, err)
		status := func(scheme string, keys []tls.Certificate) int {
			transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true, Certificates: keys}}
			response, err := (&http.Client{Transport: transport}).Get(scheme + "://" + address.String() + "/debug/config")
			if err != nil {
				return refused
			}
			defer response.Body.Close()
			if response.StatusCode == http.StatusBadRequest { // net/http's answer to plain HTTP, unless a reset overtakes it
				return refused
			}
			if response.StatusCode == http.StatusOK && response.Header.Get("Strict-Transport-Security") == "" {
				t.Errorf("%s: the response lacks Strict-Transport-Security", name)
			}
			return response.StatusCode
		}
		if got := status("http", nil); got != c.plain {
			t.Errorf("%s, plain HTTP: %d, want %d", name, got, c.plain)
		}
		if c.https == nil {
			continue
		}
		if with, without := status("https", own.TLS()), status("https", nil); with != c.certified || without != refused {
			t.Errorf("%s: %d with a certificate and %d without, want %d and a refusal", name, with, without, c.certified)
		}
	}
}
