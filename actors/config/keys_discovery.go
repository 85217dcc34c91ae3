package config

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/properties"
)

// Gather holds the peer discovery settings, by which servers without server.N lines find each other. Config.Servers and
// MyID then come from the stored membership, and are empty until the server has joined an ensemble.
type Gather struct {
	Names        []string // each is host:port, or an SRV name without a port
	Size         int      // number of servers that bootstrap the ensemble; 0: this server only joins
	Own          string   // this server's advertised host:port; "" to detect it
	DNS          string   // host:port of the DNS server; "" for the system's
	ReplaceAfter time.Duration
	Rejoin       bool // this server joins again after it was removed

	lastID          wire.ServerID // highest server id that the stored membership has ever assigned
	autopilotPaused bool          // automatic membership changes are paused, according to the stored membership
}

const (
	discoveryKey       = "ensemble.servers"
	sizeKey            = "ensemble.size"
	defaultQuorumPort  = 2888
	srvPrefix          = "_"
	electionPortOffset = 1000 // offset from the quorum port to the election port, which is only a placeholder
)

// Enabled reports whether peers are discovered rather than listed in the configuration.
func (g Gather) Enabled() bool { return len(g.Names) > 0 }

// NeedsBootstrap reports whether this server has yet to bootstrap or join an ensemble.
func (c Config) NeedsBootstrap() bool { return c.Gather.Enabled() && len(c.Servers) == 0 }

func discoveryKeys(c *Config) []Key {
	return []Key{
		supportedKey(discoveryKey, "",
			"replaces `server.N` lines and `myid`: "+
				"a DNS name that resolves to all servers, or a list of seed addresses, as in `zk.example` or `zk1.example:2888,zk2.example:2888`. "+
				"A name that begins with `_` is looked up as an SRV record", discoveryNames),
		supportedKey(sizeKey, "",
			"the number of servers that bootstrap a new ensemble; changing it does not resize an existing ensemble. "+
				"With 0, this server never bootstraps an ensemble, and only joins an existing one",
			intRule(&c.Gather.Size, 0, 1000, "a number of servers")).requires(needDiscovery),
		supportedKey("ensemble.address", "",
			"the address (host or host:port) that this server advertises to its peers; set it if that address differs from those in ensemble.servers",
			hostPortRule(&c.Gather.Own, defaultQuorumPort)),
		supportedKey("ensemble.replaceAfter", "",
			"how long a voter may be unreachable before a standby server, if there is one, replaces it, in milliseconds. "+
				"The default is 600000; 0 disables automatic replacement",
			millisRule(&c.Gather.ReplaceAfter, 0, 1<<31-1, "a time")),
		supportedKey("ensemble.rejoin", "", "with true, a server that an operator has removed joins again as soon as it runs. The Helm chart's pods set it",
			boolRule(&c.Gather.Rejoin)),
		supportedKey("ensemble.dns", "", "the DNS server for peer discovery, such as 127.0.0.1:8600; by default the system's resolver",
			hostPortRule(&c.Gather.DNS, 53)),
	}
}

func discoveryNames(p *parser, e entry) {
	var list []string
	for name := range strings.SplitSeq(e.value, ",") {
		name = trim(name)
		if strings.HasPrefix(name, srvPrefix) && !strings.Contains(name, ":") {
			list = append(list, name)
			continue
		}
		address, err := hostAndPort(name, defaultQuorumPort)
		if err != nil {
			p.invalidValue(e, fmt.Sprintf("%s: %v", properties.TruncateAndEscape(name), err))
			return
		}
		list = append(list, address)
	}
	p.cfg.Gather.Names = list
}

// hostPortRule returns a rule that parses host[:port] into field.
func hostPortRule(field *string, defaultPort int) rule {
	return func(p *parser, e entry) {
		address, err := hostAndPort(e.value, defaultPort)
		if err != nil {
			p.invalidValue(e, err.Error())
			return
		}
		*field = address
	}
}

// hostAndPort parses host[:port] and returns host:port.
func hostAndPort(s string, defaultPort int) (string, error) {
	fields, err := membership.SplitHostFields(s)
	if err != nil {
		return "", errors.New("invalid address: want a host name or IP address, optionally followed by :port")
	}
	port := defaultPort
	if len(fields) > 1 && fields[1] != "" {
		port, err = membership.ParsePort(fields[1])
		if err != nil {
			return "", err
		}
	}
	if len(fields) > 2 {
		return "", errors.New("invalid address: want a host name or IP address, optionally followed by :port")
	}
	return net.JoinHostPort(fields[0], strconv.Itoa(port)), nil
}

// checkDiscovery refuses keys that conflict with peer discovery (ensemble.servers), and applies the settings that
// discovery implies, such as reconfigEnabled.
func (p *parser) checkDiscovery() {
	c := &p.cfg
	if !p.prerequisiteMet(needDiscovery) || p.rejected[discoveryKey] {
		return
	}
	e := p.entries[discoveryKey]
	for name := range p.entries {
		switch {
		case isMembership(name), name == "dynamicConfigFile":
			p.invalidValue(e, "this key and server.N lines are mutually exclusive: remove one of the two")
			return
		case name == "follow":
			p.invalidValue(e, "a server that follows an Apache ZooKeeper needs server.N lines")
			return
		case name == "peerType":
			p.warn(p.entries[name], "no effect: a self-managed ensemble chooses its own voters")
		}
	}
	if _, ok := p.entries[sizeKey]; !ok {
		p.missingKey(sizeKey, "not set; it is the number of servers that bootstrap the ensemble, such as 3")
	}
	if c.ClientPort == 0 && c.Secure.Port == 0 && !p.rejected["clientPort"] {
		if _, ok := p.entries["clientPort"]; !ok && p.tls.secure.Port == 0 {
			p.missingKey("clientPort", "not set, so no client could connect; want a port, usually 2181")
		}
	}
	c.Reconfig, c.NeverAlone, c.QuorumListenOnAllIPs = true, true, !c.Gather.bindsAdvertisedAddress()
	c.overrideOwnClientPorts(p.tls.secure.Address, p.tls.secure.Port)
	if _, ok := p.entries["ensemble.replaceAfter"]; !ok {
		c.Gather.ReplaceAfter = 10 * time.Minute
	}
}

// bindsAdvertisedAddress reports whether the quorum port binds only the advertised address. It does if that is an IP address, which
// must then be local.
func (g Gather) bindsAdvertisedAddress() bool {
	host, _, err := net.SplitHostPort(g.Own)
	return err == nil && net.ParseIP(host) != nil
}

// bindAddress returns the address of the quorum port before the server has joined an ensemble.
func (g Gather) bindAddress() string {
	if g.bindsAdvertisedAddress() {
		return g.Own
	}
	return ":" + g.Port()
}

// UsesSRV reports whether any of the discovery names is looked up as a DNS SRV record.
func (g Gather) UsesSRV() bool {
	return slices.ContainsFunc(g.Names, func(name string) bool { return !strings.Contains(name, ":") })
}

// IsPortAmbiguous reports whether this server's quorum port is ambiguous: it has no advertised address, and the discovery
// names have different ports.
func (g Gather) IsPortAmbiguous() bool {
	return g.Own == "" && slices.ContainsFunc(g.Names, func(name string) bool { return !strings.HasSuffix(name, ":"+g.Port()) })
}

// Port returns the quorum port that a server uses before it has joined an ensemble.
func (g Gather) Port() string {
	for _, name := range append([]string{g.Own}, g.Names...) {
		if _, port, err := net.SplitHostPort(name); err == nil {
			return port
		}
	}
	return fmt.Sprint(defaultQuorumPort)
}

// readMembership loads the server id and the membership from disk, for an ensemble that uses discovery.
func (p *parser) readMembership() {
	e, ok := p.entries[discoveryKey]
	if !ok || p.cfg.DataDir == "" {
		return
	}
	if isMember, err := p.cfg.loadMembership(); err != nil {
		p.refuse(e, err.Error())
	} else if !isMember {
		p.cfg.MyID = wire.Nobody // a leftover myid file must not apply
	}
}

// loadMembership applies the stored membership, if this server is a member of an ensemble.
func (c *Config) loadMembership() (isMember bool, err error) {
	m, err := metadata.MembershipOf(c.DataDir, nil)
	if errors.Is(err, persistence.ErrDamaged) {
		err = nil // the replica detects the same corruption at startup, and repairs it
	}
	if err != nil || m.ServerID == 0 || m.HasLeft && !c.TrustEmpty {
		return false, err
	}
	return true, c.SetMembership(m)
}

// ReloadMembership reads the id and the members of a self-managed server from its data directory again. It does
// nothing for other servers.
func (c *Config) ReloadMembership() error {
	if !c.Gather.Enabled() {
		return nil
	}
	c.MyID, c.Servers, c.Groups, c.Gather.lastID, c.Gather.autopilotPaused = 0, nil, quorum.Groups{}, 0, false
	_, err := c.loadMembership()
	c.overrideOwnClientPorts(c.Secure.Address, c.Secure.Port)
	return err
}

// overrideOwnClientPorts replaces the client ports in this server's stored line with the configured ones.
func (c *Config) overrideOwnClientPorts(secureAddress string, securePort int) {
	for i := range c.Servers {
		if s := &c.Servers[i]; s.ID == c.MyID {
			s.ClientAddress, s.ClientPort, s.SecureAddress, s.SecurePort = c.ClientAddress, c.ClientPort, secureAddress, securePort
		}
	}
}

// SetMembership sets the server id and the members from the stored membership.
func (c *Config) SetMembership(m metadata.Membership) error {
	l, err := membership.Parse(m.Config)
	if err != nil {
		return fmt.Errorf("%s: membership: %w", filepath.Join(c.StateDir(), "membership"), err)
	}
	c.MyID, c.Servers, c.Groups = m.ServerID, l.Servers, l.Groups
	c.Gather.lastID, c.Gather.autopilotPaused = l.LastID, l.AutopilotPaused
	return nil
}

// ServerLine returns the text of ServerAt, for a discovery message.
func (c Config) ServerLine(address string) (string, error) {
	s, err := c.ServerAt(address)
	if err != nil {
		return "", err
	}
	return s.Endpoints(), nil
}

// ServerAt returns this server's server.N entry for an advertised address, without id and role.
func (c Config) ServerAt(address string) (s membership.Server, err error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return s, err
	}
	n, err := membership.ParsePort(port)
	if err != nil {
		return s, err
	}
	election := n + electionPortOffset
	if election > 65535 {
		election = n - electionPortOffset
	}
	return membership.Server{Host: host, QuorumPort: n, ElectionPort: election, ClientAddress: c.ClientAddress, ClientPort: c.ClientPort,
		SecureAddress: c.Secure.Address, SecurePort: c.Secure.Port}, nil
}
