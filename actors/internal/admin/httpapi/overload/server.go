package overload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	stdlog "log"
	"net"
	"net/http"
	"runtime/debug"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/internal/clientconn/listeners"
)

const (
	// queueTimeout is how long a request may wait for a worker.
	queueTimeout = 5 * time.Second
	// maxConnections limits open connections, and maxResponseBytes the bytes of buffered responses, across all ports.
	maxConnections   = 512
	maxResponseBytes = 64 << 20
	// headerTimeout is the timeout for reading a request's headers.
	headerTimeout = 5 * time.Second
)

// IOTimeout is how long a client may take to send a body, or to read the response.
const IOTimeout = time.Minute

// Server serves HTTP at one or more ports.
type Server struct {
	// HealthPaths are the URL paths of health checks, whose connections are accepted first. Set it before Listen.
	HealthPaths []string

	log          zerolog.Logger
	idleTimeout  time.Duration // how long a connection may be idle
	maxOpenFiles func() uint64 // how many files the process may have open; 0 if that is not known
	conns        *connLimiter
	servers      []*http.Server
}

// New returns a server that does not listen yet.
func New(log zerolog.Logger, idle time.Duration, files func() uint64) *Server {
	conns := uint64(maxConnections)
	if n := files(); n > 0 { // use at most 1/16 of the file descriptors, so that storage does not run out
		conns = min(conns, max(n/16, 1))
	}
	return &Server{log: log, idleTimeout: idle, maxOpenFiles: files, conns: newConnLimiter(int(conns), maxResponseBytes)}
}

// Listen opens a port, and passes its requests to h. settings is nil for a port without TLS.
func (s *Server) Listen(at config.Binding, settings *TLS, h http.HandlerFunc) (net.Addr, error) {
	ln, err := listeners.Open(at, listen, s.log)
	if err != nil {
		return nil, err
	}
	s.ServeListener(settings.wrapListener(ln), h)
	return ln.Addr(), nil
}

// ServeListener serves a listener's requests with h, in the background.
func (s *Server) ServeListener(ln net.Listener, h http.HandlerFunc) {
	server := &http.Server{Handler: s.logPanics(h), ReadHeaderTimeout: headerTimeout, ReadTimeout: IOTimeout, WriteTimeout: IOTimeout,
		IdleTimeout: s.idleTimeout, MaxHeaderBytes: 16 << 10, ConnState: s.conns.onStateChange, ConnContext: s.conns.connContext,
		ErrorLog: stdlog.New(io.Discard, "", 0)} // discard client errors
	s.servers = append(s.servers, server)
	waiting := newAcceptQueue(ln, s.conns, s.maxWaiting(), s.HealthPaths)
	go func() {
		if err := server.Serve(waiting); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error().Str("code", "admin_server_stopped").Err(err).Stringer("address", ln.Addr()).
				Msg("the admin HTTP server has stopped; ZooKeeper clients are still served")
		}
	}()
}

// logPanics logs panics of a handler. net/http would write them to ErrorLog, among the errors of clients.
func (s *Server) logPanics(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			p := recover()
			if p == nil {
				return
			}
			if p != http.ErrAbortHandler {
				s.log.Error().Str("code", "admin_handler_panic").Str("path", r.URL.Path).Str("panic", fmt.Sprint(p)).Bytes("stack", debug.Stack()).
					Msg("bug: panic in an admin HTTP handler")
			}
			panic(http.ErrAbortHandler) // closes the connection
		}()
		h(w, r)
	}
}

// Close closes the ports, and aborts requests that take longer than a second.
func (s *Server) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, server := range s.servers {
		if server.Shutdown(ctx) != nil {
			_ = server.Close() // an error would be about connections that end now
		}
	}
}

// ServeInPool reads up to maxBody bytes of a request, runs h in the pool, and sends the buffered response, so that slow
// clients block no worker. Requests with the same key may share a response.
func (s *Server) ServeInPool(w http.ResponseWriter, r *http.Request, maxBody int64, by *WorkerPool, key string, h http.HandlerFunc) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody))
	if err != nil {
		http.Error(w, "the request is incomplete: "+err.Error(), http.StatusBadRequest)
		return
	}
	r = r.WithContext(context.WithoutCancel(r.Context())) // other requests may share the response
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.RunProtectedFromEviction(r, func() {
		a := by.run(key, func(w http.ResponseWriter) { h(w, r) })
		s.conns.send(r, len(a.body), func() { a.send(w) })
	})
}

// RunProtectedFromEviction runs a long handler, and protects its connection from eviction meanwhile.
func (s *Server) RunProtectedFromEviction(r *http.Request, run func()) { s.conns.runProtected(r, run) }

// RunEvictable runs a handler that only writes a ready response. Its connection may be evicted if the client reads slowly.
func (s *Server) RunEvictable(r *http.Request, run func()) { s.conns.send(r, 0, run) }

// RunEvictableWithBody is RunEvictable for a response of the given size, which counts towards the memory limit.
func (s *Server) RunEvictableWithBody(r *http.Request, bytes int, run func()) {
	s.conns.send(r, bytes, run)
}

// Record runs a handler for a request that has no HTTP connection, and returns its response. A panic is logged, and
// answered with status 500.
func (s *Server) Record(r *http.Request, h http.HandlerFunc) (status int, header http.Header, body []byte) {
	a := &bufferedResponse{header: http.Header{}}
	defer func() {
		if recover() != nil { // logPanics has logged it
			status, header, body = http.StatusInternalServerError, http.Header{}, nil
		}
	}()
	s.logPanics(h)(a, r)
	return max(a.status, http.StatusOK), a.header, a.body
}
