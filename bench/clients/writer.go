package clients

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"troupe/bench/servers"
	"troupe/wire"
	"troupe/wire/client"
)

// Writer is one client of a Load. Each of its writes has unique data, and is expected to succeed.
type Writer struct {
	*Client
	Root string

	o              Options
	nextSeq        int                    // sequence number of the next write
	version        int32                  // the counter znode's version once all requests in flight are applied
	lastPairPrefix atomic.Pointer[string] // path prefix of the last two znodes ("a" and "b") that an acknowledged multi created
	acknowledged   atomic.Int64
	failed         atomic.Pointer[error]
}

func (w *Writer) counterPath() string { return w.Root + "/counter" }

func (w *Writer) fail(err error) { w.failed.CompareAndSwap(nil, &err) }

func create(path string, data []byte, mode wire.CreateMode) *wire.Create {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: data, ACL: wire.OpenACL, Mode: mode}
}

// prepare creates the writer's root znode, its counter znode and its ephemeral znode.
func (w *Writer) prepare(ctx context.Context) error {
	for _, req := range []*wire.Create{create(w.Root, nil, wire.ModePersistent), create(w.counterPath(), nil, wire.ModePersistent),
		create(w.Root+"/alive", nil, wire.ModeEphemeral)} {
		e, err := w.Do(ctx, req)
		if err == nil {
			err = e.Err()
		}
		if err != nil {
			return fmt.Errorf("create %s: %w", req.Path, err)
		}
	}
	return nil
}

// writeLoop writes until the load ends, and reconnects whenever the connection is lost.
func (w *Writer) writeLoop(ctx context.Context) {
	for ctx.Err() == nil && w.failed.Load() == nil {
		conn, err := w.Session.Wait(ctx)
		if err == nil {
			err = w.catchUp(ctx, conn)
		}
		switch {
		case err == nil:
			w.write(ctx, conn)
		case ctx.Err() == nil && (conn == nil || conn.Err() == nil):
			w.fail(err)
		}
	}
}

// leaveIfSilent starts a timer that closes the connection and so fails its requests in flight. The caller stops the
// timer once the server has answered.
func (w *Writer) leaveIfSilent(conn *client.Conn) *time.Timer {
	if w.o.LeaveSilentServers {
		return time.AfterFunc(3*time.Second, conn.Abandon)
	}
	return time.AfterFunc(sessionTimeout, conn.Abandon)
}

// catchUp reads the counter znode's version after a reconnect, to learn how many of the writer's sets were applied. A
// write from the previous connection that is not applied by now must never be applied.
func (w *Writer) catchUp(ctx context.Context, conn *client.Conn) error {
	defer w.leaveIfSilent(conn).Stop()
	if err := conn.Sync(ctx, w.counterPath()); err != nil {
		return err
	}
	stat, err := conn.Exists(ctx, w.counterPath(), false)
	w.version = stat.Version
	return err
}

// write keeps requests in flight until the connection or the load ends, and returns when all have completed.
func (w *Writer) write(ctx context.Context, conn *client.Conn) {
	window := make(chan struct{}, max(1, w.o.MaxInFlight))
	take := func() {
		defer w.leaveIfSilent(conn).Stop()
		window <- struct{}{}
	}
	for take(); servers.Sleep(ctx, w.o.ThinkTime) == nil && ctx.Err() == nil && w.failed.Load() == nil; take() {
		if w.Go(conn, w.next(), func(e LoggedRequest) { w.ended(e); <-window }) != nil {
			break // the connection has ended
		}
	}
	for range cap(window) - 1 {
		take()
	}
}

// next returns the next write. Half of them are sequential creates.
func (w *Writer) next() wire.Request {
	n := w.nextSeq
	w.nextSeq++
	label := fmt.Appendf(nil, "%s %d ", w.Root, n)
	data := append(label, bytes.Repeat([]byte("x"), w.o.PaddingBytes)...)
	switch pair := w.lastPairPrefix.Load(); {
	case n%5 == 0:
		w.version++
		return &wire.SetData{Path: w.counterPath(), Data: label, Version: w.version - 1}
	case n%10 == 1:
		path := fmt.Sprintf("%s/m%d", w.Root, n)
		return &wire.Multi{Ops: []wire.Request{create(path+"a", data, wire.ModePersistent), create(path+"b", data, wire.ModePersistent)}}
	case n%10 == 7 && pair != nil:
		w.lastPairPrefix.CompareAndSwap(pair, nil)
		if n%20 == 7 {
			return &wire.Delete{Path: *pair + "a"}
		}
		return &wire.SetData{Path: *pair + "b", Data: data}
	}
	return create(w.Root+"/s-", data, wire.ModePersistentSequential)
}

func (w *Writer) ended(e LoggedRequest) {
	switch {
	case e.Acknowledged():
		if multi, ok := e.Request.(*wire.Multi); ok {
			path := multi.Ops[0].(*wire.Create).Path
			w.lastPairPrefix.Store(new(path[:len(path)-1]))
		}
		w.acknowledged.Add(1)
	case e.Answered:
		w.fail(fmt.Errorf("%v: %w", &e, e.Err()))
	}
}
