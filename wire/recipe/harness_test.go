package recipe_test

import (
	"bytes"
	"context"
	"iter"
	"net"
	"reflect"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// connect returns a client whose session survives any stall of the test.
func connect(t *testing.T, servers string, options ...recipe.Option) *recipe.Client {
	t.Helper()
	c, err := recipe.Connect(wait.Context(t), servers, options...)
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		_ = c.Close(ctx) // the test may have stopped the server
	})
	return c
}

func conn(t *testing.T, c *recipe.Client) *client.Conn {
	t.Helper()
	conn, err := c.Conn(wait.Context(t))
	require.NoError(t, err)
	return conn
}

func sessionOf(t *testing.T, c *recipe.Client) int64 { return int64(conn(t, c).SessionID()) }

func create(t *testing.T, c *recipe.Client, path, data string) {
	t.Helper()
	_, err := conn(t, c).Create(wait.Context(t), path, []byte(data), wire.OpenACL, wire.ModePersistent)
	require.NoError(t, err)
}

func set(t *testing.T, c *recipe.Client, path, data string) {
	t.Helper()
	_, err := conn(t, c).Set(wait.Context(t), path, []byte(data), client.AnyVersion)
	require.NoError(t, err)
}

func remove(t *testing.T, c *recipe.Client, path string) {
	t.Helper()
	require.NoError(t, conn(t, c).Delete(wait.Context(t), path, client.AnyVersion))
}

func lock(t *testing.T, c *recipe.Client, options ...recipe.LockOption) *recipe.Lock {
	t.Helper()
	l, err := c.Lock(wait.Context(t), lockPath, options...)
	require.NoError(t, err)
	return l
}

func unlock(t *testing.T, l *recipe.Lock) {
	t.Helper()
	require.NoError(t, l.Unlock(wait.Context(t)))
}

const lockPath = "/locks/job"

func contenders(t *testing.T, c *recipe.Client) []recipe.Contender {
	t.Helper()
	all, err := c.Contenders(wait.Context(t), lockPath)
	require.NoError(t, err)
	return all
}

// enqueue returns once the client waits for the lock. The channel receives the grant, or nil after an error.
func enqueue(ctx context.Context, t *testing.T, c *recipe.Client, options ...recipe.LockOption) <-chan *recipe.Lock {
	t.Helper()
	queued, granted := make(chan int, 1), make(chan *recipe.Lock, 1)
	go func() {
		l, _ := c.Lock(ctx, lockPath, append(options, recipe.WithWaitListener(func(ahead int) { queued <- ahead }))...)
		granted <- l
	}()
	wait.Receive(t, queued)
	return granted
}

// follow consumes a sequence, and returns a function that waits until its latest value is the given one.
func follow[T any](t *testing.T, sequence iter.Seq2[T, error]) (expect func(T)) {
	var latest atomic.Pointer[T]
	go func() {
		for value, err := range sequence {
			if err == nil {
				latest.Store(&value)
			}
		}
	}()
	return func(want T) {
		t.Helper()
		wait.Until(t, "the watch has yielded the current state", func() bool {
			got := latest.Load()
			return got != nil && reflect.DeepEqual(*got, want)
		})
	}
}

// network is the network of one client. It can be partitioned, can lose one reply, and counts the bytes received.
type network struct {
	partitioned atomic.Bool
	received    atomic.Int64

	mu          sync.Mutex
	loseReplyTo []byte // the reply to the next request that contains these bytes is lost with its connection
}

func (n *network) option() recipe.Option {
	return recipe.WithClientOptions(client.Options{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		if n.partitioned.Load() {
			return nil, net.ErrClosed
		}
		c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return &faultyConn{Conn: c, network: n}, err
	}})
}

func (n *network) loseReply(toRequestWith string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loseReplyTo = []byte(toRequestWith)
}

func (n *network) hasLostReply() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.loseReplyTo == nil
}

type faultyConn struct {
	net.Conn
	network *network
	doomed  atomic.Bool
}

func (c *faultyConn) Write(p []byte) (int, error) {
	n := c.network
	if n.partitioned.Load() {
		return len(p), nil
	}
	n.mu.Lock()
	if n.loseReplyTo != nil && bytes.Contains(p, n.loseReplyTo) {
		n.loseReplyTo = nil
		c.doomed.Store(true)
	}
	n.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *faultyConn) Read(p []byte) (int, error) {
	size, err := c.Conn.Read(p)
	if c.doomed.Load() {
		return 0, net.ErrClosed
	}
	c.network.received.Add(int64(size))
	return size, err
}
