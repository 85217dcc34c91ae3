//go:build integration

package crash

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"troupe/bench/clients"
	"troupe/bench/tests/internal/replay"
	"troupe/wire"
	"troupe/wire/client"
)

const (
	longTimeout = 60 * time.Second // timeout of sessions that must not expire during the test
	window      = 16               // requests that a worker keeps outstanding
)

// worker loads the server with pipelined requests. It has one session at a time.
type worker struct {
	addr     string
	root     string
	rng      *rand.Rand
	gen      *replay.RequestGenerator // generates the requests until the next kill
	base     *replay.Model
	client   *clients.Client // records the requests and replies since the last restart
	conn     *client.Conn
	id       wire.SessionID // id of the current session; 0 if there is none
	password []byte
	seen     wire.Zxid // highest zxid in a reply

	answers chan<- struct{} // receives a value for each reply
}

// load sends requests until the server is killed.
func (w *worker) load(ctx context.Context) {
	free := make(chan struct{}, window)
	for {
		select {
		case <-w.conn.Done():
			return
		case free <- struct{}{}:
		}
		req, answered := w.gen.Next(w.id), make(chan bool, 1)
		err := w.client.Go(w.conn, req, func(e clients.LoggedRequest) {
			select {
			case w.answers <- struct{}{}:
			default:
			}
			<-free
			answered <- e.Answered
		})
		if err != nil {
			return // the request was not sent
		}
		if req.Op() != wire.OpCloseSession {
			continue
		}
		closed := <-answered
		w.conn.Abandon()
		if !closed {
			return
		}
		w.id = 0
		if w.open(ctx) != nil {
			return // the server was killed meanwhile
		}
	}
}

// open opens a new session.
func (w *worker) open(ctx context.Context) error { return w.dial(ctx, client.Options{}) }

// resume resumes the worker's session. It returns false if there is none, or if it has expired.
func (w *worker) resume(ctx context.Context) (alive bool, err error) {
	if w.id == 0 {
		return false, nil
	}
	for _, o := range w.client.RequestLog() {
		w.seen = max(w.seen, o.Zxid)
	}
	err = w.dial(ctx, client.Options{Session: w.id, Password: w.password, LastZxidSeen: w.seen})
	if errors.Is(err, client.ErrSessionExpired) {
		w.id = 0
		return false, nil
	}
	return err == nil, err
}

func (w *worker) dial(ctx context.Context, o client.Options) error {
	o.Servers, o.SessionTimeout = []string{w.addr}, longTimeout
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return err
	}
	w.conn, w.id, w.password = conn, conn.SessionID(), conn.Password()
	return nil
}
