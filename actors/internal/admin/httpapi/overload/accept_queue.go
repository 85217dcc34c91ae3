package overload

import (
	"bytes"
	"io"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// maxWaiting is how many connections may wait at a port. Each takes a descriptor and one or two kilobytes.
	maxWaiting = 8192
	// descriptorDivisor limits a port's queued connections to 1/descriptorDivisor of the process's file descriptors. The rest is for
	// ZooKeeper clients.
	descriptorDivisor = 8
	// To leave CPU time for ZooKeeper clients, Accept sleeps for 1 ms after every 8 queued connections.
	acceptsBetweenPauses, acceptPause = 8, time.Millisecond
	// rejectTimeout is the timeout for writing the 503 response to a rejected connection.
	rejectTimeout = time.Second
)

// overloadedResponse is the response to a client that is rejected or evicted before its request was read.
const overloadedResponse = "HTTP/1.1 503 Service Unavailable\r\nRetry-After: 1\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\n" +
	"too many requests, or the request arrived too slowly; try again\n"

// acceptQueue is a listener that queues connections in FIFO order until connLimiter has a slot. Health checks go first,
// in LIFO order, since earlier probes may have timed out. A full queue rejects its oldest connection.
type acceptQueue struct {
	net.Listener
	conns    *connLimiter
	capacity int // how many connections may wait

	healthPaths []string // see Server.HealthPaths

	failed chan error
	wakeup chan struct{} // wakes Accept when connections may be waiting
	closed chan struct{}
	once   sync.Once

	mu           sync.Mutex
	waiting      []net.Conn // queued connections, in arrival order
	healthChecks []net.Conn // health checks, in order of arrival
	dequeued     int        // number of connections dequeued so far
}

func newAcceptQueue(ln net.Listener, c *connLimiter, max int, healthPaths []string) *acceptQueue {
	q := &acceptQueue{Listener: ln, conns: c, capacity: max, healthPaths: healthPaths, failed: make(chan error),
		wakeup: make(chan struct{}, 1), closed: make(chan struct{})}
	go q.run()
	return q
}

// maxWaiting returns how many connections may wait at a port.
func (s *Server) maxWaiting() int {
	if files := s.maxOpenFiles(); files > 0 {
		return int(min(files/descriptorDivisor, maxWaiting))
	}
	return maxWaiting
}

func (q *acceptQueue) run() {
	for {
		conn, err := q.Listener.Accept()
		if err != nil {
			select {
			case q.failed <- err: // the HTTP server decides whether to keep accepting
				continue
			case <-q.closed:
				return
			}
		}
		if over := q.enqueue(conn); over != nil {
			reject(over)
		}
	}
}

// enqueue queues a connection, and returns the one that it evicts, if any.
func (q *acceptQueue) enqueue(conn net.Conn) (over net.Conn) {
	list := &q.waiting
	if isHealthCheck(conn, q.healthPaths) {
		list = &q.healthChecks
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	select {
	case <-q.closed:
		return conn
	default:
	}
	*list = append(*list, conn)
	if len(q.waiting)+len(q.healthChecks) > q.capacity {
		if len(q.waiting) > 0 {
			list = &q.waiting
		}
		over, *list = (*list)[0], (*list)[1:]
	}
	q.wake()
	return over
}

func (q *acceptQueue) wake() {
	select {
	case q.wakeup <- struct{}{}:
	default: // a wakeup is pending already
	}
}

// next dequeues a connection, nil if there is none, and reports whether to pause before serving it.
func (q *acceptQueue) next() (conn net.Conn, rest bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if last := len(q.healthChecks) - 1; last >= 0 {
		conn, q.healthChecks[last] = q.healthChecks[last], nil
		q.healthChecks = q.healthChecks[:last]
	} else if len(q.waiting) > 0 {
		conn, q.waiting[0] = q.waiting[0], nil
		q.waiting = q.waiting[1:]
	}
	if len(q.waiting)+len(q.healthChecks) == 0 {
		q.waiting, q.healthChecks = nil, nil
		return conn, false
	}
	q.wake()
	q.dequeued++
	return conn, q.dequeued%acceptsBetweenPauses == 0
}

// Accept implements net.Listener.
func (q *acceptQueue) Accept() (net.Conn, error) {
	for {
		select {
		case <-q.wakeup:
		case err := <-q.failed:
			return nil, err
		case <-q.closed:
			return nil, net.ErrClosed
		}
		if !q.conns.waitForSlot(q.closed) {
			return nil, net.ErrClosed
		}
		conn, rest := q.next()
		if rest {
			time.Sleep(acceptPause)
		}
		if conn != nil {
			return conn, nil
		}
	}
}

// Close implements net.Listener.
func (q *acceptQueue) Close() error {
	q.once.Do(func() { close(q.closed) })
	err := q.Listener.Close()
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, conn := range append(q.waiting, q.healthChecks...) {
		_ = conn.Close() // the server is shutting down
	}
	q.waiting, q.healthChecks = nil, nil
	return err
}

// reject rejects a connection, with a 503 response unless it uses TLS. It reads the pending request before closing, or
// the client might get a TCP reset instead of the response.
func reject(conn net.Conn) {
	if plain, ok := conn.(*net.TCPConn); ok && plain.SetWriteDeadline(time.Now().Add(rejectTimeout)) == nil {
		_, _ = io.WriteString(plain, overloadedResponse) // the client may be gone
		readAvailable(plain, make([]byte, 4<<10), 0)
	}
	_ = conn.Close() // the client may be gone
}

// isHealthCheck reports whether a connection starts with a request for one of the paths. It consumes no bytes.
func isHealthCheck(conn net.Conn, paths []string) bool {
	plain, ok := conn.(*net.TCPConn)
	if !ok {
		return false
	}
	_, path, _ := bytes.Cut(readAvailable(plain, make([]byte, 256), syscall.MSG_PEEK), []byte(" "))
	if end := bytes.IndexAny(path, " ?"); end >= 0 {
		path = path[:end]
	}
	return len(path) > 0 && slices.Contains(paths, string(path))
}

// readAvailable returns the bytes that are in the socket's receive buffer, without blocking. With the flag MSG_PEEK it leaves
// them unread.
func readAvailable(conn *net.TCPConn, b []byte, flags int) []byte {
	n := 0
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { n, _, _ = syscall.Recvfrom(int(fd), b, flags|syscall.MSG_DONTWAIT) }) // an error means that there is no data
	}
	return b[:max(n, 0)]
}
