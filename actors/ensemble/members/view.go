package members

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"troupe/actors/ensemble/logreplay"
	"troupe/cluster/handshake"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// activeView holds the membership in effect. Only the peer actor changes it.
type activeView struct {
	o      Options
	actors *actorRefs

	active     atomic.Pointer[membership.View]
	ownLine    atomic.Pointer[membership.Server] // for the dynamicConfigFile; it has the addresses on which the server listens
	changedIDs atomic.Pointer[string]            // nil once the server has served with its lines in effect
	hold       dialHold

	admissionMu sync.Mutex
	admission   membership.Admission
}

// loadMembership puts the recovered membership in effect. last is the membership file.
func (v *activeView) loadMembership(data *logreplay.Data, last metadata.Membership) error {
	start, err := v.readStart(data, last)
	if err != nil {
		return err
	}
	start.Baseline = v.loadBaseline(start)
	view, err := start.View()
	if err != nil {
		return fmt.Errorf("%w: cannot parse the stored quorum configuration (voters, groups and weights): %w", persistence.ErrDamaged, err)
	}
	v.hold.current.Store(holdAtStart(start, v.o.Config, v.o.Network.Resolver()))
	v.o.Network.SetDialHold(&v.hold)
	if view.Source == membership.FromLog {
		for _, d := range compareLists(v.o.Config, view.Logged) {
			v.o.Log.Warn().Str("code", "membership_differs_from_config").Strs("lines", d.Lines).Msg(d.Text)
		}
	}
	if view.Quorum.DiffersFromFile() {
		v.o.Log.Warn().Str("code", "quorum_rules_changed").Str("now", view.File.QuorumConfig().Describe()).Strs("before", []string{view.Quorum.Describe()}).
			Msg("the voters, groups or weights in the configuration file are not those in effect; they take effect once enough servers run with them")
	}
	v.admission.Former = start.Last
	v.setView(view)
	// A server that the configuration file lists, but the active membership does not, must connect as a non-member.
	v.o.Network.RetainServers(view.Lists)
	for _, s := range start.PendingServers(view) {
		v.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
	return nil
}

// readStart reads what the configuration and the disk say about the membership.
func (v *activeView) readStart(data *logreplay.Data, last metadata.Membership) (s membership.Start, err error) {
	cfg := v.o.Config
	s.Facts = membership.Facts{Self: cfg.MyID, SelfManaged: cfg.Gather.Enabled(), File: cfg.List()}
	if s.Last, s.LastFile, err = parseLastLines(last); err != nil { // the peers' files supply the addresses instead
		v.o.Log.Warn().Str("code", "membership_undecodable").Err(err).Msg("the last membership in dataDir cannot be decoded, and is ignored")
	}
	s.Held = serversAt(strings.Fields(last.HeldAddresses)...)
	if s.Logged, s.Version, err = data.Membership(); err != nil {
		return s, err
	}
	if s.Pending, err = data.LoggedMemberships(); err != nil {
		return s, err
	}
	s.Rules, err = metadata.QuorumRules(cfg.DataDir, v.o.Persistence.Files)
	return s, err
}

// parseLastLines returns the members and the file with which a server has last served.
func parseLastLines(stored metadata.Membership) (members, file membership.Membership, err error) {
	members, badMembers := membership.Parse(stored.Config)
	file, badFile := membership.Parse(stored.FileLines)
	return members, file, errors.Join(badMembers, badFile)
}

// ApplyMembership implements peer.Ensemble.
func (v *activeView) ApplyMembership(next membership.Membership, version wire.Zxid) {
	previous := *v.active.Load()
	facts := previous.Facts
	facts.Logged = next
	facts.Version = version
	v.setView(membership.NewView(facts, previous.Quorum, v.peerFiles(), previous))
	v.actors.send(&membershipChanged{})
}

// ApplyQuorumRules implements peer.Ensemble.
func (v *activeView) ApplyQuorumRules(c quorum.Config) {
	previous := *v.active.Load()
	v.setView(membership.NewView(previous.Facts, c, v.peerFiles(), previous))
	if previous.Source == membership.FromStoredRules { // a new server records its membership only once it serves
		v.actors.send(&membershipChanged{})
	}
}

// setView publishes a view, and makes its servers reachable.
func (v *activeView) setView(view membership.View) {
	v.ownLine.Store(new(v.ownLineIn(view.Membership)))
	v.admissionMu.Lock()
	v.active.Store(&view)
	v.admission.OnViewChanged(view)
	v.admissionMu.Unlock()
	for _, s := range view.Servers {
		v.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
	v.o.State.Membership.Store(&view)
}

func (v *activeView) peerFiles() []membership.ConfigFile {
	return handshake.FilesOf(v.o.Network.PeerHellos())
}

// View implements state.MemberAddresses.
func (v *activeView) View() membership.View { return v.active.Load().WithPeers(v.peerFiles()) }

// admit returns where to dial a non-member, if it may have a link.
func (v *activeView) admit(h peermsg.Hello) (address string, admitted bool) {
	peers := v.peerFiles()
	v.admissionMu.Lock()
	defer v.admissionMu.Unlock()
	return v.admission.Admit(v.active.Load().WithPeers(peers), h)
}

// MayStayLinked implements peer.Ensemble.
func (v *activeView) MayStayLinked(nonMember, leader wire.ServerID) bool {
	view := v.View()
	v.admissionMu.Lock()
	defer v.admissionMu.Unlock()
	return v.admission.MayStayLinked(view, nonMember, leader)
}

// QuorumConfig returns the voters and observers of the active membership.
func (v *activeView) QuorumConfig() quorum.Config { return v.active.Load().Quorum }

// ActiveMembership implements leader.AddressBook.
func (v *activeView) ActiveMembership() membership.Membership { return v.active.Load().Membership }

// HasAddress implements peer.Ensemble.
func (v *activeView) HasAddress(id wire.ServerID) bool { return v.active.Load().Lists(id) }

// Listings implements leader.AddressBook. A peer's listing is that of its handshake.
func (v *activeView) Listings() membership.Listings {
	all := membership.Listings{v.o.Config.MyID: v.active.Load().Membership}
	for _, h := range v.o.Network.PeerHellos() {
		if h.SplitBrainInfo != nil {
			all[h.Server] = listingOf(h.SplitBrainInfo)
		}
	}
	return all
}

// observeMembership notes which members are new, or have another address.
func (v *activeView) observeMembership() {
	addresses := make(map[wire.ServerID]string)
	for _, s := range v.active.Load().Servers {
		addresses[s.ID] = s.QuorumAddress()
	}
	v.o.State.Replacements.ObserveMembership(addresses)
}

// listingOf returns the addresses at which a peer dials the members.
func listingOf(l *peermsg.SplitBrainInfo) (listing membership.Membership) {
	ids := slices.Sorted(maps.Keys(l.CommittedAddresses))
	if len(ids) != len(l.Members) {
		return listing
	}
	for i, id := range ids {
		if s, ok := serverAt(id, l.Members[i]); ok {
			listing.Servers = append(listing.Servers, s)
		}
	}
	return listing
}
