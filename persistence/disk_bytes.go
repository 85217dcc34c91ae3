package persistence

import (
	"io/fs"
	"path/filepath"
	"syscall"
)

// DiskBytes returns the size of the files below dir, and counts hard links to one file once. It leaves out files that cannot
// be listed, or are deleted meanwhile.
func DiskBytes(dir string) int64 { return diskBytesExcept(dir, func(string) bool { return false }) }

func diskBytesExcept(dir string, skipsDir func(name string) bool) (bytes int64) {
	seen := make(map[[2]uint64]bool)
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error { // cannot fail: the callback returns no error
		if err == nil && e.IsDir() && skipsDir(e.Name()) {
			return filepath.SkipDir
		}
		if err != nil || !e.Type().IsRegular() {
			return nil
		}
		info, err := e.Info()
		if err != nil {
			return nil
		}
		stat := info.Sys().(*syscall.Stat_t)
		if id := [2]uint64{uint64(stat.Dev), stat.Ino}; stat.Nlink == 1 || !seen[id] {
			seen[id] = true
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}
