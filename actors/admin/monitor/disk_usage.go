package monitor

import (
	"math"
	"os"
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
	u := diskUsage{dataBytes: persistence.DiskBytes(cfg.StateDir())}
	u.logBytes = u.dataBytes
	if cfg.LogDir() != cfg.StateDir() {
		u.logBytes = persistence.DiskBytes(cfg.LogDir())
	}
	dataFree, dataErr := persistence.FreeBytes(cfg.StateDir())
	logFree, logErr := persistence.FreeBytes(cfg.LogDir())
	if free := min(dataFree, logFree); dataErr == nil && logErr == nil && free != math.MaxInt64 {
		u.freeBytes = &free
	}
	u.workingDir, _ = os.Getwd()
	return u
}
