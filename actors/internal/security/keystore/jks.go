package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
)

func openJKS(data []byte, password string) (jks.KeyStore, error) {
	store := jks.New(jks.WithOrderedAliases())
	if err := store.Load(bytes.NewReader(data), []byte(password)); err != nil {
		return store, fmt.Errorf("%w (JKS: %w)", errPassword, err)
	}
	return store, nil
}

func jksKeys(data []byte, password string) ([]tls.Certificate, error) {
	store, err := openJKS(data, password)
	if err != nil {
		return nil, err
	}
	var keys []tls.Certificate
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(password))
		if err != nil {
			return nil, fmt.Errorf("the key %q cannot be decrypted with the store's password: give the key the same password (keytool -keypasswd)", alias)
		}
		key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return nil, fmt.Errorf("cannot read the private key of the key store entry %q: %w", alias, err)
		}
		var list []*x509.Certificate
		for _, c := range entry.CertificateChain {
			parsed, err := x509.ParseCertificate(c.Content)
			if err != nil {
				return nil, fmt.Errorf("cannot read the certificate of the key store entry %q: %w", alias, err)
			}
			list = append(list, parsed)
		}
		c, err := buildKeyPair(key, list)
		if err != nil {
			return nil, fmt.Errorf("key store entry %q: %w", alias, err)
		}
		keys = append(keys, c)
	}
	return keys, nil
}

// jksTrustedCertificates returns the certificates of a JKS store that Java trusts: the trusted entries, and the leaf
// certificate of each private key.
func jksTrustedCertificates(data []byte, password string) ([]*x509.Certificate, error) {
	store, err := openJKS(data, password)
	if err != nil {
		return nil, err
	}
	var list []*x509.Certificate
	for _, alias := range store.Aliases() {
		var der []byte
		if store.IsPrivateKeyEntry(alias) {
			chain, err := store.GetPrivateKeyEntryCertificateChain(alias)
			if err != nil {
				return nil, fmt.Errorf("key store entry %q: %w", alias, err)
			}
			if len(chain) == 0 {
				return nil, fmt.Errorf("the key store entry %q has no certificate", alias)
			}
			der = chain[0].Content
		} else {
			entry, err := store.GetTrustedCertificateEntry(alias)
			if err != nil {
				return nil, fmt.Errorf("key store entry %q: %w", alias, err)
			}
			der = entry.Certificate.Content
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("cannot read the certificate of the trust store entry %q: %w", alias, err)
		}
		list = append(list, c)
	}
	return list, nil
}
