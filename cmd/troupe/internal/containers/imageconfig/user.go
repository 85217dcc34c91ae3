package imageconfig

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// account is a user and the user's primary group.
type account struct{ uid, gid int }

// The users of ZooKeeper's official image and of Bitnami's.
var (
	officialUser = account{uid: 1000, gid: 1000}
	bitnamiUser  = account{uid: 1001, gid: 0}
)

// serverUser returns the user that the server runs as if the container starts as root. That is the owner of the existing
// data, so that the server which has written them keeps its access.
func (s *Setup) serverUser() account {
	for _, files := range []string{apacheFiles + "/*", apacheFiles, troupeFiles} {
		for _, dir := range s.dataDirs() {
			for _, path := range glob(filepath.Join(dir, files)) {
				var file syscall.Stat_t
				if syscall.Stat(path, &file) == nil && file.Uid != 0 {
					return ownerAccount(int(file.Uid), int(file.Gid))
				}
			}
		}
	}
	if s.Config != nil && s.Config.DataDir == bitnamiData {
		return bitnamiUser
	}
	return officialUser
}

func ownerAccount(uid, gid int) account {
	if uid == officialUser.uid {
		return officialUser // the official image changes the owner of its files, but not their group
	}
	return account{uid: uid, gid: gid}
}

// groups returns the user's groups. Users other than the image's write to its directories through the group root.
func (a account) groups() []int {
	if a == officialUser || a.gid == 0 {
		return []int{a.gid}
	}
	return []int{a.gid, 0}
}

// Permissions, as in a file's mode.
const (
	search          = 0o1
	readOnly        = 0o4
	readWriteSearch = 0o7
)

// may reports whether a file's mode gives the user these permissions.
func (a account) may(permissions uint32, file *syscall.Stat_t) bool {
	mode := uint32(file.Mode)
	switch {
	case int(file.Uid) == a.uid:
		mode >>= 6
	case slices.Contains(a.groups(), int(file.Gid)):
		mode >>= 3
	}
	return mode&permissions == permissions
}

// mayAt is may for a path. A file that root cannot see either is no reason to do anything.
func (a account) mayAt(permissions uint32, path string) bool {
	var file syscall.Stat_t
	return syscall.Stat(path, &file) != nil || a.may(permissions, &file)
}

// ServerUserCanRead reports whether the server's user could read a directory and the files in it.
func (s *Setup) ServerUserCanRead(dir string) bool {
	user := s.serverUser()
	entries, _ := os.ReadDir(dir) // what root cannot list, it cannot read in the user's place
	for _, entry := range entries {
		if !user.mayAt(readOnly, filepath.Join(dir, entry.Name())) {
			return false
		}
	}
	for parent := filepath.Dir(dir); parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
		if !user.mayAt(search, parent) {
			return false
		}
	}
	return len(entries) == 0 || user.mayAt(readOnly|search, dir)
}

// missingOwnership returns the paths that the user must own, but does not: the data directory, Troupe's own files, what root
// has put there, and a parent that would keep the user out. The files of other users are never among them.
func (s *Setup) missingOwnership(user account) (paths []string, err error) {
	for _, dir := range append(s.dataDirs(), s.ServerLogDir) {
		dir = filepath.Clean(dir)
		err := filepath.WalkDir(dir+"/", func(path string, entry fs.DirEntry, err error) error {
			var info fs.FileInfo
			if err == nil {
				info, err = entry.Info()
			}
			if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // NFS may treat root as nobody
				return nil
			} else if err != nil {
				return err
			}
			file := info.Sys().(*syscall.Stat_t)
			top, _, _ := strings.Cut(strings.TrimPrefix(path, dir+"/"), "/")
			var isNeeded bool
			switch top {
			case "": // commands trust the local admin socket only if the server owns the data directory
				isNeeded = s.Config != nil && dir == s.Config.DataDir || !user.may(readWriteSearch, file)
			case troupeFiles:
				isNeeded = true
			case apacheFiles:
				isNeeded = file.Uid == 0 && file.Mode&0o004 == 0
			default:
				isNeeded = file.Uid == 0
			}
			if isNeeded && int(file.Uid) != user.uid {
				paths = append(paths, path)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	for _, dir := range s.ownDirs {
		for dir = filepath.Dir(dir); dir != "/"; dir = filepath.Dir(dir) {
			if !user.mayAt(search, dir) {
				paths = append(paths, dir)
			}
		}
	}
	return paths, nil
}

// GiveFiles gives the server's files to the server's user, if this process runs as root. The files keep their group, by
// which another user may have access.
func (s *Setup) GiveFiles() error {
	if os.Getuid() != 0 {
		return nil
	}
	return s.giveFilesTo(s.serverUser())
}

func (s *Setup) giveFilesTo(user account) error {
	paths, err := s.missingOwnership(user)
	if err != nil {
		return err
	}
	return chown(slices.Concat(paths, s.writtenCredentials, s.unreadableCredentials(user)), user)
}

// ShareCredentials gives the credential files that root has written for a script to the server's user, to whom the script
// may switch. A root that lacks CAP_DAC_OVERRIDE keeps its access through the group.
func (s *Setup) ShareCredentials() error {
	if os.Getuid() != 0 {
		return nil
	}
	var private []string
	for _, path := range s.writtenCredentials {
		var file syscall.Stat_t
		if syscall.Stat(path, &file) != nil || file.Uid != 0 || file.Mode&0o777 != 0o600 {
			continue // the user has mounted it
		}
		if err := os.Chmod(path, 0o660); err != nil && !isReadOnly(err) {
			return err
		}
		private = append(private, path)
	}
	return chown(private, s.credentialsOwner())
}

// credentialsOwner returns the owner of the files that ShareCredentials shares. A server's user in the group root has access
// through that group, so the user zookeeper, to whom scripts usually switch, can be the owner.
func (s *Setup) credentialsOwner() account {
	if user := s.serverUser(); user.gid != 0 {
		return user
	}
	return officialUser
}

// DropRoot makes a process that runs as root continue as the server's user, after giving that user the server's files.
func (s *Setup) DropRoot() error {
	if os.Getuid() != 0 {
		return nil
	}
	user := s.serverUser()
	if err := s.giveFilesTo(user); err != nil {
		return err
	}
	return user.become()
}

// DropRootWithoutChanges is DropRoot for a command that only reads. If the server's user would first have to be given
// files, the process stays root.
func (s *Setup) DropRootWithoutChanges() error {
	if os.Getuid() != 0 || s.Config == nil {
		return nil
	}
	user := s.serverUser()
	paths, err := s.missingOwnership(user)
	if err != nil || len(paths) > 0 || !exists(s.Config.DataDir) {
		return err
	}
	if err := chown(s.writtenCredentials, user); err != nil {
		return err
	}
	return user.become()
}

// chown changes owners where the file system allows it. Elsewhere the user may have access anyway, and the server says if
// it has not.
func chown(paths []string, user account) error {
	for _, path := range paths {
		if err := os.Lchown(path, user.uid, -1); err != nil && !isReadOnly(err) {
			return err
		}
	}
	return nil
}

func (a account) become() error {
	if err := errors.Join(syscall.Setgroups(a.groups()), syscall.Setgid(a.gid), syscall.Setuid(a.uid)); err != nil {
		return fmt.Errorf("cannot switch from root to the user %d: %w: run the container as that user", a.uid, err)
	}
	return nil
}
