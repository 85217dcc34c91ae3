// Package certgen issues certificates, for sites, benchmarks and chaos runs. Tests use it through package certtest,
// which the binary must not link.
package certgen

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
)

// KeyPair is a certificate and its private key.
type KeyPair struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
}

// Issue creates a certificate for a new ECDSA key. If issuer is nil, the certificate is self-signed.
func Issue(template *x509.Certificate, issuer *KeyPair) (*KeyPair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	return IssueForKey(key, template, issuer)
}

// IssueForKey is like Issue, for an existing key.
func IssueForKey(key crypto.Signer, template *x509.Certificate, issuer *KeyPair) (*KeyPair, error) {
	if issuer == nil {
		issuer = &KeyPair{Certificate: template, Key: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, issuer.Certificate, key.Public(), issuer.Key)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, err
	}
	return &KeyPair{Certificate: certificate, Key: key}, nil
}

// CertificatePEM returns the certificate in PEM.
func (k *KeyPair) CertificatePEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: k.Certificate.Raw})
}

// KeyPEM returns the private key in PEM.
func (k *KeyPair) KeyPEM() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(k.Key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// KeyStorePEM returns the private key, then the certificate, in PEM.
func (k *KeyPair) KeyStorePEM() ([]byte, error) {
	key, err := k.KeyPEM()
	if err != nil {
		return nil, err
	}
	return append(key, k.CertificatePEM()...), nil
}
