package site

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"troupe/actors/security/certgen"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

const (
	caYears          = 10
	certificateYears = 1
	// clockSkew lets a machine whose clock is behind accept a new certificate.
	clockSkew = time.Hour
)

func (s *Site) createCA() error {
	now := time.Now()
	ca, err := certgen.Issue(&x509.Certificate{
		Subject:               pkix.Name{CommonName: "Troupe CA " + now.UTC().Format(time.RFC3339)},
		NotBefore:             now.Add(-clockSkew),
		NotAfter:              now.AddDate(caYears, 0, 0),
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}, nil)
	if err != nil {
		return err
	}
	key, err := ca.KeyPEM()
	if err != nil {
		return err
	}
	if err := s.write(caKeyFile, string(key)); err != nil {
		return err
	}
	return s.write(caFile, string(ca.CertificatePEM()))
}

// signer returns ca.key, with its certificate in ca.pem. That file has two CAs while one replaces the other.
func (s *Site) signer() (*certgen.KeyPair, error) {
	key, err := s.readText(caKeyFile)
	if err != nil {
		return nil, output.Errorf(output.InvalidConfig, "no certificate can be issued without the CA's key: %w", err)
	}
	cas, err := s.readText(caFile)
	if err != nil {
		return nil, err
	}
	for block, rest := pem.Decode([]byte(cas)); block != nil; block, rest = pem.Decode(rest) {
		pair, err := tls.X509KeyPair(pem.EncodeToMemory(block), []byte(key))
		if err != nil {
			continue // it is the other CA
		}
		if time.Now().After(pair.Leaf.NotAfter) {
			return nil, output.Errorf(output.InvalidConfig, "the CA has expired: see 'troupe help replace the CA'")
		}
		return &certgen.KeyPair{Certificate: pair.Leaf, Key: pair.PrivateKey.(crypto.Signer)}, nil
	}
	return nil, output.Errorf(output.InvalidConfig, "%s is not the unencrypted key of a certificate in %s", s.path(caKeyFile), caFile)
}

// serverTemplate also allows client authentication, with which a server's own commands and its peers connect.
func serverTemplate(host string) x509.Certificate {
	c := x509.Certificate{
		Subject:     pkix.Name{CommonName: host},
		DNSNames:    []string{"localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if ip := net.ParseIP(host); ip != nil {
		c.IPAddresses = slices.Insert(c.IPAddresses, 0, ip)
	} else {
		c.DNSNames = slices.Insert(c.DNSNames, 0, host)
	}
	return c
}

// clientTemplate names no host and forbids serving, so that no team can pose as a server.
func clientTemplate(user string) x509.Certificate {
	return x509.Certificate{Subject: pkix.Name{CommonName: user}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
}

// issue writes a new key and its certificate to a file.
func (s *Site) issue(file string, template x509.Certificate) error {
	ca, err := s.signer()
	if err != nil {
		return err
	}
	now := time.Now()
	template.NotBefore = now.Add(-clockSkew)
	template.NotAfter = now.AddDate(certificateYears, 0, 0)
	template.KeyUsage = x509.KeyUsageDigitalSignature
	template.BasicConstraintsValid = true
	pair, err := certgen.Issue(&template, ca)
	if err != nil {
		return err
	}
	store, err := pair.KeyStorePEM()
	if err != nil {
		return err
	}
	return s.write(file, string(store))
}

// certificateFiles returns the files that have a key and its certificate, by the name of their owner.
func (s *Site) certificateFiles() map[string][]string {
	byOwner := map[string][]string{}
	for _, pattern := range []string{"*.pem", bundleFile("*", clientCertFile)} {
		files, _ := fs.Glob(os.DirFS(s.dir), pattern) // the patterns are valid
		for _, file := range files {
			owner := strings.TrimSuffix(file, ".pem")
			if dir := filepath.Dir(file); dir != "." {
				owner = filepath.Base(dir)
			}
			if pair, err := s.keyPair(file); err == nil && !pair.Leaf.IsCA {
				byOwner[owner] = append(byOwner[owner], file)
			}
		}
	}
	return byOwner
}

func (s *Site) keyPair(file string) (tls.Certificate, error) {
	text, err := s.readText(file)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair([]byte(text), []byte(text))
}

// reissue gives a certificate a new key and a new lifetime. Its subject stays, because ACLs and grants may name it.
func (s *Site) reissue(file string) error {
	pair, err := s.keyPair(file)
	if err != nil {
		return fmt.Errorf("%s: %w", s.path(file), err)
	}
	previous, err := os.ReadFile(s.path(file))
	if err != nil {
		return err
	}
	if err := s.write(file+".old", string(previous)); err != nil {
		return err
	}
	old := pair.Leaf
	return s.issue(file, x509.Certificate{
		RawSubject:     old.RawSubject,
		DNSNames:       old.DNSNames,
		IPAddresses:    old.IPAddresses,
		URIs:           old.URIs,
		EmailAddresses: old.EmailAddresses,
		ExtKeyUsage:    old.ExtKeyUsage,
	})
}
