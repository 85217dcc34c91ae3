package config

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"troupe/actors/config/serverlist"
)

// followKeys returns the keys for live migration from a running Apache ZooKeeper ensemble.
func followKeys(c *Config) []Key {
	return []Key{
		supported("follow", "", "the quorum addresses of a running Apache ZooKeeper ensemble, as old1:2888,old2:2888,old3:2888: "+
			"this server copies its data, and its leader orders writes until troupe takeover", follow),
		supported("trustCopiedData", "false", "for one start: lets servers serve data copied from an Apache ZooKeeper ensemble that was lost before the cutover",
			oneTimeOverride(&c.TrustCopied, "the server serves data from an unfinished migration, although the old ensemble may still be running")),
	}
}

func follow(p *parser, e entry) {
	var list []string
	for address := range strings.SplitSeq(e.value, ",") {
		address = strings.TrimSpace(address)
		name, port, err := net.SplitHostPort(address)
		if err != nil {
			p.bad(e, fmt.Sprintf("%q: want the address of each old server with its quorum port, as old1:2888,old2:2888", address))
			return
		}
		if strings.Contains(name, ":") {
			name = "[" + name + "]"
		}
		if name, err = serverlist.ParseHost(name); err != nil {
			p.bad(e, fmt.Sprintf("%q: %v", address, err))
			return
		}
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			p.bad(e, fmt.Sprintf("%q: %q is not a port number", address, port))
			return
		}
		list = append(list, net.JoinHostPort(name, port))
	}
	p.cfg.Follow = list
}
