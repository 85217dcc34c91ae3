package mesh

import (
	"errors"
	"io"
	"net"
	"time"
)

// TimeRoundTrips sends a byte back and forth n times, through a proxy like those between the servers, and returns how long
// each round trip took. That is longer than the delay which the proxy adds, by the time to wake it up.
func TimeRoundTrips(delay time.Duration, n int) (times []time.Duration, err error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	go echoOnce(listener)
	gate := newGate()
	gate.delay.Store(int64(delay / 2))
	link, err := newLink(listener.Addr().String(), "", gate, gate, true)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, link.Close()) }()
	conn, err := net.Dial("tcp", link.Addr().String())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	message := make([]byte, 1)
	for range n {
		begun := time.Now()
		if _, err := conn.Write(message); err != nil {
			return nil, err
		}
		if _, err := io.ReadFull(conn, message); err != nil {
			return nil, err
		}
		times = append(times, time.Since(begun))
	}
	return times, nil
}

// echoOnce serves one connection. Its client notices any error.
func echoOnce(listener net.Listener) {
	if conn, err := listener.Accept(); err == nil {
		defer conn.Close()
		_, _ = io.Copy(conn, conn)
	}
}
