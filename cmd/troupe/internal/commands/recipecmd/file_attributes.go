package recipecmd

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// posixACL is the extended attribute in which Linux keeps a file's ACL.
const posixACL = "system.posix_acl_access"

// contentAttributes are computed by the kernel from a file's content, so they would be wrong on another file.
var contentAttributes = []string{"security.ima", "security.evm"}

const lostHardLinks = "its other hard links"

// losses is what a file would lose by being replaced.
type losses struct {
	what         []string // as in "its owner"
	affectsUsers bool     // somebody would gain or lose access, or would not see the new content
}

func (l *losses) add(what string, affectsUsers bool) {
	l.what = append(l.what, what)
	l.affectsUsers = l.affectsUsers || affectsUsers
}

func (l losses) String() string { return strings.Join(l.what, " and ") }

// copyAttributes gives a replacement the owner, mode, ACL and extended attributes of another file, which may have been
// deleted. The replacement must have its content already, because a write clears the setuid bit and capabilities.
func copyAttributes(replacement, original *os.File) (lost losses, err error) {
	wanted, err := readXattrs(original)
	if err != nil {
		return lost, err
	}
	previous, err := original.Stat()
	if err != nil {
		return lost, err
	}
	stat := previous.Sys().(*syscall.Stat_t)
	if stat.Nlink > 1 {
		lost.add(lostHardLinks, false)
	}
	_, hasACL := wanted[posixACL]
	mode := previous.Mode()
	if replacement.Chown(-1, int(stat.Gid)) != nil {
		groupRead, othersRead := mode&0o040 != 0, mode&0o004 != 0
		lost.add("its group", hasACL || groupRead != othersRead)
		mode &^= fs.ModeSetgid
	}
	if replacement.Chown(int(stat.Uid), -1) != nil {
		lost.add("its owner", false)
		mode &^= fs.ModeSetuid
	}
	present, err := readXattrs(replacement)
	if err != nil {
		return lost, err
	}
	fd := int(replacement.Fd())
	if _, inherited := present[posixACL]; inherited && !hasACL { // from the directory's default ACL
		if err := unix.Fremovexattr(fd, posixACL); err != nil {
			return lost, fmt.Errorf("cannot remove the ACL that the new %s has inherited: %w", original.Name(), err)
		}
	}
	// In this order "user." precedes "system.": an ACL may take away the write permission that the former needs.
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(wanted))) {
		if value, ok := present[name]; ok && bytes.Equal(value, wanted[name]) {
			continue
		}
		if unix.Fsetxattr(fd, name, wanted[name], 0) != nil {
			lost.add("its extended attribute "+name, strings.HasPrefix(name, "system."))
		}
	}
	if lost.affectsUsers { // the group bits would apply to other users than before, who must get no more than everybody
		othersBits := mode & 0o007
		mode &= ^fs.FileMode(0o070) | othersBits<<3
	}
	// The mode comes last, because without the ACL its group bits could open the file to the group. An ACL sets the mode
	// itself, and one of NFS may not survive a chmod.
	current, err := replacement.Stat()
	if err == nil && current.Mode() != mode {
		err = replacement.Chmod(mode)
	}
	return lost, err
}

// permissionsOf describes the mode and the owner of a file. It returns "" for nil, or if they cannot be read.
func permissionsOf(file *os.File) string {
	info, err := file.Stat()
	if err != nil {
		return ""
	}
	stat := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("the mode %04o and the owner %d:%d", info.Mode().Perm(), stat.Uid, stat.Gid)
}

// readXattrs returns a file's extended attributes, without the contentAttributes.
func readXattrs(file *os.File) (map[string][]byte, error) {
	fd, path := int(file.Fd()), file.Name()
	names, err := readSized(func(buffer []byte) (int, error) { return unix.Flistxattr(fd, buffer) })
	if errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot list the extended attributes of %s: %w", path, err)
	}
	attributes := map[string][]byte{}
	for name := range strings.SplitSeq(string(names), "\x00") {
		if name == "" || slices.Contains(contentAttributes, name) {
			continue
		}
		attributes[name], err = readSized(func(buffer []byte) (int, error) { return unix.Fgetxattr(fd, name, buffer) })
		if err != nil {
			return nil, fmt.Errorf("cannot read the extended attribute %s of %s: %w", name, path, err)
		}
	}
	return attributes, nil
}

// readSized uses a system call that returns the size of its result when it gets no buffer.
func readSized(read func([]byte) (int, error)) ([]byte, error) {
	size, err := read(nil)
	if err != nil || size == 0 {
		return nil, err
	}
	buffer := make([]byte, size)
	size, err = read(buffer)
	if err != nil {
		return nil, err
	}
	return buffer[:size], nil
}
