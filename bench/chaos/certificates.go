package chaos

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"troupe/bench/servers/lan"
	"troupe/bench/servers/mesh"
	"troupe/persistence/durable"
)

// CA signs the certificates with which the servers of a run authenticate each other.
type CA struct {
	cert       *x509.Certificate
	Text       []byte // the certificate as PEM
	key        *ecdsa.PrivateKey
	lastSerial int64 // serial number of the last certificate issued
}

// certValidity is how long before and after its issue time a certificate is valid.
const certValidity = 7 * 24 * time.Hour

func NewCA() (*CA, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	a := &CA{key: key, lastSerial: 1}
	a.cert = &x509.Certificate{SerialNumber: big.NewInt(a.lastSerial), Subject: pkix.Name{CommonName: "troupe chaos " + rand.Text()}, IsCA: true,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign, NotBefore: time.Now().Add(-certValidity), NotAfter: time.Now().Add(certValidity)}
	der, err := x509.CreateCertificate(rand.Reader, a.cert, a.cert, key.Public(), key)
	a.Text = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	return a, err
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
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	a.lastSerial++
	template := &x509.Certificate{SerialNumber: big.NewInt(a.lastSerial), Subject: pkix.Name{CommonName: fmt.Sprintf("server.%d", host)},
		NotBefore: time.Now().Add(-certValidity), NotAfter: time.Now().Add(certValidity),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(lan.IP(host))},
		DNSNames:    []string{HostName(host)},
		KeyUsage:    x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	private, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err = errors.Join(err, err2); err != nil {
		return err
	}
	both := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	return InstallStore(file, both)
}

// trustCAs makes every server trust exactly these CAs.
func trustCAs(e *mesh.Ensemble, all ...*CA) error {
	var texts [][]byte
	for _, a := range all {
		texts = append(texts, a.Text)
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
func rotateCA(s *injector) error {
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
