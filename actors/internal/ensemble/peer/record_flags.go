package peer

import (
	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/internal/ensemble/leader"
	"troupe/wire/schema"
)

// onSettings records the settings from another server's Hello, and updates the leader's record flags.
func (p *Peer) onSettings(c actor.Context, m *linkUp) {
	was := p.recordFlags()
	p.checksACLs[m.peer] = m.checksACLs
	if now := p.recordFlags(); now != was && p.isLeader() {
		c.Send(p.role, &leader.SetRecordFlags{Flags: now})
	}
}

// recordFlags returns the flags of the records that this server proposes as leader. FlagSkipACL, which widens clients'
// rights, is set only if no member is known to check ACLs. The setting can thus be changed in a rolling restart.
func (p *Peer) recordFlags() schema.RecordFlags {
	f := p.o.Leader.Zab.Flags
	for _, id := range p.servers().AllServers() {
		if id != p.o.Self && p.checksACLs[id] {
			f &^= schema.FlagSkipACL
		}
	}
	return f
}
