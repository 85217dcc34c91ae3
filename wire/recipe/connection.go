package recipe

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// session is one ZooKeeper session of a Client.
type session struct {
	alive  context.Context // cancelled when the session has expired or is given up, or the client is closed
	end    context.CancelCauseFunc
	leases renewer
}

// connection is one TCP connection of a session, with the times of leaseNow from which a lease is computed. Watches end with the
// connection: whoever waits for an event reads again on the next connection.
type connection struct {
	*client.Conn
	session  *session
	dialedAt time.Time // just before the handshake was sent

	mu    sync.Mutex
	pings []answeredPing // the latest ones, oldest first
	write time.Duration  // how long the latest create or renewal has taken
}

type answeredPing struct{ sent, answered time.Time }

// pingsPerTimeout is the number of pings in one session timeout.
const pingsPerTimeout = 20

// dial connects to a server. It resumes the given session, or opens a new one if that is nil.
func dial(lifetime context.Context, options client.Options, resumed *session) (*connection, error) {
	conn := &connection{session: resumed, dialedAt: leaseNow()}
	var err error
	conn.Conn, err = client.Dial(lifetime, options)
	if err != nil {
		return nil, err
	}
	// The server may lag behind what this client has seen or written, even by a write whose reply was lost.
	ctx, cancel := context.WithTimeout(lifetime, max(options.ConnectTimeout, conn.SessionTimeout()/4))
	defer cancel()
	if err := conn.Absolute().Sync(ctx, "/"); err != nil {
		conn.Abandon()
		if !isTransient(err) && ctx.Err() == nil { // as from a server that requires authentication
			err = fmt.Errorf("%w: %w", client.ErrLogin, err)
		}
		return nil, fmt.Errorf("connect to %s: %w", conn.Server(), err)
	}
	if resumed == nil {
		conn.session = new(session)
		conn.session.alive, conn.session.end = context.WithCancelCause(lifetime)
	}
	return conn, nil
}

// keepAlive pings the server until the connection or ctx ends. It drops a connection on which a ping stays unanswered.
func (c *connection) keepAlive(ctx context.Context) {
	ticker := time.NewTicker(max(c.SessionTimeout()/pingsPerTimeout, time.Millisecond))
	defer ticker.Stop()
	ping := func() error {
		_, err := c.Do(ctx, &wire.Ping{})
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.Done():
			return
		case <-ticker.C:
		}
		sent := leaseNow()
		if err := c.dropIfSlower(c.SessionTimeout()/4, ping); err != nil {
			continue // the connection has ended, or the server was too busy to count this ping
		}
		c.mu.Lock()
		c.pings = append(c.pings[max(0, len(c.pings)-pingsPerTimeout):], answeredPing{sent, leaseNow()})
		c.mu.Unlock()
	}
}

func (c *connection) noteRoundTrip(writeSent time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.write = leaseNow().Sub(writeSent)
}

// roundTrip returns how long a write takes while the server works. A ping shows a path that has become slow since the last write.
func (c *connection) roundTrip() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.pings) == 0 {
		return c.write
	}
	latest := c.pings[len(c.pings)-1]
	return max(c.write, latest.answered.Sub(latest.sent))
}

// dropIfSlower sends a request, and drops the connection if the reply takes longer than limit, so that the client tries
// another server while there is still time.
func (c *connection) dropIfSlower(limit time.Duration, request func() error) error {
	timer := time.AfterFunc(limit, c.Abandon)
	defer timer.Stop()
	return request()
}

// leaseStart returns a time at or after which the leader has restarted the session's timeout, given that a write which
// was sent on this connection at writeSent was committed. The package documentation has the reasoning.
func (c *connection) leaseStart(writeSent time.Time) time.Time {
	return c.latestReported(writeSent.Add(-c.SessionTimeout() / 4))
}

// latestReported returns when the last ping was sent that was answered by a time, or else the handshake.
func (c *connection) latestReported(reportedBy time.Time) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range slices.Backward(c.pings) {
		if !p.answered.After(reportedBy) {
			return p.sent
		}
	}
	return c.dialedAt
}
