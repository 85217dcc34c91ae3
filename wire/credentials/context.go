// Package credentials reads the files with which Troupe's commands and package recipe find an ensemble, and authenticate.
package credentials

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"troupe/wire/client"
	"troupe/wire/properties"
)

// ContextVariable is the environment variable that names a context file.
const ContextVariable = "TROUPE_CONTEXT"

const maxContextBytes = 64 << 10

// Context is an ensemble's address, with the credentials for it. Its file has the flags of the same names:
//
//	server=zk1:2281,zk2:2281,zk3:2281
//	tls-ca=ca.pem
//	tls-cert=client.pem
//	auth-file=billing.auth
//
// The paths are relative to that file, so a directory with all of them can be moved.
type Context struct {
	Path      string
	Server    string   // a connect string, with an optional chroot
	Addresses []string // those of Server

	CA, Cert, Key, AuthFile string // "" for none
}

// LoadContext reads a context file.
func LoadContext(path string) (*Context, error) {
	data, err := properties.ReadFilePrefix(path, maxContextBytes+1)
	if err != nil {
		return nil, fmt.Errorf("read the context: %w", err)
	}
	file, err := filepath.EvalSymlinks(path)
	if err == nil {
		file, err = filepath.Abs(file)
	}
	if err != nil {
		return nil, fmt.Errorf("read the context: %w", err)
	}
	c, err := parseContext(data, filepath.Dir(file))
	if err != nil {
		return nil, fmt.Errorf("the context %s: %w", path, err)
	}
	c.Path = path
	return c, nil
}

// parseContext quotes nothing that it does not know, because the file may be one with a password.
func parseContext(data []byte, dir string) (*Context, error) {
	if len(data) > maxContextBytes {
		return nil, fmt.Errorf("the file has more than %d KiB", maxContextBytes>>10)
	}
	text, err := properties.Decode(data)
	if err != nil {
		return nil, err
	}
	c := new(Context)
	fields := map[string]*string{"server": &c.Server, "tls-ca": &c.CA, "tls-cert": &c.Cert, "tls-key": &c.Key, "auth-file": &c.AuthFile}
	for _, p := range properties.Parse(text.NormalizeSpaces()) {
		field, value := fields[p.Key], properties.TrimSpace(p.Value)
		switch {
		case field == nil, value == "":
			return nil, fmt.Errorf("line %d: want KEY=VALUE, where KEY is server, tls-ca, tls-cert, tls-key or auth-file", p.Line)
		case *field != "":
			return nil, fmt.Errorf("line %d: %s is set twice", p.Line, p.Key)
		case field == &c.Server, filepath.IsAbs(value):
			*field = value
		default:
			*field = filepath.Join(dir, value)
		}
	}
	switch {
	case c.Server == "":
		return nil, errors.New("it has no line server=HOST:PORT")
	case c.Key != "" && c.Cert == "":
		return nil, errors.New("tls-key needs tls-cert")
	}
	c.Addresses, _, err = client.ParseServers(c.Server)
	return c, err
}

// HasAddresses reports whether the context's credentials may go to all of these client ports.
func (c *Context) HasAddresses(addresses []string) bool {
	for _, address := range addresses {
		if !slices.ContainsFunc(c.Addresses, func(own string) bool { return strings.EqualFold(own, address) }) {
			return false
		}
	}
	return true
}

// HasHost reports whether the context's credentials may go to a host's admin port.
func (c *Context) HasHost(host string) bool {
	return slices.ContainsFunc(c.Addresses, func(address string) bool {
		own, _, _ := net.SplitHostPort(address) // ParseServers has added a port
		return strings.EqualFold(own, host)
	})
}
