package main

import (
	"bytes"
	"net"
	"sync/atomic"
	"time"
)

// proxy delays the data between the clients and a server, and counts round trips.
type proxy struct {
	listener net.Listener
	// roundTrips is the length of the longest chain of requests of which each was sent after the reply to the one before. So
	// pipelined requests count as one, unless replies overtake them, as they may without a delay.
	roundTrips atomic.Int64
}

func startProxy(server string, roundTrip time.Duration) (*proxy, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &proxy{listener: listener}
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return // the listener is closed
			}
			far, err := net.Dial("tcp", server)
			if err != nil {
				near.Close() // the client reports that
				continue
			}
			var atServer atomic.Int64
			go forward(far, near, roundTrip/2, func() int64 { return p.roundTrips.Load() + 1 }, &atServer)
			go forward(near, far, roundTrip/2, atServer.Load, &p.roundTrips)
		}
	}()
	return p, nil
}

// forward copies one direction of a connection. Like a Lamport clock, each chunk gets a stamp when it leaves, and raises
// the receiver's clock when it arrives.
func forward(to, from net.Conn, delay time.Duration, stamp func() int64, clock *atomic.Int64) {
	type chunk struct {
		data  []byte
		due   time.Time
		stamp int64
	}
	inFlight := make(chan chunk, 128) // bounds the data, like TCP's window
	go func() {
		defer close(inFlight)
		for buf := make([]byte, 64<<10); ; {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			inFlight <- chunk{bytes.Clone(buf[:n]), time.Now().Add(delay), stamp()}
		}
	}()
	defer to.Close()
	for c := range inFlight {
		time.Sleep(time.Until(c.due))
		clock.Store(max(clock.Load(), c.stamp))
		_, _ = to.Write(c.data) // the opposite direction notices an error, and closes from
	}
}
