package tlsserver

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"testing"
	"time"

	"troupe/actors/security/certtest"
)

// TestListener_AcceptsCertificateInTrustStoreLikeJava: a client certificate that Go would reject is accepted if it is
// itself in the trust store, as in Java.
func TestListener_AcceptsCertificateInTrustStoreLikeJava(t *testing.T) {
	old := certtest.SelfSigned(t, certtest.Template{Subject: certtest.NamedTemplate("old").Subject, NotBefore: time.Unix(0, 0), Expiry: time.Unix(1e9, 0)})
	path := filepath.Join(t.TempDir(), "trust.pem")
	p := open(t, false, func(s *Settings) {
		ca, err := os.ReadFile(s.TrustStore.Path)
		if err != nil {
			t.Fatal(err)
		}
		certtest.Write(t, filepath.Dir(path), map[string][]byte{"trust.pem": append(ca, old.CertificatePEM()...)})
		s.TrustStore.Path = path
	})
	come := func(p *port, own *certtest.Identity) error {
		settings := p.client(nil)
		settings.Certificates = []tls.Certificate{{Certificate: [][]byte{own.Certificate.Raw}, PrivateKey: own.Key}}
		client, err := p.dial(settings)
		if err == nil {
			err = client.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		}
		if err == nil {
			if _, err = client.Read(make([]byte, 1)); os.IsTimeout(err) {
				return nil // a timeout means that the connection was accepted and is idle
			}
		}
		return err
	}
	if err := come(p, old); err != nil {
		t.Errorf("an expired certificate that is itself in the trust store was rejected: %v", err)
	}
}
