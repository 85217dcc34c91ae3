package apache

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"syscall"

	"troupe/wire/peermsg"
)

// With portUnification=true, an old server accepts plaintext as well as TLS. So after a failed handshake, the dialer must
// know whether the server has no TLS, or has rejected this one.

// observedConn is a connection that remembers the first thing that it has read.
type observedConn struct {
	net.Conn
	hasRead   bool
	firstByte byte
	firstErr  error // the error if the connection ended before the first byte
	// lacksCertificate is set if the server has given up the handshake without showing a certificate, as it does with
	// portUnification=true and no key store.
	lacksCertificate bool
}

func dial(ctx context.Context, address string) (*observedConn, error) {
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &observedConn{Conn: conn}, nil
}

// Read implements net.Conn.
func (c *observedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	switch {
	case c.hasRead:
	case n > 0:
		c.hasRead = true
		c.firstByte = b[0]
	case err != nil:
		c.hasRead = true
		c.firstErr = err
	}
	return n, err
}

// The content types of the TLS records with which a server can answer a ClientHello.
const (
	tlsAlert     = 21
	tlsHandshake = 22
)

// alertHandshakeFailure is the alert of a server that has no certificate.
const alertHandshakeFailure = tls.AlertError(40)

// startTLS performs the client's handshake. It changes the settings, which must have a VerifyConnection.
func (c *observedConn) startTLS(settings *tls.Config) (*tls.Conn, error) {
	sawCertificate := false
	verify := settings.VerifyConnection
	settings.VerifyConnection = func(state tls.ConnectionState) error {
		sawCertificate = true
		return verify(state)
	}
	//lint:ignore SA1019 nothing else sets the random of a ClientHello
	settings.Rand = peermsg.NewHelloRandom()
	client := tls.Client(c, settings)
	err := client.Handshake()
	// crypto/tls does not export the type of an alert that it has received.
	if remote, is := errors.AsType[*net.OpError](err); is && remote.Err.Error() == alertHandshakeFailure.Error() {
		c.lacksCertificate = !sawCertificate
	}
	return client, err
}

// hasOfferedTLS reports whether the server has answered with a TLS record, and may have a certificate.
func (c *observedConn) hasOfferedTLS() bool {
	answered := c.firstByte == tlsAlert || c.firstByte == tlsHandshake
	return answered && !c.lacksCertificate
}

// hasRefusedTLS reports whether the server has shown that it has no TLS. Most close the connection without an answer.
func (c *observedConn) hasRefusedTLS() bool {
	return c.lacksCertificate || errors.Is(c.firstErr, io.EOF) || errors.Is(c.firstErr, syscall.ECONNRESET)
}
