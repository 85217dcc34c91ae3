package quorumport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"troupe/actors/ensemble/resolver"
)

const (
	bindTimeout         = 2 * time.Second
	listenRetryInterval = time.Second // the time between two attempts to listen on an address that is not available
)

// isMultiAddress reports whether an address consists of several, separated by |.
func isMultiAddress(address string) bool { return strings.Contains(address, "|") }

// listen listens on the first of this server's bind addresses that is available, and returns the remaining addresses.
// If the port is in use, it retries for two seconds, since the process that holds the port may be exiting.
func (p *Port) listen() (l net.Listener, others []string, err error) {
	for end := time.Now().Add(bindTimeout); ; {
		l, others, err = listenOnFirst(p.network(), strings.Split(p.o.Bind, "|"))
		if errors.As(err, new(*net.DNSError)) {
			if known := p.lastKnownBind(); known != nil {
				unresolved := err
				l, others, err = listenOnFirst(p.network(), known)
				if errors.Is(err, syscall.EADDRNOTAVAIL) && !errors.Is(err, syscall.EADDRINUSE) {
					return nil, nil, fmt.Errorf("quorum port: %w; this machine no longer has its last known address, %s",
						unresolved, strings.Join(known, " or "))
				}
			}
		}
		if err == nil {
			go p.lastKnownBind() // warms the DNS cache for the next start
			return l, others, nil
		}
		switch {
		case p.o.FallBackToAnyPort && errors.Is(err, syscall.EADDRINUSE):
			return listenOnFirst(p.network(), []string{":0"})
		case p.o.SelfManaged && errors.Is(err, syscall.EADDRNOTAVAIL):
			err = fmt.Errorf("%w: the address does not belong to this machine; set ensemble.address to one of this machine's addresses or, "+
				"if the port is published from a container or is behind NAT, to a host name", err)
		case errors.Is(err, syscall.EADDRNOTAVAIL):
			err = fmt.Errorf("%w: this machine does not have the address of server.%d in zoo.cfg, although the myid file contains that id; "+
				"if the port is published from a container or is behind NAT, set quorumListenOnAllIPs=true; "+
				"otherwise check that myid is correct, and that the myid files of two servers are not swapped", err, p.o.Self)
		}
		if !errors.Is(err, syscall.EADDRINUSE) || time.Now().After(end) {
			return nil, nil, fmt.Errorf("quorum port: %w", err)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// lastKnownBind returns the bind addresses with each name replaced by its first cached IP address, or nil if none is
// known.
func (p *Port) lastKnownBind() (all []string) {
	ctx, cancel := context.WithTimeout(p.done, hostsTimeout)
	defer cancel()
	for address := range strings.SplitSeq(p.o.Bind, "|") {
		if host, port, err := net.SplitHostPort(address); err == nil && host != "" {
			if ips, _ := p.o.Resolver.LastKnown(ctx, host); len(ips) > 0 {
				all = append(all, net.JoinHostPort(ips[0].String(), port))
			}
		}
	}
	return all
}

// network returns the network of the quorum port, for net.Listen.
func (p *Port) network() string {
	if p.o.IPv4Only {
		return "tcp4"
	}
	return "tcp"
}

// listenOnFirst listens on the first available address, and skips those whose interface is down.
func listenOnFirst(network string, all []string) (l net.Listener, others []string, err error) {
	var failures []error
	for i, address := range all {
		l, err = net.Listen(network, address)
		if err == nil {
			return l, append(all[:i:i], all[i+1:]...), nil
		}
		failures = append(failures, err)
		if errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	return nil, nil, errors.Join(failures...)
}

// Serve starts to accept connections, and passes each to one of two functions, on a goroutine of its own. It also listens
// on the remaining bind addresses, and retries each one until it is available.
func (p *Port) Serve(links, requests func(*Inbound)) {
	p.serveLink = links
	p.serveRequest = requests
	go p.acceptAll(p.first)
	p.followHostNames(p.first)
	for _, address := range p.otherAddresses {
		l, err := net.Listen(p.network(), address)
		if err != nil {
			p.o.Log.Warn().Str("code", "quorum_listen_failed").Str("address", address).Err(err).
				Msg("cannot listen on a quorum address; retrying every second")
		}
		go func() {
			for err != nil {
				select {
				case <-p.done.Done():
					return
				case <-time.After(listenRetryInterval):
				}
				l, err = net.Listen(p.network(), address)
				if err == nil {
					p.o.Log.Info().Str("code", "quorum_listen_recovered").Str("address", address).Msg("now listening on the quorum address")
				}
			}
			p.acceptAll(l)
		}()
	}
}

// followHostNames makes the quorum port move with each host name among the bind addresses.
func (p *Port) followHostNames(first net.Listener) {
	for address := range strings.SplitSeq(p.o.Bind, "|") {
		host, portText, _ := net.SplitHostPort(address) // a malformed address has no host
		port, err := strconv.Atoi(portText)
		if err != nil || !resolver.CanMove(host) {
			continue
		}
		r := resolver.Rebinder{Host: host, Port: port, Bound: []netip.Addr{resolver.BoundAddr(first)}, Lookup: p.o.Resolver.LookupHost,
			Listen: func(address string) (net.Listener, error) { return net.Listen(p.network(), address) },
			Serve:  p.acceptAll, Log: p.o.Log}
		if isMultiAddress(p.o.Bind) {
			r.Bound = append(r.Bound, p.startAddresses(host)...)
		}
		go r.Run(p.done)
	}
}

// startAddresses returns the addresses that a host has at the start, on one of which Serve listens.
func (p *Port) startAddresses(host string) []netip.Addr {
	ctx, cancel := context.WithTimeout(p.done, hostsTimeout)
	defer cancel()
	addrs, _ := p.o.Resolver.LookupHost(ctx, host) // without an answer, the Rebinder competes with Serve's retries, and either listens
	return addrs
}

// Number returns the quorum port on which this server listens.
func (p *Port) Number() string {
	if port := p.extraPort.Load(); port != nil {
		return *port
	}
	return strconv.Itoa(p.Addr().(*net.TCPAddr).Port)
}

// BindAdvertisedPort finds and binds this server's quorum port when the seed addresses have different ports. It
// considers only the addresses of this machine. Unless the server already listens on one of their ports, it also
// listens on the first that is free. It binds at most one extra port. Calls must not run concurrently.
func (p *Port) BindAdvertisedPort(ctx context.Context, addresses []string) {
	var ports []string
	for _, address := range addresses {
		if host, port, err := net.SplitHostPort(address); err == nil && p.isLocal(ctx, host) {
			ports = append(ports, port)
		}
	}
	if p.extraPort.Load() != nil || slices.Contains(ports, p.Number()) {
		return
	}
	for _, port := range ports {
		// A port that cannot be bound is assumed to belong to another server on this machine.
		if l, err := net.Listen(p.network(), ":"+port); err == nil {
			p.extraPort.Store(&port)
			p.o.Log.Info().Str("code", "quorum_port_discovered").Str("port", port).
				Msg("listening on an additional quorum port, because peer discovery returned a different port for this machine")
			go p.acceptAll(l)
			return
		}
	}
}

// isLocal reports whether a host has an address of this machine.
func (p *Port) isLocal(ctx context.Context, host string) bool {
	// A host that does not resolve is not local; discovery reports the error.
	ips, _ := p.o.Resolver.LookupHost(ctx, host)
	for _, ip := range ips {
		if l, err := net.Listen("tcp", net.JoinHostPort(ip.String(), "0")); err == nil {
			return l.Close() == nil
		}
	}
	return false
}
