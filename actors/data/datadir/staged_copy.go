package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"troupe/actors/config"
	"troupe/persistence/durable"
)

// StageCopy copies the data in the quarantine directory of the given name to the staging directories. It must
// not move them, because the staging directories are deleted after a crash.
func StageCopy(cfg *config.Config, name string) error {
	for _, dir := range Dirs(cfg) {
		if err := copyTree(filepath.Join(dir, name), filepath.Join(dir, StagingDir, "troupe")); err != nil {
			return err
		}
	}
	return nil
}

// copyTree copies a directory durably.
func copyTree(from, to string) error {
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
			err = copyTree(source, target)
		default:
			err = copyDurably(source, target, info.Mode().Perm())
		}
		if err != nil {
			return err
		}
	}
	return durable.SyncDir(to)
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
