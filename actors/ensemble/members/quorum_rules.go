package members

import (
	"fmt"
	"slices"

	"troupe/actors/state"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
)

// loadStaticMembership puts in effect the quorum rules that this server has stored: see quorum.Static. With
// trustEmptyServers, the file's rule replaces them at once.
func (e *Ensemble) loadStaticMembership() error {
	cfg := e.o.Config
	file := cfg.List().QuorumConfig()
	rules, err := metadata.QuorumRules(cfg.DataDir, e.o.Persistence.Files)
	if err != nil {
		return err
	}
	// The replica also restarts after a snapshot, and must then keep the rules that came with it.
	isForced := cfg.TrustEmpty && !e.o.State.GotQuorumRules.Load()
	if isForced && !slices.Equal(rules, file.Rules()) {
		rules = nil
	}
	c, err := file.WithStoredRules(rules)
	if err != nil {
		return fmt.Errorf("%w: cannot parse the stored quorum configuration (voters, groups and weights): %w", persistence.ErrDamaged, err)
	}
	if c.DiffersFromFile() {
		e.o.Log.Warn().Str("code", "quorum_rules_changed").Str("now", file.Describe()).Strs("before", []string{c.Describe()}).
			Msg("the voters, groups or weights in the configuration file are not those in effect; they take effect once enough servers run with them")
	}
	previous, _ := membership.Parse(e.stored.Config) // without the previous lines, the peers' files supply the addresses
	e.activateStatic(c, previous)
	return nil
}

// ApplyQuorumRules implements peer.Ensemble.
func (e *Ensemble) ApplyQuorumRules(c quorum.Config) {
	if c.HasStoredRules() {
		e.o.State.GotQuorumRules.Store(true)
	}
	previous := e.active.Load()
	e.activateStatic(c, previous.Membership)
	if previous.config.HasStoredRules() { // a new server records its membership only once it serves
		e.send(&membershipChanged{})
	}
}

// activateStatic puts a static configuration in effect. A voter that this server's file lacks keeps its previous line, or
// gets the one in a peer's file.
func (e *Ensemble) activateStatic(c quorum.Config, previous membership.Membership) {
	file := e.o.Config.List()
	active := &activeMembership{Membership: file, config: c, filesOnceInEffect: e.filesOnceInEffect(c)}
	active.Groups = c.Groups
	active.Servers = nil
	for _, id := range c.AllServers() {
		s, found := file.Server(id)
		if !found {
			s, found = previous.Server(id)
		}
		if !found {
			s, found = e.lineInMembersFiles(c, id)
		}
		if !found {
			continue
		}
		s.Role = membership.Observer
		if slices.Contains(c.Voters, id) {
			s.Role = membership.Participant
		}
		active.Servers = append(active.Servers, s)
	}
	e.setActive(active)
	var shown *state.Membership
	if c.DiffersFromFile() {
		shown = &state.Membership{Servers: active.String()}
	}
	e.o.State.Membership.Store(shown)
}

// ActiveMembership implements leader.AddressBook.
func (e *Ensemble) ActiveMembership() string { return e.active.Load().String() }

// HasAddress implements peer.Ensemble.
func (e *Ensemble) HasAddress(id wire.ServerID) bool { return e.active.Load().lists(id) }

// storeInitialRule records the first voters of a self-managed server that serves, so that it does not start standalone.
func (a *membersActor) storeInitialRule() {
	active := a.active.Load()
	if !a.o.Config.Gather.Enabled() || active.version != 0 || a.initialRuleStored {
		return
	}
	a.initialRuleStored = true
	a.write(func() {
		if err := metadata.SetQuorumRules(a.o.Config.DataDir, a.o.Persistence.Files, active.config.Rules()); err != nil {
			a.o.Log.Warn().Str("code", "quorum_rules_not_stored").Err(err).Msg("the quorum configuration (voters, groups and weights) could not be stored")
		}
	})
}
