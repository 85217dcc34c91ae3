// Package tlsstore reads the files with keys, certificates and passwords that ZooKeeper's servers have, and notices
// when they change.
package tlsstore

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"troupe/actors/internal/security/keystore"
	"troupe/actors/internal/security/revocation"
	"troupe/wire/properties"
)

// Store is a JKS, PKCS12 or PEM file with keys or certificates. It may also be the directory of a Kubernetes secret,
// with tls.key, tls.crt and ca.crt.
type Store struct {
	Path string
	// KeyPath is a PEM file with the private key, if that is not in the file at Path.
	KeyPath string
	// Password opens the store. If PasswordPath is set, the password is in that file.
	Password     Password
	PasswordPath string
	// Revocation selects the revocation checks for certificates that a CA in this trust store has issued.
	Revocation revocation.Methods
	// InUse is the server's registry of loaded certificates, which this key store joins for expiry monitoring and
	// reloads. It may be nil.
	InUse *InUse

	strict bool // refuse a PEM file with an incomplete block
}

// Password is a password. Printing a Config does not show it.
type Password string

func (Password) String() string { return "***" }

// GoString implements fmt.GoStringer.
func (Password) GoString() string { return "***" }

// Keys reads the private keys with their certificate chains.
func (s Store) Keys() ([]tls.Certificate, error) {
	return openStore(s, keystore.ReadKeys, "tls.key", "tls.crt")
}

// CACertificates reads the CA certificates.
func (s Store) CACertificates() ([]*x509.Certificate, error) {
	return openStore(s, keystore.ReadCACertificates, "ca.crt")
}

// openStore reads a key store or trust store. namesInDir are the files to read if the store is a directory.
func openStore[T any](s Store, read func(data []byte, password string) ([]T, error), namesInDir ...string) ([]T, error) {
	password := string(s.Password)
	if s.PasswordPath != "" {
		var err error
		password, err = ReadSecret(s.PasswordPath)
		if err != nil {
			return nil, fmt.Errorf("cannot read the store's password: %w", err)
		}
	}
	var data []byte
	for _, path := range s.partPaths(namesInDir...) {
		part, err := ReadPEM(path)
		if err == nil && s.strict {
			err = checkPEM(part)
		}
		if err != nil {
			return nil, err
		}
		data = append(data, part...)
	}
	return read(data, password)
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// partPaths returns the paths of the files that make up the store. namesInDir are the file names to use if the store is a
// directory.
func (s Store) partPaths(namesInDir ...string) (paths []string) {
	if s.KeyPath != "" {
		paths = append(paths, s.KeyPath)
	}
	if !isFolder(s.Path) {
		return append(paths, s.Path)
	}
	for _, name := range namesInDir {
		paths = append(paths, filepath.Join(s.Path, name))
	}
	return paths
}

// files returns the paths of the files that have to be read for the store.
func (s Store) files() []string {
	files := s.partPaths("tls.key", "tls.crt", "ca.crt")
	if s.PasswordPath != "" {
		files = append(files, s.PasswordPath)
	}
	return files
}

// Paths returns pointers to the store's paths, so that the caller can make them absolute.
func (s *Store) Paths() []*string {
	var list []*string
	for _, path := range []*string{&s.Path, &s.KeyPath, &s.PasswordPath} {
		if *path != "" {
			list = append(list, path)
		}
	}
	return list
}

// ReadPEM reads a PEM file in whatever encoding it was saved. It does not change files that are not
// text, such as a JKS store.
func ReadPEM(path string) ([]byte, error) {
	data, err := readStore(path)
	if err != nil {
		return nil, err
	}
	t, err := properties.Decode(data)
	if err != nil || !strings.Contains(t.Content, "-----BEGIN ") {
		return data, nil
	}
	var b strings.Builder
	for line := range strings.Lines(t.Content) {
		b.WriteString(properties.TrimSpace(line)) // lines may be indented, as in YAML
		b.WriteByte('\n')
	}
	return []byte(b.String()), nil
}

// readStore reads a file with keys or certificates.
func readStore(path string) ([]byte, error) {
	data, err := properties.ReadFilePrefix(path, maxStore+1)
	if len(data) > maxStore {
		return nil, errors.New("the file is larger than 16 MiB, the limit for a key store or trust store")
	}
	return data, err
}

const maxStore = 16 << 20
