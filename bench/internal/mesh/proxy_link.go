package mesh

import (
	"fmt"
	"net"
	"sync"
	"sync/atomic"
)

// proxyLink is a proxy for the connections from one server to another.
type proxyLink struct {
	listener      net.Listener
	target        string // address of the other server
	dialer        net.Dialer
	forward, back *partitionGate // block the traffic to and from the target during a partition
	isDelaying    bool
	quit          chan struct{}
	goroutines    sync.WaitGroup
	accepted      atomic.Int64
}

func newLink(target, from string, forward, back *partitionGate, isDelaying bool) (*proxyLink, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("link to %s: %w", target, err)
	}
	l := &proxyLink{listener: listener, target: target, forward: forward, back: back, isDelaying: isDelaying, quit: make(chan struct{})}
	if from != "" {
		l.dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(from)}
	}
	l.goroutines.Go(l.accept)
	return l, nil
}

func (l *proxyLink) port() int { return l.listener.Addr().(*net.TCPAddr).Port }

// close ends the proxy and all its connections.
func (l *proxyLink) close() error {
	close(l.quit)
	err := l.listener.Close()
	l.goroutines.Wait()
	return err
}

func (l *proxyLink) accept() {
	for {
		conn, err := l.listener.Accept()
		if err != nil {
			return // the listener is closed
		}
		l.accepted.Add(1)
		l.goroutines.Go(func() { l.forwardConn(conn.(*net.TCPConn)) })
	}
}

// forwardConn forwards one connection. It first waits until neither direction is partitioned, since a TCP handshake needs
// packets in both.
func (l *proxyLink) forwardConn(near *net.TCPConn) {
	defer near.Close()
	if !l.forward.awaitOpen(l.quit) || !l.back.awaitOpen(l.quit) {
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
	l.goroutines.Go(func() {
		select {
		case <-carried:
		case <-l.quit: // closing the connections makes the pump goroutines fail
			near.Close()
			far.Close()
		}
	})
	var both sync.WaitGroup
	pump := l.copyOneWay
	if l.isDelaying {
		pump = l.pumpDelayed
	}
	both.Go(func() { pump(far, near, l.forward) })
	both.Go(func() { pump(near, far, l.back) })
	both.Wait()
}

// copyOneWay copies the data and the EOF of one direction. It ignores errors, which the servers notice themselves.
func (l *proxyLink) copyOneWay(to, from *net.TCPConn, g *partitionGate) {
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if !g.awaitOpen(l.quit) {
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
