package quorumport

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

// The link's log lines depend on these errors.
func TestSocketReader_FailsAsATCPConnDoes(t *testing.T) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	for _, c := range []struct {
		name  string
		cause func(own net.Conn, peer *net.TCPConn) error
	}{
		{"the peer closes", func(_ net.Conn, peer *net.TCPConn) error { return peer.Close() }},
		{"the peer resets", func(_ net.Conn, peer *net.TCPConn) error { return errors.Join(peer.SetLinger(0), peer.Close()) }},
		{"this side closes", func(own net.Conn, _ *net.TCPConn) error { return own.Close() }},
		{"the deadline passes", func(own net.Conn, _ *net.TCPConn) error { return own.SetReadDeadline(time.Unix(1, 0)) }},
	} {
		readError := func(wrap func(net.Conn) io.Reader) error {
			own, err := net.Dial("tcp", listener.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			defer own.Close()
			peer, err := listener.AcceptTCP()
			if err != nil {
				t.Fatal(err)
			}
			defer peer.Close()
			if err := c.cause(own, peer); err != nil {
				t.Fatal(err)
			}
			_, err = wrap(own).Read(make([]byte, 1))
			return err
		}
		got, want := readError(newSocketReader), readError(func(c net.Conn) io.Reader { return c })
		if got == nil || want == nil || ErrorWithoutPorts(got) != ErrorWithoutPorts(want) {
			t.Fatalf("%s: error = %v, want %v", c.name, got, want)
		}
		if text := ErrorWithoutPorts(got); strings.Count(text, "read") > 1 {
			t.Errorf("%s: %q repeats the operation", c.name, text)
		}
		for _, kind := range []error{io.EOF, net.ErrClosed, os.ErrDeadlineExceeded} {
			if errors.Is(got, kind) != errors.Is(want, kind) {
				t.Errorf("%s: %#v and %#v differ in whether they are %v", c.name, got, want, kind)
			}
		}
	}
}
