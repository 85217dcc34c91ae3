package chaos

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"troupe/actors/security/certgen"
	"troupe/bench/internal/mesh"
	"troupe/bench/servers/lan"
	"troupe/persistence/durable"
)

// CA signs the certificates with which the servers of a run authenticate each other.
type CA struct{ *certgen.KeyPair }

// certValidity is how long before and after its issue time a certificate is valid.
const certValidity = 7 * 24 * time.Hour

// NewCA creates a CA with a new key.
func NewCA() (*CA, error) {
	pair, err := certgen.Issue(&x509.Certificate{Subject: pkix.Name{CommonName: "troupe chaos " + rand.Text()}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign, NotBefore: time.Now().Add(-certValidity), NotAfter: time.Now().Add(certValidity)}, nil)
	return &CA{pair}, err
}

// KeyStore and TrustStore return the paths of a server's key store and trust store, given the server's directory.
func KeyStore(dir string) string   { return filepath.Join(dir, "quorum.pem") }
func TrustStore(dir string) string { return filepath.Join(dir, "authorities.pem") }

// TLSLines are the lines of zoo.cfg with which a server uses its certificate.
func TLSLines(dir string) []string {
	return []string{"sslQuorum=true", "sslQuorumReloadCertFiles=true", "ssl.quorum.keyStore.location=" + KeyStore(dir),
		"ssl.quorum.trustStore.location=" + TrustStore(dir)}
}

// issue gives every server a new key and certificate.
func (a *CA) issue(e *mesh.Ensemble) error {
	for i := range e.Servers {
		if err := a.IssueTo(i+1, KeyStore(e.Dir(i))); err != nil {
			return err
		}
	}
	return nil
}

// IssueTo writes a key store with a new key and certificate for the server on a host of the LAN.
func (a *CA) IssueTo(host int, file string) error {
	template := &x509.Certificate{Subject: pkix.Name{CommonName: fmt.Sprintf("server.%d", host)},
		NotBefore: time.Now().Add(-certValidity), NotAfter: time.Now().Add(certValidity),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(lan.IP(host))},
		DNSNames:    []string{HostName(host)},
		KeyUsage:    x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	pair, err := certgen.Issue(template, a.KeyPair)
	if err != nil {
		return err
	}
	store, err := pair.KeyStorePEM()
	if err != nil {
		return err
	}
	return InstallStore(file, store)
}

// trustCAs makes every server trust exactly these CAs.
func trustCAs(e *mesh.Ensemble, all ...*CA) error {
	var texts [][]byte
	for _, a := range all {
		texts = append(texts, a.CertificatePEM())
	}
	for i := range e.Servers {
		if err := InstallStore(TrustStore(e.Dir(i)), bytes.Join(texts, nil)); err != nil {
			return err
		}
	}
	return nil
}

// InstallStore writes a key or trust store atomically, so that no server reads a partial one.
func InstallStore(file string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return durable.WriteFile(file, content, 0o600)
}

// issueInitialCerts creates a CA, and issues each server's initial certificate.
func issueInitialCerts(e *mesh.Ensemble) (*CA, error) {
	a, err := NewCA()
	if err != nil {
		return nil, err
	}
	return a, errors.Join(trustCAs(e, a), a.issue(e))
}

// rotateCA is a fault that replaces the CA while the servers run: they get certificates from a new CA, and later trust
// only that one. The killed server can rejoin only if all others have reloaded their files.
func rotateCA(s *Injector) error {
	next, err := NewCA()
	if err != nil {
		return err
	}
	if err := errors.Join(trustCAs(s.Ensemble, *s.ca, next), next.issue(s.Ensemble)); err != nil {
		return err
	}
	*s.ca = next
	s.undo = append(s.undo, func() error { return trustCAs(s.Ensemble, next) })
	return signalFault(anyServer, syscall.SIGKILL)(s)
}

func HostName(lanHost int) string { return fmt.Sprint("zoo", lanHost) }
