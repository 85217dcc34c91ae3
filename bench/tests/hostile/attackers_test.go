//go:build integration

package hostile

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// malformedDataAttackers returns the attackers that send malformed data.
func malformedDataAttackers() []attacker {
	return []attacker{
		{name: "garbage", conns: 50, every: 200 * time.Millisecond, send: bytesOf(garbage(8000)), closed: true, memory: 120},
		{name: "garbage behind a hello", conns: 50, every: 200 * time.Millisecond, send: bytesOf(session(&wire.Exists{Path: "/"}), garbage(8000)),
			closed: true, memory: 120},
		{name: "huge lengths", conns: 50, every: 200 * time.Millisecond, send: func(w io.Writer, i int) error {
			b := [][]byte{length(1<<31 - 1), length(1 << 31), length(1 << 20), length(1<<32 - 1)}[i%4]
			_, err := w.Write(append(b, garbage(100)...))
			return err
		}, closed: true, memory: 120},
		{name: "half hellos, of a megabyte", conns: 500, send: bytesOf(length(1<<20-1), megabyte), closed: true, memory: 120},
		{name: "no hello", conns: 1000, send: bytesOf(), closed: true, memory: 120},
		{name: "half frames, of a megabyte", conns: 500, send: bytesOf(hello(), length(1<<20-1), megabyte), memory: 200},
		{name: "frames of a megabyte, a byte at a time", conns: 200,
			send: endless(append(hello(), length(1<<20-1)...), []byte{0}, 1e9, 5*time.Millisecond), memory: 120},
		{name: "many connections", conns: 2000, send: bytesOf(session(&wire.Exists{Path: "/"})), wantCodes: []wire.ErrorCode{wire.OK}, memory: 200},
	}
}

// floodAttackers returns the attackers that send requests without pause.
func floodAttackers() []attacker {
	huge := create("/none/child", megabyte)
	return []attacker{
		{name: "endless pings", conns: 4, send: endless(hello(), repeat(100, &wire.Ping{}), 1e9, 5*time.Millisecond),
			wantCodes: []wire.ErrorCode{wire.OK}, memory: 120},
		{name: "endless refused writes", writes: true, conns: 4, send: endless(hello(), repeat(20, create("/none/child", nil)), 1e9, 20*time.Millisecond),
			wantCodes: []wire.ErrorCode{wire.NoNode}, memory: 120},
		{name: "refused writes of a megabyte", writes: true, conns: 100, send: bytesOf(hello(), repeat(3, huge)),
			wantCodes: []wire.ErrorCode{wire.NoNode}, duration: time.Second, memory: 220},
		{name: "large writes, and away", writes: true, conns: 20, every: 50 * time.Millisecond, duration: time.Second,
			send: bytesOf(hello(), repeat(2, huge)), memory: 220},
		{name: "a word, and endless bytes", conns: 20, every: 200 * time.Millisecond, send: endless([]byte("ruok"), megabyte, 2, 0), closed: true, memory: 120},
		{name: "identities of a megabyte", conns: 4, send: endless(hello(), append(request(1, &wire.Auth{Scheme: "digest", Auth: append(megabyte, ":x"...)}),
			request(2, create("/none/child", nil))...), 20, 0), closed: true, wantCodes: []wire.ErrorCode{wire.AuthFailed}, memory: 200},
	}
}

// nonReadingAttackers returns the attackers that request more data than they read.
func nonReadingAttackers() []attacker {
	read := func(n int) []wire.Request {
		ops := make([]wire.Request, n)
		for i := range ops {
			ops[i] = &wire.GetData{Path: "/large0"}
		}
		return ops
	}
	names := children() * (4 + longName)
	return []attacker{
		{name: "never reads a megabyte", prepare: large(1), neverReads: true, conns: 60,
			send: bytesOf(hello(), repeat(500, &wire.GetData{Path: "/large0"})), memory: 150},
		{name: "never reads what it has written", writes: true, prepare: large(1), neverReads: true, conns: 20,
			send:     bytesOf(hello(), repeat(60, &wire.SetData{Path: "/large0", Data: megabyte, Version: -1}, &wire.GetData{Path: "/large0"})),
			duration: time.Second, memory: 300},
		{name: "multiRead of gigabytes", prepare: large(1), conns: 2, send: bytesOf(session(&wire.MultiRead{Ops: read(5000)})),
			wantCodes: []wire.ErrorCode{wire.OK}, memory: 150},
		{name: "children over the frame limit", prepare: createWideDir(children()), conns: 4, send: bytesOf(session(&wire.GetChildren{Path: "/crowd"})),
			wantCodes: []wire.ErrorCode{wire.OK}, large: names, memory: 200},
		{name: "never reads children", prepare: createWideDir(children()), neverReads: true, conns: 60,
			send: bytesOf(hello(), repeat(300, &wire.GetChildren{Path: "/crowd"})), memory: 250},
	}
}

// pathAttackers returns the attackers that use very many, very deep or unusual paths.
func pathAttackers() []attacker {
	return []attacker{
		{name: "long paths", writes: true, conns: 4, every: 500 * time.Millisecond,
			send: bytesOf(session(&wire.Exists{Path: "/" + strings.Repeat("x", 1_000_000), Watch: true},
				&wire.Exists{Path: deep(500_000), Watch: true}, create("/"+strings.Repeat("x", 1_000_000), nil), create(deep(500_000), nil))),
			wantCodes: []wire.ErrorCode{wire.NoNode, wire.OK}, memory: 400},
		{name: "deep paths", writes: true, conns: 1, send: func(w io.Writer, _ int) error {
			_, err := w.Write(hello())
			for i := 1; err == nil && i <= 1000; i++ {
				_, err = w.Write(request(i, create(deep(i), nil)))
			}
			return err
		}, wantCodes: []wire.ErrorCode{wire.OK}, memory: 200},
		{name: "10,000 watches each", conns: 20, send: func(w io.Writer, i int) error {
			q := &wire.SetWatches{Kind: wire.OpSetWatches2, Relative: 1 << 62}
			for k := range 10_000 {
				q.Exist = append(q.Exist, fmt.Sprintf("/watched/by-%d/%d", i, k))
			}
			_, err := w.Write(session(q))
			return err
		}, wantCodes: []wire.ErrorCode{wire.OK}, memory: 300},
		{name: "many znodes under one parent", writes: true, conns: 1, prepare: func(t *testing.T, c *client.Conn) {
			do(t, c, 1, func(int) wire.Request { return create("/crowd", nil) })
		}, send: func(w io.Writer, _ int) error {
			_, err := w.Write(hello())
			for i := 0; err == nil && i < children()/100; i++ {
				m := &wire.Multi{}
				for k := range 100 {
					m.Ops = append(m.Ops, create(fmt.Sprintf("/crowd/%0*d", longName, i*100+k), nil))
				}
				_, err = w.Write(request(i+1, m))
			}
			return err
		}, wantCodes: []wire.ErrorCode{wire.OK}, memory: 300},
	}
}
