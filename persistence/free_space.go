package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"troupe/persistence/internal/diskerr"
)

// checkMounted detects an unmounted volume. It returns an ErrUnmounted if dataDir and dataLogDir differ, one has data,
// and the other lacks the subdirectory "troupe". An automatic repair would then fill the disk below the mount point. If
// an empty volume is mounted at the directory itself, the disk was replaced, which counts as ordinary damage.
func (dd dataDirs) checkMounted() error {
	if dd.data == dd.log {
		return nil
	}
	for _, v := range []struct{ key, dir, other, proof string }{{"dataLogDir", dd.log, dd.data, stateName}, {"dataDir", dd.data, dd.log, watermarkFile}} {
		volume := filepath.Dir(v.dir)
		if there, err := dd.files.Exists(v.dir); there || err != nil {
			continue
		}
		names, _ := dd.files.ReadDir(v.other) // ignore the error: the caller reads the directory again, and reports it
		has := func(prefix string) bool {
			return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })
		}
		remedy := "mount its volume, or correct " + v.key + "; if the volume is lost permanently, run 'troupe repair' with this server's zoo.cfg"
		switch {
		case !has(v.proof):
			continue
		case v.dir == dd.log && has(logName):
			remedy = fmt.Sprintf("the log is still in dataDir: move %s to %s, or remove dataLogDir from zoo.cfg", filepath.Join(dd.data, logName+"*"), dd.log+"/")
		case isMountPoint(volume):
			continue
		}
		return diskerr.New(fmt.Sprintf("%s %s is missing its part of this server's data, the rest of which is in %s (is that disk mounted?): %s",
			v.key, volume, v.other, remedy),
			diskerr.ErrUnmounted, diskerr.ErrDamaged)
	}
	return nil
}

func isMountPoint(dir string) bool {
	var own, parent unix.Stat_t
	return unix.Stat(dir, &own) == nil && unix.Stat(dir+"/..", &parent) == nil && own.Dev != parent.Dev
}

// FreeBytes returns how many bytes a server may still write to the file system of dir, which need not exist yet. Root's
// reserve does not count, because root also asks on behalf of the server's user. It returns 0 if no inode is left.
func FreeBytes(dir string) (int64, error) {
	s, err := statFileSystem(dir)
	switch {
	case err != nil:
		return 0, &fs.PathError{Op: "statfs", Path: dir, Err: err}
	case s.Blocks == 0: // the file system does not report its size
		return math.MaxInt64, nil
	case lacksInodes(s):
		return 0, nil
	}
	return int64(s.Bavail) * int64(s.Bsize), nil
}

// IsOutOfInodes reports whether the file system of dir is known to have no inode for another file.
func IsOutOfInodes(dir string) bool {
	s, err := statFileSystem(dir)
	return err == nil && lacksInodes(s)
}

// lacksInodes allows for file systems without a fixed number of inodes, which report 0 of 0.
func lacksInodes(s unix.Statfs_t) bool { return s.Files > 0 && s.Ffree == 0 }

// statFileSystem describes the file system of dir, or of its nearest ancestor that exists.
func statFileSystem(dir string) (s unix.Statfs_t, err error) {
	err = unix.Statfs(dir, &s)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		return statFileSystem(parent)
	}
	return s, err
}
