package inplace

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire/properties"
)

// closedComment begins the lines that are added to ZooKeeper's zoo.cfg.
const closedComment = "# Troupe has the client, admin and metrics ports. 'troupe takeover --undo' gives them back."

// One of these comments begins Troupe's zoo.cfg.
const (
	troupeComment  = "# Written by 'troupe takeover --prepare'."
	offlineComment = "# Written by 'troupe takeover --offline'."
)

func isDerived(content string) bool {
	return strings.HasPrefix(content, troupeComment) || strings.HasPrefix(content, offlineComment)
}

// A follower dials a new leader five times. At the default of 100 ms apart it can miss the leader, which then waits for
// initLimit.
const (
	connectDelayKey    = "leaderConnectDelayDuringRetryMs"
	connectDelayMillis = 1000
)

// withoutClientPorts removes the client ports from all server.N lines. If some stayed, Curator would use only those servers.
func withoutClientPorts(content string) string {
	return properties.Edit(content, func(p properties.Property) ([]string, bool) {
		_, isServer := serverID(p.Key)
		peers, _, hasClientPort := strings.Cut(p.Value, ";")
		return []string{p.Key + "=" + peers}, isServer && hasClientPort
	})
}

// closedConfig returns ZooKeeper's zoo.cfg for the time of the migration. A server that has only a TLS port gets no
// plaintext port, which would admit this machine's users without a certificate.
func closedConfig(original string, r *record, hasClientTLS bool) string {
	removed := []string{"clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress", "admin.enableServer", connectDelayKey}
	hasX509 := false
	kept := properties.Edit(withoutClientPorts(original), func(p properties.Property) ([]string, bool) {
		hasX509 = hasX509 || p.Key == "authProvider.x509"
		return nil, slices.Contains(removed, p.Key) || strings.HasPrefix(p.Key, "metricsProvider.")
	})
	port := "clientPort"
	if r.ClosedIsTLS {
		port = "secureClientPort"
	}
	lines := []string{strings.TrimRight(kept, "\n"), "", closedComment, port + "Address=127.0.0.1", fmt.Sprint(port, "=", r.ClosedPort),
		"admin.enableServer=false", fmt.Sprint(connectDelayKey, "=", connectDelayMillis)}
	if hasClientTLS && !hasX509 { // the leader checks the x509 ACLs of forwarded writes, and only a TLS port loads the provider
		lines = append(lines, "authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider")
	}
	return strings.Join(lines, "\n") + "\n"
}

// memberPorts returns all ports in the server.N lines.
func memberPorts(members []membership.Server) (ports []int) {
	for _, s := range members {
		ports = append(ports, s.ClientPort, s.SecurePort)
		for _, a := range s.Addresses() {
			ports = append(ports, a.QuorumPort, a.ElectionPort)
		}
	}
	return ports
}

// defaultQuorumOffset returns the distance from ZooKeeper's quorum ports to Troupe's. It depends only on the lines, so that all
// machines agree: 1 for 2888 everywhere, and 3 for 2881, 2882 and 2883.
func defaultQuorumOffset(members []membership.Server) int {
	used := memberPorts(members)
	for offset := 1; ; offset++ {
		isUsed := func(a membership.Address) bool { return slices.Contains(used, a.QuorumPort+offset) }
		if !slices.ContainsFunc(members, func(s membership.Server) bool { return slices.ContainsFunc(s.Addresses(), isUsed) }) {
			return offset
		}
	}
}

// memberLines returns Troupe's server.N lines, and its follow line. ownHost stands in for the wildcard address.
func memberLines(members []membership.Server, offset int, ownHost string) (lines []string) {
	var follow []string
	for _, s := range members {
		host := s.Host
		if membership.IsWildcard(host) {
			host = ownHost
		}
		if s.IsVoter() {
			follow = append(follow, net.JoinHostPort(host, strconv.Itoa(s.QuorumPort)))
		}
		s.QuorumPort += offset
		s.More = slices.Clone(s.More)
		for i := range s.More {
			s.More[i].QuorumPort += offset
		}
		lines = append(lines, fmt.Sprintf("server.%d=%s", s.ID, s.Line()))
	}
	return append(lines, "follow="+strings.Join(follow, ","))
}

// locationKeys name ZooKeeper's own files, which the two servers cannot share.
var locationKeys = []string{"dataDir", "dataLogDir", "datadir.autocreate", "dynamicConfigFile", "log.dir", "auditlog.file"}

// carriedLines returns the settings that Troupe takes over, and the names of those without an effect.
func carriedLines(all settings) (lines, ignored []string) {
	var flags []string
	for _, s := range all {
		_, isServer := serverID(s.Name)
		switch {
		case isServer, slices.Contains(locationKeys, s.Name):
		case s.Support == config.Ignored:
			ignored = append(ignored, s.Name)
		case s.IsFlag:
			flags = append(flags, properties.FormatLine(s.Name, s.EffectiveValue()))
		default:
			lines = append(lines, properties.FormatLine(s.Name, s.EffectiveValue()))
		}
	}
	return append(section("From ZooKeeper's zoo.cfg.", lines), section("From ZooKeeper's JVM flags.", flags)...), ignored
}

// defaultLines returns those of ZooKeeper's defaults that differ from Troupe's in what monitors can reach.
func defaultLines(all settings, version string) (lines []string) {
	const wordsKey = "4lw.commands.whitelist"
	switch {
	case slices.ContainsFunc(all, func(s config.ApacheSetting) bool { return s.Name == wordsKey }):
	case strings.HasPrefix(version, "3.4."):
		lines = append(lines, wordsKey+"=conf,cons,crst,dump,envi,gtmk,isro,mntr,ruok,srst,srvr,stat,stmk,wchs")
	default:
		lines = append(lines, wordsKey+"=srvr")
	}
	return section("What ZooKeeper has offered by default.", lines)
}

func section(comment string, lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	return append([]string{"", "# " + comment}, lines...)
}
