package relay

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	chunkBytes = 64 << 10
	// maxDelayedChunks bounds the data in flight in one direction of a connection, like TCP's window.
	maxDelayedChunks = 1024
)

// Route says what happens to the data of one connection. The zero Route forwards them as they are.
type Route struct {
	Out, Back Direction // from the near side to the far one, and the reverse
}

// Direction says what happens to each chunk of one direction, in the order of the fields. Each field is optional.
type Direction struct {
	// From replaces the connection as the source, for a caller that has peeked at its data.
	From io.Reader
	// Depart is called when a chunk has been read, and arrive when it has waited.
	Depart func() (arrive func())
	// Delay is how long a chunk, or the end of the data, is in flight. It does not limit the throughput.
	Delay func() time.Duration
	// Await holds a chunk, or the end of the data, back. It returns false to close the connection instead.
	Await func(context.Context) bool
	// Inspect may change a chunk in place, and must not keep it. It returns false to close the connection instead.
	Inspect func(data []byte) (deliver bool)
	// EndsBoth closes the connection at the end of the data. Otherwise the other direction goes on: a client such as nc
	// closes its half after a four-letter word, and still expects the answer.
	EndsBoth bool
}

// Forward copies both directions until they or ctx have ended, and closes both connections.
func (r Route) Forward(ctx context.Context, near, far net.Conn) {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	closeBoth := func() { _, _ = near.Close(), far.Close() }
	defer closeBoth()
	defer context.AfterFunc(ctx, closeBoth)()
	var both sync.WaitGroup
	both.Go(func() { r.Out.copy(ctx, abort, far, near) })
	r.Back.copy(ctx, abort, near, far)
	both.Wait()
}

// chunk is the result of one read.
type chunk struct {
	data   []byte
	isLast bool
	due    time.Time
	arrive func()
}

func (d Direction) copy(ctx context.Context, abort func(), to net.Conn, from io.Reader) {
	if d.From != nil {
		from = d.From
	}
	buf := make([]byte, chunkBytes)
	next := func() chunk {
		n, err := from.Read(buf)
		c := chunk{data: buf[:n], isLast: err != nil}
		if n > 0 && d.Depart != nil {
			c.arrive = d.Depart()
		}
		return c
	}
	if d.Delay != nil {
		next = d.delayed(ctx, next)
	}
	for {
		c := next()
		if !d.passes(ctx, c) {
			abort()
			return
		}
		hasFailed := false
		if len(c.data) > 0 {
			_, err := to.Write(c.data)
			hasFailed = err != nil
		}
		if !c.isLast && !hasFailed {
			continue
		}
		// After a failed write, the other direction still has the last data of that side to deliver.
		if half, canClose := to.(interface{ CloseWrite() error }); canClose && !d.EndsBoth {
			_ = half.CloseWrite()
		} else {
			abort()
		}
		return
	}
}

func (d Direction) passes(ctx context.Context, c chunk) bool {
	if d.Await != nil && !d.Await(ctx) {
		return false
	}
	if c.arrive != nil {
		c.arrive()
	}
	return len(c.data) == 0 || d.Inspect == nil || d.Inspect(c.data)
}

// delayed reads ahead until ctx ends, and returns a function that yields each chunk when it is due.
func (d Direction) delayed(ctx context.Context, read func() chunk) (next func() chunk) {
	inFlight := make(chan chunk, maxDelayedChunks)
	go func() {
		defer close(inFlight)
		for c := (chunk{}); !c.isLast; {
			c = read()
			c.data = bytes.Clone(c.data)
			c.due = time.Now().Add(d.Delay())
			select {
			case inFlight <- c:
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() chunk {
		c, ok := <-inFlight
		if !ok {
			return chunk{isLast: true}
		}
		sleepUntil(c.due)
		return c
	}
}

// sleepUntil spends its last moments in a system call, because the timers of an idle Go process can be a millisecond late.
// It must not spend longer there: the call keeps one of the scheduler's few processors for up to 20 ms, so the links would
// wait for each other.
func sleepUntil(due time.Time) {
	const timerError = 1200 * time.Microsecond
	time.Sleep(time.Until(due) - timerError)
	for rest := time.Until(due); rest > 0; rest = time.Until(due) {
		timeout := unix.NsecToTimeval(rest.Nanoseconds())
		_, _ = unix.Select(0, nil, nil, nil, &timeout) // after EINTR, the loop sleeps again
	}
}
