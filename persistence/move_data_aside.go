package persistence

import (
	"errors"
	"path/filepath"
	"slices"
	"time"

	"troupe/persistence/durable"
)

// MoveDataAside moves all of a server's data to troupe.before-<time> in dataDir and dataLogDir, so that the server starts
// empty. The files must be closed. It returns the new directory in dataDir. If o.Files is not the operating system's
// file system, it moves nothing and returns "".
//
// The snapshot is moved before the log: after a crash in between, the server can rebuild it from an untrimmed log.
func MoveDataAside(dataDir, logDir string, o Options) (string, error) {
	h := dataDirsOf(dataDir, logDir, o.Files)
	if _, real := h.files.(durable.OS); !real {
		return "", nil
	}
	suffix := NewReplacedDataSuffix(time.Now(), filepath.Dir(h.data), filepath.Dir(h.log))
	if err := h.removeWatermark(0); err != nil { // remove the watermark first, or a crash in between would look like an unmounted dataDir
		return "", err
	}
	for _, dir := range slices.Compact([]string{h.data, h.log}) {
		if err := errors.Join(h.files.RenameFile(dir, dir+suffix), h.files.SyncDir(filepath.Dir(dir))); err != nil {
			return "", err
		}
	}
	return h.data + suffix, nil
}
