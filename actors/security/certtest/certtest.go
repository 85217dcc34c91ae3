// Package certtest creates CAs, certificates, key stores and trust stores for tests.
package certtest

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"troupe/actors/security/certgen"
)

// Password opens all stores of this package.
const Password = "changeit"

// Identity is a certificate and its key.
type Identity struct {
	certgen.KeyPair
	issuer *Identity // nil for a self-signed certificate
}

// Template describes a certificate to issue. Without dates, it is currently valid.
type Template struct {
	Subject                  pkix.Name
	Hosts                    []string // host names and IP addresses that the certificate is valid for
	URIs                     []string // URIs among the subject alternative names
	OCSP, CRL                []string // URLs for revocation checks
	NotBefore, Expiry        time.Time
	ExtKeyUsages             []x509.ExtKeyUsage // extended key usages; nil allows both server and client authentication
	SHA1                     bool               // sign the certificate with SHA-1
	IsCA                     bool               // issue a CA certificate
	UnknownCriticalExtension bool               // add an unknown critical extension
}

// NewCA creates a self-signed CA.
func NewCA(t testing.TB, name string) *Identity {
	t.Helper()
	return produce(t, nil, &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign | x509.KeyUsageDigitalSignature}, Template{})
}

// SelfSigned creates a self-signed certificate.
func SelfSigned(t testing.TB, w Template) *Identity { return (*Identity)(nil).Issue(t, w) }

// Issue creates a certificate that this CA signs.
func (i *Identity) Issue(t testing.TB, w Template) *Identity {
	t.Helper()
	template := &x509.Certificate{Subject: w.Subject, KeyUsage: x509.KeyUsageDigitalSignature, OCSPServer: w.OCSP, CRLDistributionPoints: w.CRL,
		ExtKeyUsage: w.ExtKeyUsages}
	if w.ExtKeyUsages == nil {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	}
	if w.IsCA {
		template.IsCA, template.BasicConstraintsValid, template.ExtKeyUsage = true, true, w.ExtKeyUsages
		template.KeyUsage |= x509.KeyUsageCertSign
	}
	if w.UnknownCriticalExtension {
		template.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3, 4}, Critical: true, Value: []byte{5, 0}}}
	}
	if w.SHA1 {
		template.SignatureAlgorithm = x509.ECDSAWithSHA1
	}
	for _, h := range w.Hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	for _, text := range w.URIs {
		u, err := url.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		template.URIs = append(template.URIs, u)
	}
	return produce(t, i, template, w)
}

// CRL returns a certificate revocation list that is valid until the given time.
func (i *Identity) CRL(t testing.TB, until time.Time, revoked ...*Identity) []byte {
	t.Helper()
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: until.Add(-24 * time.Hour), NextUpdate: until}
	for _, r := range revoked {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries,
			x509.RevocationListEntry{SerialNumber: r.Certificate.SerialNumber, RevocationTime: list.ThisUpdate})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, i.Certificate, i.Key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// NamedTemplate returns a Template with a common name and host names.
func NamedTemplate(name string, hosts ...string) Template {
	return Template{Subject: pkix.Name{CommonName: name}, Hosts: hosts}
}

func produce(t testing.TB, issuer *Identity, template *x509.Certificate, w Template) *Identity {
	t.Helper()
	serial, err := rand.Int(rand.Reader, big.NewInt(1<<62))
	if err != nil {
		t.Fatal(err)
	}
	template.SerialNumber, template.NotBefore, template.NotAfter = serial, w.NotBefore, w.Expiry
	if w.NotBefore.IsZero() {
		template.NotBefore = time.Now().Add(-time.Hour)
	}
	if w.Expiry.IsZero() {
		template.NotAfter = time.Now().Add(90 * 24 * time.Hour)
	}
	var signer *certgen.KeyPair
	if issuer != nil {
		signer = &issuer.KeyPair
	}
	pair, err := certgen.Issue(template, signer)
	if err != nil {
		t.Fatal(err)
	}
	return &Identity{KeyPair: *pair, issuer: issuer}
}

// KeyPEM returns the private key in PEM.
func (i *Identity) KeyPEM(t testing.TB) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: i.pkcs8(t)})
}

// TLS returns the identity for the Certificates of a tls.Config.
func (i *Identity) TLS() []tls.Certificate {
	return []tls.Certificate{{Certificate: [][]byte{i.Certificate.Raw}, PrivateKey: i.Key}}
}

// PEM returns a key store in PEM format: the private key, then the certificate.
func (i *Identity) PEM(t testing.TB) []byte { return append(i.KeyPEM(t), i.CertificatePEM()...) }

func (i *Identity) pkcs8(t testing.TB) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(i.Key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// PKCS12 returns a key store in PKCS12 format.
func (i *Identity) PKCS12(t testing.TB) []byte {
	t.Helper()
	data, err := pkcs12.Modern.Encode(i.Key, i.Certificate, []*x509.Certificate{i.issuer.Certificate}, Password)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// JKS returns a key store in JKS format.
func (i *Identity) JKS(t testing.TB) []byte {
	t.Helper()
	store := jks.New()
	err := store.SetPrivateKeyEntry("own", jks.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: i.pkcs8(t),
		CertificateChain: []jks.Certificate{{Type: "X509", Content: i.Certificate.Raw}}}, []byte(Password))
	if err != nil {
		t.Fatal(err)
	}
	return write(t, store)
}

// TrustPKCS12 returns a PKCS12 trust store with this CA.
func (i *Identity) TrustPKCS12(t testing.TB) []byte {
	t.Helper()
	data, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{i.Certificate}, Password)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TrustJKS returns a JKS trust store with this CA.
func (i *Identity) TrustJKS(t testing.TB) []byte {
	t.Helper()
	store := jks.New()
	if err := store.SetTrustedCertificateEntry("ca", jks.TrustedCertificateEntry{CreationTime: time.Now(),
		Certificate: jks.Certificate{Type: "X509", Content: i.Certificate.Raw}}); err != nil {
		t.Fatal(err)
	}
	return write(t, store)
}

func write(t testing.TB, store jks.KeyStore) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := store.Store(&b, []byte(Password)); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// Write writes files into a directory, readable only by their owner.
func Write(t testing.TB, dir string, files map[string][]byte) {
	t.Helper()
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
