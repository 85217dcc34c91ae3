package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/bench/clients"
	"troupe/bench/loadgen"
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
	lastSuccessAt time.Time     // when the latest successful write was sent
	next          chan struct{} // closed and replaced whenever latest changes
}

// startWriters opens the sessions, which write until stop is called.
func startWriters(ctx context.Context, addrs []string, o *Options) (*writers, error) {
	c := &writers{clients: make([]*clients.Client, o.Sessions), expired: make([]clients.LoggedRequest, o.Sessions), next: make(chan struct{})}
	sessions, err := loadgen.OpenAll(o.Sessions, addrs, func(i int, addrs []string) (_ *client.Session, err error) {
		c.clients[i], err = clients.Open(client.Options{Servers: addrs, SessionTimeout: sessionTimeout, ConnectTimeout: connectTimeout, RetryPause: retryPause})
		if err != nil {
			return nil, err
		}
		s := c.clients[i].Session
		if err := ready(ctx, s, path(i)); err != nil {
			s.Abandon()
			return nil, err
		}
		return s, nil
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

func path(session int) string { return fmt.Sprintf("%s/writer%d", root, session) }

// ready creates the znode that a session writes to.
func ready(ctx context.Context, session *client.Session, path string) error {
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
	if errors.Is(err, client.ErrSessionExpired) {
		now := time.Now()
		c.expired[i] = clients.LoggedRequest{SentAt: now, EndedAt: now}
		<-ctx.Done() // the session cannot write any more
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.Acknowledged() && e.SentAt.After(c.lastSuccessAt) {
		c.lastSuccessAt = e.SentAt
		close(c.next)
		c.next = make(chan struct{})
	}
	return nil
}

// successAfter waits until a write that was sent after the given time has succeeded.
func (c *writers) successAfter(ctx context.Context, moment time.Time) error {
	for {
		c.mu.Lock()
		found, next := c.lastSuccessAt.After(moment), c.next
		c.mu.Unlock()
		if found {
			return nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return fmt.Errorf("no write succeeds: %w", context.Cause(ctx))
		}
	}
}

// stop closes the sessions, and returns all finished writes in order of completion.
func (c *writers) stop() (writes []clients.LoggedRequest) {
	_ = c.workers.Stop() // writers return no errors; failed writes are in the histories
	var sessions []*client.Session
	for _, w := range c.clients {
		writes, sessions = append(writes, w.RequestLog()...), append(sessions, w.Session)
	}
	// Errors are ignored: a session that cannot be closed now expires later.
	late, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = loadgen.CloseAll(late, sessions)
	writes = slices.DeleteFunc(append(writes, c.expired...), func(e clients.LoggedRequest) bool { return e.EndedAt.IsZero() })
	slices.SortStableFunc(writes, func(a, b clients.LoggedRequest) int { return a.EndedAt.Compare(b.EndedAt) })
	return writes
}
