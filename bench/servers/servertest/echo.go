package servertest

import (
	"fmt"
	"io"
	"net"
	"time"
)

// Echo sends a word to an echo server, and waits up to the timeout for it to come back.
func Echo(c net.Conn, word string, within time.Duration) error {
	if _, err := io.WriteString(c, word); err != nil {
		return err
	}
	return ExpectEcho(c, word, within)
}

// ExpectEcho waits up to the timeout for a word to arrive on a connection.
func ExpectEcho(c net.Conn, word string, within time.Duration) error {
	if err := c.SetReadDeadline(time.Now().Add(within)); err != nil {
		return err
	}
	got := make([]byte, len(word))
	if _, err := io.ReadFull(c, got); err != nil {
		return err
	}
	if string(got) != word {
		return fmt.Errorf("heard %q, want %q", got, word)
	}
	return nil
}
