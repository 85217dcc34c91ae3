//go:build integration

package hostile

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// attacker describes one kind of misbehaving client, and how the server is expected to react.
type attacker struct {
	name       string
	prepare    func(*testing.T, *client.Conn) // creates the znodes that the attack needs
	conns      int                            // number of concurrent connections
	every      time.Duration                  // reconnect interval; 0 keeps connections open
	send       func(w io.Writer, i int) error // writes the payload of connection i
	neverReads bool                           // the client never reads replies
	writes     bool                           // the attack loads the disk, on which the other clients' delay then depends
	from       string                         // source address of half of the connections; "" uses the default
	duration   time.Duration                  // duration of the attack; 0 uses the default

	// The expected outcome of the attack.
	closed    bool             // the server closes every connection in time
	wantCodes []wire.ErrorCode // error codes of the replies; each must occur at least once
	large     int              // minimum size of the largest reply, in bytes
	memory    int64            // maximum resident memory of the server, in MiB
}

// defaultAttackDuration returns the default duration of an attack.
func defaultAttackDuration() time.Duration {
	switch {
	case long:
		return 2 * time.Second
	case servertest.LongTestsEnabled():
		return 400 * time.Millisecond
	}
	return 200 * time.Millisecond
}

// grace is how long a server lets a client pause in the middle of a request. On a busy machine an attack may run longer
// than that, and the server may then close connections that it would otherwise keep.
const grace = 3 * time.Second

// outcome records what happened to an attacker's connections.
type outcome struct {
	mu      sync.Mutex
	conns   int
	closed  int // connections closed by the server
	early   int // connections that the server closed before its grace period for incomplete requests ended
	told    map[wire.ErrorCode]int
	expired int // connect requests answered with "session expired"
	large   int
	refused error       // the error of a failed dial
	rounds  roundCounts // of the well-behaved client, during the attack
}

// run attacks the server at addr for the given duration. It then waits a little longer for the expected disconnects and
// replies.
func (a *attacker) run(ctx context.Context, addr string, lasts, waitTimeout time.Duration) *outcome {
	o := &outcome{told: make(map[wire.ErrorCode]int)}
	begun := time.Now()
	for every, first := cmp.Or(a.every, lasts), true; first || time.Since(begun) < lasts && ctx.Err() == nil; first = false {
		round, cancel := context.WithTimeout(ctx, max(every, waitTimeout))
		pace := time.NewTimer(every)
		var wg sync.WaitGroup
		for i := range a.conns {
			wg.Go(func() {
				if servers.Sleep(round, every/2*time.Duration(i)/time.Duration(a.conns)) == nil { // stagger the connections
					a.connect(round, addr, i, o)
				}
			})
		}
		<-pace.C // an early close must not raise the reconnect rate
		for waitTimeout > 0 && round.Err() == nil && o.missing(a) != "" {
			_ = servers.Sleep(round, 5*time.Millisecond)
		}
		if !a.closed || waitTimeout == 0 {
			cancel()
		}
		wg.Wait()
		cancel()
	}
	return o
}

// missing describes the expected replies that no connection has received yet.
func (o *outcome) missing(a *attacker) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, code := range a.wantCodes {
		if o.told[code] == 0 {
			return fmt.Sprintf("nobody was told %v: %v", code, o.told)
		}
	}
	if o.large < a.large {
		return fmt.Sprintf("the longest reply has %d bytes, which should be %d", o.large, a.large)
	}
	return ""
}

// connect runs one connection of the attack until it closes.
func (a *attacker) connect(ctx context.Context, addr string, i int, o *outcome) {
	var d net.Dialer
	if a.from != "" && i/4%2 == 1 {
		d.LocalAddr = &net.TCPAddr{IP: net.ParseIP(a.from)}
	}
	begun := time.Now()
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		if ctx.Err() == nil {
			o.mu.Lock()
			o.refused = err
			o.mu.Unlock()
		}
		return
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer func() { stop(); _ = conn.Close() }() // the connection may be closed already
	if a.neverReads {
		_ = conn.(*net.TCPConn).SetReadBuffer(4096) // best effort: a small buffer fills sooner
		_ = a.send(conn, i)                         // the server may block or close the connection
		<-ctx.Done()
		return
	}
	var reading sync.WaitGroup
	reading.Go(func() { o.read(ctx, conn, begun) })
	_ = a.send(conn, i) // the server may close the connection
	reading.Wait()
}

// read consumes the server's replies until either side closes the connection.
func (o *outcome) read(ctx context.Context, conn net.Conn, begun time.Time) {
	o.mu.Lock()
	o.conns++
	o.mu.Unlock()
	in := bufio.NewReader(conn)
	first := true
	for {
		var size [4]byte
		_, err := io.ReadFull(in, size[:])
		n := int(binary.BigEndian.Uint32(size[:]))
		head := make([]byte, min(n, 64))
		if err == nil {
			_, err = io.ReadFull(in, head)
		}
		if err == nil {
			_, err = in.Discard(n - len(head))
		}
		o.mu.Lock()
		switch {
		case err != nil && ctx.Err() == nil && !errors.Is(err, net.ErrClosed):
			o.closed++
			if time.Since(begun) < grace {
				o.early++
			}
		case err != nil: // the attacking client closed the connection, not the server
		case first:
			if h, err := wire.DecodeConnectResponse(head); err == nil && h.Session == 0 {
				o.expired++
			}
		default:
			o.told[wire.NewDecoder(head).ReplyHeader().Err]++
			o.large = max(o.large, n)
		}
		o.mu.Unlock()
		first = false
		if err != nil {
			return
		}
	}
}

// check compares the outcome with the attacker's expectations.
func (o *outcome) check(t *testing.T, a *attacker) {
	t.Helper()
	if o.refused != nil {
		t.Errorf("the server refused a connection: %v", o.refused)
	}
	if a.neverReads {
		return
	}
	o.checkEnd(t, a)
	if m := o.missing(a); m != "" {
		t.Error(m)
	}
}

// checkEnd verifies that the server closed, or kept, the connections as expected.
func (o *outcome) checkEnd(t *testing.T, a *attacker) {
	t.Helper()
	if a.closed && o.closed != o.conns || !a.closed && o.early > 0 {
		t.Errorf("the server closed %d of %d connections, want all if the attacker is to be disconnected, and otherwise none", o.closed, o.conns)
	}
}

// String summarizes the outcome for the test log.
func (o *outcome) String() string {
	replies := 0
	for _, n := range o.told {
		replies += n
	}
	switch {
	case o.conns == 0:
		return "held back"
	case o.closed > 0:
		return fmt.Sprintf("%d of %d closed, %d replies %v", o.closed, o.conns, replies, o.told)
	}
	return fmt.Sprintf("%d connections, %d replies %v", o.conns, replies, o.told)
}
