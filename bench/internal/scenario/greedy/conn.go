package greedy

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"time"

	"troupe/wire"
)

const (
	sessionTimeout = 30_000 // in milliseconds; long, because these connections never ping
	dialTimeout    = 20 * time.Second
)

// conn is a session that discards the bodies of replies. Decoding them would make the load generator, and not the
// server, the bottleneck.
type conn struct {
	*net.TCPConn
	in *bufio.Reader
}

// Dialer returns a function that connects from a local address.
func Dialer(localAddr string) func(ctx context.Context, address string) (net.Conn, error) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(localAddr)}, Timeout: dialTimeout}
	return func(ctx context.Context, address string) (net.Conn, error) { return d.DialContext(ctx, "tcp", address) }
}

func dial(from, address string) (*conn, error) {
	socket, err := Dialer(from)(context.Background(), address)
	if err != nil {
		return nil, err
	}
	c := &conn{socket.(*net.TCPConn), bufio.NewReaderSize(socket, 32<<10)}
	var e wire.Encoder
	e.ConnectRequestFrame(&wire.ConnectRequest{Timeout: sessionTimeout, Password: make([]byte, wire.PasswordSize)})
	if _, err = c.Write(e.Bytes()); err == nil {
		_, _, err = c.reply()
	}
	if err != nil {
		c.reset()
		return nil, err
	}
	return c, nil
}

// reset closes the connection without leaving its port in TIME_WAIT.
func (c *conn) reset() {
	_ = c.SetLinger(0) // if this fails, the port only stays in TIME_WAIT
	_ = c.Close()      // the error is irrelevant: nothing is left to send
}

// encodeFrame encodes a request. Servers only echo the xid, so all requests can have the same one.
func encodeFrame(q wire.Request) []byte {
	var e wire.Encoder
	e.RequestFrame(1, q)
	return e.Bytes()
}

// reply reads the header of a reply or an event, and skips its body.
func (c *conn) reply() (wire.Xid, wire.ErrorCode, error) {
	var h [4 + wire.ReplyHeaderSize]byte
	if _, err := io.ReadFull(c.in, h[:]); err != nil {
		return 0, 0, err
	}
	_, err := c.in.Discard(int(binary.BigEndian.Uint32(h[:])) - wire.ReplyHeaderSize)
	return wire.Xid(binary.BigEndian.Uint32(h[4:])), wire.ErrorCode(binary.BigEndian.Uint32(h[16:])), err
}

// call sends a request and waits for its reply.
func (c *conn) call(q wire.Request) error {
	if _, err := c.Write(encodeFrame(q)); err != nil {
		return err
	}
	for {
		if xid, _, err := c.reply(); err != nil || xid > 0 {
			return err
		}
	}
}
