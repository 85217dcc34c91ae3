package server

import (
	"errors"
	"os"
	"os/signal"
	"syscall"
)

// reapOrphans reaps orphaned processes if this process is a container's PID 1. The kernel reparents them to it, for
// example the children of a timed-out health check, and they would stay zombies. A server has no children of its own.
func reapOrphans() {
	if os.Getpid() != 1 {
		return
	}
	ended := make(chan os.Signal, 1)
	signal.Notify(ended, syscall.SIGCHLD)
	go func() {
		for ; ; <-ended { // the first pass reaps children that exited before the handler was installed
			for {
				pid, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
				if pid <= 0 && !errors.Is(err, syscall.EINTR) {
					break
				}
			}
		}
	}()
}
