package failover

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire/client"
)

const (
	newSessionInterval = 200 * time.Millisecond
	// newSessionTimeout is how long the Java client waits for one of three servers, with zkCli.sh's session timeout.
	newSessionTimeout = 10 * time.Second
)

// NewSessionCount says how many new sessions did not get their first read answered by the first server that they tried. The
// Java client reports ConnectionLoss for that read.
type NewSessionCount struct {
	Attempted int `json:"attempted"`
	Failed    int `json:"failed"`
}

// String returns a text such as "2 of 7".
func (c NewSessionCount) String() string { return fmt.Sprintf("%d of %d", c.Failed, c.Attempted) }

// openNewSessions opens short sessions on the servers in turn, until stop is called. stop waits for their outcomes.
func openNewSessions(ctx context.Context, addrs []string) (stop func() NewSessionCount) {
	opening, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	var attempted int
	var failed atomic.Int64
	all.Go(func() {
		ticker := time.NewTicker(newSessionInterval)
		defer ticker.Stop()
		for ; ; attempted++ {
			select {
			case <-opening.Done():
				return
			case <-ticker.C:
			}
			addr := addrs[attempted%len(addrs)]
			all.Go(func() {
				if readInNewSession(ctx, addr) != nil {
					failed.Add(1)
				}
			})
		}
	})
	return func() NewSessionCount {
		cancel()
		all.Wait()
		return NewSessionCount{Attempted: attempted, Failed: int(failed.Load())}
	}
}

func readInNewSession(ctx context.Context, addr string) error {
	ctx, cancel := context.WithTimeout(ctx, newSessionTimeout)
	defer cancel()
	conn, err := client.Dial(ctx, client.Options{Servers: []string{addr}, SessionTimeout: sessionTimeout, ConnectTimeout: newSessionTimeout})
	if err != nil {
		return err
	}
	_, err = conn.Exists(ctx, "/", false)
	_ = conn.Close(ctx) // a session that cannot be closed now expires later
	return err
}
