package cli

import (
	"net/netip"
	"strings"
)

// bracketIPv6 turns ::1:2181 in a connect string into [::1]:2181, since ZooKeeper's client splits at the last colon.
// Something like fd00::1:5 is also an address without a port, and stays one unless asZkCli is set.
func bracketIPv6(connect string, asZkCli bool) string {
	list, _, _ := strings.Cut(connect, "/")
	servers := strings.Split(list, ",")
	for i, server := range servers {
		server = strings.TrimSpace(server)
		colon := max(strings.LastIndexByte(server, ':'), 0)
		split, err := netip.ParseAddrPort("[" + server[:colon] + "]" + server[colon:])
		if err != nil {
			continue
		}
		if _, noAddress := netip.ParseAddr(server); asZkCli || noAddress != nil || split.Addr().IsLoopback() {
			servers[i] = split.String()
		}
	}
	return strings.Join(servers, ",") + connect[len(list):]
}
