// Package datadir prepares a server's dataDir and dataLogDir: it creates and locks them, and activates restored data.
package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"troupe/actors/config"
	"troupe/actors/sys/fstab"
	"troupe/persistence/durable"
)

// Create creates the data directories. With datadir.autocreate=false it creates none, and fails unless they hold
// Troupe data, or Apache ZooKeeper data to import.
func Create(cfg *config.Config) error {
	if err := CheckMounted(cfg); err != nil {
		return err
	}
	if !cfg.DataDirAutocreate {
		for _, dir := range []string{cfg.StateDir(), cfg.LogDir()} {
			_, err := os.Stat(dir)
			if _, old := os.Stat(filepath.Join(filepath.Dir(dir), apacheDir)); err != nil && old != nil && !RestoreActivationPending(cfg) {
				return fmt.Errorf("cannot find the data directory, and datadir.autocreate=false forbids creating it: %w; "+
					"mount the data volume or, for a new server, create the directory", err)
			}
		}
		return nil
	}
	return ForEachDir(cfg, func(key, dir string) error {
		if err := durable.MkdirAll(dir, 0o755); err != nil {
			return fmt.Errorf("%s=%s: %w", key, dir, err)
		}
		return nil
	})
}

// CheckMounted returns an error if the server's data belong on a volume that is not mounted. ZooKeeper's files may have a
// volume of their own, which matters only until the import.
func CheckMounted(cfg *config.Config) error {
	dirs := []string{cfg.StateDir(), cfg.LogDir()}
	if !HasDatabases(cfg.StateDir()) {
		dirs = append(dirs, filepath.Join(cfg.DataDir, apacheDir), filepath.Join(cfg.DataLogDir, apacheDir))
	}
	if err := fstab.CheckMounted(dirs...); !errors.Is(err, fstab.ErrMayBeUnmounted) || !hasDefaultDataDir(cfg) {
		return err
	}
	return nil
}

// hasDefaultDataDir reports whether a server has no zoo.cfg, and keeps its data in the working directory. That directory is
// often empty, because a new user has just created it.
func hasDefaultDataDir(cfg *config.Config) bool {
	return cfg.File == "" && fstab.RealPath(cfg.DataDir) == fstab.RealPath(config.Default().DataDir)
}

// ForEachDir calls do for each data directory, with the key that sets it.
func ForEachDir(cfg *config.Config, do func(key, dir string) error) error {
	err := do("dataDir", cfg.DataDir)
	if cfg.DataLogDir != cfg.DataDir {
		err = errors.Join(err, do("dataLogDir", cfg.DataLogDir))
	}
	return err
}

// HasDatabases reports whether a server's StateDir or LogDir may hold a snapshot or a log, which are subdirectories.
func HasDatabases(dir string) bool {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !e.Type().IsRegular() })
}
