package wal

import (
	"os"
	"path/filepath"
	"syscall"
	"time"

	"troupe/persistence/durable"
)

// releaseStep is how many bytes of a deleted log file are freed at once. On a file system with discard (TRIM), freeing
// a whole segment stalls the log's syncs for about 15 ms.
const releaseStep = 1 << 20

// removeJournals deletes the journals in a directory, and frees their space gradually. What it cannot delete is left to
// RemoveAll, which reports the error. So are files on a network volume, which keeps an unlinked file while it is open.
func removeJournals(dir string) {
	if durable.IsOnNetwork(dir) {
		return
	}
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".log" {
			continue
		}
		if f, err := os.OpenFile(filepath.Join(dir, e.Name()), os.O_WRONLY, 0); err == nil {
			if os.Remove(f.Name()) == nil {
				truncateGradually(f)
			}
			_ = f.Close() // nothing was written; closing the unlinked file frees its remaining space
		}
	}
}

// truncateGradually truncates an unlinked file in steps, and sleeps after each step for as long as it took. It leaves a file
// alone that still has a hard link, such as in a backup.
func truncateGradually(f *os.File) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || stat.Nlink > 0 {
		return
	}
	for size := info.Size() - releaseStep; size > 0; size -= releaseStep {
		began := time.Now()
		if f.Truncate(size) != nil {
			return
		}
		time.Sleep(time.Since(began))
	}
}
