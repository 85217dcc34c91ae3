package keeper

import (
	"net"
	"slices"
	"strconv"
	"strings"

	"troupe/cluster/membership"
)

// translatePorts translates the listen addresses and ports for clients, the admin server and Prometheus.
func (t *translator) translatePorts() {
	hosts, first := t.listenHosts()
	t.Settings.ListenHosts = map[string][]string{HTTPSPort: hosts}
	open := func(path, portKey, addressKey string) bool {
		port := t.get(path)
		if port.exists() {
			t.copySetting(portKey, port)
			t.setKey(addressKey, hosts[0], first) // 'troupe status' and other commands connect to this address
			t.Settings.ListenHosts[addressKey] = hosts
		}
		return port.exists()
	}
	plain := open(keeperServer+"tcp_port", "clientPort", "clientPortAddress")
	if secure := open(keeperServer+"tcp_port_secure", "secureClientPort", "secureClientPortAddress"); !plain && !secure {
		t.RejectedKeys["clientPort"] = true
		if t.root.Find(keeperServer+"tcp_port") == nil {
			t.missingKey(keeperServer+"tcp_port", "not set, so no client could connect; want a port, usually 9181")
		}
	}
	open(keeperServer+"http_control.port", "admin.serverPort", "admin.serverAddress")
	if open("prometheus.port", "metricsProvider.httpPort", "metricsProvider.httpHost") {
		t.setKey("metricsProvider.className", "PrometheusMetricsProvider", t.get("prometheus.port"))
	}
	t.setKey("maxClientCnxns", "0", setting{path: "max_connections"})
	t.copySetting("maxCnxns", t.get("max_connections"))
}

// listenHosts returns all listen_host values, sorted by host.rank, and the XML element of the first one. That is the
// address that this machine is most likely able to bind.
func (t *translator) listenHosts() (hosts []string, first setting) {
	all := t.parseHosts("listen_host")
	t.Settings.ListenTry = t.parseBool(t.get("listen_try"), false) || len(all) == 0
	if len(all) == 0 {
		return []string{"127.0.0.1", "::1"}, setting{path: "listen_host"}
	}
	slices.SortStableFunc(all, func(a, b host) int { return a.rank(t.Settings.ListenTry) - b.rank(t.Settings.ListenTry) })
	for _, h := range all {
		hosts = append(hosts, h.name)
	}
	return hosts, all[0].setting
}

// host is a configuration element whose value is a host name or IP address.
type host struct {
	setting
	name string // host name or IP address, without IPv6 brackets
}

// parseHosts parses the top-level elements with the given name, such as listen_host, and returns the valid hosts.
func (t *translator) parseHosts(element string) (all []host) {
	for _, e := range t.root.ChildrenNamed(element) {
		if s := t.markRead(setting{e, e.Name}); s.exists() {
			if name, ok := t.peerHost(s); ok {
				all = append(all, host{s, name})
			}
		}
	}
	return all
}

// rank returns the sort key of a listen host. Wildcards come first, because they cover other addresses, and ::1 last,
// because the machine may lack IPv6. With listen_try (optional is true), loopback precedes specific addresses, which
// the machine may not have.
func (h host) rank(optional bool) int {
	ipv6 := strings.Contains(h.name, ":")
	switch {
	case membership.IsWildcard(h.name) && ipv6:
		return 0
	case membership.IsWildcard(h.name):
		return 1
	case !membership.IsLoopback(h.name):
		return 3
	case ipv6:
		return 5
	case optional:
		return 2
	}
	return 4
}

// listenForServers translates the quorum port's listen addresses. As in Keeper, it listens on all interfaces unless
// interserver_listen_host names some. If this server's own host is a loopback address, it listens only there.
func (t *translator) listenForServers(own string) {
	all, k := t.parseHosts("interserver_listen_host"), &t.Settings
	ipv6 := t.parseBool(t.get(keeperServer+"enable_ipv6"), true)
	if len(all) > 0 {
		ipv6 = slices.ContainsFunc(all, func(h host) bool { return net.ParseIP(h.name).To4() == nil })
	}
	if len(all) == 0 || slices.ContainsFunc(all, func(h host) bool { return membership.IsWildcard(h.name) }) {
		t.setKey("quorumListenOnAllIPs", strconv.FormatBool(!membership.IsLoopback(own)), setting{path: "interserver_listen_host"})
		k.RaftIPv4 = !ipv6 && !membership.IsLoopback(own)
		return
	}
	for _, h := range all {
		if !slices.Contains(k.RaftHosts, h.name) {
			k.RaftHosts = append(k.RaftHosts, h.name)
		}
	}
}

// httpControl translates the paths of the HTTP ports.
func (t *translator) httpControl() {
	endpoint := func(path string) string {
		s := t.get(path)
		if s.exists() && !strings.HasPrefix(s.Text, "/") {
			t.invalidValue(t.entry(s), "want a path that begins with a slash")
		}
		return s.textOr("")
	}
	t.Settings.ReadyPath, t.Settings.MetricsPath = endpoint(keeperServer+"http_control.readiness.endpoint"), endpoint("prometheus.endpoint")
	if s := t.get(keeperServer + "http_control.handlers"); s.exists() && s.Find("defaults") == nil {
		t.refuse(t.entry(s), "the port would serve all routes, not only these: remove it, and restrict commands by four_letter_word_allow_list")
	}
}
