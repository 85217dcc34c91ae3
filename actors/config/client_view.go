package config

import (
	"slices"
	"strings"

	"troupe/cluster/membership"
)

// Curator replaces its connection string with the plaintext addresses in /zookeeper/config, even if it connects with
// TLS, and keeps its own if there are none. An operator can omit the ports from server.N lines. A self-managed ensemble
// writes its lines itself, so it omits the ports wherever they could lead a client astray.

// ConfigZnodeFilter returns the function that turns the data of /zookeeper/config into what clients read, or nil if they
// read the data as they are.
func (c Config) ConfigZnodeFilter() func(data string) string {
	if !c.Gather.Enabled() {
		return nil
	}
	return func(data string) string {
		text, version, _ := strings.Cut(data, "version=")
		list, err := membership.Parse(text)
		if err != nil || !slices.ContainsFunc(list.Servers, c.misleadsClients) {
			return data
		}
		for i := range list.Servers { // all of them, or clients would use only the remaining servers
			list.Servers[i].ClientAddress = ""
			list.Servers[i].ClientPort = 0
		}
		return list.String() + "version=" + version
	}
}

// misleadsClients reports whether some client could not use the plaintext address in a member's line. A line keeps the
// ports with which its member has joined, so this server's present settings count too.
func (c Config) misleadsClients(s membership.Server) bool {
	isLocalOnly := func(clientAddress string) bool {
		return membership.IsLoopback(clientAddress) && !membership.IsLoopback(s.Host)
	}
	switch {
	case s.ClientPort == 0, s.SecurePort != 0, isLocalOnly(s.ClientAddress):
		return true
	case s.ID != c.MyID:
		return c.Secure.Port != 0
	}
	return c.Secure.Port != 0 || s.ClientPort != c.ClientPort || isLocalOnly(c.ClientAddress)
}
