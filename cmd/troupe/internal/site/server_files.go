package site

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"troupe/cmd/troupe/internal/cmdutil/output"
)

// serverCertFile is the name of a server's own key and certificate on that server.
const serverCertFile = "server.pem"

// ownership returns the group and the mode of a file on a server, whose owner is root.
func ownership(name string) (group, mode string) {
	switch name {
	case configFile, caFile:
		return "troupe", "644"
	case backupFile, copyRecordFile: // systemd reads backup.env
		return "root", "600"
	}
	return "troupe", "640"
}

// trustedCAs returns ca.pem, which every server and every team gets.
func (s *Site) trustedCAs() ([]byte, error) {
	cas, err := s.readText(caFile)
	if err == nil && strings.Contains(cas, "PRIVATE KEY") {
		err = output.Errorf(output.InvalidConfig, "%s has a private key, which nobody else may get: move it to %s", s.path(caFile), caKeyFile)
	}
	return []byte(cas), err
}

// filesOf returns what a server is to have. It lacks server.pem until that server's certificate has been issued.
func (s *Site) filesOf(host string) (files, error) {
	if _, err := s.trustedCAs(); err != nil {
		return nil, err
	}
	sources := map[string]string{
		configFile:     configFile,
		caFile:         caFile,
		jaasFile:       jaasFile,
		secretFile:     secretFile,
		acceptFile:     acceptFile,
		serverCertFile: host + ".pem",
		backupFile:     host + "." + backupFile,
	}
	if s.config.names(grantsFile) {
		sources[grantsFile] = grantsFile
	}
	caKey, _ := os.ReadFile(s.path(caKeyFile)) // a site with another CA has none
	all := files{}
	for name, source := range sources {
		content, err := os.ReadFile(s.path(source))
		switch {
		case errors.Is(err, fs.ErrNotExist) && (!s.config.names(name) || name == serverCertFile && caKey != nil):
		case err != nil:
			return nil, output.Errorf(output.InvalidConfig, "the servers need %s: %w", name, err)
		case len(bytes.TrimSpace(caKey)) > 0 && bytes.Contains(content, bytes.TrimSpace(caKey)):
			return nil, output.Errorf(output.InvalidConfig, "%s has the CA's key, which no server may get", s.path(source))
		default:
			all[name] = content
		}
	}
	return all, nil
}

// copyIDs returns the ids of the copies that this directory may replace.
func (s *Site) copyIDs() ([]string, error) {
	text, err := s.readText(copiesFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(text), err
}

func (s *Site) noteCopyID(id string) error {
	ids, err := s.copyIDs()
	if err != nil || slices.Contains(ids, id) {
		return err
	}
	return s.write(copiesFile, strings.Join(append(ids, id), "\n")+"\n")
}

func newCopyID() string { return rand.Text() }
