package goruntime

import (
	"context"
	"os"
	"runtime"
	"time"
)

// A goroutine blocked in fsync holds its P until sysmon retakes it, up to 10 ms later. With one more P than CPUs, no
// CPU idles meanwhile.
const (
	spareProcs = 1
	// maxProcsInterval is how often the CPU count is reread: a container's limit can change at run time.
	maxProcsInterval = time.Minute
)

// KeepGOMAXPROCSAboveCPUs keeps GOMAXPROCS above the CPU count until ctx ends. It does nothing if the user has set GOMAXPROCS.
func KeepGOMAXPROCSAboveCPUs(ctx context.Context) {
	if os.Getenv("GOMAXPROCS") != "" {
		return
	}
	for tick := time.NewTicker(maxProcsInterval); ; {
		runtime.SetDefaultGOMAXPROCS()
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareProcs)
		select {
		case <-ctx.Done():
			tick.Stop()
			return
		case <-tick.C:
		}
	}
}
