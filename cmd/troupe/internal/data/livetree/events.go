package livetree

import (
	"context"
	"sync"
	"time"

	"troupe/wire/client"
)

type pathSet map[string]bool

// events collects the paths of watch events.
type events struct {
	mu    sync.Mutex
	paths pathSet
	last  time.Time     // when the latest event came
	wake  chan struct{} // has room for one signal
}

func (e *events) add(path string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.paths[path] = true
	e.last = time.Now()
	select {
	case e.wake <- struct{}{}:
	default:
	}
}

// take returns the paths that have had events since the last call.
func (e *events) take() pathSet {
	e.mu.Lock()
	defer e.mu.Unlock()
	taken := e.paths
	e.paths = pathSet{}
	select {
	case <-e.wake:
	default:
	}
	return taken
}

func (e *events) has(path string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.paths[path]
}

func (e *events) latest() time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.last
}

// await waits for an event until a deadline. After an event, it waits until there has been none for burstGap, but no longer
// than maxBurst.
func (e *events) await(ctx context.Context, conn *client.Conn, deadline time.Time) error {
	sleep := func(until time.Time, wake <-chan struct{}) error {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-conn.Done():
			return client.ErrConnectionLost
		case <-wake:
		case <-time.After(time.Until(until)):
		}
		return nil
	}
	err := sleep(deadline, e.wake)
	for began := time.Now(); err == nil && time.Since(e.latest()) < burstGap && time.Since(began) < maxBurst; {
		err = sleep(e.latest().Add(burstGap), nil)
	}
	return err
}
