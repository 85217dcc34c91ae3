package daemon

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"troupe/actors/data/datadir"
)

// Terminate stops the process that serves dataDir, waits for it to exit, and returns its pid, or 0 if none runs.
func Terminate(ctx context.Context, dataDir string) (pid int, err error) {
	pid, running, err := datadir.LockHolder(dataDir)
	if err != nil || !running {
		return 0, err
	}
	if pid == 0 {
		return 0, fmt.Errorf("%w, but its process is not visible from here and may be in another container: "+
			"stop the server from the container or host where it runs", datadir.ErrAlreadyRunning)
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
		return pid, fmt.Errorf("cannot send SIGTERM to the server (process %d): %w", pid, err)
	}
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		if holder, running, err := datadir.LockHolder(dataDir); err != nil || !running || holder != pid {
			return pid, err
		}
		select {
		case <-ctx.Done():
			return pid, fmt.Errorf("process %d has not exited yet; kill -9 is safe, and loses no acknowledged write", pid)
		case <-ticker.C:
		}
	}
}
