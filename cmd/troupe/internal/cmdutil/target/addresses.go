package target

import (
	"context"
	"net"
	"slices"
	"strconv"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
)

func acceptsConnections(ctx context.Context, address string) bool {
	conn, err := (&net.Dialer{Timeout: lookupTimeout}).DialContext(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// isInEnsemble reports whether one of the client addresses is that of cfg's server, or of another member.
func isInEnsemble(ctx context.Context, cfg *config.Config, addresses []string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if slices.ContainsFunc(addresses, func(address string) bool { return listensAt(ctx, cfg, address) }) {
		return true
	}
	for _, member := range cfg.List().Servers {
		memberHost, memberPort, _ := net.SplitHostPort(monitor.ClientAddress(cfg, member)) // an unknown address matches nothing
		for _, address := range addresses {
			host, port, _ := net.SplitHostPort(address) // cannot fail: ParseServers has added a port
			samePort := port == memberPort || port == strconv.Itoa(cfg.Secure.Port)
			if samePort && isSameHost(ctx, host, memberHost) {
				return true
			}
		}
	}
	return false
}

// listensAt reports whether address is a client address of cfg's server, which is on this machine.
func listensAt(ctx context.Context, cfg *config.Config, address string) bool {
	host, port, _ := net.SplitHostPort(address) // cannot fail: ParseServers has added a port
	matches := func(boundHost string, boundPort int) bool {
		switch {
		case port != strconv.Itoa(boundPort):
			return false
		case boundHost == "" || net.ParseIP(boundHost).IsUnspecified():
			return isThisMachine(ctx, host)
		}
		return isSameHost(ctx, host, boundHost)
	}
	return matches(cfg.ClientAddress, cfg.ClientPort) || matches(cfg.Secure.Address, cfg.Secure.Port)
}

func isSameHost(ctx context.Context, a, b string) bool {
	if a == b {
		return true
	}
	others := lookUp(ctx, b)
	return slices.ContainsFunc(lookUp(ctx, a), func(ip net.IP) bool { return slices.ContainsFunc(others, ip.Equal) })
}

// isThisMachine reports whether a host name or IP address belongs to this machine.
func isThisMachine(ctx context.Context, host string) bool {
	its := lookUp(ctx, host)
	own, _ := net.InterfaceAddrs() // without the list, only loopback addresses are recognized
	return slices.ContainsFunc(its, net.IP.IsLoopback) || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, is := a.(*net.IPNet)
		return is && slices.ContainsFunc(its, network.IP.Equal)
	})
}

// lookUp returns a host's addresses, or none if it does not resolve.
func lookUp(ctx context.Context, host string) []net.IP {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	ips, _ := net.DefaultResolver.LookupIP(ctx, "ip", host)
	return ips
}
