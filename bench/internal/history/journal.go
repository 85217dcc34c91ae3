package history

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// Some sessions keep a journal: a znode whose sequential children are its entries. The name of an entry has the number of
// the request that created it, and the sequence number that the server assigned. After each batch of pipelined creates
// and multis, the session lists its journal:
//
//	7-0000000006 8-0000000007 8-0000000008    request 8 was applied twice
//	8-0000000006 7-0000000007                 request 8 has overtaken request 7
//	7-0000000006, and later 8-0000000007      request 8 was applied late
//
// Sometimes the session gives up on a batch, and moves to another server. Its listing then asks what Curator's recipes
// ask after a connection loss: whether the create has happened.

const (
	minGiveUpDelay = 100 * time.Millisecond
	maxGiveUpDelay = 1500 * time.Millisecond // longer than the wait for an election
	// lingerTimeout is how long a server may believe in a connection that its client has given up.
	lingerTimeout = 2 * SessionTimeout
)

// keepJournal appends a batch of entries, lists the journal, and deletes what it has listed.
func (w *worker) keepJournal(ctx context.Context) error {
	home, conn, err := w.preparePipeline(ctx)
	if conn == nil {
		return err
	}
	var outstanding sync.WaitGroup
	for range pipelineDepth {
		w.sent++
		o := &Op{Session: w.number, Server: conn.Server(), Kind: JournalCreate, Path: fmt.Sprintf("%s/%d-", home, w.sent),
			ConnNumber: w.conns, SendOrder: w.sent, Start: time.Since(w.StartTime)}
		if w.rnd.IntN(2) == 0 {
			o.Kind = JournalMulti
		}
		if !w.send(conn, o, &outstanding) {
			break
		}
	}
	w.awaitOrGiveUp(conn, &outstanding)
	listing, err := w.call(ctx, Op{Kind: JournalList, Path: home})
	if err != nil || listing.Result == "" {
		return err
	}
	var deletes []wire.Request
	for name := range strings.FieldsSeq(listing.Result) {
		deletes = append(deletes, &wire.Delete{Path: home + "/" + name, Version: client.AnyVersion})
	}
	_, err = w.session.Multi(ctx, deletes...) // after a failure, the next listing has these entries again
	return err
}

// awaitOrGiveUp waits until the requests have ended. For half of the batches it waits as long as the connection lasts.
func (w *worker) awaitOrGiveUp(conn *client.Conn, outstanding *sync.WaitGroup) {
	switch {
	case w.rnd.IntN(disconnectEvery) == 0:
		w.disconnect(conn)
	case w.rnd.IntN(2) == 0:
		socket := w.socket.Load()
		delay := minGiveUpDelay + time.Duration(w.rnd.Int64N(int64(maxGiveUpDelay-minGiveUpDelay)))
		giveUp := time.AfterFunc(delay, func() {
			socket.lingers.Store(true)
			w.disconnect(conn)
		})
		defer giveUp.Stop()
	}
	outstanding.Wait()
}

// dial connects to a server, and notes the socket.
func (w *worker) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	socket := &lingeringSocket{Conn: conn}
	w.socket.Store(socket)
	return socket, nil
}

// lingeringSocket can hide its closing from the server, as a partition does. That server then still holds the client's
// writes, and has no reason of its own to drop them.
type lingeringSocket struct {
	net.Conn
	lingers atomic.Bool
}

// Close ends the calls that use the socket. If it lingers, the server notices only after lingerTimeout.
func (s *lingeringSocket) Close() error {
	if !s.lingers.Load() {
		return s.Conn.Close()
	}
	time.AfterFunc(lingerTimeout, func() { _ = s.Conn.Close() }) // nobody waits for the result
	return s.Conn.(*net.TCPConn).CloseRead()                     // sends nothing
}

// journalMultiRequest returns a multi that writes the journal's znode, and appends an entry.
func (o *Op) journalMultiRequest() wire.Request {
	home, _ := wire.SplitPath(o.Path)
	return &wire.Multi{Ops: []wire.Request{
		&wire.SetData{Path: home, Data: fmt.Append(nil, o.SendOrder), Version: client.AnyVersion},
		&wire.Create{Kind: wire.OpCreate, Path: o.Path, ACL: wire.OpenACL, Mode: wire.ModePersistentSequential}}}
}
