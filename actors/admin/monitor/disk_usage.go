package monitor

import (
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"troupe/actors/config"
	"troupe/persistence"
)

// diskTimeout is how long a statistic may wait for a file system. On a hung network mount, even stat never returns.
const diskTimeout = time.Second

// diskUsage has the host statistics that need a file system.
type diskUsage struct {
	dataBytes, logBytes int64
	freeBytes           *int64 // nil if it is unknown
	workingDir          string
}

func readDiskUsage(cfg *config.Config) diskUsage {
	u := diskUsage{dataBytes: size(cfg.StateDir())}
	u.logBytes = u.dataBytes
	if cfg.LogDir() != cfg.StateDir() {
		u.logBytes = size(cfg.LogDir())
	}
	dataFree, dataErr := persistence.FreeBytes(cfg.StateDir())
	logFree, logErr := persistence.FreeBytes(cfg.LogDir())
	if free := min(dataFree, logFree); dataErr == nil && logErr == nil && free != math.MaxInt64 {
		u.freeBytes = &free
	}
	u.workingDir, _ = os.Getwd()
	return u
}

// size returns the size of all files below dir. It leaves out files that can't be read, or are deleted
// meanwhile.
func size(dir string) (sum int64) {
	_ = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return nil
		}
		if info, err := e.Info(); err == nil {
			sum += info.Size()
		}
		return nil
	})
	return sum
}

// lastIfSlow wraps a function that may hang. Only one call is in flight at a time. Once that has taken diskTimeout,
// callers get the previous result at once.
func lastIfSlow[T any](read func() T) func() T {
	var mu sync.Mutex
	var last T
	var inFlight chan struct{} // closed when the call returns; nil if there is none
	var deadline time.Time
	return func() T {
		mu.Lock()
		if inFlight == nil {
			inFlight = make(chan struct{})
			deadline = time.Now().Add(diskTimeout)
			go func() {
				result := read()
				mu.Lock()
				defer mu.Unlock()
				last = result
				close(inFlight)
				inFlight = nil
			}()
		}
		done, timeout := inFlight, time.After(time.Until(deadline))
		mu.Unlock()
		select {
		case <-done:
		case <-timeout:
		}
		mu.Lock()
		defer mu.Unlock()
		return last
	}
}
