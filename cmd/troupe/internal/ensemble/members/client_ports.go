package members

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
)

// findPorts asks each address given in --server for its server id, to learn the members' client ports. It is needed
// only if the server.N lines lack client ports.
func (e *Ensemble) findPorts(ctx context.Context) {
	e.clientAddresses = make(map[wire.ServerID]string)
	if !e.avoidsPlaintextPorts && !slices.ContainsFunc(e.membership.Servers, func(s membership.Server) bool { return s.ClientPort == 0 }) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	ids := make([]wire.ServerID, len(e.options.Servers))
	var all sync.WaitGroup
	for i, addr := range e.options.Servers {
		all.Go(func() { ids[i] = e.serverIDAt(ctx, []string{addr}) })
	}
	all.Wait()
	for i, id := range ids {
		if id != wire.Nobody {
			e.clientAddresses[id] = e.options.Servers[i]
		}
	}
}

// linesRefuseTLS reports whether the session uses a TLS port that the server.N lines lack, and the ports that they have do not
// speak TLS. Without a zoo.cfg, only a handshake tells those from ports with client.portUnification.
func (e *Ensemble) linesRefuseTLS(ctx context.Context) bool {
	_, sessionPort, _ := net.SplitHostPort(e.conn.Server()) // cannot fail: the address has been dialed
	hasTLSPort := func(s membership.Server) bool { return s.SecurePort != 0 || strconv.Itoa(s.ClientPort) == sessionPort }
	withPort := slices.DeleteFunc(slices.Clone(e.membership.Servers), func(s membership.Server) bool { return !s.HasClientPort() })
	if e.options.TLS == nil || len(withPort) == 0 || slices.ContainsFunc(withPort, hasTLSPort) {
		return false
	}
	return !slices.ContainsFunc(e.ask(ctx, withPort), func(s ServerState) bool { return s.Err == nil })
}

// FindOmittedPorts completes the membership of a self-managed ensemble, which may omit the plaintext client ports from
// /zookeeper/config.
func (e *Ensemble) FindOmittedPorts(ctx context.Context) {
	if slices.ContainsFunc(e.membership.Servers, func(s membership.Server) bool { return s.ClientPort != 0 }) {
		return
	}
	r, _ := e.leaderReport(ctx) // without a report, withClientPort has to assume the ports
	if !r.SelfManaged {
		return
	}
	for _, s := range e.membership.Servers {
		if own, known := reportedPorts(r, s.ID); known {
			e.membership = e.membership.WithServer(s.WithClientPortsOf(own))
		}
	}
}

// reportedPorts returns a line that has the client addresses and ports of a member in a health report.
func reportedPorts(r health.Report, id wire.ServerID) (line membership.Server, known bool) {
	m, _ := r.Member(id)
	line, err := membership.ParseServer("host:1:2;" + m.ClientPorts)
	return line, err == nil && line.HasClientPort()
}

// LacksClientPorts reports whether some member's client port is neither in its server.N line, nor can be assumed.
func (e *Ensemble) LacksClientPorts() bool {
	return slices.ContainsFunc(e.membership.Servers, func(s membership.Server) bool { return e.withClientPort(s).ClientPort == 0 })
}

// SetClientPort records the plaintext client port that a member has reported. A session with TLS cannot use it.
func (e *Ensemble) SetClientPort(id wire.ServerID, port int) {
	if s, isMember := e.member(id); isMember && e.clientAddresses[id] == "" && e.options.TLS == nil {
		e.clientAddresses[id] = net.JoinHostPort(s.Host, strconv.Itoa(port))
	}
}

// serverIDAt returns the id of the server at these addresses, from the four-letter word conf. It returns wire.Nobody if
// the server does not answer, or conf is not whitelisted.
func (e *Ensemble) serverIDAt(ctx context.Context, addrs []string) wire.ServerID {
	answer, err := e.askFirst(ctx, addrs, "conf")
	if err != nil {
		return wire.Nobody
	}
	for line := range strings.Lines(answer) {
		number, ok := strings.CutPrefix(strings.TrimSpace(line), "serverId=")
		if id, err := strconv.ParseInt(number, 10, 64); ok && err == nil {
			return wire.ServerID(id)
		}
	}
	return wire.Nobody
}

// withClientPort fills in a server's client port, which its server.N line may lack. If findPorts has not found the
// port, and no other member has the same host, it assumes the port of the first address in e.options.
func (e *Ensemble) withClientPort(s membership.Server) membership.Server {
	if s.SecurePort != 0 && e.options.TLS != nil || e.avoidsPlaintextPorts {
		s.ClientAddress, s.ClientPort = s.SecureAddress, s.SecurePort
	}
	if host := e.hosts[s.ID]; host != "" && s.HasWildcard() && membership.IsWildcard(s.ClientAddress) {
		s.ClientAddress = host
	}
	if s.ClientPort != 0 || len(e.options.Servers) == 0 {
		return s
	}
	// A self-managed ensemble lists a new server under another id than the one that it replaces.
	if successor, joined := e.successorOf(s); joined {
		successor = e.withClientPort(successor)
		s.ClientAddress = successor.ClientAddress
		s.ClientPort = successor.ClientPort
		return s
	}
	addr, found := e.clientAddresses[s.ID]
	if !found {
		if slices.ContainsFunc(e.membership.Servers, func(o membership.Server) bool { return o.ID != s.ID && o.Host == s.Host }) {
			return s
		}
		addr = e.options.Servers[0]
	}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return s
	}
	s.ClientPort, err = strconv.Atoi(port)
	if err == nil && found {
		s.ClientAddress = host
	}
	return s
}

// completeLine adds the client ports to a line that has none: those in the server's own line once it is connected, or
// else those of a member. A server whose zoo.cfg has its port only in that line needs them to start, and Curator uses
// only the servers whose lines have one.
func (e *Ensemble) completeLine(ctx context.Context, s membership.Server) membership.Server {
	if s.HasClientPort() {
		return s
	}
	reached := e.withClientPort(s).ClientPort
	isReached := func(line membership.Server) bool { return line.ClientPort == reached || line.SecurePort == reached }
	templates := slices.DeleteFunc(slices.Clone(e.membership.Servers), func(o membership.Server) bool { return !o.HasClientPort() })
	var template membership.Server
	if len(templates) > 0 {
		template = templates[max(0, slices.IndexFunc(templates, isReached))]
	}
	r, _ := e.leaderReport(ctx) // without a report, the template stands
	// A published port differs from the one in the server's own line.
	if own, known := reportedPorts(r, s.ID); known && (isReached(own) || !isReached(template)) {
		return s.WithClientPortsOf(own)
	}
	s.ClientPort = template.ClientPort
	s.SecurePort = template.SecurePort
	return s
}

// completeOthers adds the client port to the lines that have none, if another line has one: Curator would move all its
// clients to the servers with a port. It adds only plaintext ports at which a member answers.
func (e *Ensemble) completeOthers(ctx context.Context, next membership.Membership) (complete membership.Membership, changed bool) {
	if e.options.TLS != nil || !slices.ContainsFunc(next.Servers, func(s membership.Server) bool { return s.ClientPort != 0 }) {
		return next, false
	}
	var lacking []membership.Server
	for _, s := range next.Servers {
		if !s.HasClientPort() && e.leaderState(ctx, s.ID) != health.Down {
			s.ClientPort = e.withClientPort(s).ClientPort
			lacking = append(lacking, s)
		}
	}
	for _, state := range e.ask(ctx, lacking) {
		if s, _ := next.Server(state.ID); state.serves() {
			s.ClientPort = state.ClientPort
			next = next.WithServer(s)
			changed = true
		}
	}
	return next, changed
}
