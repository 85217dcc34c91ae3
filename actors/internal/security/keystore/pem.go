package keystore

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/youmark/pkcs8"
)

// pemKeys reads a private key and its certificates, which may be in any order.
func pemKeys(data []byte, password string) ([]tls.Certificate, error) {
	list, err := pemCertificates(data)
	if err != nil {
		return nil, err
	}
	var keys []tls.Certificate
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if !strings.HasSuffix(block.Type, "PRIVATE KEY") {
			continue
		}
		key, err := parseKey(block, password)
		if err != nil {
			return nil, err
		}
		c, err := buildKeyPair(key, list)
		if err != nil {
			return nil, err
		}
		keys = append(keys, c)
	}
	return keys, nil
}

// parseKey parses a private key in any of the forms that versions of OpenSSL have written.
func parseKey(block *pem.Block, password string) (any, error) {
	switch {
	case block.Headers["DEK-Info"] != "":
		return nil, errors.New("the private key is encrypted in OpenSSL's legacy PEM format, which is not supported; " +
			"convert it with 'openssl pkcs8 -topk8 -in old.pem'")
	case block.Type == "ENCRYPTED PRIVATE KEY" && password == "":
		return nil, errNoPassword
	case block.Type == "ENCRYPTED PRIVATE KEY":
		key, err := pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(password))
		if err != nil && strings.Contains(err.Error(), "unsupported") {
			return nil, fmt.Errorf("the private key is encrypted in an old format (%w); convert it with 'openssl pkcs8 -topk8 -in old.pem'", err)
		}
		if err != nil {
			return nil, errPassword
		}
		return key, nil
	case block.Type == "RSA PRIVATE KEY":
		return x509.ParsePKCS1PrivateKey(block.Bytes)
	case block.Type == "EC PRIVATE KEY":
		return x509.ParseECPrivateKey(block.Bytes)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("the private key cannot be read: %w", err)
	}
	return key, nil
}

func pemCertificates(data []byte) ([]*x509.Certificate, error) {
	var list []*x509.Certificate
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" && block.Type != "TRUSTED CERTIFICATE" && block.Type != "X509 CERTIFICATE" {
			continue
		}
		der := block.Bytes
		var first asn1.RawValue
		if _, err := asn1.Unmarshal(der, &first); err == nil && block.Type == "TRUSTED CERTIFICATE" {
			der = first.FullBytes // strip the trust settings that OpenSSL appends to a TRUSTED CERTIFICATE
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("certificate %d of the file cannot be read: %w", len(list)+1, err)
		}
		list = append(list, c)
	}
	return list, nil
}
