package members

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/actors/ensemble/resolver"
	"troupe/actors/security/trust"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/probe"
)

// A voter that still runs standalone or with another membership cannot be reached at its quorum port, but it can at its
// client port. The four-letter word srvr shows whether it has data. If srvr is not whitelisted, a client handshake
// shows it.

// clientProbeStepTimeout is the timeout of each step of a client port probe.
const clientProbeStepTimeout = time.Second

// clientPortProber asks the client ports of a member that does not answer on its quorum port.
type clientPortProber struct {
	warnings *peerWarnings
	o        Options
	view     *activeView
	reports  *lostWritesReports
}

// PeerHasData implements peer.Ensemble.
func (p *clientPortProber) PeerHasData(ctx context.Context, id wire.ServerID) (hasData, standalone bool) {
	a, hasData := p.probeClientPorts(ctx, id)
	return hasData || p.waitsToImport(ctx, id), hasData && !a.foundMember
}

// waitsToImport reports whether a server has ZooKeeper's files, and waits for its peers before it imports them: see package
// startup. It neither links nor serves meanwhile. Like a client port, a server that does not answer shows no data.
func (p *clientPortProber) waitsToImport(ctx context.Context, id wire.ServerID) bool {
	s, listed := p.view.active.Load().Server(id)
	if !listed || p.view.hold.CheckDial(s.QuorumAddress()) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, clientProbeStepTimeout)
	defer cancel()
	progress, err := p.o.Network.Requests().Migration(ctx, s.QuorumAddress())
	return err == nil && progress != nil && progress.IsEmptied && progress.Server == id
}

// RunsStandalone implements peer.Ensemble.
func (p *clientPortProber) RunsStandalone(ctx context.Context, id wire.ServerID) bool {
	a, _ := p.probeClientPorts(ctx, id)
	return a.standalone
}

// proxyCloseWait is how long a proxy may take to close a connection that it cannot forward.
const proxyCloseWait = 100 * time.Millisecond

// RunsZooKeeper implements peer.Ensemble. Only ZooKeeper listens at the election port, and it waits for the caller to speak.
func (p *clientPortProber) RunsZooKeeper(id wire.ServerID) (runs bool) {
	if isStale, isKnown := p.warnings.hasEarlierMigration.Load(id); isKnown && isStale.(bool) { // its ZooKeeper, too, is still to be replaced
		return true
	}
	defer func() { p.reports.ranZooKeeper.Store(id, runs) }()
	s, listed := p.view.active.Load().Server(id)
	if !listed || p.view.hold.CheckDial(s.QuorumAddress()) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), clientProbeStepTimeout)
	defer cancel()
	conn, err := p.o.Network.Resolver().Dial(ctx, net.JoinHostPort(s.Host, strconv.Itoa(s.ElectionPort)))
	if err != nil {
		return false
	}
	defer conn.Close()
	if err = conn.SetReadDeadline(time.Now().Add(proxyCloseWait)); err == nil {
		_, err = conn.Read(make([]byte, 1))
	}
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// probeClientPorts probes a server's client ports, and stops at the first that shows data.
func (p *clientPortProber) probeClientPorts(ctx context.Context, id wire.ServerID) (a clientProbe, hasData bool) {
	s, listed := p.view.active.Load().Server(id)
	if !listed || p.view.hold.CheckDial(s.QuorumAddress()) != nil {
		return a, false
	}
	cfg := p.o.Config
	plain := s.ClientPort
	secure := s.SecurePort
	if plain == 0 && secure == 0 { // the peer's client ports are unknown, so assume that they equal this server's
		plain = cfg.ClientPort
		secure = cfg.Secure.Port
	}
	a.ownPorts = []int{cfg.ClientPort, cfg.Secure.Port}
	a.resolver = p.o.Network.Resolver()
	if keys, err := cfg.Secure.Stores().ForDialing().Key.Keys(); err == nil { // without keys, servers that require a client certificate cannot be probed
		a.certificates = keys
	}
	for _, address := range s.Addresses() {
		if plain != 0 && a.hasData(ctx, hostOf(s.ClientAddress, address), plain) {
			return a, true
		}
		if secure != 0 && a.hasData(ctx, hostOf(s.SecureAddress, address), secure) {
			return a, true
		}
	}
	return a, false
}

// hostOf returns the host of a server's client port: its client address, or its quorum host if that is a wildcard.
func hostOf(clients string, own membership.Address) string {
	if membership.IsWildcard(clients) {
		return own.Host
	}
	return clients
}

// clientProbe probes other servers at their client ports.
type clientProbe struct {
	resolver     *resolver.Resolver
	ownPorts     []int // this server's client ports
	certificates []tls.Certificate
	foundMember  bool // the last server probed is an ensemble member
	standalone   bool // the last server probed runs standalone
}

// hasData reports whether a server with data answers at a client port. It tries plaintext, then TLS.
func (p *clientProbe) hasData(ctx context.Context, host string, port int) bool {
	address := net.JoinHostPort(host, strconv.Itoa(port))
	// Skip certificate verification: the probe sends no secret, and only its result depends on the server's identity.
	secured := &tls.Config{InsecureSkipVerify: true, Certificates: p.certificates, CipherSuites: trust.ClientSuites()}
	for _, tlsConfig := range []*tls.Config{nil, secured} {
		dial := func(ctx context.Context, _ string) (net.Conn, error) { return p.dial(ctx, address, tlsConfig) }
		answer, err := srvr(ctx, dial)
		switch {
		case err != nil || answer == "" || answer[0] < ' ':
			continue // not a text response: the port may accept only TLS
		case strings.Contains(answer, "whitelist"):
			return acceptsNonzeroZxid(ctx, address, dial)
		}
		p.standalone = strings.Contains(answer, "\nMode: standalone\n")
		p.foundMember = strings.Contains(answer, "\nMode: ") && !p.standalone
		return srvrShowsData(answer)
	}
	return false
}

// dial connects to a client port, with TLS if a TLS configuration is given. It fails if the address turns out to be
// this server's own client port.
func (p *clientProbe) dial(ctx context.Context, address string, tlsConfig *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, clientProbeStepTimeout)
	defer cancel()
	c, err := p.resolver.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	here := c.LocalAddr().(*net.TCPAddr)
	there := c.RemoteAddr().(*net.TCPAddr)
	if here.IP.Equal(there.IP) && slices.Contains(p.ownPorts, there.Port) {
		_ = c.Close() // the error is irrelevant, because nothing was sent
		return nil, net.ErrClosed
	}
	if tlsConfig != nil {
		return tls.Client(c, tlsConfig), nil
	}
	return c, nil
}

type dialer func(ctx context.Context, address string) (net.Conn, error)

// srvr sends the four-letter word srvr to a server, and returns the response.
func srvr(ctx context.Context, dial dialer) (string, error) {
	c, err := dial(ctx, "")
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, clientProbeStepTimeout)
	defer cancel()
	b, err := probe.Exchange(ctx, c, []byte("srvr"), 64<<10)
	return string(b), err
}

var (
	zxidLine  = regexp.MustCompile(`(?m)^Zxid: 0x([0-9a-f]+)`)
	nodesLine = regexp.MustCompile(`(?m)^Node count: (\d+)`)
)

// emptyZnodeCount is the node count that an empty Apache ZooKeeper reports.
const emptyZnodeCount = 5

// srvrShowsData reports whether an answer to srvr shows that the server has data. A server without a leader reports no
// counts.
func srvrShowsData(answer string) bool {
	zxid := zxidLine.FindStringSubmatch(answer)
	nodes := nodesLine.FindStringSubmatch(answer)
	if zxid == nil || nodes == nil {
		return false
	}
	z, err := strconv.ParseUint(zxid[1], 16, 64)
	n, wrong := strconv.Atoi(nodes[1])
	if err != nil || wrong != nil {
		return false
	}
	return uint32(z) != 0 || n > emptyZnodeCount
}

// acceptsNonzeroZxid reports whether a server has data, by connecting as a client with lastZxidSeen 1. An empty server refuses such
// a client, so the probe creates no session on it.
func acceptsNonzeroZxid(ctx context.Context, address string, dial dialer) bool {
	c, err := client.Dial(ctx, client.Options{Servers: []string{address}, Dial: dial, LastZxidSeen: 1, SessionTimeout: 4 * clientProbeStepTimeout,
		ConnectTimeout: clientProbeStepTimeout})
	if err != nil {
		return false
	}
	_ = c.Close(ctx) // if closing the probe's session fails, it expires later
	return true
}
