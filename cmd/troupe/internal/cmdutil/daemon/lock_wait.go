package daemon

import (
	"context"
	"errors"
	"time"

	"troupe/actors/data/datadir"
)

const (
	// stoppingTimeout is how long a start waits for another server that may be shutting down. It is short, because the
	// second start may be a mistake.
	stoppingTimeout = 3 * time.Second
	// killedTimeout is how long a start waits for a killed process. The kernel frees its memory before it releases its
	// locks, which takes seconds for a large tree.
	killedTimeout = time.Minute
)

// WaitAndLock is like LockDataDir, but waits for a lock holder that may be shutting down. Before it waits, it calls the
// callback once with the holder's pid.
func WaitAndLock(ctx context.Context, dataDir string, waits func(pid int)) (*datadir.PidFile, error) {
	for begun, waiting := time.Now(), false; ; {
		p, err := datadir.LockDataDir(dataDir)
		var other *datadir.AlreadyRunningError
		if !errors.As(err, &other) {
			return p, err
		}
		timeout := stoppingTimeout
		if isExiting(other.Pid) {
			timeout = killedTimeout
		}
		if time.Since(begun) > timeout {
			return nil, err
		}
		if !waiting {
			waiting = true
			waits(other.Pid)
		}
		select {
		case <-ctx.Done():
			return nil, err
		case <-time.After(pollInterval):
		}
	}
}

// LockHolderIgnoringKilled is LockHolder, but first waits for a killed process to exit.
func LockHolderIgnoringKilled(dataDir string) (pid int, running bool, err error) {
	for begun := time.Now(); ; time.Sleep(pollInterval) {
		pid, running, err = datadir.LockHolder(dataDir)
		if !running || !isExiting(pid) || time.Since(begun) > killedTimeout {
			return pid, running, err
		}
	}
}
