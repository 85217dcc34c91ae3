package history

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// Some sessions send several requests before the first is answered. These must be committed in the order in which
// they were sent, and none may be skipped.

const (
	orderedRoot     = Root + "/ordered"
	pipelineDepth   = 8  // number of requests that a session pipelines at once
	disconnectEvery = 25 // on average, one in this many batches loses its connection
	setDataEvery    = 4  // one in this many pipelined requests is a setData; the others are creates
)

// pipeline sends a batch of requests and waits for all replies, or for the loss of the connection.
func (w *worker) pipeline(ctx context.Context) error {
	home, conn, err := w.preparePipeline(ctx)
	if conn == nil {
		return err
	}
	var outstanding sync.WaitGroup
	for range pipelineDepth {
		w.sent++
		o := &Op{Session: w.number, Server: conn.Server(), Kind: PipelinedCreate, Path: home + "/" + strconv.Itoa(w.sent),
			ConnNumber: w.conns, SendOrder: w.sent, Start: time.Since(w.StartTime)}
		if w.sent%setDataEvery == 0 {
			o.Kind, o.Path, o.Value = PipelinedWrite, home, strconv.Itoa(w.sent)
		}
		if !w.send(conn, o, &outstanding) {
			break
		}
		if old := w.sent - znodesKeptPerSession; old > 0 && old%setDataEvery != 0 &&
			!w.send(conn, &Op{Session: w.number, Server: conn.Server(), Kind: CleanupDelete, Path: home + "/" + strconv.Itoa(old),
				Start: time.Since(w.StartTime)}, &outstanding) {
			break
		}
	}
	if w.rnd.IntN(disconnectEvery) == 0 {
		w.disconnect(conn)
	}
	outstanding.Wait()
	return nil
}

// preparePipeline returns the session's own znode, and the connection for the next batch. There is none in a step that
// has had to create the znode.
func (w *worker) preparePipeline(ctx context.Context) (home string, _ *client.Conn, _ error) {
	home = fmt.Sprintf("%s/%d", orderedRoot, w.number)
	if !w.ready {
		_, err := w.session.Create(ctx, home, nil, wire.OpenACL, wire.ModePersistent)
		w.ready = err == nil || errors.Is(err, wire.NodeExists)
		return home, nil, err
	}
	conn, err := w.session.Wait(ctx)
	if err == nil && conn != w.conn {
		w.conn = conn
		w.conns++
	}
	return home, conn, err
}

// send sends an operation without waiting for the reply, and reports whether it could be sent.
func (w *worker) send(conn *client.Conn, o *Op, outstanding *sync.WaitGroup) bool {
	outstanding.Add(1)
	err := conn.Go(o.request(), func(r client.Reply) {
		defer outstanding.Done()
		_ = w.onReply(o, &r) // the error is recorded in the history
	})
	if err != nil {
		outstanding.Done()
	}
	return err == nil
}
