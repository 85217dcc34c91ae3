package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"troupe/actors/sys/systemd"
)

// permissionError is a refused access to a file or directory, together with the likely reason.
type permissionError struct {
	cause error
	why   string
}

func (d *permissionError) Error() string { return d.cause.Error() + ": " + d.why }
func (d *permissionError) Unwrap() error { return d.cause }

// ExplainPermission adds the file's owner and the process's user to a permission error. In a systemd service, it adds the
// remedy to the error of a read-only file system. It returns other errors unchanged.
func ExplainPermission(err error) error {
	if errors.As(err, new(*permissionError)) {
		return err
	}
	if errors.Is(err, syscall.EROFS) {
		if unit := systemd.Unit(os.Getpid()); unit != "" {
			return &permissionError{err, fmt.Sprintf("if other processes can write there, the unit's sandbox is the cause, "+
				"as ProtectSystem=true is for /usr and /boot: create the directory, run 'systemctl edit %s', "+
				"and add ReadWritePaths= with that directory under [Service]", unit)}
		}
	}
	var at *fs.PathError
	if !errors.Is(err, fs.ErrPermission) || !errors.As(err, &at) {
		return err
	}
	if _, isFromKernel := errors.AsType[syscall.Errno](at); !isFromKernel { // the path may be that of an object in S3
		return err
	}
	if owner := describeOwner(at.Path); owner != "" {
		return &permissionError{err, owner}
	}
	return err
}

// describeOwner describes the owner and mode of path, or of its nearest ancestor that can be stat'ed. It returns "" if
// the system does not report owners.
func describeOwner(path string) string {
	for at := path; ; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		if err != nil && at != filepath.Dir(at) {
			continue
		}
		if err != nil {
			return ""
		}
		owner, ok := info.Sys().(*syscall.Stat_t)
		if !ok {
			return ""
		}
		return fmt.Sprintf("%s belongs to %s (%v), and this process runs as %s", at, userName(int(owner.Uid)), info.Mode(), userName(os.Geteuid()))
	}
}

// userName returns a user's name, or the uid if it has none.
func userName(id int) string {
	if u, err := user.LookupId(strconv.Itoa(id)); err == nil {
		return u.Username
	}
	return "user " + strconv.Itoa(id)
}
