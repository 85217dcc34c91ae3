package recipecmd

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strconv"
)

// fileMode is the value of --mode. It is 0 without that flag.
type fileMode fs.FileMode

func (m *fileMode) Type() string { return "mode" }

func (m *fileMode) String() string {
	if *m == 0 {
		return "" // --help does not print this as a default
	}
	return fmt.Sprintf("%#o", uint32(*m))
}

func (m *fileMode) Set(text string) error {
	const ownerMayRead = 0o400 // the mirror compares the file with the znode
	bits, err := strconv.ParseUint(text, 8, 9)
	if err != nil || bits&ownerMayRead == 0 {
		return errors.New("want octal permissions that let the owner read, as in 0644")
	}
	*m = fileMode(bits)
	return nil
}

// hasCredentials reports whether the command has a password, a Kerberos login or a client certificate.
func (f *connectFlags) hasCredentials() bool {
	hasCertificate := f.target.TLS != nil && slices.ContainsFunc(f.target.Servers, func(server string) bool {
		host, _, _ := net.SplitHostPort(server) // a context has a certificate only for its own hosts
		return len(f.target.TLS(host).Certificates) > 0
	})
	return f.target.Login != nil || len(f.target.Auth) > 0 || hasCertificate
}

// enforceMode gives the existing file the permissions of --mode. A replacement then keeps them.
func (f *mirroredFile) enforceMode() error {
	info, err := f.latest.Stat()
	if err == nil && info.Mode().Perm() != f.mode {
		err = f.latest.Chmod(f.mode)
	}
	if err != nil {
		return fmt.Errorf("cannot apply --mode: %w", err)
	}
	return nil
}
