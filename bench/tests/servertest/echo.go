package servertest

import (
	"fmt"
	"io"
	"net"
	"time"
)

// Echo sends a word to an echo server, and waits up to the timeout for it to come back.
func Echo(c net.Conn, text string, timeout time.Duration) error {
	if _, err := io.WriteString(c, text); err != nil {
		return err
	}
	return ExpectEcho(c, text, timeout)
}

// ExpectEcho waits up to the timeout for a word to arrive on a connection.
func ExpectEcho(c net.Conn, text string, timeout time.Duration) error {
	if err := c.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	got := make([]byte, len(text))
	if _, err := io.ReadFull(c, got); err != nil {
		return err
	}
	if string(got) != text {
		return fmt.Errorf("heard %q, want %q", got, text)
	}
	return nil
}
