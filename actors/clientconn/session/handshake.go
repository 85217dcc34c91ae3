package session

import (
	"errors"
	"fmt"
	"os"
	"time"

	"troupe/actors/internal/telemetry/disconnects"
	"troupe/wire"
)

// maxConnectRequestBytes is the largest size of a connect request. Clients send 45 bytes.
const maxConnectRequestBytes = 1 << 10

// handshake reads a four-letter word or the connect request.
func (r *reader) handshake() error {
	if err := r.conn.SetReadDeadline(time.Now().Add(r.connectTimeout)); err != nil {
		return err
	}
	if err := r.readAtLeast(lengthPrefixSize); err != nil {
		return r.connectReadError(err)
	}
	if word := string(r.buf[:lengthPrefixSize]); isWord(word) {
		return r.handleFourLetterWord(word)
	}
	n := r.declaredLength()
	if n < 0 || n > maxConnectRequestBytes {
		return notZooKeeper(r.buf[:lengthPrefixSize])
	}
	if err := r.readAtLeast(lengthPrefixSize + n); err != nil {
		return r.connectReadError(err)
	}
	if more := wire.ConnectBytesBeyondLength(r.buf[lengthPrefixSize : lengthPrefixSize+n]); more > 0 {
		n += more
		if err := r.readAtLeast(lengthPrefixSize + n); err != nil {
			return r.connectReadError(err)
		}
	}
	hello := append([]byte(nil), r.buf[lengthPrefixSize:lengthPrefixSize+n]...)
	r.consume(lengthPrefixSize + n)
	m := &ConnectFrame{Frame: hello}
	if q, err := wire.DecodeConnectRequest(hello); err == nil { // the actor handles errors
		if r.claimSlot != nil {
			if err := r.claimSlot(); err != nil {
				return err
			}
		}
		if q.Dialect != (wire.Dialect{}) {
			r.useDialect(q.Dialect)
		}
		if q.Session == 0 {
			m.Grant, err = r.admitSession()
			if err != nil {
				return err
			}
		}
	}
	r.lastAdmitted = time.Now()
	r.send(m)
	return r.conn.SetReadDeadline(time.Time{})
}

// connectReadError returns the disconnect reason for a failure to read the connect request.
func (r *reader) connectReadError(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return disconnects.NewError(reasonHandshakeTimeout, "waited", r.connectTimeout.String(), "received", r.filled)
	}
	return err
}

// notZooKeeper returns the disconnect reason for a client that speaks another protocol.
func notZooKeeper(first []byte) error {
	switch string(first) {
	case "GET ", "HEAD", "POST", "PUT ", "OPTI", "PRI ":
		return disconnects.NewError(reasonHTTPOnClientPort)
	}
	if first[0] == 0x16 && first[1] == 3 { // a TLS handshake record
		return disconnects.NewError(reasonTLSOnPlainPort)
	}
	return disconnects.NewError(reasonMalformedHandshake, "first_bytes", fmt.Sprintf("%x", first))
}

// handleFourLetterWord passes a four-letter word to the session actor, and then discards input until the connection is closed.
func (r *reader) handleFourLetterWord(word string) error {
	var arg []byte
	if word == "stmk" {
		if err := r.readAtLeast(lengthPrefixSize + 8); err != nil {
			return err
		}
		arg = append(arg, r.buf[lengthPrefixSize:lengthPrefixSize+8]...)
	}
	r.send(&FourLetterWord{word, arg})
	r.consume(r.filled)
	for {
		if err := r.read(); err != nil {
			return err
		}
		r.consume(r.filled)
	}
}

// isWord reports whether a connection starts with a four-letter word. Four lower-case letters can't be the
// length of a connect request, since that would have more than a gigabyte.
func isWord(s string) bool {
	for i := range len(s) {
		if s[i] < 'a' || s[i] > 'z' {
			return false
		}
	}
	return true
}
