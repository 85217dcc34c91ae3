package config

import (
	"fmt"
	"strings"

	"troupe/cluster/membership"
	"troupe/wire"
)

// check validates the settings that depend on each other.
func (p *parser) check() {
	p.checkNearMisses()
	p.checkDirectories()
	p.checkSessionTimeouts()
	p.checkSuperDigest()
	p.checkDiscovery()
	p.checkServers()
	p.checkGroups()
	p.checkMyID()
	p.checkPeerType()
	p.checkClientPort()
	p.checkSecure()
	p.checkAdmin()
	p.checkWordRedaction()
	p.checkLimits()
	p.checkQuorum()
	p.checkLinearizableReads()
	if p.cfg.MyID == wire.Nobody {
		p.cfg.MyID = 0
	}
}

func (p *parser) checkDirectories() {
	if _, ok := p.entries["dataDir"]; !ok {
		p.missingKey("dataDir", "not set; it must name the data directory")
	}
	if _, ok := p.entries["dataLogDir"]; !ok {
		p.cfg.DataLogDir = p.cfg.DataDir
	}
}

func (p *parser) checkSessionTimeouts() {
	p.cfg.fillSessionTimeouts()
	if p.cfg.MinSessionTimeout <= p.cfg.MaxSessionTimeout || p.rejected["tickTime"] {
		return
	}
	e, ok := p.entries["minSessionTimeout"]
	if !ok {
		e = p.entries["maxSessionTimeout"]
	}
	p.invalidValue(e, fmt.Sprintf("minSessionTimeout (%v) must not be above maxSessionTimeout (%v); "+
		"by default they are 2 and 20 ticks", p.cfg.MinSessionTimeout, p.cfg.MaxSessionTimeout))
}

// self returns this server's server.N line: the one with the id in myid, or the only one.
func (p *parser) self() (membership.Server, bool) {
	if p.cfg.MyID == wire.Nobody && len(p.cfg.Servers) == 1 {
		return p.cfg.Servers[0], true
	}
	for _, s := range p.cfg.Servers {
		if s.ID == p.cfg.MyID {
			return s, true
		}
	}
	return membership.Server{}, false
}

// checkClientPort takes the client port from this server's server.N line if clientPort is not set. If both are set,
// they must agree.
func (p *parser) checkClientPort() {
	const agree = "make them equal or remove one"
	port, hasPort := p.entries["clientPort"]
	address, hasAddress := p.entries["clientPortAddress"]
	if p.rejected["clientPort"] || p.rejected["clientPortAddress"] || p.rejected[anyServerKey] {
		return
	}
	s, listed := p.self()
	if !listed && (p.cfg.Ensemble() || p.rejected["myid"]) {
		// A self-managed server has no line before it bootstraps, and must not open a plaintext port meanwhile.
		p.tls.secure.Only = p.cfg.Gather.Enabled() && !hasPort && p.tls.secure.Port != 0
		return // report no missing port: it may be in this server's server.N line, which is not known
	}
	switch {
	case !hasPort && hasAddress:
		p.invalidValue(address, "clientPortAddress is set but clientPort is not")
	case !hasPort && s.ClientPort == 0 && (p.tls.secure.Port != 0 || s.SecurePort != 0):
		p.tls.secure.Only = true
	case !hasPort && s.ClientPort == 0:
		p.missingKey("clientPort", "not set, so no client could connect; want a port, usually 2181")
	case s.ClientPort == 0:
	case hasPort && s.ClientPort != p.cfg.ClientPort:
		p.invalidValue(port, fmt.Sprintf("the line server.%d says client port %d; "+agree, s.ID, s.ClientPort))
	case hasAddress && !membership.IsWildcard(p.cfg.ClientAddress) && !membership.SameHost(s.ClientAddress, p.cfg.ClientAddress):
		p.invalidValue(address, fmt.Sprintf("the line server.%d says client address %s; "+agree, s.ID, membership.HostOrWildcard(s.ClientAddress)))
	default:
		p.cfg.ClientAddress, p.cfg.ClientPort = s.ClientAddress, s.ClientPort
	}
}

// checkServers validates the server.N lines: there must be a voter, no two servers may share a quorum address, and
// several addresses per server need multiAddress.enabled.
func (p *parser) checkServers() {
	if len(p.cfg.Servers) > 0 && len(p.cfg.List().Voters()) == 0 {
		p.invalidValue(p.members[p.cfg.Servers[0].ID], "the ensemble has no voter: all servers are observers")
	}
	for i, s := range p.cfg.Servers {
		if len(s.More) > 0 && !p.cfg.MultiAddress && !p.rejected["multiAddress.enabled"] {
			p.invalidValue(p.members[s.ID], membership.ErrMultiAddressDisabled.Error())
		}
		for _, other := range p.cfg.Servers[:i] {
			if s.SharesAddress(other) {
				p.invalidValue(p.members[s.ID], fmt.Sprintf("server.%d has the same address and quorum port", other.ID))
			}
		}
	}
}

// checkMyID requires an ensemble member to know its id and to be listed, since it would otherwise run standalone (split
// brain). As in Apache ZooKeeper, a standalone server's id may differ from that of its only server.N line if the file
// has a clientPort.
func (p *parser) checkMyID() {
	if len(p.cfg.Servers) == 0 || p.rejected["myid"] || p.rejected[anyServerKey] {
		return
	}
	_, listed := p.self()
	_, hasPort := p.entries["clientPort"]
	first, id := p.cfg.Servers[0], fmt.Sprint(p.cfg.MyID)
	if p.cfg.NeverAlone && !p.cfg.Ensemble() {
		p.warn(p.entries["standaloneEnabled"], "with only one server, the mode is reported as standalone rather than leader, despite this setting")
	}
	member := p.cfg.Ensemble() || p.cfg.NeverAlone
	switch {
	case listed && (p.cfg.MyID != wire.Nobody || !member) || p.myID == "":
	case p.cfg.MyID == wire.Nobody:
		p.badMyID(nil, "there is no such file; "+p.wantMyID()+"; if dataDir had data before, check that its volume is mounted")
	case member:
		p.badMyID(&id, fmt.Sprintf("there is no line server.%s; %s", id, p.wantMyID()))
	case !hasPort && first.ClientPort != 0:
		p.badMyID(&id, fmt.Sprintf("there is no line server.%s, and the only client port is in the line of server.%d; %s",
			id, first.ID, p.wantMyID()))
	default:
		p.warn(p.members[first.ID], fmt.Sprintf("myid says that this server is %s, which is not listed", id))
	}
}

// wantMyID returns advice on what to write into the myid file.
func (p *parser) wantMyID() string {
	var ids []string
	for _, s := range p.cfg.List().SortedByID() {
		ids = append(ids, fmt.Sprint(s.ID))
	}
	if len(ids) == 1 {
		return fmt.Sprintf("write %s into it if this is that server, or add a server line for this one", ids[0])
	}
	return "write this server's id (the N of its server.N line) into the file; the listed ids are " + strings.Join(ids, ", ")
}

// checkPeerType warns if peerType contradicts this server's server.N line, which wins, as in Apache ZooKeeper. It
// refuses a standalone observer.
func (p *parser) checkPeerType() {
	e, ok := p.entries["peerType"]
	if !ok || p.rejected[e.name] || p.rejected[anyServerKey] {
		return
	}
	s, listed := p.self()
	switch {
	case !p.cfg.Ensemble() && p.peerType == membership.Observer:
		p.invalidValue(e, "an observer needs at least one voter to follow, and none is listed")
	case listed && s.Role != p.peerType:
		p.warn(e, fmt.Sprintf("ignored: the line server.%d says %v, and all other servers use that line", s.ID, s.Role))
	}
}
