package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"troupe/actors/config"
	"troupe/persistence/durable"
)

// StageCopy copies the data in the quarantine directory of the given name to the staging directories. It must
// not move them, because the staging directories are deleted after a crash.
func StageCopy(cfg *config.Config, name string) error {
	for _, dir := range Dirs(cfg) {
		if err := copyTree(filepath.Join(dir, name), filepath.Join(dir, StagingDir, "troupe"), copies{}); err != nil {
			return err
		}
	}
	return nil
}

// copies has the copy of each file with several hard links, by its inode.
type copies map[uint64]string

// copyTree copies a directory durably. Files that are hard links to each other, as in a kept checkpoint, stay so.
func copyTree(from, to string, done copies) error {
	entries, err := os.ReadDir(from)
	if err := errors.Join(err, durable.MkdirAll(to, 0o700)); err != nil {
		return err
	}
	for _, e := range entries {
		source, target := filepath.Join(from, e.Name()), filepath.Join(to, e.Name())
		info, err := os.Stat(source)
		switch {
		case err != nil:
		case info.IsDir():
			err = copyTree(source, target, done)
		default:
			err = done.copyOnce(source, target, info)
		}
		if err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
}

func (c copies) copyOnce(from, to string, info fs.FileInfo) error {
	if stat := info.Sys().(*syscall.Stat_t); stat.Nlink > 1 {
		if first, ok := c[stat.Ino]; ok && os.Link(first, to) == nil {
			return nil
		}
		c[stat.Ino] = to
	}
	return copyDurably(from, to, info.Mode().Perm())
}

func copyDurably(from, to string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(target, source)
	return errors.Join(err, target.Sync(), target.Close())
}
