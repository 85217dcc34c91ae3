package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"

	"troupe/wire/peermsg"
)

// Discovery uses the quorum port without a link: one request and one response (peermsg.NodeInfo) on a connection of their
// own. The caller authenticates like any peer. Without a quorum secret or certificates, it is unauthenticated.

// discoveryProtocol is the ALPN name that distinguishes discovery connections from links.
const discoveryProtocol = "troupe-card"

// DiscoveryCaller is the sender of a discovery request.
type DiscoveryCaller struct {
	Info          peermsg.NodeInfo
	From          net.Addr
	Authenticated bool // the caller has authenticated with the quorum secret or a certificate
}

// SetDiscoveryHandler sets the handler of discovery requests. The handler may take a few seconds.
func (n *Network) SetDiscoveryHandler(f func(context.Context, DiscoveryCaller) peermsg.NodeInfo) {
	n.onNodeInfo.Store(&f)
}

// SetHealthHandler sets the function that answers health checks.
func (n *Network) SetHealthHandler(f func() peermsg.Health) { n.onHealth.Store(&f) }

// serveDiscovery reads one discovery request from a connection, and responds to it.
func (n *Network) serveDiscovery(a *inboundConn, c net.Conn) error {
	defer a.drop()
	f := n.onNodeInfo.Load()
	probe := n.onProbe.Load()
	health := n.onHealth.Load()
	// This server is still recovering its data, and the caller will retry.
	if f == nil && probe == nil && health == nil {
		return credentials.ErrConnDispatched
	}
	ctx, cancel := context.WithTimeout(n.done, n.o.helloTimeout)
	defer cancel()
	info, err := peermsg.ReadNodeInfo(c)
	if errors.Is(err, io.EOF) { // the caller has timed out before it sent the request, and will retry
		return credentials.ErrConnDispatched
	}
	if err != nil {
		return fmt.Errorf("the peer's node info cannot be decoded: %w", err)
	}
	var answer peermsg.NodeInfo
	switch q := (DiscoveryCaller{info, a.RemoteAddr(), n.o.Security.authenticates()}); {
	case info.AdminOffer != nil:
		n.serveAdminOffer(ctx, a, c, *info.AdminOffer)
		return credentials.ErrConnDispatched
	case info.BackupTunnel:
		n.serveBackupTunnel(a, c)
		return credentials.ErrConnDispatched
	case info.SideConnection != nil:
		n.serveSideConn(a, c, *info.SideConnection)
		return credentials.ErrConnDispatched
	case info.AdminClaim != nil:
		answer.AdminRequest = n.relay.takeOffered(*info.AdminClaim)
	case info.MigrationRequest:
		answer.Migration = n.migration()
	case info.Credentials != nil:
		answer.Credentials = n.answerCredentials(a.RemoteAddr(), info.Credentials)
	case info.UsageRequest:
		answer.Usage = n.usageFor(a.RemoteAddr())
	case info.HealthCheck && health != nil:
		h := (*health)()
		answer.Health = &h
	case info.SplitBrainInfo != nil && probe != nil && n.isolated.Load():
		answer = answerWhileIsolated(*probe, q)
	case info.SplitBrainInfo != nil && probe != nil:
		answer = (*probe)(q)
	case f != nil && !n.isolated.Load():
		answer = (*f)(ctx, q)
	default:
		return credentials.ErrConnDispatched
	}
	answer.CallerHost, _, _ = net.SplitHostPort(a.RemoteAddr().String()) // "" if it has no port
	_, _ = c.Write(answer.Pack())                                        // the caller retries if the response is lost
	return credentials.ErrConnDispatched
}

// ExchangeNodeInfo sends a discovery request to an address, and returns the response.
func (n *Network) ExchangeNodeInfo(ctx context.Context, address string, info peermsg.NodeInfo) (answer peermsg.NodeInfo, err error) {
	if info.SplitBrainInfo != nil && n.isolated.Load() {
		return answer, errIsolated
	}
	ctx, cancel := context.WithTimeout(ctx, n.o.helloTimeout)
	defer cancel()
	c, err := n.dialDiscovery(ctx, address)
	if err != nil {
		return answer, err
	}
	defer c.Close()
	if deadline, ok := ctx.Deadline(); ok {
		if err := c.SetDeadline(deadline); err != nil {
			return answer, err
		}
	}
	defer context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })() // cancellation aborts the exchange
	if _, err = c.Write(info.Pack()); err == nil {
		answer, err = peermsg.ReadNodeInfo(c)
	}
	if err != nil {
		return answer, fmt.Errorf("the peer does not speak Troupe's quorum protocol: %w", err)
	}
	return answer, nil
}

// dialDiscovery connects to an address and authenticates.
func (n *Network) dialDiscovery(ctx context.Context, address string) (net.Conn, error) {
	c, err := n.Resolver().Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return secureDiscovery(ctx, c, address, n.o.Security)
}

// secureDiscovery authenticates a new discovery connection, and closes it if that fails.
func secureDiscovery(ctx context.Context, c net.Conn, address string, security Security) (net.Conn, error) {
	if !security.authenticates() {
		return c, nil
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	terms := security.config(true, []string{strings.TrimSuffix(host, ".")})
	terms.NextProtos = []string{discoveryProtocol}
	secured := tls.Client(c, terms)
	opened := time.Now()
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(explainDialedHandshake(err, opened, tlsAdvice), c.Close())
	}
	return noCloseNotify{secured}, nil
}

// noCloseNotify is a TLS connection that closes without an alert. After a write has timed out, the alert would have the
// wrong sequence number, and the peer would report a bad record MAC.
type noCloseNotify struct{ *tls.Conn }

// Close implements net.Conn.
func (c noCloseNotify) Close() error { return c.NetConn().Close() }
