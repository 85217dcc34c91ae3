package link

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"
)

// redialInterval is the time after which another dial starts while earlier ones are pending. Linux retransmits a SYN
// only after a second, so a new dial finds a recovered peer sooner.
const redialInterval = 50 * time.Millisecond

// errRTTTooHigh aborts a dial whose round trip exceeds PeerTimeout. Such a connection may stay slow even after the
// network has recovered, so another dial has to replace it.
var errRTTTooHigh = errors.New("the round-trip time to the peer exceeds the peer timeout")

// dialOnce makes one connection attempt, trying each of the server's addresses and IPs until one answers. turn selects
// the address to try first. Concurrent attempts pass different values, so that an unresponsive address does not delay
// them all.
func (n *Network) dialOnce(ctx context.Context, d net.Dialer, address string, turn int) (net.Conn, error) {
	if isMultiAddress(address) {
		all := strings.Split(address, "|")
		return dialInTurn(all, turn, func(one string) (net.Conn, error) { return n.dialOnce(ctx, d, one, turn/len(all)) })
	}
	host, port, err := net.SplitHostPort(address)
	if _, noAddress := netip.ParseAddr(host); err != nil || noAddress == nil || host == "" {
		return n.attemptOne(ctx, d, address)
	}
	ips, err := n.Resolver().LookupHost(ctx, host)
	if err != nil {
		return nil, err
	}
	return dialInTurn(ips, turn, func(ip netip.Addr) (net.Conn, error) {
		return n.attemptOne(ctx, d, net.JoinHostPort(ip.String(), port))
	})
}

// dialInTurn dials the addresses round-robin, starting at index turn, until one answers.
func dialInTurn[T any](all []T, turn int, dial func(T) (net.Conn, error)) (net.Conn, error) {
	var failures []error
	for i := range all {
		c, err := dial(all[(turn+i)%len(all)])
		if err == nil {
			return c, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// attemptOne connects to an address. It gives up if one round trip takes longer than PeerTimeout.
func (n *Network) attemptOne(ctx context.Context, d net.Dialer, address string) (net.Conn, error) {
	near, giveUp := context.WithCancel(ctx)
	defer giveUp()
	if n.o.PeerTimeout > 0 {
		d.Control = func(string, string, syscall.RawConn) error {
			time.AfterFunc(n.o.PeerTimeout, giveUp)
			return nil
		}
	}
	c, err := d.DialContext(near, "tcp", address)
	if err != nil && near.Err() != nil && ctx.Err() == nil {
		err = errRTTTooHigh
	}
	return c, err
}

// dialHedged dials repeatedly without waiting for earlier attempts: it starts a new attempt at the given interval, until
// one succeeds or fails, or the context ends. It then cancels the other attempts. errRTTTooHigh does not count as a
// failure.
func dialHedged(ctx context.Context, again time.Duration, attempt func(ctx context.Context, turn int) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		conn net.Conn
		err  error
	}
	first := make(chan outcome)
	try := func(turn int) {
		conn, err := attempt(ctx, turn)
		if errors.Is(err, errRTTTooHigh) {
			return
		}
		select {
		case first <- outcome{conn, err}:
		case <-ctx.Done():
			if err == nil {
				_ = conn.Close() // another attempt has won, and nothing was sent on this connection
			}
		}
	}
	tick := time.NewTicker(again)
	for turn := 0; ; turn++ {
		go try(turn)
		select {
		case o := <-first:
			tick.Stop()
			return o.conn, o.err
		case <-ctx.Done():
			tick.Stop()
			return nil, ctx.Err()
		case <-tick.C:
		}
	}
}
