package keystore

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"

	"software.sslmate.com/src/go-pkcs12"
)

// pkcs12Keys returns the private keys of a PKCS12 store with their certificate chains. The pkcs12 library checks the
// password, but reads only stores with a single key or only trusted certificates; openPKCS12 parses all others.
func pkcs12Keys(data []byte, password string) ([]tls.Certificate, error) {
	key, leaf, others, err := pkcs12.DecodeChain(data, password)
	if err == nil {
		c, err := buildKeyPair(key, append([]*x509.Certificate{leaf}, others...))
		return []tls.Certificate{c}, err
	}
	s, err := openPKCS12(data, password, err)
	if err != nil {
		return nil, err
	}
	return s.pairs()
}

// pkcs12TrustedCertificates returns the certificates of a PKCS12 store that Java trusts: those marked as trusted, and the leaf
// certificate of each private key.
func pkcs12TrustedCertificates(data []byte, password string) ([]*x509.Certificate, error) {
	list, err := pkcs12.DecodeTrustStore(data, password)
	if err == nil {
		return list, nil
	}
	s, err := openPKCS12(data, password, err)
	if err != nil {
		return nil, err
	}
	own, err := s.pairs()
	if err != nil {
		return nil, err
	}
	list = s.trusted
	for _, c := range own {
		list = append(list, c.Leaf)
	}
	if len(list) == 0 {
		return nil, errors.New("the PKCS12 trust store has no certificate with Java's trust attribute; " +
			"to create a usable trust store, run 'keytool -importcert -keystore trust.p12 -file ca.crt'")
	}
	return list, nil
}

// pkcs12Contents is the decoded content of a PKCS12 store.
type pkcs12Contents struct {
	keys         []any
	certificates []*x509.Certificate
	trusted      []*x509.Certificate // the certificates that Java has marked as trusted
}

func (s *pkcs12Contents) pairs() (all []tls.Certificate, err error) {
	for _, key := range s.keys {
		c, err := buildKeyPair(key, s.certificates)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

var (
	oidData          = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	oidEncryptedData = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 6}
	oidKeyBag        = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 1}
	oidShroudedKey   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 2}
	oidCertificate   = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 12, 10, 1, 3}
	oidTrustedByJava = asn1.ObjectIdentifier{2, 16, 840, 1, 113894, 746875, 1, 1}
)

// contentInfo is RFC 7292's ContentInfo.
type contentInfo struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue `asn1:"tag:0,explicit,optional"`
}

// safeBag is RFC 7292's SafeBag.
type safeBag struct {
	ID         asn1.ObjectIdentifier
	Value      asn1.RawValue `asn1:"tag:0,explicit"`
	Attributes []attribute   `asn1:"set,optional"`
}

type attribute struct {
	ID     asn1.ObjectIdentifier
	Values asn1.RawValue `asn1:"set"`
}

// openPKCS12 parses a store that the pkcs12 library has failed to read. If libraryErr indicates a wrong password, openPKCS12
// returns errPassword.
func openPKCS12(data []byte, password string, libraryErr error) (*pkcs12Contents, error) {
	if errors.Is(libraryErr, pkcs12.ErrIncorrectPassword) || errors.Is(libraryErr, pkcs12.ErrDecryption) {
		return nil, errPassword
	}
	s, err := readSafe(data, password)
	if err != nil {
		return nil, fmt.Errorf("the file is not a readable PKCS12 store: %w (%w)", libraryErr, err)
	}
	return s, nil
}

func readSafe(data []byte, password string) (*pkcs12Contents, error) {
	var store struct {
		Version int
		Safe    contentInfo
		MAC     asn1.RawValue `asn1:"optional"`
	}
	var inside []byte
	var parts []contentInfo
	if err := decode(data, &store); err != nil {
		return nil, err
	}
	if err := decode(store.Safe.Value.Bytes, &inside); err != nil {
		return nil, err
	}
	if err := decode(inside, &parts); err != nil {
		return nil, err
	}
	s := new(pkcs12Contents)
	for _, p := range parts {
		plain, err := p.open(password)
		if err != nil {
			return nil, err
		}
		var bags []safeBag
		if err := decode(plain, &bags); err != nil {
			return nil, err
		}
		for i := range bags {
			if err := s.add(&bags[i], password); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

func decode(b []byte, into any) error {
	rest, err := asn1.Unmarshal(b, into)
	if err == nil && len(rest) > 0 {
		err = errors.New("the PKCS12 store has trailing data, and may be damaged")
	}
	return err
}

// open returns the encoded PKCS#12 SafeBags of c, decrypted if necessary.
func (c *contentInfo) open(password string) (plain []byte, err error) {
	switch {
	case c.Type.Equal(oidData):
		return plain, decode(c.Value.Bytes, &plain)
	case c.Type.Equal(oidEncryptedData):
		var e struct {
			Version int
			Content struct {
				Type      asn1.ObjectIdentifier
				Algorithm pkix.AlgorithmIdentifier
				Data      []byte `asn1:"tag:0,optional"`
			}
		}
		if err := decode(c.Value.Bytes, &e); err != nil {
			return nil, err
		}
		return decrypt(e.Content.Algorithm, e.Content.Data, password)
	}
	return nil, fmt.Errorf("the PKCS12 store contains data of an unsupported content type (OID %s)", c.Type)
}

// add stores the key or certificate in a PKCS12 SafeBag. It ignores other kinds of bags, such as passwords.
func (s *pkcs12Contents) add(b *safeBag, password string) error {
	switch {
	case b.ID.Equal(oidKeyBag):
		return s.addKey(b.Value.Bytes)
	case b.ID.Equal(oidShroudedKey):
		var e struct {
			Algorithm pkix.AlgorithmIdentifier
			Data      []byte
		}
		if err := decode(b.Value.Bytes, &e); err != nil {
			return err
		}
		plain, err := decrypt(e.Algorithm, e.Data, password)
		if err != nil {
			return fmt.Errorf("a key cannot be decrypted with the store's password: give the key the same password (keytool -keypasswd): %w", err)
		}
		return s.addKey(plain)
	case b.ID.Equal(oidCertificate):
		var e struct {
			Type asn1.ObjectIdentifier
			Data []byte `asn1:"tag:0,explicit"`
		}
		if err := decode(b.Value.Bytes, &e); err != nil {
			return err
		}
		c, err := x509.ParseCertificate(e.Data)
		if err != nil {
			return err
		}
		s.certificates = append(s.certificates, c)
		for _, a := range b.Attributes {
			if a.ID.Equal(oidTrustedByJava) {
				s.trusted = append(s.trusted, c)
			}
		}
	}
	return nil
}

func (s *pkcs12Contents) addKey(der []byte) error {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return err
	}
	s.keys = append(s.keys, key)
	return nil
}
