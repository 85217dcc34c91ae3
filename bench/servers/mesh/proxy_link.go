package mesh

import (
	"fmt"
	"net"
	"sync"
	"time"
)

// link is a proxy for the connections from one server to another.
type link struct {
	listener      net.Listener
	target        string // address of the other server
	dialer        net.Dialer
	forward, back *gate         // block the traffic to and from the target during a partition
	delay         time.Duration // one-way delay of the data
	quit          chan struct{}
	work          sync.WaitGroup
}

func newLink(target, from string, forward, back *gate, delay time.Duration) (*link, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("link to %s: %w", target, err)
	}
	l := &link{listener: listener, target: target, forward: forward, back: back, delay: delay, quit: make(chan struct{})}
	if from != "" {
		l.dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(from)}
	}
	l.work.Go(l.accept)
	return l, nil
}

func (l *link) port() int { return l.listener.Addr().(*net.TCPAddr).Port }

// close ends the proxy and all its connections.
func (l *link) close() error {
	close(l.quit)
	err := l.listener.Close()
	l.work.Wait()
	return err
}

func (l *link) accept() {
	for {
		conn, err := l.listener.Accept()
		if err != nil {
			return // the listener is closed
		}
		l.work.Go(func() { l.carry(conn.(*net.TCPConn)) })
	}
}

// carry forwards one connection. It first waits until neither direction is partitioned, since a TCP handshake needs
// packets in both.
func (l *link) carry(near *net.TCPConn) {
	defer near.Close()
	if !l.forward.pass(l.quit) || !l.back.pass(l.quit) {
		return
	}
	conn, err := l.dialer.Dial("tcp", l.target)
	if err != nil {
		return // the closed connection tells the dialer that the target is down
	}
	far := conn.(*net.TCPConn)
	defer far.Close()
	carried := make(chan struct{})
	defer close(carried)
	l.work.Go(func() {
		select {
		case <-carried:
		case <-l.quit: // closing the connections makes the pump goroutines fail
			near.Close()
			far.Close()
		}
	})
	var both sync.WaitGroup
	pump := l.pump
	if l.delay > 0 {
		pump = l.pumpDelayed
	}
	both.Go(func() { pump(far, near, l.forward) })
	both.Go(func() { pump(near, far, l.back) })
	both.Wait()
}

// pump copies the data and the EOF of one direction. It ignores errors, which the servers notice themselves.
func (l *link) pump(to, from *net.TCPConn, g *gate) {
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if !g.pass(l.quit) {
			return
		}
		if n > 0 {
			if _, failed := to.Write(buf[:n]); failed != nil {
				return
			}
		}
		if err != nil {
			_ = to.CloseWrite()
			return
		}
	}
}
