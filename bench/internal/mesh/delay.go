package mesh

import (
	"bytes"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// maxDelayedChunks bounds the data in flight in one direction of a connection, like TCP's window.
const maxDelayedChunks = 1024

// pumpDelayed is like copyOneWay, but delivers each chunk after the gate's delay. The delay does not limit throughput.
func (l *proxyLink) pumpDelayed(to, from *net.TCPConn, g *partitionGate) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan chunk, maxDelayedChunks)
	l.goroutines.Go(func() {
		defer close(inFlight)
		for buf := make([]byte, 64<<10); ; {
			n, err := from.Read(buf)
			inFlight <- chunk{bytes.Clone(buf[:n]), time.Now().Add(time.Duration(g.delay.Load()))}
			if err != nil {
				return
			}
		}
	})
	for c := range inFlight {
		sleepUntil(c.due)
		if !g.awaitOpen(l.quit) {
			continue
		}
		if _, err := to.Write(c.data); err != nil {
			_ = from.CloseRead() // ends the reading goroutine
		}
	}
	_ = to.CloseWrite() // the servers notice errors themselves
}

// sleepUntil sleeps in a system call, because the timers of an idle Go process have a resolution of a millisecond.
func sleepUntil(due time.Time) {
	for rest := time.Until(due); rest > 0; rest = time.Until(due) {
		timeout := unix.NsecToTimeval(rest.Nanoseconds())
		_, _ = unix.Select(0, nil, nil, nil, &timeout) // after EINTR, the loop sleeps again
	}
}
