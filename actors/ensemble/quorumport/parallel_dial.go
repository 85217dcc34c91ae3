package quorumport

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"
)

// These are the times after which another dial starts while earlier ones are pending. Linux retransmits a SYN
// only after a second, so a new dial finds a recovered peer sooner.
const (
	LinkRedialInterval    = 50 * time.Millisecond
	requestRedialInterval = 250 * time.Millisecond
)

// unlimitedTurns is the interval of the attempts to which Target.MaxRoundTrip does not apply, since the path may be that slow.
// It is prime, so that they rotate through a peer's addresses.
const unlimitedTurns = 11

// ErrRTTTooHigh aborts an attempt whose round trip exceeds Target.MaxRoundTrip, which bounds the sockets that wait for a
// silent peer.
var ErrRTTTooHigh = errors.New("the round-trip time to the peer exceeds the peer timeout")

// dialOnce makes one connection attempt, trying each of the server's addresses and IPs until one answers. turn selects
// the address to try first. Concurrent attempts pass different values, so that an unresponsive address does not delay
// them all.
func (d Dialer) dialOnce(ctx context.Context, address string, turn int, maxRoundTrip time.Duration) (net.Conn, error) {
	if isMultiAddress(address) {
		all := strings.Split(address, "|")
		return dialInTurn(all, turn, func(one string) (net.Conn, error) { return d.dialOnce(ctx, one, turn/len(all), maxRoundTrip) })
	}
	host, port, err := net.SplitHostPort(address)
	if _, noAddress := netip.ParseAddr(host); err != nil || noAddress == nil || host == "" {
		return d.attemptOne(ctx, address, maxRoundTrip)
	}
	ips, unresolved := d.Resolver.LastKnown(ctx, host)
	conn, err := dialInTurn(ips, turn, func(ip netip.Addr) (net.Conn, error) {
		return d.attemptOne(ctx, net.JoinHostPort(ip.String(), port), maxRoundTrip)
	})
	if conn == nil { // if the server is not at its last address either, the operator has to look at the name
		return nil, errors.Join(unresolved, err)
	}
	return conn, nil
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

// attemptOne connects to an address. It gives up if one round trip takes longer than maxRoundTrip.
func (d Dialer) attemptOne(ctx context.Context, address string, maxRoundTrip time.Duration) (net.Conn, error) {
	near, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var tcp net.Dialer
	if ip := net.ParseIP(d.LocalAddress); ip != nil {
		tcp.LocalAddr = &net.TCPAddr{IP: ip}
	}
	if maxRoundTrip > 0 {
		tcp.Control = func(string, string, syscall.RawConn) error {
			time.AfterFunc(maxRoundTrip, giveUp)
			return nil
		}
	}
	c, err := tcp.DialContext(near, "tcp", address)
	if err != nil && near.Err() != nil && ctx.Err() == nil {
		err = ErrRTTTooHigh
	}
	return c, err
}

// dialHedged dials repeatedly without waiting for earlier attempts: it starts a new attempt at the given interval, until
// one succeeds or fails, as all do when ctx ends. It then cancels the other attempts. ErrRTTTooHigh does not count as a
// failure.
func dialHedged(ctx context.Context, again time.Duration, attempt func(ctx context.Context, turn int) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type outcome struct {
		conn net.Conn
		err  error
	}
	first := make(chan outcome)
	decided := make(chan struct{})
	defer close(decided)
	try := func(turn int) {
		conn, err := attempt(ctx, turn)
		if errors.Is(err, ErrRTTTooHigh) {
			return
		}
		select {
		case first <- outcome{conn, err}:
		case <-decided:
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
		case <-tick.C:
		}
	}
}
