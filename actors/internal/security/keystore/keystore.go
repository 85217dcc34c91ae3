package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
)

// errPassword is returned for a store that the password does not open.
var errPassword = errors.New("the password is wrong, or the file is damaged")

// errNoPassword is returned for an encrypted PEM key if the password is empty.
var errNoPassword = errors.New("the private key is encrypted, and no password is configured for it")

// IsPasswordError reports whether a wrong or missing password may have caused err.
func IsPasswordError(err error) bool {
	return errors.Is(err, errPassword) || errors.Is(err, errNoPassword)
}

// ReadKeys reads the private keys of a store, each with its certificate chain, leaf first.
func ReadKeys(data []byte, password string) (keys []tls.Certificate, err error) {
	defer recoverFromDamage(&err)
	switch kind(data) {
	case isPEM:
		keys, err = pemKeys(data, password)
	case isJKS:
		keys, err = jksKeys(data, password)
	case isPKCS12:
		keys, err = pkcs12Keys(data, password)
	default:
		return nil, errUnknown
	}
	if err == nil && len(keys) == 0 {
		err = errors.New("the store contains no private key")
	}
	return keys, err
}

// ReadCACertificates reads the CA certificates of a trust store.
func ReadCACertificates(data []byte, password string) (list []*x509.Certificate, err error) {
	defer recoverFromDamage(&err)
	switch kind(data) {
	case isPEM:
		list, err = pemCertificates(data)
	case isJKS:
		list, err = jksTrustedCertificates(data, password)
	case isPKCS12:
		list, err = pkcs12TrustedCertificates(data, password)
	default:
		return nil, errUnknown
	}
	if err == nil && len(list) == 0 {
		err = errors.New("the store contains no trusted certificate")
	}
	return list, err
}

// recoverFromDamage turns a panic into an error, because a running server reloads its stores. The libraries pass lengths
// from the file, such as that of the IV, to crypto/cipher without checking them.
func recoverFromDamage(err *error) {
	switch p := recover().(type) {
	case nil:
	case error:
		*err = fmt.Errorf("the file is damaged: %w", p)
	default:
		*err = fmt.Errorf("the file is damaged: %v", p)
	}
}

type format int

const (
	isUnknown format = iota
	isPEM
	isJKS
	isPKCS12
)

var errUnknown = errors.New("the file is neither JKS, PKCS12 nor PEM")

// kind finds the format of a store by its first bytes.
func kind(data []byte) format {
	switch {
	case bytes.Contains(data, []byte("-----BEGIN ")):
		return isPEM
	case bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return isJKS
	case bytes.HasPrefix(data, []byte{0x30}): // an ASN.1 sequence
		return isPKCS12
	}
	return isUnknown
}

// buildKeyPair returns a key with its certificate chain, which it builds from a list in any order.
func buildKeyPair(key any, list []*x509.Certificate) (tls.Certificate, error) {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return tls.Certificate{}, fmt.Errorf("the private key has the unsupported type %T, which cannot sign", key)
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	if !ok {
		return tls.Certificate{}, fmt.Errorf("the private key has the unsupported type %T, which cannot be compared with a certificate's public key", key)
	}
	for _, leaf := range list {
		if !public.Equal(leaf.PublicKey) {
			continue
		}
		c := tls.Certificate{PrivateKey: key, Leaf: leaf, Certificate: [][]byte{leaf.Raw}}
		for last := leaf; ; {
			next := findIssuer(last, list)
			if next == nil || len(c.Certificate) > len(list) {
				return c, nil
			}
			c.Certificate = append(c.Certificate, next.Raw)
			last = next
		}
	}
	return tls.Certificate{}, errors.New("the key store has no certificate for its private key")
}

// findIssuer returns the certificate in list that signed the given one. It returns nil if there is none, or if the given
// certificate is self-signed.
func findIssuer(of *x509.Certificate, list []*x509.Certificate) *x509.Certificate {
	if bytes.Equal(of.RawIssuer, of.RawSubject) {
		return nil
	}
	for _, c := range list {
		// CheckSignatureFrom is not used, because it rejects SHA-1
		if bytes.Equal(of.RawIssuer, c.RawSubject) && c.CheckSignature(of.SignatureAlgorithm, of.RawTBSCertificate, of.Signature) == nil {
			return c
		}
	}
	return nil
}
