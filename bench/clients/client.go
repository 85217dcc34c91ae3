package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// Client is a ZooKeeper session that records its requests in a RequestLog. Only one goroutine at a time may send, but
// any goroutine may read the log. Requests sent directly on the embedded Session are not recorded. A caller that
// manages its own connections may leave Session nil and use the method Go.
type Client struct {
	Session *client.Session

	conn  *client.Conn // the connection of the last request
	conns int

	mu  sync.Mutex
	log RequestLog
}

// Open starts a session. It does not wait for the session to connect.
func Open(o client.Options) (*Client, error) {
	s, err := client.Open(o, nil)
	if err != nil {
		return nil, err
	}
	return &Client{Session: s}, nil
}

// RequestLog returns a copy of the client's log.
func (c *Client) RequestLog() RequestLog {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.log)
}

// Go sends a request on a connection of the session, and calls the callback with the request's log entry when it
// completes. The callback must not block. An error means that the connection has ended: the request was neither sent
// nor recorded.
func (c *Client) Go(conn *client.Conn, req wire.Request, done func(LoggedRequest)) error {
	if conn != c.conn {
		c.conn = conn
		c.conns++
	}
	e := LoggedRequest{Request: req, Session: conn.SessionID(), ConnIndex: c.conns, Server: conn.Server(), SentAt: time.Now()}
	c.mu.Lock()
	n := len(c.log)
	c.log = append(c.log, e)
	c.mu.Unlock()
	err := conn.Go(req, func(r client.Reply) {
		e.recordOutcome(r)
		c.mu.Lock()
		c.log[n] = e
		c.mu.Unlock()
		done(e)
	})
	if err != nil {
		c.mu.Lock()
		c.log = c.log[:n]
		c.mu.Unlock()
	}
	return err
}

// Do waits for a connection, sends a request, and waits until it completes. The request's outcome is in the returned
// entry; Do returns an error only if the session or the context ends first.
func (c *Client) Do(ctx context.Context, req wire.Request) (LoggedRequest, error) {
	ended := make(chan LoggedRequest, 1)
	for {
		conn, err := c.Session.Wait(ctx)
		if err != nil {
			return LoggedRequest{}, err
		}
		if c.Go(conn, req, func(e LoggedRequest) { ended <- e }) == nil {
			break
		}
	}
	select {
	case e := <-ended:
		return e, nil
	case <-ctx.Done():
		return LoggedRequest{}, context.Cause(ctx)
	}
}
