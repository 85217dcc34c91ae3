package tlsserver

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/actors/telemetry/metrics"
)

// Reasons for refusing clients, or for a warning about them.
const (
	failedHandshake         disconnects.Reason = "connection refused: the TLS handshake failed"
	reasonTooManyHandshakes disconnects.Reason = "connection refused: too many TLS handshakes in progress (netty.server.outstandingHandshake.limit)"
	reasonSilentClient      disconnects.Reason = "connection closed: the client sent nothing in time (ssl.handshakeDetectionTimeoutMillis)"
	noAltName               disconnects.Reason = "the client is identified by its certificate's subject, " +
		"because no alternative name matches (ssl.x509.clientCertIdType)"
	noTLS disconnects.Reason = "connection refused: the client does not speak TLS, which this port requires"
)

// Listener is a net.Listener whose Accept returns connections only after their TLS handshake.
type Listener struct {
	net.Listener
	policy  *Policy
	unified bool // port unification: accept plaintext clients, too
	log     *disconnects.Log
	traffic *metrics.Traffic
	pending *pendingHandshakes
	ready   chan accepted
	closed  chan struct{}
	once    sync.Once
}

type accepted struct {
	conn net.Conn
	err  error
}

// Listen wraps ln in a TLS Listener, whose Close also closes ln. With unifiesPort, it accepts plaintext clients, too.
func (t *Policy) Listen(ln net.Listener, unifiesPort bool, log *disconnects.Log, counts *metrics.Traffic) *Listener {
	l := &Listener{Listener: ln, policy: t, unified: unifiesPort, log: log, traffic: counts, pending: newPending(t.settings.Handshakes),
		ready: make(chan accepted), closed: make(chan struct{})}
	go l.run()
	return l
}

// run accepts connections until the listener is closed.
func (l *Listener) run() {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			if !l.deliver(accepted{err: err}) {
				return
			}
			continue
		}
		h := l.pending.register(conn)
		go l.serveHandshake(h)
	}
}

// deliver passes a result to Accept. It returns false if the listener is closed.
func (l *Listener) deliver(a accepted) bool {
	select {
	case l.ready <- a:
		return true
	case <-l.closed:
		return false
	}
}

// serveHandshake runs a client's handshake, and passes the connection to Accept or closes it.
func (l *Listener) serveHandshake(h *handshake) {
	l.traffic.Handshakes.Add(1)
	conn, err := l.handshake(h)
	l.traffic.Handshakes.Add(-1)
	if l.pending.unregister(h) {
		err = disconnects.NewError(reasonTooManyHandshakes, "limit", l.pending.limit)
	}
	if err == nil && l.deliver(accepted{conn: conn}) {
		return
	}
	_ = h.conn.Close() // the client was refused, or the server stops
	var cut *disconnects.Error
	if !errors.As(err, &cut) {
		return
	}
	switch cut.Reason {
	case reasonTooManyHandshakes:
		l.traffic.HandshakesRefused.Add(1)
	case failedHandshake:
		l.traffic.HandshakesFailed.Add(1)
	}
	l.log.Refuse(RemoteAddr(h.conn), cut)
}

// handshake performs a client's TLS handshake, and returns the connection. Errors that the caller should log are of
// type *disconnects.Error.
func (l *Listener) handshake(h *handshake) (net.Conn, error) {
	tcp, settings := h.conn, l.policy.settings
	if err := tcp.SetDeadline(time.Now().Add(settings.DetectTimeout)); err != nil {
		return nil, err
	}
	encrypted, err := SniffTLS(tcp)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return nil, disconnects.NewError(reasonSilentClient, "waited", settings.DetectTimeout.String())
	case err != nil:
		return nil, err // the client has closed the connection, as a port check does
	case !encrypted && l.unified:
		return tcp, tcp.SetDeadline(time.Time{})
	case !encrypted:
		return nil, disconnects.NewError(noTLS)
	}
	if err := tcp.SetDeadline(time.Now().Add(handshakeTimeoutFactor * settings.DetectTimeout)); err != nil {
		return nil, err
	}
	conn, err := newConn(tcp, l.policy.tls)
	if err != nil {
		return nil, err
	}
	late, cancel := context.WithTimeout(h.context, handshakeTimeoutFactor*settings.DetectTimeout)
	defer cancel()
	anchors := l.policy.verifier.Anchors()
	if err := conn.HandshakeContext(late); err != nil {
		return nil, disconnects.NewError(failedHandshake, "error", disconnects.Traceable(explainHandshakeError(err)))
	}
	conn.transport.startBuffering()
	conn.certificate = l.policy.verifier.Accept(conn.ConnectionState().PeerCertificates, anchors)
	conn.ids, err = l.policy.identities(conn.ConnectionState())
	if err != nil {
		l.log.Add(RemoteAddr(tcp), disconnects.NewError(noAltName, "error", err.Error()))
	}
	return conn, tcp.SetDeadline(time.Time{})
}

// explainHandshakeError formats a handshake error for the log. It truncates the text, which may contain input from the client.
func explainHandshakeError(err error) string {
	if errors.Is(err, io.EOF) {
		return "the client closed the connection; it may not trust this server's certificate"
	}
	const most = 300
	text := err.Error()
	if len(text) > most {
		text = text[:most] + "..."
	}
	return text
}

// RemoteAddr returns the address of a connection's client, the zero value if it has none.
func RemoteAddr(c net.Conn) netip.AddrPort {
	if a, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return a.AddrPort()
	}
	return netip.AddrPort{}
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	select {
	case a := <-l.ready:
		return a.conn, a.err
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It also aborts handshakes in progress.
func (l *Listener) Close() error {
	err := l.Listener.Close()
	l.once.Do(func() { close(l.closed) })
	l.pending.closeAll()
	return err
}
