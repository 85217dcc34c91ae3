package peer

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/ensemble/peerrpc"
	"troupe/actors/internal/ensemble/elector"
	"troupe/actors/internal/ensemble/link"
	"troupe/actors/internal/ensemble/role"
	"troupe/actors/telemetry/event"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Ensemble is the peer's access to the other servers, whose addresses may change at run time.
type Ensemble interface {
	// LinkOptions returns the options for the link to a server. The caller adds the event and message callbacks.
	LinkOptions(wire.ServerID) link.Options
	// ApplyMembership puts a new membership in effect. When it returns, servers can be reached at their new addresses.
	ApplyMembership(next membership.Membership, version wire.Zxid)
	// ApplyQuorumRules puts a static configuration in effect, with the addresses that are known by now.
	ApplyQuorumRules(quorum.Config)
	// HasAddress reports whether the address of a member is known. A static voter may be in no linked server's file.
	HasAddress(wire.ServerID) bool
	// MayStayLinked reports whether a server outside a static membership may still have the data.
	MayStayLinked(nonMember, leader wire.ServerID) bool
	// SetNonMemberAddress sets the address of a server that is not in the membership.
	SetNonMemberAddress(id wire.ServerID, address string)
	// UnreachableReason returns why a server is unreachable and how to fix it, or "" if the cause is unknown.
	UnreachableReason(wire.ServerID) health.Reason
	// ChangedIDs says which machines had other ids before this start, or returns "".
	ChangedIDs() string
	// ChangedIDsAt returns the ChangedIDs of a linked peer, as of the handshake.
	ChangedIDsAt(id wire.ServerID) string
	// ForgetAddress deletes the address of a server whose link has ended.
	ForgetAddress(wire.ServerID)
	// PeerHasData probes a server's client port to find out whether it has data and whether it runs standalone. It may
	// block for several seconds.
	PeerHasData(context.Context, wire.ServerID) (hasData, alone bool)
	// RunsStandalone probes a server's client port and reports whether it runs standalone, with or without data.
	RunsStandalone(context.Context, wire.ServerID) bool
	// RunsZooKeeper reports whether Apache ZooKeeper runs in a member's place. It may block for a second.
	RunsZooKeeper(wire.ServerID) bool
	// CheckUnrelatedData returns an error if both this server and the sender of h have data, and their histories are
	// unrelated.
	CheckUnrelatedData(h peermsg.Hello) error
	// StoreAbsentVoters persists that an election has gone on without these voters, and WarnOfAbsentVoters shows it to
	// operators. SetPeerWarning ends both.
	StoreAbsentVoters([]wire.ServerID)
	WarnOfAbsentVoters([]wire.ServerID)
	// SetPeerWarning sets a warning for operators about another server, shown while this one serves. The zero Reason
	// clears it.
	SetPeerWarning(about wire.ServerID, what health.Reason)
	// EndStandaloneWarning clears the warning that a member runs standalone. An absent voter is still absent.
	EndStandaloneWarning(wire.ServerID)
	// DataConflict returns the cluster id mismatch or restore conflict for which this server and the given one reject
	// each other, or the zero Reason if there is none.
	DataConflict(wire.ServerID) health.Reason
	// LocalState describes this server's disk and configuration. Any goroutine may call it.
	LocalState() node.LocalState
	// Probe sends a split-brain probe with this server's history (its lineage) to an address. It returns the lineage of
	// the member at that address, or nil if none answers. Of this process itself, it returns only the ProcessID.
	Probe(ctx context.Context, address string, own peermsg.SplitBrainInfo) *peermsg.SplitBrainInfo
	// Query returns the lineage of a linked member, or nil if it does not answer.
	Query(context.Context, node.QueryMember) *peermsg.SplitBrainInfo
	// OnProbe sets the handler that answers other servers' split-brain probes. nil removes the handler.
	OnProbe(func(peerrpc.Caller) peermsg.SplitBrainInfo)
	// WithdrawFromDiscovery stops presenting this process as a member, so that no peer takes its address for the member's.
	WithdrawFromDiscovery()
	// Discover resolves ensemble.servers to addresses. It returns none if the lookup fails, and may block for seconds.
	Discover(context.Context) []string
}

// requestedLinkTimeout is how long a link that only the other server needs may take to come up.
const requestedLinkTimeout = 30 * time.Second

// servers returns the latest membership in the log, which may not be committed yet.
func (p *Peer) servers() quorum.Config { return p.position.LatestConfig() }

// connect starts the links to members. The link to a removed server is kept while it is up, because that server still
// follows the leader and serves its clients.
func (p *Peer) connect(c actor.Context) {
	if p.o.Ensemble == nil {
		return
	}
	p.reviewOptionalLinks(c)
	all := p.servers().AllServers()
	for _, id := range all {
		if id != p.o.Self && p.links[id] == nil && !p.lacksAddress(id) && !p.isOptional(id) {
			p.spawnLink(c, id)
		}
	}
	known := slices.Collect(maps.Keys(p.links))
	for id := range p.optionalLinks.Range {
		known = append(known, id.(wire.ServerID))
	}
	for _, id := range known {
		if !slices.Contains(all, id) {
			p.dropUnneededLink(c, id)
		}
	}
}

// onUnknownPeer starts a link to a non-member that has asked for one, so that it can follow the leader and catch up
// before it is added.
func (p *Peer) onUnknownPeer(c actor.Context, m *UnknownPeer) {
	if p.links[m.ID] != nil || p.node.Stopped() {
		return
	}
	// Set the address again, because ForgetAddress may have deleted it in the meantime.
	p.o.Ensemble.SetNonMemberAddress(m.ID, m.Address)
	p.spawnLink(c, m.ID)
	sendAfter(c, requestedLinkTimeout, &requestedLinkDue{m.ID})
}

// disconnectUnlisted ends the links to the servers that the files of a static membership list no longer.
func (p *Peer) disconnectUnlisted(c actor.Context) {
	config := p.servers()
	if !p.node.IsServing() || config.Static == nil {
		return
	}
	members := config.AllServers()
	for id, l := range p.links {
		if p.reachable[id] && !slices.Contains(members, id) && !p.o.Ensemble.MayStayLinked(id, p.node.Leader()) {
			c.Send(l, &link.Disconnect{Reason: "no member's server.N lines list the peer"})
		}
	}
}

// onConfigured puts a new membership in effect.
func (p *Peer) onConfigured(c actor.Context, m *role.ConfigChanged) {
	// Drop the stale uncommitted records; the role returns the current ones when it ends.
	p.position.Config = m.Config
	p.position.UnappliedBatches = nil
	change := membership.Diff(m.Change.From, m.Change.To)
	event.Event{Type: event.MembershipChanged, Detail: change, Key: event.MembershipKey(m.Zxid)}.Emit(p.o.Events, p.o.Logger).
		Ints64("voters", role.ServerIDsForLog(m.Config.Voters)).Ints64("observers", role.ServerIDsForLog(m.Config.Observers)).
		Str("change", change).Stringer("membership_version", m.Zxid).Msg("the membership has changed")
	if p.o.Ensemble != nil {
		p.o.Ensemble.ApplyMembership(m.Change.To, m.Zxid)
	}
	p.announceMembership(c)
}

// lacksAddress reports whether a voter of a static membership cannot be dialed yet.
func (p *Peer) lacksAddress(id wire.ServerID) bool {
	return p.servers().Static != nil && !p.o.Ensemble.HasAddress(id)
}

// findMissingAddresses links to the voters whose addresses only the file of a new peer has.
func (p *Peer) findMissingAddresses(c actor.Context) {
	if slices.ContainsFunc(p.servers().AllVoters(), p.lacksAddress) {
		p.o.Ensemble.ApplyQuorumRules(p.position.Config)
		p.connect(c)
	}
}

// onQuorumRulesChanged puts other rules of a static membership in effect.
func (p *Peer) onQuorumRulesChanged(c actor.Context, next quorum.Config) {
	if p.position.Config.HasStoredRules() && next.Former == nil {
		event.Event{Type: event.MembershipChanged, Detail: next.Describe()}.Emit(p.o.Events, p.o.Logger).
			Ints64("voters", role.ServerIDsForLog(next.Voters)).Ints64("observers", role.ServerIDsForLog(next.Observers)).
			Str("change", next.Describe()).Msg("the membership has changed")
	}
	p.position.Config = next
	p.o.Ensemble.ApplyQuorumRules(next)
	p.announceMembership(c)
}

// announceMembership brings the elector, the links and this server's mode in line with a new membership.
func (p *Peer) announceMembership(c actor.Context) {
	c.Send(p.elector, &elector.ConfigChanged{Config: p.servers()})
	p.connect(c)
	p.reviewSilence(c)
	if p.node.IsServing() {
		p.o.OnRoleChange(p.mode())
	}
}
