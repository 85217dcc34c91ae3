package config

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"troupe/cluster/membership"
)

// followKeys returns the keys for live migration from a running Apache ZooKeeper ensemble.
func followKeys(c *Config) []Key {
	return []Key{
		supportedKey("follow", "",
			"for a live migration: the quorum addresses of the running Apache ZooKeeper ensemble, such as old1:2888,old2:2888,old3:2888. "+
				"This server replicates that ensemble's data, and the ZooKeeper leader keeps ordering all writes until you run `troupe takeover`", parseFollow),
		supportedKey("trustCopiedData", "false",
			"whether this server serves doubtful data of Apache ZooKeeper: those of a live migration whose old ensemble was lost before the cutover, "+
				"a snapshot without its transaction log, or files with a digest mismatch. Remove it after one start",
			oneTimeOverride(&c.TrustCopied, "the server serves ZooKeeper's data even if they are incomplete, or the old ensemble is still running")),
	}
}

func parseFollow(p *parser, e entry) {
	var list []string
	for address := range strings.SplitSeq(e.value, ",") {
		address = strings.TrimSpace(address)
		name, port, err := net.SplitHostPort(address)
		if err != nil {
			p.invalidValue(e, fmt.Sprintf("%q: want the address of each old server with its quorum port, as in old1:2888,old2:2888", address))
			return
		}
		if strings.Contains(name, ":") {
			name = "[" + name + "]"
		}
		name, err = membership.ParseHost(name)
		if err != nil {
			p.invalidValue(e, fmt.Sprintf("%q: %v", address, err))
			return
		}
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			p.invalidValue(e, fmt.Sprintf("%q: %q is not a port number", address, port))
			return
		}
		list = append(list, net.JoinHostPort(name, port))
	}
	p.cfg.Follow = list
}
