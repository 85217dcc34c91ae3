package ldb

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"troupe/persistence/internal/diskerr"
)

// FindManifest returns the manifest with which LevelDB would open dir, so that a check predicts the outcome of a start.
// LevelDB's own GetMeta needs the directory's lock, which a running server holds. The error is fs.ErrNotExist if no
// existing manifest is named, and corruption if CURRENT is malformed.
func FindManifest(dir string) (storage.FileDesc, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return storage.FileDesc{}, err
	}
	found, failure := manifestNamedIn(dir, "CURRENT")
	if isUnusable(failure) {
		if previous, err := manifestNamedIn(dir, "CURRENT.bak"); !errors.Is(err, fs.ErrNotExist) {
			found, failure = previous, err
		}
	}
	if failure != nil && !isUnusable(failure) {
		return found, failure
	}
	for _, e := range entries { // a crash can leave a CURRENT.N that was about to replace CURRENT
		number, isCurrent := strings.CutPrefix(e.Name(), "CURRENT.")
		if _, err := strconv.ParseInt(number, 10, 64); !isCurrent || err != nil {
			continue
		}
		switch pending, err := manifestNamedIn(dir, e.Name()); {
		case isUnusable(err):
		case err != nil:
			return pending, err
		case failure != nil || pending.Num > found.Num:
			found, failure = pending, nil
		}
	}
	return found, failure
}

func isUnusable(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, diskerr.ErrCorrupt)
}

// manifestNamedIn accepts what LevelDB accepts, such as a space for a leading zero.
func manifestNamedIn(dir, file string) (storage.FileDesc, error) {
	content, err := os.ReadFile(filepath.Join(dir, file))
	if err != nil {
		return storage.FileDesc{}, err
	}
	fd, rest := storage.FileDesc{Type: storage.TypeManifest}, ""
	name, isComplete := strings.CutSuffix(string(content), "\n")
	fields, _ := fmt.Sscanf(name, "MANIFEST-%d%s", &fd.Num, &rest) // a valid name has no rest, which is an error for Sscanf
	if !isComplete || fields != 1 {
		return storage.FileDesc{}, diskerr.Corruptf("file %s names no manifest", file)
	}
	if _, err := os.Stat(filepath.Join(dir, fd.String())); err != nil {
		return storage.FileDesc{}, err
	}
	return fd, nil
}
