package config

import (
	"os"
	"path/filepath"
	"slices"
)

// PathUse says what a server needs a path for.
type PathUse int

// The uses of a path.
const (
	ForData     PathUse = iota // a directory that the server writes to
	ForID                      // myid
	ForSettings                // a configuration file, a JAAS file, a keytab or a secret
	ForTLS                     // a certificate, a key or a store, which another program may renew
)

// RequiredPath is a file or a directory that a server needs. It may not exist yet, and may lead through links.
type RequiredPath struct {
	Path string
	Use  PathUse
}

// RequiredPaths returns each path that a server needs, once.
func (c *Config) RequiredPaths() (all []RequiredPath) {
	add := func(use PathUse, paths ...string) {
		for _, path := range paths {
			if path != "" && !slices.ContainsFunc(all, func(r RequiredPath) bool { return r.Path == path }) {
				all = append(all, RequiredPath{Path: path, Use: use})
			}
		}
	}
	add(ForData, c.DataDir, c.DataLogDir)
	if audit := c.Secure.Audit.Path(""); c.Secure.Audit.Enabled && filepath.IsAbs(audit) {
		add(ForData, filepath.Dir(audit))
	}
	myID := filepath.Join(c.DataDir, "myid")
	if _, err := os.Lstat(myID); !os.IsNotExist(err) { // a standalone server needs none
		add(ForID, myID)
	}
	for _, stores := range c.tlsStores() {
		add(ForTLS, stores.Files()...)
	}
	add(ForSettings, c.File, c.DynamicFile)
	add(ForSettings, c.CredentialFiles...)
	if k := c.Secure.Login.Kerberos; k != nil && k.Conf != defaultKrb5Conf {
		add(ForSettings, k.Conf)
	}
	return all
}

// FilesReadAtStart returns the configuration files, stores and credential files that a server opens. Some may not exist.
func (c *Config) FilesReadAtStart() (files []string) {
	for _, required := range c.RequiredPaths() {
		if required.Use != ForData {
			files = append(files, required.Path)
		}
	}
	return files
}
