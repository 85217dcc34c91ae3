package members

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/config"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/recovery"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Options configure an Ensemble, or a Bootstrap.
type Options struct {
	Config      *config.Config
	Persistence persistence.Options
	State       *state.Server
	Metrics     *metrics.Registry
	Log         zerolog.Logger
	Events      *event.Bus
	Network     *link.Network
	ProcessID   uint64 // identifies this OS process
	// HasClientWrites reports whether a client has ever changed the tree. Any goroutine may call it.
	HasClientWrites func() bool
}

// Ensemble implements peer.Ensemble. The membership comes from the configuration file until the first dynamic
// reconfiguration, and from the tree after that. Once Connect has returned, any goroutine may call its methods.
type Ensemble struct {
	o        Options
	data     *recovery.Data
	stored   metadata.Membership // the membership file, as of startup
	restored restoreOrigin
	// sharedSettings returns the settings that a handshake compares.
	sharedSettings func() []peermsg.Setting

	// These fields are set by Spawn and Connect.
	root          *actor.RootContext
	members, peer *actor.PID
	diskUsers     *sync.WaitGroup // goroutines that must end before the data files close
	importedZxid  wire.Zxid       // last zxid of the imported data; 0 if nothing was imported

	active     atomic.Pointer[activeMembership] // written by the peer actor
	published  atomic.Pointer[publishedState]   // written by the members actor
	lostWrites lostWritesLocks
	proofs     addressProofs
}

// activeMembership is the membership that is in effect.
type activeMembership struct {
	membership.Membership           // with the addresses that this server dials
	version               wire.Zxid // 0 if the membership comes from zoo.cfg or from a bootstrap
	// config has the quorum rules. While the files are being edited, it may have voters whose lines are not known yet.
	config            quorum.Config
	filesOnceInEffect map[process]bool // see the method of that name
	// stored is the membership as a reconfiguration has stored it, in an ensemble with server.N lines; otherwise empty.
	stored membership.Membership
	// own is this server's line for its dynamicConfigFile. It has the addresses on which the server listens.
	own membership.Server
}

// asStored returns the membership without this server's corrections.
func (a *activeMembership) asStored() membership.Membership {
	if len(a.stored.Servers) == 0 {
		return a.Membership
	}
	return a.stored
}

// lists reports whether a server is a member.
func (a *activeMembership) lists(id wire.ServerID) bool {
	_, listed := a.Server(id)
	return listed
}

// publishedState is the part of the members actor's state that other goroutines read.
type publishedState struct {
	request        peermsg.MembershipRequest  // this server's request to the leader; "" if there is none
	addressChanges []membership.AddressChange // what the last round of address discovery has found
	withdrawn      bool                       // another process has this server's id
}

// Load reads a member's metadata files, and returns its ensemble with the membership from the tree, if that has one.
func Load(o Options, data *recovery.Data) (e *Ensemble, err error) {
	e = &Ensemble{o: o, data: data, importedZxid: data.ImportedZxid, sharedSettings: config.MemoizePerCredentials(o.Config, (*config.Config).SharedSettings)}
	e.published.Store(new(publishedState))
	steps := []func() error{e.discardDamagedFiles, data.ComputeFingerprint, e.loadMemberState, e.loadRestored, e.loadMembership,
		e.loadLostWrites}
	for _, step := range steps {
		if err := step(); err != nil {
			return nil, err
		}
	}
	o.State.Addresses.Store(new(state.MemberAddresses(e)))
	return e, nil
}

// discardDamagedFiles removes the damaged metadata files that a server can do without.
func (e *Ensemble) discardDamagedFiles() error {
	removed, err := metadata.RemoveDamagedAdvisoryFiles(e.o.Config.DataDir, e.o.Persistence.Files)
	if len(removed) > 0 {
		e.logDiscarded(removed...)
	}
	return err
}

func (e *Ensemble) logDiscarded(files ...string) {
	e.o.Log.Warn().Str("code", "metadata_file_discarded").Strs("files", files).
		Msg("these files in dataDir were damaged, and are discarded; they hold no data, and the server starts without them")
}

// loadMembership puts the recovered membership in effect.
func (e *Ensemble) loadMembership() error {
	list, version := e.data.Tree.Membership()
	servers := e.o.Config.List()
	if list != "" {
		var err error
		servers, err = membership.Parse(list)
		if err != nil {
			return fmt.Errorf("%w: /zookeeper/config: %w", persistence.ErrDamaged, err)
		}
	}
	if list != "" {
		for _, d := range compareLists(e.o.Config, servers) {
			e.o.Log.Warn().Str("code", "membership_differs_from_config").Strs("lines", d.Lines).Msg(d.Text)
		}
	}
	logged, err := e.data.LoggedMemberships()
	if err != nil {
		return err
	}
	// The configuration files may already list a new membership whose commit the log has not recorded yet. In that case
	// use the previous membership, like the servers that have not seen the change.
	isFile := func(l membership.Membership) bool {
		return l.QuorumConfig().QuorumRuleText() == servers.QuorumConfig().QuorumRuleText()
	}
	if list == "" && slices.IndexFunc(logged, isFile) > 0 {
		servers = logged[0]
	}
	if list != "" || e.o.Config.Gather.Enabled() {
		e.activate(servers, version)
	} else if err := e.loadStaticMembership(); err != nil {
		return err
	}
	active := e.active.Load()
	// A server that the configuration file lists, but the active membership does not, must connect as a non-member.
	e.o.Network.RetainServers(active.lists)
	// An election needs a quorum of both the old and the new membership of an uncommitted reconfiguration.
	for _, l := range logged {
		for _, s := range l.CorrectedBy(e.o.Config.List()).Servers {
			if !active.lists(s.ID) {
				e.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
			}
		}
	}
	return nil
}

// activate puts a membership in effect. Where an earlier release has stored an address that leads nowhere, this server
// dials the one in its zoo.cfg. That needs no quorum.
func (e *Ensemble) activate(list membership.Membership, version wire.Zxid) {
	active := &activeMembership{version: version, config: list.QuorumConfig()}
	if !e.o.Config.Gather.Enabled() {
		if version != 0 {
			active.stored = list
		}
		list = list.CorrectedBy(e.o.Config.List())
	}
	active.Membership = list
	e.setActive(active)
	if version != 0 {
		e.o.State.Membership.Store(&state.Membership{Servers: list.String(), Version: version})
	}
}

// setActive publishes a membership, and makes its servers reachable.
func (e *Ensemble) setActive(active *activeMembership) {
	active.own = e.ownLineIn(active.Membership)
	e.active.Store(active)
	for _, s := range active.Servers {
		e.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
}

// QuorumConfig returns the voters and observers of the active membership.
func (e *Ensemble) QuorumConfig() quorum.Config { return e.active.Load().config }

// ApplyMembership implements peer.Ensemble.
func (e *Ensemble) ApplyMembership(list string, version wire.Zxid) {
	servers, err := membership.Parse(list)
	if err != nil {
		e.o.Log.Error().Str("code", "membership_undecodable").Err(err).Str("list", list).Msg("bug: the ensemble's new membership cannot be decoded")
		return
	}
	e.activate(servers, version)
	e.send(&membershipChanged{})
}

// SetNonMemberAddress implements peer.Ensemble.
func (e *Ensemble) SetNonMemberAddress(id wire.ServerID, address string) {
	e.o.Network.SetPeerAddress(id, address)
}

// UnreachableReason implements peer.Ensemble.
func (e *Ensemble) UnreachableReason(id wire.ServerID) string {
	active := e.active.Load()
	why := e.o.Network.LastError(id)
	if s, _ := active.Server(id); why != "" && len(active.stored.Servers) > 0 && active.IsUnreachableWildcard(s) {
		return reason.PeerUnreachable.Format(id, fmt.Sprintf("the stored membership lists it at the wildcard %s; "+
			"put its real address into the line server.%d of this server's configuration, and restart this server", s.QuorumAddress(), id))
	}
	return why
}

// ForgetAddress implements peer.Ensemble.
func (e *Ensemble) ForgetAddress(id wire.ServerID) {
	e.o.Network.RemoveServer(id)
	e.SetPeerWarning(id, health.Reason{}) // warnings about a removed server are obsolete
}

// WithdrawFromDiscovery implements peer.Ensemble.
func (e *Ensemble) WithdrawFromDiscovery() { e.send(&duplicateDetected{}) }

// send sends a message to the members actor.
func (e *Ensemble) send(m any) { e.root.Send(e.members, m) }
