package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/config"
	"troupe/actors/config/serverlist"
	"troupe/actors/ensemble/link"
	"troupe/actors/ensemble/peer"
	"troupe/actors/ensemble/reason"
	"troupe/actors/ensemble/recovery"
	"troupe/actors/telemetry/metrics"
	"troupe/cluster/handshake"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/persistence"
	"troupe/persistence/metadata"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// ensemble implements peer.Ensemble. The membership comes from the configuration file until the first dynamic
// reconfiguration, and from the tree after that.
type ensemble struct {
	r                      *Replica
	m                      *recovery.Data
	list                   atomic.Pointer[serverlist.Membership]
	version                atomic.Uint64 // version of the active membership; 0 if it comes from zoo.cfg
	loggedDifferences      sync.Map      // per server: the settings differences that were last logged
	storing                sync.Mutex    // serializes writes of membership files
	unreachableAtBootstrap sync.Map      // voters that were unreachable at bootstrap and have not connected since
	memberState                          // stored id and membership; only for self-managed servers
	origin                 atomic.Uint64 // last zxid of the imported data; 0 if nothing was imported
	restored               restored
	withdrawn              atomic.Bool // another process has this server's id
}

// newEnsemble returns the ensemble, with the membership from the tree if it has one.
func (r *Replica) newEnsemble(m *recovery.Data) (*ensemble, error) {
	e := &ensemble{r: r, m: m}
	r.o.Config.CurrentSharedSettings() // warm the cache, so that no handshake waits for the slow first call
	e.origin.Store(uint64(m.ImportedZxid))
	list, version := m.Tree.Membership()
	servers, err := r.o.Config.List(), error(nil)
	if list != "" {
		servers, err = serverlist.Parse(list)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: /zookeeper/config: %w", persistence.ErrDamaged, err)
	}
	for _, d := range compareLists(r.o.Config, servers) {
		r.o.Log.Warn().Str("code", "membership_differs_from_config").Strs("lines", d.Lines).Msg(d.Text)
	}
	logged, err := m.LoggedMemberships()
	if err != nil {
		return nil, err
	}
	// The configuration files may already list a new membership whose commit the log has not recorded yet. In that case
	// use the previous membership, like the servers that have not seen the change.
	isFile := func(l serverlist.Membership) bool {
		return l.QuorumConfig().QuorumRuleText() == servers.QuorumConfig().QuorumRuleText()
	}
	if list == "" && slices.IndexFunc(logged, isFile) > 0 {
		servers = logged[0]
	}
	e.set(servers, version)
	if r.o.Config.Gather.Enabled() {
		if e.stored, err = metadata.MembershipOf(r.o.Config.DataDir, r.o.Persistence.Files); err != nil {
			return nil, err
		}
	}
	// Remove from the network any server that the configuration file lists but the active membership does not. Such a
	// server must connect as a non-member, by asking for a link.
	r.o.Network.RetainServers(func(id wire.ServerID) bool {
		return slices.ContainsFunc(servers.Servers, func(s serverlist.Server) bool { return s.ID == id })
	})
	if e.restored, err = r.readRestored(); err != nil {
		return nil, err
	}
	e.addUncommittedAddresses(logged)
	return e, e.loadAbsentVoters()
}

// addUncommittedAddresses registers the addresses of servers that appear only in uncommitted reconfigurations, because an election
// needs a quorum of both the old and the new membership.
func (e *ensemble) addUncommittedAddresses(lists []serverlist.Membership) {
	known := e.list.Load().Servers
	for _, l := range lists {
		e.setAddresses(slices.DeleteFunc(slices.Clone(l.Servers), func(s serverlist.Server) bool {
			return slices.ContainsFunc(known, func(k serverlist.Server) bool { return k.ID == s.ID })
		}))
	}
}

// set puts a membership in effect.
func (e *ensemble) set(list serverlist.Membership, version wire.Zxid) {
	e.list.Store(&list)
	e.version.Store(uint64(version))
	e.setAddresses(list.Servers)
	if version != 0 {
		e.r.o.Metrics.Ensemble.Membership.Store(&metrics.Membership{Servers: list.String(), Version: version})
	}
}

// setAddresses sets the addresses of servers.
func (e *ensemble) setAddresses(servers []serverlist.Server) {
	for _, s := range servers {
		e.r.o.Network.SetPeerAddress(s.ID, s.QuorumAddress())
	}
}

func (e *ensemble) members() []peermsg.Member {
	return config.Config{Servers: e.list.Load().Servers}.Members()
}

// ApplyMembership implements peer.Ensemble.
func (e *ensemble) ApplyMembership(list string, version wire.Zxid) {
	servers, err := serverlist.Parse(list)
	if err != nil {
		e.r.o.Log.Error().Str("code", "membership_undecodable").Err(err).Str("list", list).Msg("bug: the ensemble's new membership cannot be decoded")
		return
	}
	e.set(servers, version)
	e.r.busy.Go(func() {
		e.storeMembership(servers, version)
		e.storeMemberState(servers, version, false, 0)
	})
}

// SetNonMemberAddress implements peer.Ensemble.
func (e *ensemble) SetNonMemberAddress(id wire.ServerID, address string) {
	e.r.o.Network.SetPeerAddress(id, address)
}

// hasOnlyImportedData reports whether this server holds only restored or imported data.
func (e *ensemble) hasOnlyImportedData() bool {
	last := recovery.LogEnd(e.m.Log())
	return last != 0 && uint64(last) == e.origin.Load()
}

// UnreachableReason implements peer.Ensemble.
func (e *ensemble) UnreachableReason(id wire.ServerID) string { return e.r.o.Network.LastError(id) }

// ForgetAddress implements peer.Ensemble.
func (e *ensemble) ForgetAddress(id wire.ServerID) {
	e.r.o.Network.RemoveServer(id)
	e.SetPeerWarning(id, health.Reason{}) // warnings about a removed server are obsolete
}

// LinkOptions implements peer.Ensemble.
func (e *ensemble) LinkOptions(id wire.ServerID) link.Options {
	cfg := e.r.o.Config
	self := cfg.Self()
	return link.Options{Network: e.r.o.Network, Peer: id, PeerTimeout: cfg.PeerTimeout, Log: e.r.o.Log,
		Hello: func() peermsg.Hello {
			h := e.identity()
			h.ProcessID, h.Address, h.DataImported, h.StaticMembership = e.r.o.ProcessID, self.FirstQuorumAddress(), e.hasOnlyImportedData(), !cfg.Gather.Enabled()
			h.SharedSettings = append(slices.Clip(cfg.CurrentSharedSettings()), cfg.AdminURLSetting(), config.ReleaseSetting())
			h.RecordVersions, h.ClusterVersions = peermsg.VersionRange{Low: 1, High: 1}, peermsg.VersionRange{Low: 1, High: schema.MaxClusterVersion}
			// Room for a full batch of records plus the largest client request.
			h.MaxMessageBytes = link.DefaultMaxMessageBytes + uint64(cfg.JuteMaxBuffer)
			return h
		},
		CheckHello: e.check}
}

// identity returns the part of this server's Hello that describes its data and its membership.
func (e *ensemble) identity() peermsg.Hello {
	return peermsg.Hello{Server: e.r.o.Config.MyID, ClusterID: e.id(), Members: e.members(), ConfigVersion: e.version.Load(), QuorumGroups: e.groups(),
		StoredData: e.dataSummary(), Leaderless: e.r.o.Metrics.Role() == "", Restore: e.restored.point}
}

// check validates a peer's handshake. It refuses a peer whose data, cluster id or quorum configuration is incompatible
// with this server's.
func (e *ensemble) check(h peermsg.Hello) error {
	own := handshake.LocalState{Hello: e.identity(), ReplacedClusterIDs: e.restored.replaced, MayIncludeStandaloneLog: e.includes}
	own.Hello.StoredData.ClusterID = e.m.Log().ClusterID()
	verdict, err := handshake.CheckData(own, h)
	// While the member with that id is linked, the Hello is from another process, and says nothing about the member.
	if e.r.o.Network.PeerHello(h.Server) != nil {
		return err
	}
	switch verdict {
	case handshake.Accepted:
		e.compareSettings(h)
		return handshake.CheckQuorumRule(own.Hello, h)
	case handshake.RestoreConflict:
		e.SetPeerWarning(h.Server, reason.RestoreConflict.New(err))
	case handshake.UnrelatedData:
		mismatch := clusterIDMismatch(own.Hello, h)
		e.SetPeerWarning(h.Server, mismatch)
		return mismatch
	}
	return err
}

// compareSettings records another server's admin URL and release, and logs how its settings differ from this server's
// whenever the differences change.
func (e *ensemble) compareSettings(h peermsg.Hello) {
	e.r.o.Metrics.Ensemble.AdminURLs.Store(h.Server, config.PeerAdminURL(h.SharedSettings))
	e.r.o.Metrics.Ensemble.PeerReleases.Store(h.Server, health.Release{Version: config.PeerRelease(h.SharedSettings), MaxClusterVersion: h.ClusterVersions.High, PinsClusterVersion: config.PeerHoldsClusterVersion(h.SharedSettings)})
	differences := config.DiffSharedSettings(e.r.o.Config.CurrentSharedSettings(), h.SharedSettings)
	text := strings.Join(differences, "\n")
	if was, _ := e.loggedDifferences.Swap(h.Server, text); text != "" && was != text {
		e.r.o.Log.Warn().Str("code", "settings_mismatch").Int64("peer", int64(h.Server)).Strs("differences", differences).
			Msg("a peer's zoo.cfg differs from this server's in settings that have to be the same on all servers")
	}
}

// id returns the cluster id that this server announces to its peers. It may differ from the stored id: see
// node.LocalState.ClusterID.
func (e *ensemble) id() string {
	log := e.m.Log()
	f := node.LocalState{LastZxid: recovery.LogEnd(log), StoredClusterID: log.ClusterID()}
	_, f.CurrentEpoch = log.Epochs()
	// Imported data may also have arrived in a snapshot from another server.
	if f.Imported, _ = log.ImportStatus(); !f.Imported {
		f.Imported = strings.HasPrefix(f.ClusterID(), importedID+"-") && uint64(f.LastZxid) == e.origin.Load()
	}
	return f.ClusterID()
}

// nonMemberCheck returns the handshake check for a non-member that asks for a link. An accepted non-member can catch up
// before it is added, or learn of a reconfiguration that it has missed.
func (e *ensemble) nonMemberCheck(root *actor.RootContext, to *actor.PID) func(peermsg.Hello) error {
	return func(h peermsg.Hello) error {
		if !e.r.o.Config.Reconfig {
			return errors.New("servers cannot be added while the ensemble runs: set reconfigEnabled=true, or add the new server to zoo.cfg on all servers")
		}
		if err := handshake.CheckClusterID(e.id(), h); err != nil {
			return err
		}
		e.SetNonMemberAddress(h.Server, h.Address)
		root.Send(to, &peer.UnknownPeer{ID: h.Server, Address: h.Address})
		return nil
	}
}
