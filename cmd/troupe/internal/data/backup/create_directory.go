package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"troupe/persistence/durable"
)

// inProgressFile marks a directory in which a first backup is being written.
const inProgressFile = "backup" + unfinishedSuffix

// checkFree returns an error unless a directory is missing, is empty, or holds only an interrupted first backup.
func (d dirStorage) checkFree() error {
	there, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	ours := slices.ContainsFunc(there, func(e fs.DirEntry) bool { return e.Name() == inProgressFile })
	for _, e := range there {
		if !ours && e.Name() != "lost+found" && e.Name() != lockFile {
			return fmt.Errorf("refusing to write to %s: it contains files that are not a backup; use a new directory", d)
		}
	}
	return nil
}

// createDirectory takes the first backup to a directory. A new directory is renamed into place when it is complete. An
// existing one is written directly, because it may be a mount point.
func (t *run) createDirectory(ctx context.Context) error {
	final := t.Store.String()
	dir := final
	if _, err := os.Stat(final); err != nil {
		parent, name := filepath.Split(final)
		if err := makeDirs(parent, 0o755); err != nil {
			return err
		}
		dir = filepath.Join(parent, unfinishedName(name))
	}
	t.timelineNumber, t.dir, t.manifest = 1, &Store{storage: dirStorage(dir), Progress: t.Store.Progress}, &Manifest{State: statePending}
	unlock, err := t.dir.lock()
	if err != nil {
		return err
	}
	defer unlock()
	if IsBackupDir(final) {
		if dir != final {
			return errors.Join(errConflict, abandonDirectory(dir, final, unlock))
		}
		return errConflict
	}
	mark := filepath.Join(dir, inProgressFile)
	if err = errors.Join(write(mark, strings.NewReader("")), t.manifest.removeUnlisted(t.dir)); err == nil {
		_, err = t.start(ctx)
	}
	if err == nil {
		err = errors.Join(t.manifest.storeCopy(t.dir), t.manifest.removeUnlisted(t.dir)) // a server that failed may have left a partial file
	}
	if err == nil && dir != final {
		err = os.Rename(dir, final)
		if errors.Is(err, fs.ErrPermission) && durable.IsOnNetwork(dir) {
			// SMB renames no directory with an open file in it. That also goes for the lock file of a backup that
			// takes the directory over now, so a rename without the lock is safe.
			unlock()
			if err = durable.RenameUnsynced(dir, final); err != nil {
				return err // the directory is not ours to remove any more; the next backup reuses it
			}
		}
	}
	if err != nil {
		return errors.Join(err, abandonDirectory(dir, final, unlock))
	}
	if err := errors.Join(durable.SyncDir(final), durable.SyncDir(filepath.Dir(final))); err != nil || t.barrier.Unconfirmed == "" {
		return err
	}
	return t.errIncomplete()
}

// abandonDirectory removes what a first backup has written to dir.
func abandonDirectory(dir, final string, unlock func()) (err error) {
	if dir != final {
		return finishRemoval(dir, os.RemoveAll(dir), unlock)
	}
	for _, name := range []string{manifestCopyFile, manifestFile, snapshotDir, logDir, inProgressFile, lockFile} {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
	}
	return err
}

// unfinishedName returns the temporary name of a new backup directory, within the file system's length limit.
func unfinishedName(name string) string {
	const limit = 200
	return "." + name[:min(len(name), limit)] + unfinishedSuffix
}
