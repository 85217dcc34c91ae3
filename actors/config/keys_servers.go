package config

import (
	"fmt"
	"strings"

	"troupe/actors/config/keeper"
	"troupe/actors/config/serverlist"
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
func (c Config) ReconfigRules() serverlist.Rules {
	return serverlist.Rules{StandaloneEnabled: !c.NeverAlone, MultiAddress: c.MultiAddress, AssignsServerIDs: c.Gather.Enabled(),
		AcceptKeeperFormat: c.Keeper.File, KeeperReconfigSkipsACL: c.Keeper.File && !c.Keeper.ReconfigNeedsACL}
}

// acceptsJoiners reports whether this is a one-server ensemble to which reconfig can add servers.
func (c Config) acceptsJoiners() bool { return c.Reconfig && c.NeverAlone && len(c.Servers) == 1 }

// serverKeys returns the keys that define the servers.
func serverKeys() []Key {
	return []Key{
		supported("server.*", "", "a member of the ensemble: N is its server id, and the value has its address, ports and role", (*parser).server),
		supported("dynamicConfigFile", "", "a separate file with the server lines. Each `reconfig` rewrites it, unless this server has left the ensemble or cannot write the file. The membership is also written next to the `zoo.cfg`, as `zoo.cfg.dynamic.VERSION`", func(p *parser, e entry) { p.path(e) }),
		supported("peerType", "participant", "the role in the server's own server line: participant or observer", peerType),
		supported("standaloneEnabled", "true", "false prevents the start of a server that is not a member; with reconfigEnabled=true, it also lets others join a single server", standaloneEnabled),
		supported("electionAlg", "3", "the election algorithm; only 3 is supported", electionAlg),
	}
}

func reconfigKeys(c *Config) []Key {
	return append([]Key{
		supported("reconfigEnabled", "false", "whether clients may add and remove servers while the ensemble runs", boolean(&c.Reconfig)),
	}, groupKeys(c)...)
}

func peerType(p *parser, e entry) {
	t, err := serverlist.ParsePeerType(e.value)
	if err != nil {
		p.bad(e, err.Error())
		return
	}
	p.peerType = t
}

func standaloneEnabled(p *parser, e entry) { p.cfg.NeverAlone = isFalse(p, e) }

func electionAlg(p *parser, e entry) {
	if e.value != "3" {
		p.bad(e, "want 3, the only election algorithm; or remove the line")
	}
}

// server parses a server.N line, and adds the server to the membership.
func (p *parser) server(e entry) {
	id, err := serverlist.ParseID(strings.TrimPrefix(e.name, "server."))
	var s serverlist.Server
	if err == nil {
		s, err = serverlist.ParseServer(e.value)
	}
	if _, listed := p.members[id]; err == nil && listed {
		err = fmt.Errorf("server %d is listed twice", id)
	}
	if err != nil {
		p.rejected[anyServerKey] = true
		p.bad(e, err.Error())
		return
	}
	s.ID = id
	p.cfg.Servers = append(p.cfg.Servers, s)
	p.members[id] = e
}

func groupKeys(c *Config) []Key {
	set := func(p *parser, e entry) {
		if err := c.Groups.Set(e.name, e.value); err != nil {
			p.bad(e, err.Error())
		}
	}
	return []Key{
		supported("group*", "", "group.N=1:2:3 puts these servers into one group; more than half of the groups make a quorum", set),
		supported("weight*", "", "weight.N is the weight of server N in its group, 1 by default; with 0 it never leads", set),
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
		p.bad(first, "there are no server.N lines")
		return
	}
	err := p.cfg.Groups.CheckAllVotersGrouped(p.cfg.List().Voters())
	if err == nil {
		err = p.cfg.Groups.CheckQuorumPossible(p.cfg.List().Voters())
	}
	if err != nil {
		p.bad(first, err.Error())
	}
}

// anyServerKey is the placeholder key under which the parser records that some server.N line was invalid. It suppresses
// follow-up errors about settings that the line would have provided.
const anyServerKey = keeper.AnyServerKey
