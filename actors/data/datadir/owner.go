package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"troupe/actors/config"
)

// ReturnToOwner gives the files that root has created among a server's data to the owner of the data directory, whose
// server could not open them otherwise. A command that opens a stopped server's data calls it when it ends. It does
// nothing for other users than root.
func ReturnToOwner(cfg *config.Config) error {
	if os.Geteuid() != 0 {
		return nil
	}
	for _, dir := range []string{cfg.StateDir(), cfg.LogDir()} {
		if err := chownLikeParent(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: make the server's user the owner of all files in %s", err, dir)
		}
	}
	return nil
}

// chownLikeParent gives root's files in dir, and dir itself, to the owner of its parent. That user controls the
// directory, so neither a symbolic nor a hard link may lead to a file elsewhere.
func chownLikeParent(dir string) error {
	parent, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return err
	}
	defer parent.Close()
	info, err := parent.Stat(".")
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if top, err := parent.Lstat(filepath.Base(dir)); err != nil || !top.IsDir() || owner.Uid == 0 {
		return err
	}
	links := make(map[uint64]uint64) // how many names of each inode are inside dir
	return fs.WalkDir(parent.FS(), filepath.Base(dir), func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := parent.Lstat(path)
		if err != nil {
			return err
		}
		file := info.Sys().(*syscall.Stat_t)
		links[file.Ino]++
		mayBeElsewhere := !info.IsDir() && links[file.Ino] < uint64(file.Nlink)
		if file.Uid != 0 || mayBeElsewhere {
			return nil
		}
		return parent.Lchown(path, int(owner.Uid), int(owner.Gid))
	})
}
