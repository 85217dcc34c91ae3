//go:build integration

package recipes

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

// serverWithConfig starts a server whose znode /config has the value "new".
func serverWithConfig(t *testing.T) string {
	server := inmemory.Start(t).Addr()
	observe(t, server).create("/config", "new")
	return server
}

// readerACL returns the extended attribute for the ACL user::rw-,user:60003:r--,group::---,mask::r--,other::---.
func readerACL() []byte {
	acl := binary.LittleEndian.AppendUint32(nil, 2)
	for _, entry := range [][2]uint16{{0x01, 6}, {0x02, 4}, {0x04, 0}, {0x10, 4}, {0x20, 0}} {
		acl = binary.LittleEndian.AppendUint16(acl, entry[0])
		acl = binary.LittleEndian.AppendUint16(acl, entry[1])
		acl = binary.LittleEndian.AppendUint32(acl, 60003)
	}
	return acl
}

// attributesOf describes everything about a file that must not change, and returns its inode.
func attributesOf(t *testing.T, file string) (description string, inode uint64) {
	t.Helper()
	var stat syscall.Stat_t
	require.NoError(t, syscall.Stat(file, &stat))
	description = fmt.Sprintf("owner %d:%d, mode %o, %d links", stat.Uid, stat.Gid, stat.Mode, stat.Nlink)
	for _, name := range []string{"system.posix_acl_access", "user.origin"} {
		value := make([]byte, 256)
		if size, err := syscall.Getxattr(file, name, value); !errors.Is(err, syscall.ENODATA) && !errors.Is(err, syscall.ENOTSUP) {
			require.NoError(t, err)
			description += fmt.Sprintf(", %s %x", name, value[:size])
		}
	}
	return description, stat.Ino
}

func TestMirror_ChangesOnlyTheContent(t *testing.T) {
	t.Parallel()
	server := serverWithConfig(t)
	withoutPrivileges := []string{"setpriv", "--bounding-set=-all", "--inh-caps=-all"}
	for name, c := range map[string]struct {
		prepare func(file string) error
		prefix  []string
		inPlace string // the reason; "" if the file is replaced
	}{
		"an ACL and an attribute": {prepare: func(file string) error {
			return errors.Join(syscall.Setxattr(file, "user.origin", []byte("ops"), 0), syscall.Setxattr(file, "system.posix_acl_access", readerACL(), 0))
		}},
		"a default ACL that is newer than the file": {prepare: func(file string) error {
			return syscall.Setxattr(filepath.Dir(file), "system.posix_acl_default", readerACL(), 0)
		}},
		"another owner and setgid": {prepare: func(file string) error {
			return errors.Join(os.Chown(file, 60001, 60002), syscall.Chmod(file, 0o2750))
		}},
		"an owner that cannot be set": {prefix: withoutPrivileges, inPlace: "its owner", prepare: func(file string) error {
			return errors.Join(os.Chown(file, 60001, -1), os.Chmod(file, 0o660))
		}},
		"a hard link": {inPlace: "its other hard links", prepare: func(file string) error { return os.Link(file, file+".link") }},
	} {
		t.Run(name, func(t *testing.T) {
			file := fileWith(t, "old and longer")
			servertest.RequireDependency(t, c.prepare(file))
			before, oldInode := attributesOf(t, file)
			args := append(c.prefix, servertest.TroupeBinary(t), "mirror", "--server", server, "--once", "/config", file)
			start(t, exec.Command(args[0], args[1:]...)).expectExit(0, c.inPlace)
			expectFile(t, file, "new")
			after, newInode := attributesOf(t, file)
			if inPlace := newInode == oldInode; after != before || inPlace != (c.inPlace != "") {
				t.Errorf("before: %s\nafter: %s\noverwritten in place: %v", before, after, inPlace)
			}
		})
	}
}

func TestMirror_BindMountedFileWorksOrIsRefused(t *testing.T) {
	t.Parallel()
	servertest.RequireDependency(t, exec.Command("unshare", "--map-root-user", "--mount", "true").Run())
	server := serverWithConfig(t)
	// container runs a script in a mount namespace, where source is mounted on the file "$2". "$3" is the troupe binary.
	container := func(source, options, script string) *process {
		cmd := exec.Command("unshare", "--map-root-user", "--mount", "sh", "-ec", `mount -o `+options+` "$1" "$2"; `+script,
			"sh", source, fileWith(t, ""), servertest.TroupeBinary(t))
		cmd.Env = append(os.Environ(), "TROUPE_SERVER="+server)
		return start(t, cmd)
	}
	source := fileWith(t, "o")
	container(source, "bind,ro", `exec "$3" mirror /config "$2"`).expectExit(1, "mount a writable directory")
	container(source, "bind", `exec "$3" mirror --once --check 'false "$1"' /config "$2"`).expectExit(1, "has rejected")
	expectFile(t, source, "o")
	container(source, "bind", `exec "$3" mirror --once /config "$2"`).expectExit(0, "overwritten in place")
	expectFile(t, source, "new")

	// The mirror runs on the host, and the service in a container.
	source = fileWith(t, "old")
	service := container(source, "bind,ro", `echo started; cat; echo "content $(cat "$2")"`)
	service.line("started")
	troupe(t, server, "mirror", "--once", "/config", source).expectExit(0, "its bind mount")
	service.closeInput()
	service.expectExit(0, "content new")
}
