package config

import (
	"fmt"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// Dynamic holds the settings for dynamic reconfiguration, and the version of the active membership.
type Dynamic struct {
	Reconfig   bool // clients may change the membership
	NeverAlone bool // standaloneEnabled=false: a single server is an ensemble, which others may join
	// MultiAddress says that a server may have several addresses.
	MultiAddress bool
	// Version is the version of the membership; 0 for that of the configuration file.
	Version wire.Zxid
	Groups  quorum.Groups
}

// ReconfigRules returns the rules by which this server validates reconfig requests.
func (c Config) ReconfigRules() membership.Rules {
	return membership.Rules{StandaloneEnabled: !c.NeverAlone, MultiAddress: c.MultiAddress, AssignsServerIDs: c.Gather.Enabled(),
		AcceptKeeperFormat: c.Keeper.File, KeeperReconfigSkipsACL: c.Keeper.File && !c.Keeper.ReconfigNeedsACL}
}

// acceptsJoiners reports whether this is a one-server ensemble to which reconfig can add servers.
func (c Config) acceptsJoiners() bool { return c.Reconfig && c.NeverAlone && len(c.Servers) == 1 }

// serverKeys returns the keys that define the servers.
func serverKeys() []Key {
	return []Key{
		supportedKey("server.*", "",
			"one line per member of the ensemble, as in `server.1=zk1:2888:3888`: "+
				"the key ends in the server id, and the value has the host, the ports and optionally the role", (*parser).server),
		supportedKey("dynamicConfigFile", "",
			"a separate file that holds the `server.N` lines. "+
				"The server rewrites the file after each `reconfig`, provided that the server is still a member and the file is writable. "+
				"The server also saves the membership next to `zoo.cfg`, as `zoo.cfg.dynamic.VERSION`", func(p *parser, e entry) { p.path(e) }),
		supportedKey("peerType", "participant",
			"this server's role: participant or observer. If this server's `server.N` line gives a different role, that line takes precedence", parsePeerType),
		supportedKey("standaloneEnabled", "true",
			"with false, a server whose id is missing from the `server.N` lines refuses to start. "+
				"If reconfigEnabled=true is set too, `reconfig` can grow a single server into an ensemble", standaloneEnabled),
		supportedKey("electionAlg", "3", "the election algorithm; only 3 is supported", electionAlg),
	}
}

func reconfigKeys(c *Config) []Key {
	return append([]Key{
		supportedKey("reconfigEnabled", "false", "whether clients may change the membership of the running ensemble with `reconfig`", boolRule(&c.Reconfig)),
	}, groupKeys(c)...)
}

func parsePeerType(p *parser, e entry) {
	t, err := membership.ParsePeerType(e.value)
	if err != nil {
		p.invalidValue(e, err.Error())
		return
	}
	p.peerType = t
}

func standaloneEnabled(p *parser, e entry) { p.cfg.NeverAlone = isFalse(p, e) }

func electionAlg(p *parser, e entry) {
	if e.value != "3" {
		p.invalidValue(e, "want 3, the only election algorithm; or remove the line")
	}
}

// server parses a server.N line, and adds the server to the membership.
func (p *parser) server(e entry) {
	id, err := membership.ParseID(strings.TrimPrefix(e.name, "server."))
	var s membership.Server
	if err == nil {
		s, err = membership.ParseServer(e.value)
	}
	if _, listed := p.members[id]; err == nil && listed {
		err = fmt.Errorf("server %d is listed twice", id)
	}
	if err != nil {
		p.rejected[anyServerKey] = true
		p.invalidValue(e, err.Error())
		return
	}
	s.ID = id
	p.cfg.Servers = append(p.cfg.Servers, s)
	p.members[id] = e
}

func groupKeys(c *Config) []Key {
	set := func(p *parser, e entry) {
		if err := c.Groups.Set(e.name, e.value); err != nil {
			p.invalidValue(e, err.Error())
		}
	}
	return []Key{
		supportedKey("group*", "",
			"defines a group for hierarchical quorums: `group.N=1:2:3` puts servers 1, 2 and 3 into group N. A quorum needs a majority of the groups", set),
		supportedKey("weight*", "",
			"`weight.N` is the voting weight of server N in its group, 1 by default; a server with weight 0 never becomes the leader", set),
	}
}

// checkGroups validates hierarchical quorums, if groups are configured: every voter must be in a group, and a quorum
// must be possible.
func (p *parser) checkGroups() {
	var first entry
	for name, e := range p.entries {
		switch {
		case !quorum.IsGroupKey(name):
		case p.rejected[name]:
			return
		case first.name == "" || e.line < first.line:
			first = e
		}
	}
	if first.name == "" || p.rejected[anyServerKey] {
		return
	}
	if len(p.cfg.Servers) == 0 {
		p.invalidValue(first, "there are no server.N lines")
		return
	}
	err := p.cfg.Groups.CheckAllVotersGrouped(p.cfg.List().Voters())
	if err == nil {
		err = p.cfg.Groups.CheckQuorumPossible(p.cfg.List().Voters())
	}
	if err != nil {
		p.invalidValue(first, err.Error())
	}
}

// anyServerKey is the placeholder key under which the parser records that some server.N line was invalid. It suppresses
// follow-up errors about settings that the line would have provided.
const anyServerKey = keeper.AnyServerKey
