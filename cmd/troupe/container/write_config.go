package container

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"troupe/persistence/durable"
)

// imageUser is the user of ZooKeeper's official image.
const imageUser = "zookeeper"

// WriteFilesAndDropRoot creates the server's directories and files, and sets the variables that the server reads. A zoo.cfg provided
// by the user is left unchanged. A process that runs as root then drops to the image's user.
func (s *Setup) WriteFilesAndDropRoot() error {
	for _, dir := range append(s.OwnedDirs, s.ConfDir) {
		if err := durable.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	if err := s.write(); err != nil {
		return err
	}
	if err := os.Setenv("ZOOCFGDIR", s.ConfDir); err != nil {
		return err
	}
	if s.LogLevel != "" && os.Getenv("TROUPE_LOG_LEVEL") == "" {
		if err := os.Setenv("TROUPE_LOG_LEVEL", s.LogLevel); err != nil {
			return err
		}
	}
	if os.Getuid() != 0 {
		return nil
	}
	return s.becomeImageUser()
}

// write writes the files that are missing.
func (s *Setup) write() error {
	written, err := s.writeZooCfg()
	if errors.Is(err, syscall.EROFS) {
		err = fmt.Errorf("cannot generate the zoo.cfg: %w: mount a writable directory for the configuration, or mount your own zoo.cfg", err)
	}
	for name, content := range s.CredentialFiles {
		path := filepath.Join(s.ConfDir, name)
		if err == nil && (written || exists(path)) { // always rewrite the credential files, since the secrets may have changed since the last start
			err = os.WriteFile(path, []byte(content), 0o600)
		}
	}
	if err != nil {
		return err
	}
	if !exists(filepath.Join(s.DataDir, "troupe")) && !exists(filepath.Join(s.DataDir, "version-2")) && len(s.RootACLUsers) > 0 {
		err = durable.WriteFile(filepath.Join(s.DataDir, ownersFile), []byte(strings.Join(s.RootACLUsers, "\n")+"\n"), 0o644)
	}
	if s.MyID != "" && err == nil {
		_, err = writeIfMissing(filepath.Join(s.DataDir, "myid"), s.MyID+"\n")
	}
	return err
}

// generatedMark is the last line of a generated zoo.cfg. A file that ends with it may be replaced at the next start.
const generatedMark = "# Generated from the environment at every start.\n"

// writeZooCfg writes the zoo.cfg, unless the user has provided one.
func (s *Setup) writeZooCfg() (written bool, err error) {
	path := filepath.Join(s.ConfDir, "zoo.cfg")
	if !s.RegenerateConfig {
		return writeIfMissing(path, s.ZooCfg())
	}
	if text, err := os.ReadFile(path); err == nil && strings.HasSuffix(string(text), generatedMark) {
		return true, durable.WriteFile(path, []byte(s.ZooCfg()+generatedMark), 0o644)
	}
	return writeIfMissing(path, s.ZooCfg()+generatedMark)
}

// writeIfMissing writes a file unless it exists.
func writeIfMissing(path, text string) (written bool, err error) {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	return true, durable.WriteFile(path, []byte(text), 0o644)
}

// becomeImageUser chowns the server's directories recursively to the image's user, and drops to that user.
func (s *Setup) becomeImageUser() error {
	u, err := user.Lookup(imageUser)
	if err != nil {
		return err
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		return err
	}
	for _, dir := range s.OwnedDirs {
		err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return os.Lchown(path, uid, gid)
		})
		if err != nil {
			return err
		}
	}
	for name := range s.CredentialFiles {
		if err := os.Lchown(filepath.Join(s.ConfDir, name), uid, gid); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return errors.Join(syscall.Setgroups([]int{gid}), syscall.Setgid(gid), syscall.Setuid(uid))
}
