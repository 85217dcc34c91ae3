package overload

import (
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"

	"troupe/actors/security/tlsserver"
)

// TLS has the settings of a port for HTTPS.
type TLS struct {
	Config          *tls.Config
	RejectPlaintext bool // the port does not accept HTTP without TLS
}

// wrapListener wraps a listener for these TLS settings. A nil TLS means plain HTTP.
func (t *TLS) wrapListener(ln net.Listener) net.Listener {
	switch {
	case t == nil:
		return ln
	case t.RejectPlaintext:
		return tls.NewListener(ln, t.Config)
	}
	return listenTLSOrPlain(ln, t.Config)
}

// sniffingListener is a listener for clients with and without TLS. It returns a connection once the client has sent the first
// byte, which shows whether it uses TLS.
type sniffingListener struct {
	net.Listener
	tls           *tls.Config
	silentLimiter *connLimiter // limits connections whose first byte has not arrived
	ready         chan net.Conn
	failed        chan error
	closed        chan struct{}
	once          sync.Once
}

func listenTLSOrPlain(ln net.Listener, with *tls.Config) *sniffingListener {
	u := &sniffingListener{Listener: ln, tls: with, silentLimiter: newConnLimiter(maxConnections, 0), ready: make(chan net.Conn),
		failed: make(chan error), closed: make(chan struct{})}
	go u.run()
	return u
}

func (u *sniffingListener) run() {
	for u.silentLimiter.waitForSlot(u.closed) {
		conn, err := u.Listener.Accept()
		if err != nil {
			select {
			case u.failed <- err: // the HTTP server decides whether to keep accepting
				continue
			case <-u.closed:
				return
			}
		}
		u.silentLimiter.onStateChange(conn, http.StateNew)
		go u.sniffFirstByte(conn)
	}
}

// sniffFirstByte waits for a connection's first byte, wraps the connection in TLS if that byte starts a handshake, and hands it
// to Accept.
func (u *sniffingListener) sniffFirstByte(conn net.Conn) {
	var encrypted bool
	err := conn.SetReadDeadline(time.Now().Add(headerTimeout))
	if err == nil {
		encrypted, err = tlsserver.SniffTLS(conn)
	}
	if err == nil {
		err = conn.SetReadDeadline(time.Time{})
	}
	u.silentLimiter.onStateChange(conn, http.StateClosed)
	if err != nil {
		_ = conn.Close() // the client has disconnected, or is too slow
		return
	}
	if encrypted {
		conn = tls.Server(conn, u.tls)
	}
	select {
	case u.ready <- conn:
	case <-u.closed:
		_ = conn.Close() // the server is shutting down
	}
}

// Accept implements net.Listener.
func (u *sniffingListener) Accept() (net.Conn, error) {
	select {
	case conn := <-u.ready:
		return conn, nil
	case err := <-u.failed:
		return nil, err
	case <-u.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (u *sniffingListener) Close() error {
	u.once.Do(func() { close(u.closed) })
	return u.Listener.Close()
}
