package membership

import (
	"cmp"
	"slices"

	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Source says where the voters in effect come from.
type Source uint8

// The sources of the voters.
const (
	FromFile        Source = iota // this server's server.N lines, until it has had a leader
	FromStoredRules               // the rules that a leader has derived from all servers' files: see quorum.Static
	FromLog                       // the last reconfiguration; the files have no effect
	FromAutopilot                 // the bootstrap of a self-managed ensemble, and then its reconfigurations
)

// ConfigFile is the membership with which a server was started.
type ConfigFile struct {
	Server    wire.ServerID
	ProcessID uint64     // identifies one start of the server, and so one version of its file
	Lines     Membership // empty for a self-managed peer, which has no server.N lines
	Config    quorum.Config
	// WasInEffect tells a file that a change has left behind from one that asks for a change.
	WasInEffect bool
	// EditOf is the View.Revision since which the file has been edited, if its server knows that.
	EditOf string
}

// Facts are what a server knows about its membership.
type Facts struct {
	Self        wire.ServerID
	SelfManaged bool
	File        Membership // the server.N lines, or a self-managed server's membership at its start
	Logged      Membership // the result of the last reconfiguration
	Version     wire.Zxid  // the zxid of that reconfiguration; 0 if there was none
	Baseline    Baseline   // as of the start
}

// View is a server's view of its ensemble. It is immutable.
type View struct {
	Facts
	Membership // the members in effect, at the addresses that this server dials
	Source     Source
	// Quorum has the voters in effect. While the files are being edited, the lines of some may not be known yet.
	Quorum quorum.Config
	// Files has the files of this server and its linked peers, sorted by id. WithPeers brings them up to date.
	Files []ConfigFile
}

// NewView returns the view that follows previous. rules are the quorum rules of a membership that follows the files, and
// are ignored for any other.
func NewView(f Facts, rules quorum.Config, peers []ConfigFile, previous View) View {
	v := View{Facts: f, Quorum: rules, Files: previous.WithPeers(peers).Files}
	switch {
	case f.SelfManaged:
		v.Source = FromAutopilot
		v.Membership = f.File
		if len(f.Logged.Servers) > 0 {
			v.Membership = f.Logged
		}
	case f.Version != 0:
		v.Source = FromLog
		v.Membership = f.Logged.CorrectedBy(f.File) // an earlier release may have stored an address that leads nowhere
	case rules.HasStoredRules():
		v.Source = FromStoredRules
	}
	if !v.FollowsFiles() {
		v.Quorum = v.QuorumConfig()
		return v.WithPeers(peers)
	}
	v = v.WithPeers(peers)
	v.Membership = v.staticMembers(previous.Membership)
	return v
}

// staticMembers returns the lines of the servers in v.Quorum. A voter that this server's file lacks keeps its previous
// line, or gets the one in a peer's file.
func (v View) staticMembers(previous Membership) Membership {
	members := Membership{Groups: v.Quorum.Groups}
	for _, id := range v.Quorum.AllServers() {
		s, found := v.File.Server(id)
		if !found {
			s, found = previous.Server(id)
		}
		if !found {
			s, found = v.lineInMembersFiles(id)
		}
		s.Role = Observer
		if slices.Contains(v.Quorum.Voters, id) {
			s.Role = Participant
		}
		if found {
			members.Servers = append(members.Servers, s)
		}
	}
	return members
}

// WithPeers returns the view with the files of the peers that are linked now. A peer says whether its file was in effect
// only as of the handshake, so the view remembers that.
func (v View) WithPeers(peers []ConfigFile) View {
	files := append([]ConfigFile{v.ownFile()}, peers...)
	for i, f := range files {
		known := v.FileOf(f.Server)
		was := known.WasInEffect && known.ProcessID == f.ProcessID
		is := v.Quorum.HasStoredRules() && slices.Contains(v.Quorum.Static.Stored, f.Config.QuorumRuleText())
		files[i].WasInEffect = f.WasInEffect || was || is
	}
	slices.SortFunc(files, func(a, b ConfigFile) int { return cmp.Compare(a.Server, b.Server) })
	v.Files = files
	return v
}

// FileOf returns a server's file, or the zero value if it is not known.
func (v View) FileOf(id wire.ServerID) ConfigFile {
	if i := slices.IndexFunc(v.Files, func(f ConfigFile) bool { return f.Server == id }); i >= 0 {
		return v.Files[i]
	}
	return ConfigFile{}
}

// lineInMembersFiles returns a server's line in the file of a linked member. The server's own file counts last, because
// it may have an address behind NAT.
func (v View) lineInMembersFiles(id wire.ServerID) (line Server, found bool) {
	for _, member := range v.Quorum.AllServers() {
		file := v.FileOf(member).Lines
		s, listed := file.Server(id)
		switch {
		case member == v.Self || !listed || file.IsUnreachableWildcard(s):
		case member != id:
			return s, true
		default:
			line = s
			found = true
		}
	}
	return line, found
}

// IsComplete reports whether the view has the lines of this server and of all voters.
func (v View) IsComplete() bool {
	return v.Lists(v.Self) && !slices.ContainsFunc(v.Quorum.AllVoters(), func(id wire.ServerID) bool { return !v.Lists(id) })
}

// FollowsFiles reports whether an edit of the server.N lines changes the membership.
func (v View) FollowsFiles() bool { return v.Source == FromFile || v.Source == FromStoredRules }

// OverridesFile reports whether the members may be others than those with which the server was started. v may be nil.
func (v *View) OverridesFile() bool {
	return v != nil && (v.Version != 0 || v.Quorum.DiffersFromFile())
}

// AutopilotIsActive reports whether the ensemble promotes its observers automatically. v may be nil.
func (v *View) AutopilotIsActive() bool {
	return v.OverridesFile() && v.Source == FromAutopilot && !v.AutopilotPaused
}

// CommittedAddresses returns the members' listed addresses if discovery may find them at others, and otherwise nil.
func (v View) CommittedAddresses() map[wire.ServerID]string {
	if v.Source != FromAutopilot {
		return nil
	}
	addresses := make(map[wire.ServerID]string)
	for _, s := range v.Servers {
		addresses[s.ID] = s.CanonicalAddress()
	}
	return addresses
}

// AsStored returns the membership without this server's corrections of addresses.
func (v View) AsStored() Membership {
	if v.Source == FromLog {
		return v.Logged
	}
	return v.Membership
}

// AnnouncedFile describes this server's file for its Hello.
func (v View) AnnouncedFile() peermsg.ConfigFile {
	if v.SelfManaged {
		return peermsg.ConfigFile{}
	}
	return peermsg.ConfigFile{Lines: v.File.String(), HasStoredRules: v.Source == FromStoredRules,
		WasInEffect: v.FollowsFiles() && v.FileOf(v.Self).WasInEffect}
}
