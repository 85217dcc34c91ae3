package session

import (
	"bytes"
	"io"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/responder"
	"troupe/cluster/sessions"
	"troupe/wire"
)

func deliverEvent() *responder.Deliver {
	return &responder.Deliver{Replies: []wire.Reply{{Xid: wire.XidWatchEvent, Body: &wire.WatchEvent{Path: "/"}}}}
}

func TestSession_SendsNothingPastItsLease(t *testing.T) {
	t.Parallel()
	for name, provoke := range map[string]func(t *testing.T, client io.ReadWriter, tell func(any)){
		"a reply":                   func(_ *testing.T, _ io.ReadWriter, tell func(any)) { tell(deliverReplies(1)) },
		"a watch event":             func(_ *testing.T, _ io.ReadWriter, tell func(any)) { tell(deliverEvent()) },
		"the early reply to a ping": func(t *testing.T, client io.ReadWriter, _ func(any)) { write(t, client, pingFrame) },
		"a large reply": func(_ *testing.T, _ io.ReadWriter, tell func(any)) {
			m := deliverReplies(1)
			m.Replies[0].Body = &wire.DataReply{Data: make([]byte, 4*minSharedBytes)}
			tell(m)
		},
	} {
		t.Run(name, func(t *testing.T) {
			lease := sessions.NewLease(new(sync.Mutex))
			client, asked, tell := resumedWithLimits(t, testShared(100, 1<<20, 1<<25), func(s *Session) { s.conn.UseLease(lease) })
			readFrame(t, client) // the connect response
			write(t, client, setDataFrame(1))
			must[*sessions.Submit](t, asked)
			lease.Start(time.Second, time.Now().Add(-time.Hour))
			provoke(t, client, tell)
			if n, err := client.Read(make([]byte, 100)); err != io.EOF {
				t.Errorf("the client reads %d bytes and %v, want the end of the connection", n, err)
			}
		})
	}
}

// awaitTouches calls meanwhile until the session has been touched three times.
func awaitTouches(t *testing.T, asked chan any, meanwhile func()) {
	t.Helper()
	touches := 0
	wait.Until(t, "the session is kept alive", func() bool {
		meanwhile()
		for len(asked) > 0 {
			if _, ok := (<-asked).(*sessions.Touch); ok {
				touches++
			}
		}
		return touches >= 3
	})
}

func TestSession_KeepsAClientAliveWhosePingsWaitBehindUnansweredRequests(t *testing.T) {
	t.Parallel()
	client, asked, _ := resumed(t)
	readFrame(t, client)
	write(t, client, bytes.Repeat(setDataFrame(1), 20)) // twice the limit
	must[*sessions.Submit](t, asked)
	write(t, client, pingFrame)
	awaitTouches(t, asked, func() {})
}

// The C library sends no pings while it has a request outstanding, and stays connected as long as it receives anything.
func TestSession_KeepsAClientAliveThatGetsEventsWhileItWaitsForAReply(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumed(t)
	readFrame(t, client)
	write(t, client, setDataFrame(1))
	must[*sessions.Submit](t, asked)
	awaitTouches(t, asked, func() {
		tell(deliverEvent())
		readFrame(t, client)
	})
}

// Rust's crate zookeeper counts the time until its next ping from the reply.
func TestSession_ADelayedReplyIsASignOfLife(t *testing.T) {
	t.Parallel()
	client, asked, tell := resumed(t)
	readFrame(t, client)
	write(t, client, setDataFrame(1))
	must[*sessions.Submit](t, asked)
	time.Sleep(sessions.TouchInterval(time.Hour)) // the delay
	tell(deliverReplies(1))
	must[*sessions.Touch](t, asked)
}
