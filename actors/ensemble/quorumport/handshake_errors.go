package quorumport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// A peer that refuses a connection closes it within a round trip. One that closes it later has given up waiting.
const refusalTime = time.Second

const (
	mtuAdvice         = "check for packet loss, an MTU mismatch that drops large packets, or a stalled server"
	tlsAdvice         = "check that it has the same quorum secret or quorum TLS settings as this server"
	plaintextAdvice   = "check that its membership lists this server's address, and whether it requires a quorum secret or quorum TLS"
	credentialsAdvice = "compare the quorum secrets of the two servers, or the CAs and host names of their certificates"
)

// ErrHandshakeTimeout means that the TCP connection was established, and that the handshake on it did not complete.
var ErrHandshakeTimeout = errors.New("the connection was established, but the handshake timed out")

// explainDialedHandshake names the cause of an error in the handshake of a connection that this server has opened at
// the given time. ifRefused has the possible causes if the peer has closed the connection without giving one.
func explainDialedHandshake(err error, opened time.Time, ifRefused string) error {
	switch {
	case isTimeout(err), IsClosedByPeer(err) && time.Since(opened) >= refusalTime:
		return fmt.Errorf("%w: %s", ErrHandshakeTimeout, mtuAdvice)
	case IsClosedByPeer(err):
		return fmt.Errorf("the peer closed the connection during the handshake: %s: %w", ifRefused, err)
	}
	return explainTLSError(err)
}

// isAbandoned reports whether the peer has closed an inbound connection during its handshake. That is routine: the peer keeps
// only the first of its parallel dials, cancels a request that it no longer needs, or stops. A peer with other credentials or
// without TLS sends something that says so, and one that has waited in vain reports that itself.
func isAbandoned(err error) bool { return IsClosedByPeer(err) || errors.Is(err, syscall.EPIPE) }

// explainTLSError adds advice to an error that says what the peer has sent.
func explainTLSError(err error) error {
	if _, notTLS := errors.AsType[tls.RecordHeaderError](err); notTLS {
		return fmt.Errorf("the peer does not use TLS: %s: %w", tlsAdvice, err)
	}
	if op, is := errors.AsType[*net.OpError](err); is && op.Op == "remote error" { // crypto/tls exports no type for a received alert
		return fmt.Errorf("the peer rejects this server's credentials: %s: %w", credentialsAdvice, err)
	}
	return err
}

func isTimeout(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, syscall.ETIMEDOUT)
}

// IsClosedByPeer reports whether an error says that the peer has closed the connection.
func IsClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}
