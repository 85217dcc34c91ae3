// Package probe sends four-letter words to servers.
package probe

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"regexp"
	"time"
)

const (
	wordTimeout  = 5 * time.Second
	wordMaxReply = 64 << 20 // maximum reply size in bytes, far above any real reply
)

var modeLine = regexp.MustCompile(`(?m)^Mode: ([\w-]+)$`)

// Mode returns the mode of the server at an address, such as leader or follower. It fails if the server does not serve.
func Mode(ctx context.Context, addr string) (string, error) {
	answer, err := FourLetterWord(ctx, addr, "srvr")
	if err != nil {
		return "", err
	}
	m := modeLine.FindStringSubmatch(answer)
	if m == nil {
		return "", fmt.Errorf("srvr answered %q", answer)
	}
	return m[1], nil
}

// FourLetterWord sends a four-letter word to the server at an address and returns the answer.
func FourLetterWord(ctx context.Context, addr, word string) (string, error) {
	return FourLetterWordTLS(ctx, nil, addr, word)
}

// FourLetterWordTLS sends a four-letter word like FourLetterWord, but over TLS if settings is not nil.
func FourLetterWordTLS(ctx context.Context, settings func(host string) *tls.Config, addr, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, wordTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return "", fmt.Errorf("%s: %w", word, err)
	}
	if settings != nil {
		host, _, _ := net.SplitHostPort(addr) // cannot fail: the address has just been dialed
		conn = tls.Client(conn, settings(host))
	}
	answer, err := Exchange(ctx, conn, []byte(word), wordMaxReply)
	if err != nil {
		return "", fmt.Errorf("%s: %w", word, err)
	}
	return string(answer), nil
}

// Exchange sends a request, such as a four-letter word, and reads up to limit bytes until the server closes the connection.
// It gives up when ctx ends, and closes the connection in any case. With an error, it returns what it has read so far.
func Exchange(ctx context.Context, conn net.Conn, request []byte, limit int64) ([]byte, error) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() {
		_ = conn.SetDeadline(time.Now()) // fails only if the connection is closed, which ends the exchange too
	})()
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(conn, limit))
}
