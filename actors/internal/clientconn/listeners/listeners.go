// Package listeners opens one TCP port on several addresses, and presents it as one net.Listener.
package listeners

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/resolver"
)

const resolveTimeout = 10 * time.Second

// Open listens on the binding's port at each of its hosts, with sockets from the given function. The listener's Addr is
// that of the first socket.
//
// A host on which this machine cannot listen is skipped with a warning, unless it is the first host and the binding does
// not set SkipUnusableHosts. A port that is in use is always an error, or clients of one host name would be split between two
// servers. If a host name later gets another address of this machine, the port is opened there, too.
func Open(b config.Binding, listen func(network, address string) (net.Listener, error), log zerolog.Logger) (net.Listener, error) {
	if len(b.Hosts) == 0 {
		ln, err := listen("tcp", net.JoinHostPort(b.Address, strconv.Itoa(b.Port)))
		if err != nil {
			return nil, err
		}
		return combine([]net.Listener{ln}, []string{b.Address}, listen, log), nil
	}
	o := portOpener{listen: listen, port: b.Port}
	var skipped []error
	for i, host := range b.Hosts {
		err := o.open(host)
		if err == nil {
			continue
		}
		if errors.Is(err, syscall.EADDRINUSE) || i == 0 && !b.SkipUnusableHosts {
			return nil, errors.Join(err, closeAll(o.listeners))
		}
		skipped = append(skipped, err)
		log.Warn().Str("code", "listen_host_unavailable").Str("host", host).Int("port", b.Port).Err(err).Msg("cannot listen on this listen_host; skipping it")
	}
	if len(o.listeners) == 0 {
		return nil, errors.Join(skipped...)
	}
	return combine(o.listeners, b.Hosts, listen, log), nil
}

// combine presents a port's sockets as one listener, which follows the names among the hosts.
func combine(sockets []net.Listener, hosts []string, listen func(network, address string) (net.Listener, error), log zerolog.Logger) net.Listener {
	if len(sockets) == 1 && !slices.ContainsFunc(hosts, resolver.CanMove) {
		return sockets[0]
	}
	m := newMultiListener(sockets)
	var bound []netip.Addr
	for _, ln := range sockets {
		bound = append(bound, resolver.BoundAddr(ln))
	}
	for _, host := range hosts {
		if resolver.CanMove(host) {
			r := resolver.Rebinder{Host: host, Port: m.Addr().(*net.TCPAddr).Port, Bound: bound, Lookup: resolve, Serve: m.accept, Log: log,
				Listen: func(address string) (net.Listener, error) { return listen("tcp", address) }}
			m.rebinders.Go(func() { r.Run(m.closed) })
		}
	}
	return m
}

// portOpener opens the sockets of one port.
type portOpener struct {
	listen    func(network, address string) (net.Listener, error)
	port      int
	listeners []net.Listener
	bound     []netip.Addr
}

// open listens on each IP address of a host, except those that an earlier socket covers. It fails if none is usable.
func (o *portOpener) open(host string) error {
	addrs, err := resolve(context.Background(), host)
	if err != nil {
		return err
	}
	served := false
	for _, addr := range addrs {
		failed := o.bind(addr)
		if errors.Is(failed, syscall.EADDRINUSE) {
			return failed
		}
		served, err = served || failed == nil, errors.Join(err, failed)
	}
	if served {
		return nil
	}
	return err
}

func (o *portOpener) bind(addr netip.Addr) error {
	covers := func(b netip.Addr) bool { return b == addr || b.IsUnspecified() && (b.Is6() || addr.Is4()) }
	if slices.ContainsFunc(o.bound, covers) {
		return nil
	}
	network := "tcp" // for ::, a dual-stack socket
	if addr.Is4() {
		network = "tcp4" // with "tcp", 0.0.0.0 would accept IPv6, too
	}
	ln, err := o.listen(network, net.JoinHostPort(addr.String(), strconv.Itoa(o.port)))
	if err != nil {
		return err
	}
	o.listeners, o.bound = append(o.listeners, ln), append(o.bound, addr)
	o.port = ln.Addr().(*net.TCPAddr).Port // with port 0, further sockets must use the port that the kernel picked
	return nil
}

// resolve returns a host's addresses, IPv4 first.
func resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr.Unmap()}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	for i := range addrs {
		addrs[i] = addrs[i].Unmap()
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return addrs, err
}

func closeAll(all []net.Listener) (err error) {
	for _, ln := range all {
		err = errors.Join(err, ln.Close())
	}
	return err
}

// multiListener is a net.Listener that accepts from several listeners. Each has a goroutine that holds at most one accepted
// connection, so a slow caller of Accept still exerts backpressure.
type multiListener struct {
	listeners []net.Listener
	results   chan result
	rebinders sync.WaitGroup
	closed    context.Context
	close     func() error
}

type result struct {
	conn net.Conn
	err  error
}

func newMultiListener(all []net.Listener) *multiListener {
	closed, cancel := context.WithCancel(context.Background())
	m := &multiListener{listeners: all, results: make(chan result), closed: closed}
	m.close = sync.OnceValue(func() error {
		cancel()
		m.rebinders.Wait()
		return closeAll(all)
	})
	for _, ln := range all {
		go m.accept(ln)
	}
	return m
}

func (m *multiListener) accept(ln net.Listener) {
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) && !slices.Contains(m.listeners, ln) { // a Rebinder has moved on
			return
		}
		select {
		case m.results <- result{conn, err}:
		case <-m.closed.Done():
			if conn != nil {
				_ = conn.Close() // the listener was closed before the connection was accepted
			}
			return
		}
	}
}

// Accept implements net.Listener.
func (m *multiListener) Accept() (net.Conn, error) {
	select {
	case r := <-m.results:
		return r.conn, r.err
	case <-m.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (m *multiListener) Close() error { return m.close() }

// Addr implements net.Listener.
func (m *multiListener) Addr() net.Addr { return m.listeners[0].Addr() }
