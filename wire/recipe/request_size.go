package recipe

import (
	"errors"
	"fmt"

	"troupe/wire/client"
)

// ErrTooLarge reports that a write has cost the connection several times in a row. A server does not answer a request above
// its jute.maxbuffer, but closes the connection.
var ErrTooLarge = errors.New("the request probably exceeds the servers' jute.maxbuffer")

const (
	// maxLosses lets a write try each of five servers, whose limits may differ.
	maxLosses = 5
	// minSuspectBytes exempts the writes that fit any limit under which a client can work at all.
	minSuspectBytes = 256
)

// lossCounter counts the connections that were lost in a row while a write was in flight.
type lossCounter struct{ losses int }

// send calls write, unless that has lost too many connections.
func (l *lossCounter) send(znode string, data []byte, write func() error) error {
	if l.losses >= maxLosses && isSuspect(znode, data) {
		return fmt.Errorf("%s: the connection was lost %d times while writing %d bytes: %w", znode, l.losses, len(data), ErrTooLarge)
	}
	err := write()
	if errors.Is(err, client.ErrConnectionLost) {
		l.losses++
	} else if !errors.Is(err, client.ErrNotSent) {
		l.losses = 0
	}
	return err
}

func isSuspect(znode string, data []byte) bool { return len(znode)+len(data) >= minSuspectBytes }
