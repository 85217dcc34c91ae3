//go:build !linux || !(amd64 || arm64)

package wrapped

import (
	"os/signal"
	"syscall"
)

// findIgnoredSignals knows only of the two signals that Go's runtime leaves ignored.
func findIgnoredSignals() (ignored []syscall.Signal) {
	for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(sig) {
			ignored = append(ignored, sig)
		}
	}
	return ignored
}
