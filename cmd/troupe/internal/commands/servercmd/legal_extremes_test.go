//go:build integration

package servercmd

import (
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

// No fault is injected, so the harness fails the package at any alarm. The test also checks after each phase, to name it.
func TestLegalExtremes_RaiseNoAlarm(t *testing.T) {
	t.Parallel()
	const seed = 1
	for _, c := range []struct {
		servers, maxBuffer int
		trims              bool // enough is written that the log is trimmed
	}{{1, 1<<20 - 1, false}, {3, 1<<20 - 1, false}, {1, 10 << 20, true}, {3, 10 << 20, true}} {
		t.Run(fmt.Sprintf("%d servers, jute.maxbuffer %d", c.servers, c.maxBuffer), func(t *testing.T) {
			if c.servers > 1 || c.trims {
				servertest.SkipUnlessLong(t)
			}
			x := &extremes{T: t, random: rand.New(rand.NewSource(seed)), maxBuffer: c.maxBuffer, values: map[string][]byte{}}
			spec := servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir(), Binary: cmdtest.Binary(t),
				Config: []string{fmt.Sprint("jute.maxbuffer=", c.maxBuffer), "snapCount=50", "scrub.interval=500", cmdtest.LongPeerTimeout, cmdtest.AdminPort(t)}}
			e, err := servers.StartServers(wait.Context(t), spec, c.servers)
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, e.Kill()) })
			cmdtest.Ready(t, e.Servers...)
			x.drive("on a new log", e, 0)
			if c.trims {
				x.drive("across trims", e, 300<<20) // the log is trimmed only up to a kept checkpoint
				wait.Until(t, "the first segment is trimmed", func() bool {
					oldest, err := filepath.Glob(filepath.Join(e.Servers[0].Dir, "data", "troupe", "log*", "segment.[1-9]"))
					require.NoError(t, err)
					return len(oldest) > 0 && filepath.Base(oldest[0]) != "segment.1"
				})
			}

			require.NoError(t, e.Stop(wait.Context(t)))
			cmdtest.RestartEnded(t, e)
			x.drive("after a restart", e, 0)

			backup := filepath.Join(t.TempDir(), "backup")
			cmdtest.ExpectBackup(t, "has all data at zxid", cmdtest.ConfigOf(e.Servers[0]), "--to", backup)
			require.NoError(t, e.Stop(wait.Context(t)))
			for _, s := range e.Servers {
				cmdtest.Expect(t, 0, "has the backup", "restore", cmdtest.ConfigOf(s), "--from", backup, "--replace")
			}
			cmdtest.RestartEnded(t, e)
			x.drive("after a restore", e, 0)

			require.NoError(t, e.Stop(wait.Context(t)))
			export := t.TempDir()
			cmdtest.Expect(t, 0, "znodes", "export", cmdtest.ConfigOf(e.Servers[0]), "--to", export)
			for _, s := range e.Servers {
				data := filepath.Join(s.Dir, "data")
				require.NoError(t, os.RemoveAll(filepath.Join(data, "troupe")))
				require.NoError(t, os.CopyFS(filepath.Join(data, "version-2"), os.DirFS(filepath.Join(export, "version-2"))))
			}
			cmdtest.RestartEnded(t, e)
			x.drive("after an import", e, 0)
		})
	}
}

// extremes writes the largest legal requests, and remembers what was acknowledged.
type extremes struct {
	*testing.T
	random    *rand.Rand
	maxBuffer int
	values    map[string][]byte
}

// drive checks the values of the earlier phases, and then sends each kind of load, until it has written minBytes.
func (x *extremes) drive(phase string, e *servers.Ensemble, minBytes int) {
	x.Log(phase)
	cmdtest.Settled(x.T, e)
	c := cmdtest.Dial(x.T, client.Options{Servers: strings.Split(e.Addrs(), ",")})
	for path, want := range x.values {
		if got, _, err := c.Get(wait.Context(x.T), path, false); err != nil || !bytes.Equal(got, want) {
			x.Fatalf("%s: %s has %d bytes (%v), want the %d that were written", phase, path, len(got), err, len(want))
		}
	}
	loads := []func(*client.Conn) int{x.largestValue, x.largestValue, x.largestMulti, x.burst}
	for written := 0; written <= minBytes; {
		for _, i := range x.random.Perm(len(loads)) {
			written += loads[i](c)
			written += x.await(c, x.write(8)) // a false alarm may show only at the next write
		}
	}
	require.NoError(x.T, c.Close(wait.Context(x.T)))
	if err := e.CheckNoAlarm(); err != nil {
		x.Fatalf("%s: %v", phase, err)
	}
}

func (x *extremes) largestValue(c *client.Conn) int {
	const envelope = 64 // the other fields of a create
	return x.await(c, x.write(x.maxBuffer-envelope))
}

func (x *extremes) largestMulti(c *client.Conn) int {
	const envelope = 64
	ops := make([]wire.Request, 1<<(1+x.random.Intn(13)))
	size := x.maxBuffer/len(ops) - envelope
	for i := range ops {
		ops[i] = x.write(size)
	}
	_, err := c.Multi(wait.Context(x.T), ops...)
	require.NoError(x.T, err)
	return size * len(ops)
}

func (x *extremes) burst(c *client.Conn) int {
	requests := make([]wire.Request, 300)
	for i := range requests {
		requests[i] = x.write(1 << x.random.Intn(17))
	}
	return x.await(c, requests...)
}

// write returns a request that gives one of a few znodes a new value, which cannot be compressed.
func (x *extremes) write(size int) wire.Request {
	path, data := fmt.Sprint("/v", x.random.Intn(4)), make([]byte, size)
	x.random.Read(data)
	_, exists := x.values[path]
	x.values[path] = data
	if exists {
		return &wire.SetData{Path: path, Data: data, Version: -1}
	}
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: wire.OpenACL}
}

// await sends requests without waiting for each reply, and returns the size of their values once all have succeeded.
func (x *extremes) await(c *client.Conn, requests ...wire.Request) (size int) {
	results := make(chan error, len(requests))
	for _, q := range requests {
		if set, is := q.(*wire.SetData); is {
			size += len(set.Data)
		}
		require.NoError(x.T, c.Go(q, func(r client.Reply) { results <- r.Err() }))
	}
	for range requests {
		require.NoError(x.T, wait.Receive(x.T, results))
	}
	return size
}
