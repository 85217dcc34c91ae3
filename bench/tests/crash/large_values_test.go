//go:build integration

package crash

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// largeWriter overwrites one znode. Each version has its own value.
type largeWriter struct {
	path  string
	noise []byte
	acked int32 // the last acknowledged version
}

// value returns 100 to 900 KB, but a few bytes for some consecutive versions.
func (w *largeWriter) value(version int32) []byte {
	size := 100_000 * (1 + int(version)%9)
	if version%32 < 4 {
		size = 100
	}
	return w.noise[version : int(version)+size]
}

// load writes until the server is killed, and reports each acknowledgement.
func (w *largeWriter) load(ctx context.Context, conn *client.Conn, acked chan<- struct{}) {
	for {
		if _, err := conn.Set(ctx, w.path, w.value(w.acked+1), w.acked); err != nil {
			return
		}
		w.acked++
		select {
		case acked <- struct{}{}:
		default:
		}
	}
}

// check requires the last acknowledged value, or the one that was in flight.
func (w *largeWriter) check(ctx context.Context, conn *client.Conn) error {
	data, stat, err := conn.Get(ctx, w.path, false)
	switch {
	case err != nil:
		return err
	case stat.Version != w.acked && stat.Version != w.acked+1:
		return fmt.Errorf("%s has version %d, but %d was acknowledged", w.path, stat.Version, w.acked)
	case !bytes.Equal(data, w.value(stat.Version)):
		return fmt.Errorf("%s has a value that was not written as version %d", w.path, stat.Version)
	}
	w.acked = stat.Version
	return nil
}

// TestKill_LosesNoLargeValue kills a server that writes large values to WAL segments without preallocated zeros. In
// all, they make a checkpoint due.
func TestKill_LosesNoLargeValue(t *testing.T) {
	servertest.SkipUnlessLong(t)
	t.Parallel()
	const kills, writesPerKill = 6, 45
	server, err := servers.Start(t.Context(), target(t))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Kill()) })
	dial := func() *client.Conn {
		conn, err := client.Dial(wait.WithTimeout(t, stepTimeout), client.Options{Servers: []string{server.Addr}, SessionTimeout: longTimeout})
		require.NoError(t, err)
		t.Cleanup(conn.Abandon)
		return conn
	}
	conn := dial()
	writers := make([]*largeWriter, 3)
	for i := range writers {
		w := &largeWriter{path: fmt.Sprint("/large", i), noise: make([]byte, 1<<20)}
		_, _ = rand.NewChaCha8([32]byte{byte(i)}).Read(w.noise) // never fails
		_, err := conn.Create(t.Context(), w.path, w.value(0), wire.OpenACL, wire.ModePersistent)
		require.NoError(t, err)
		writers[i] = w
	}
	for range kills {
		acked := make(chan struct{}, len(writers))
		var all sync.WaitGroup
		for _, w := range writers {
			all.Go(func() { w.load(t.Context(), conn, acked) })
		}
		for range writesPerKill {
			wait.Receive(t, acked)
		}
		time.Sleep(rand.N(5 * time.Millisecond)) // kill at a random moment
		require.NoError(t, server.Kill())
		all.Wait()
		require.NoError(t, server.Restart(wait.WithTimeout(t, stepTimeout)))
		conn = dial()
		for _, w := range writers {
			require.NoError(t, w.check(t.Context(), conn))
		}
	}
}
