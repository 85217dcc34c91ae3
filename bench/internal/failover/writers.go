package failover

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"troupe/bench/clients"
	"troupe/bench/loadgen"
	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	sessionTimeout = 10 * time.Second
	// retryPause is the pause between connection attempts: short enough not to affect the results, and long enough not
	// to load the servers.
	retryPause = 5 * time.Millisecond
	// connectTimeout is how long a session waits for a server that accepts connections and does not answer.
	connectTimeout = 100 * time.Millisecond
	root           = "/failover"
)

// writers is a group of sessions that write synchronously.
type writers struct {
	clients []*clients.Client
	sets    []wire.Request          // the setData request that each client repeats
	expired []clients.LoggedRequest // per client, the write that it could not send because its session had expired
	workers *loadgen.WorkerGroup

	mu            sync.Mutex
	lastSuccessAt []time.Time // per client, when its latest successful write was sent
}

// startWriters opens the sessions, which write until stop is called.
func startWriters(ctx context.Context, addrs []string, o *Options) (*writers, error) {
	c := &writers{clients: make([]*clients.Client, o.Sessions), expired: make([]clients.LoggedRequest, o.Sessions),
		lastSuccessAt: make([]time.Time, o.Sessions)}
	sessions, err := loadgen.OpenAll(o.Sessions, addrs, func(i int, addrs []string) (_ *client.Session, err error) {
		c.clients[i], err = openOnFirst(ctx, addrs, path(i))
		if err != nil {
			return nil, err
		}
		return c.clients[i].Session, nil
	})
	if err != nil {
		return nil, errors.Join(err, loadgen.CloseAll(ctx, sessions))
	}
	data := make([]byte, o.ValueBytes)
	for i := range sessions {
		c.sets = append(c.sets, &wire.SetData{Path: path(i), Data: data, Version: client.AnyVersion})
	}
	c.workers = loadgen.StartWorkers(ctx, len(sessions), c.write)
	return c, nil
}

// openOnFirst opens a session on the first of the servers, so that each server has its share of them. A cold JVM misses
// connectTimeout, and each further attempt would cost it another session. So the session and its znode are created without
// that limit, and the session is then resumed.
func openOnFirst(ctx context.Context, addrs []string, path string) (*clients.Client, error) {
	creator, err := client.Dial(ctx, client.Options{Servers: addrs[:1], SessionTimeout: sessionTimeout, ConnectTimeout: sessionTimeout})
	if err != nil {
		return nil, err
	}
	err = ready(ctx, creator, path)
	creator.Abandon()
	if err != nil {
		return nil, err
	}
	for {
		c, err := clients.Open(client.Options{Servers: addrs, Session: creator.SessionID(), Password: creator.Password(),
			SessionTimeout: sessionTimeout, ConnectTimeout: connectTimeout, RetryPause: retryPause})
		if err != nil {
			return nil, err
		}
		conn, err := c.Session.Wait(ctx)
		if err == nil && conn.Server() == addrs[0] {
			return c, nil
		}
		c.Session.Abandon()
		if err != nil {
			return nil, err
		}
	}
}

func path(session int) string { return fmt.Sprintf("%s/writer%d", root, session) }

// ready creates the znode that a session writes to.
func ready(ctx context.Context, session *client.Conn, path string) error {
	for _, p := range []string{root, path} {
		_, err := session.Create(ctx, p, nil, wire.OpenACL, wire.ModePersistent)
		if err != nil && !errors.Is(err, wire.NodeExists) {
			return fmt.Errorf("prepare to write: %w", err)
		}
	}
	return nil
}

// write performs one write of a client. The outcome is recorded in the client's history.
func (c *writers) write(ctx context.Context, i int) error {
	e, err := c.clients[i].Do(ctx, c.sets[i])
	switch {
	case errors.Is(err, client.ErrSessionExpired):
		now := time.Now()
		c.expired[i] = clients.LoggedRequest{SentAt: now, EndedAt: now}
		<-ctx.Done() // the session cannot write any more
	case e.Acknowledged():
		c.mu.Lock()
		defer c.mu.Unlock()
		c.lastSuccessAt[i] = e.SentAt
	}
	return nil
}

// awaitEachSession waits until each session has expired, or has succeeded with a write that it sent after the given time.
// Until then, a session may yet be disconnected: the clients of a paused server notice only after seconds. Once
// writes succeed, the others get one session timeout, within which each has noticed whatever it is going to.
func (c *writers) awaitEachSession(ctx context.Context, moment time.Time) error {
	const interval = 10 * time.Millisecond
	for lastWithoutWrite := time.Now(); ; {
		written, waiting := c.countWritten(moment)
		if written == 0 {
			lastWithoutWrite = time.Now()
		} else if waiting == 0 || time.Since(lastWithoutWrite) > sessionTimeout {
			return nil
		}
		if err := servers.Sleep(ctx, interval); err != nil {
			return fmt.Errorf("%d of %d sessions write: %w", written, len(c.clients), err)
		}
	}
}

// countWritten counts the sessions that have written after a time, and those that still can.
func (c *writers) countWritten(moment time.Time) (written, waiting int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, at := range c.lastSuccessAt {
		if at.After(moment) {
			written++
		} else if c.clients[i].Session.State() != client.Expired {
			waiting++
		}
	}
	return written, waiting
}

// stop closes the sessions, and returns the writes of each.
func (c *writers) stop() (logs []clients.RequestLog) {
	_ = c.workers.Stop() // writers return no errors; failed writes are in the histories
	var sessions []*client.Session
	for i, w := range c.clients {
		log := w.RequestLog()
		if !c.expired[i].EndedAt.IsZero() {
			log = append(log, c.expired[i])
		}
		logs = append(logs, log)
		sessions = append(sessions, w.Session)
	}
	// Errors are ignored: a session that cannot be closed now expires later.
	late, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = loadgen.CloseAll(late, sessions)
	return logs
}
