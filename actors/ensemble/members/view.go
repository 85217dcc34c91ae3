package members

import (
	"fmt"
	"maps"
	"slices"

	"troupe/cluster/handshake"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// loadMembership puts the recovered membership in effect.
func (e *Ensemble) loadMembership() error {
	start, err := e.readStart()
	if err != nil {
		return err
	}
	view, err := start.View()
	if err != nil {
		return fmt.Errorf("%w: cannot parse the stored quorum configuration (voters, groups and weights): %w", persistence.ErrDamaged, err)
	}
	if view.Source == membership.FromLog {
		for _, d := range compareLists(e.o.Config, view.Logged) {
			e.o.Log.Warn().Str("code", "membership_differs_from_config").Strs("lines", d.Lines).Msg(d.Text)
		}
	}
	if view.Quorum.DiffersFromFile() {
		e.o.Log.Warn().Str("code", "quorum_rules_changed").Str("now", view.File.QuorumConfig().Describe()).Strs("before", []string{view.Quorum.Describe()}).
			Msg("the voters, groups or weights in the configuration file are not those in effect; they take effect once enough servers run with them")
	}
	e.setView(view)
	// A server that the configuration file lists, but the active membership does not, must connect as a non-member.
	e.o.Network.RetainServers(view.Lists)
	for _, s := range start.PendingServers(view) {
		e.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
	return nil
}

// readStart reads what the configuration and the disk say about the membership.
func (e *Ensemble) readStart() (s membership.Start, err error) {
	cfg := e.o.Config
	s.Facts = membership.Facts{Self: cfg.MyID, SelfManaged: cfg.Gather.Enabled(), File: cfg.List()}
	// The replica also restarts after a snapshot, and must then keep the rules that came with it.
	s.OverrideRules = cfg.TrustEmpty && !e.o.State.GotQuorumRules.Load()
	if s.Last, err = membership.Parse(e.stored.Config); err != nil { // the peers' files supply the addresses instead
		e.o.Log.Warn().Str("code", "membership_undecodable").Err(err).Msg("the last membership in dataDir cannot be decoded, and is ignored")
	}
	if s.Logged, s.Version, err = e.data.Membership(); err != nil {
		return s, err
	}
	if s.Pending, err = e.data.LoggedMemberships(); err != nil {
		return s, err
	}
	s.Rules, err = metadata.QuorumRules(cfg.DataDir, e.o.Persistence.Files)
	return s, err
}

// ApplyMembership implements peer.Ensemble.
func (e *Ensemble) ApplyMembership(next membership.Membership, version wire.Zxid) {
	previous := *e.active.Load()
	facts := previous.Facts
	facts.Logged = next
	facts.Version = version
	e.setView(membership.NewView(facts, previous.Quorum, e.peerFiles(), previous))
	e.send(&membershipChanged{})
}

// ApplyQuorumRules implements peer.Ensemble.
func (e *Ensemble) ApplyQuorumRules(c quorum.Config) {
	if c.HasStoredRules() {
		e.o.State.GotQuorumRules.Store(true)
	}
	previous := *e.active.Load()
	e.setView(membership.NewView(previous.Facts, c, e.peerFiles(), previous))
	if previous.Source == membership.FromStoredRules { // a new server records its membership only once it serves
		e.send(&membershipChanged{})
	}
}

// setView publishes a view, and makes its servers reachable.
func (e *Ensemble) setView(view membership.View) {
	e.ownLine.Store(new(e.ownLineIn(view.Membership)))
	e.active.Store(&view)
	for _, s := range view.Servers {
		e.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
	e.o.State.Membership.Store(&view)
}

func (e *Ensemble) peerFiles() []membership.ConfigFile {
	return handshake.FilesOf(e.o.Network.PeerHellos())
}

// View implements state.MemberAddresses.
func (e *Ensemble) View() membership.View { return e.active.Load().WithPeers(e.peerFiles()) }

// QuorumConfig returns the voters and observers of the active membership.
func (e *Ensemble) QuorumConfig() quorum.Config { return e.active.Load().Quorum }

// ActiveMembership implements leader.AddressBook.
func (e *Ensemble) ActiveMembership() membership.Membership { return e.active.Load().Membership }

// HasAddress implements peer.Ensemble.
func (e *Ensemble) HasAddress(id wire.ServerID) bool { return e.active.Load().Lists(id) }

// Listings implements leader.AddressBook. A peer's listing is that of its handshake.
func (e *Ensemble) Listings() membership.Listings {
	all := membership.Listings{e.o.Config.MyID: e.active.Load().Membership}
	for _, h := range e.o.Network.PeerHellos() {
		if h.SplitBrainInfo != nil {
			all[h.Server] = listingOf(h.SplitBrainInfo)
		}
	}
	return all
}

// observeMembership notes which members are new, or have another address.
func (e *Ensemble) observeMembership() {
	addresses := make(map[wire.ServerID]string)
	for _, s := range e.active.Load().Servers {
		addresses[s.ID] = s.QuorumAddress()
	}
	e.o.State.Replacements.ObserveMembership(addresses)
}

// listingOf returns the addresses at which a peer dials the members.
func listingOf(l *peermsg.SplitBrainInfo) (listing membership.Membership) {
	ids := slices.Sorted(maps.Keys(l.CommittedAddresses))
	if len(ids) != len(l.Members) { // release 0.2.0 sends no ids
		return listing
	}
	for i, id := range ids {
		if s, ok := serverAt(id, l.Members[i]); ok {
			listing.Servers = append(listing.Servers, s)
		}
	}
	return listing
}
