package members

import (
	"cmp"
	"slices"

	"troupe/cluster/handshake"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// While the server.N lines are being edited, the servers' files differ. Each server announces its file in its Hello.

// ownFile describes this server's configuration file.
func (e *Ensemble) ownFile(active *activeMembership) peermsg.ConfigFile {
	if e.o.Config.Gather.Enabled() {
		return peermsg.ConfigFile{}
	}
	return peermsg.ConfigFile{Lines: e.o.Config.List().String(), HasStoredRules: active.config.HasStoredRules(),
		WasInEffect: active.filesOnceInEffect[process{e.o.Config.MyID, e.o.ProcessID}]}
}

// process identifies one start of a server, and so one version of its file.
type process struct {
	server wire.ServerID
	id     uint64
}

// filesOnceInEffect returns the processes, this one and its peers, whose file has had a rule that was in effect, up to
// next. A peer's Hello says so only as of the handshake.
func (e *Ensemble) filesOnceInEffect(next quorum.Config) map[process]bool {
	previous := cmp.Or(e.active.Load(), &activeMembership{})
	inEffect := slices.Clone(next.Static.Stored)
	if previous.config.HasStoredRules() {
		inEffect = append(inEffect, previous.config.Static.Stored...)
	}
	files := make(map[process]bool)
	note := func(p process, rule string) {
		files[p] = previous.filesOnceInEffect[p] || slices.Contains(inEffect, rule)
	}
	note(process{e.o.Config.MyID, e.o.ProcessID}, next.Static.File.QuorumRuleText())
	for _, h := range e.o.Network.PeerHellos() {
		note(process{h.Server, h.ProcessID}, handshake.ListedRule(*h).Text)
	}
	return files
}

// lineInMembersFiles returns a server's line in the file of a linked member of c. The server's own file counts last,
// because it may have an address behind NAT.
func (e *Ensemble) lineInMembersFiles(c quorum.Config, id wire.ServerID) (line membership.Server, found bool) {
	for _, member := range c.AllServers() {
		h := e.o.Network.PeerHello(member)
		if h == nil {
			continue
		}
		file, err := membership.Parse(h.File.Lines)
		s, listed := file.Server(id)
		switch {
		case err != nil || !listed || file.IsUnreachableWildcard(s):
		case member != id:
			return s, true
		default:
			line = s
			found = true
		}
	}
	return line, found
}

// StaticMembership implements state.MemberAddresses.
func (e *Ensemble) StaticMembership() *health.StaticMembership {
	active := e.active.Load()
	if active.config.Static == nil {
		return nil
	}
	files := []health.ConfigFile{{Server: e.o.Config.MyID, Config: active.config.Static.File, WasInEffect: e.ownFile(active).WasInEffect}}
	for _, h := range e.o.Network.PeerHellos() {
		if c, known := handshake.ListedConfig(*h); known {
			was := h.File.WasInEffect || active.filesOnceInEffect[process{h.Server, h.ProcessID}]
			files = append(files, health.ConfigFile{Server: h.Server, Config: c, WasInEffect: was})
		}
	}
	slices.SortFunc(files, func(a, b health.ConfigFile) int { return cmp.Compare(a.Server, b.Server) })
	return &health.StaticMembership{Active: active.config, Files: files}
}
