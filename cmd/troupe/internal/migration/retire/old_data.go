package retire

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"troupe/actors/config"
	"troupe/actors/ensemble/importer"
	"troupe/persistence/durable"
	"troupe/persistence/fileid"
)

// Configuration management can unmask a unit, so the data are disabled too. Renaming version-2 would not do: ZooKeeper
// would create it again, and serve an empty tree. With a plain file in its place, ZooKeeper exits at its start. The file is
// read-only, because a standalone ZooKeeper 3.4 checks only that it may write there.

const (
	versionDir      = "version-2"
	packagedDataDir = "/var/lib/zookeeper"
	placeholderMode = 0o444
	placeholderText = `Troupe has taken over from this Apache ZooKeeper, whose data are stale. This file keeps ZooKeeper from starting.
The data are kept in version-2.retired. 'troupe takeover --unfinish' puts them back: see 'troupe help migration'.
If Troupe has been uninstalled, remove this file, rename version-2.retired to version-2, unmask ZooKeeper's service,
and remove its drop-in retired-by-troupe.conf.
`
)

// ownDirs returns Troupe's data directories, which are ZooKeeper's too after an offline migration.
func ownDirs(c *config.Config) []string { return withDirs(nil, c.DataDir, c.DataLogDir) }

// oldDirs returns the directories that ZooKeeper is known to have used.
func (r record) oldDirs(c *config.Config) []string {
	dirs := withDirs(slices.DeleteFunc(ownDirs(c), func(dir string) bool { return !hasOldData(dir) }), r.Dirs...)
	if !slices.Contains(r.Units, packagedUnit) {
		return dirs
	}
	// The record lacks a directory that was Troupe's too, and that the server has left since.
	in, _ := readInstallation(packagedConfig, "") // a removal of the package takes the file away
	for _, dir := range append(in.absoluteDirs(), packagedDataDir) {
		if isDisabled(dir) || exists(filepath.Join(dir, versionDir+asideSuffix)) {
			dirs = withDirs(dirs, dir)
		}
	}
	return dirs
}

// withDirs adds directories to a list, except for those that it has under any name.
func withDirs(list []string, more ...string) []string {
	for _, dir := range more {
		if dir != "" && !hasDir(list, dir) {
			list = append(list, dir)
		}
	}
	return list
}

func hasDir(list []string, dir string) bool {
	return slices.ContainsFunc(list, func(other string) bool { return other == dir || fileid.Same(other, dir) })
}

// hasOldData reports whether ZooKeeper has used a directory. A restore or a recovery moves version-2 away, but leaves the
// record of the import.
func hasOldData(dir string) bool {
	path := filepath.Join(dir, versionDir)
	return exists(path) || exists(path+asideSuffix) || importer.HasRecord(dir)
}

func isDisabled(dir string) bool {
	info, err := os.Lstat(filepath.Join(dir, versionDir))
	return err == nil && info.Mode().IsRegular()
}

// disableData replaces a directory's version-2 by the placeholder.
func disableData(dir string, out io.Writer) error {
	path := filepath.Join(dir, versionDir)
	if isDisabled(dir) {
		fmt.Fprintf(out, "%s is already disabled.\n", path)
		return nil
	}
	parent, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintf(out, "Warning: %s does not exist, so a ZooKeeper that starts there would serve an empty tree.\n", dir)
		return nil
	}
	if err != nil {
		return err
	}
	if exists(path) {
		kept, err := moveAside(path)
		if errors.Is(err, syscall.EBUSY) {
			return fmt.Errorf("%s is a mount point: unmount it, and keep it from being mounted at boot", path)
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%s is kept as %s.\n", path, kept)
	}
	err = durable.Replace(path, 0o600, func(f *os.File) error {
		_, err := f.WriteString(placeholderText)
		if os.Geteuid() == 0 { // a container's server runs as the owner of version-2
			err = errors.Join(err, copyOwner(f, parent))
		}
		return errors.Join(err, f.Chmod(placeholderMode))
	})
	if err == nil {
		fmt.Fprintf(out, "%s is now a plain file, with which ZooKeeper cannot start.\n", path)
	}
	return err
}

// checkCanEnableData returns an error if a second set of ZooKeeper's files is in the place of those that were kept.
func checkCanEnableData(dir string) error {
	path := filepath.Join(dir, versionDir)
	if entries, err := os.ReadDir(path); err == nil && len(entries) > 0 && exists(path+asideSuffix) {
		return fmt.Errorf("both %s and %[1]s%s have files: move away the one that ZooKeeper must not use", path, asideSuffix)
	}
	return nil
}

// enableData puts a directory's version-2 back.
func enableData(dir string, out io.Writer) error {
	path := filepath.Join(dir, versionDir)
	isKept := exists(path + asideSuffix)
	if isDisabled(dir) || isKept && exists(path) { // the placeholder, or an empty directory
		if err := os.Remove(path); err != nil {
			return err
		}
		if !isKept {
			fmt.Fprintf(out, "Warning: %s%s is missing, so ZooKeeper has no data in %s.\n", path, asideSuffix, dir)
			return durable.SyncDir(dir)
		}
	}
	if !isKept {
		return nil
	}
	if err := durable.Rename(path+asideSuffix, path); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s is restored.\n", path)
	return nil
}
