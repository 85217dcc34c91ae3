// Package bootstrap decides how a self-managed server (one configured with ensemble.servers instead of server.N lines)
// becomes a member. The server either bootstraps a new ensemble with the other expected servers, or joins an existing
// one. The package does no I/O and reads no clock.
package bootstrap

import (
	"slices"

	"troupe/cluster/membership"
	"troupe/cluster/node"
	"troupe/cluster/restore"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Bootstrapper is the state machine of a server that is not a member yet. Its driver probes all discovery addresses in
// rounds, and passes it the answers.
//
// Empty servers bootstrap in two phases. First, each must see the expected number of servers, all empty and all seeing
// the same set; it then persists a promise to form that ensemble. Second, each must see that all have made the same
// promise. So a bootstrap needs all servers to be connected, and an interrupted server finds the others either at the
// same phase or already members. A missing answer, from a server or from DNS, proves nothing, so servers wait
// indefinitely.
type Bootstrapper struct {
	info         peermsg.NodeInfo
	promised     InitialCluster
	ensembleSeen bool // a member of an ensemble has answered; from then on, this server only joins
	formerSize   int
	trustEmpty   bool
}

// Options are the initial state of a Bootstrapper.
type Options struct {
	NodeInfo               peermsg.NodeInfo // this server's own answer to discovery probes
	PromisedInitialCluster InitialCluster   // the initial membership that this server has promised before a restart
	EnsembleExists         bool             // this server has learned before a restart that an ensemble exists
	// FormerSize is the size of the ensemble that this server had left before a restore, or 0. The server bootstraps no smaller
	// one, because the other members keep their ids, and need no bootstrap to serve. For example, the first of three servers
	// still has ensemble.size=1, and would otherwise lead beside the other two.
	FormerSize int
	// TrustEmptyServers lets an empty server take the id, and so the vote, of a member whose disk is lost.
	TrustEmptyServers bool
}

// New returns a Bootstrapper.
func New(o Options) *Bootstrapper {
	o.NodeInfo.InitialCluster = string(o.PromisedInitialCluster)
	return &Bootstrapper{info: o.NodeInfo, promised: o.PromisedInitialCluster, ensembleSeen: o.EnsembleExists,
		formerSize: o.FormerSize, trustEmpty: o.TrustEmptyServers}
}

// NodeInfo returns this server's answer to discovery probes.
func (b *Bootstrapper) NodeInfo() peermsg.NodeInfo { return b.info }

// ProbeResult is the result of probing one address.
type ProbeResult struct {
	Address  string
	NodeInfo *peermsg.NodeInfo // nil: there was no answer
	Error    string            // the error, if there was no answer
	// LearnedFromProbe says that the address is not among the seeds, but belongs to a member that has probed this server. It
	// may be outdated.
	LearnedFromProbe bool

	members membership.Membership // NodeInfo.Membership, as otherAnswers has parsed it
}

// DiscoveryRound is the result of probing all addresses once.
type DiscoveryRound struct {
	DiscoveryError string // why ensemble.servers did not resolve; "" if it did
	ServerLine     string // this server's server.N line without id and role; "" while its address is unknown
	Answers        []ProbeResult
	// InStartupGrace is true during the first moments after a start (node.StartupProbeWait), in which members of an existing
	// ensemble may still probe this server. Members that have done so are among the Answers, even if discovery does not
	// list them.
	InStartupGrace bool
}

// Step is the Bootstrapper's decision after a DiscoveryRound.
type Step interface{ perform(*Bootstrapper, Host) }

// The steps that a Bootstrapper can decide on.
type (
	// PromiseInitialCluster persists the initial membership that this server agrees to, before it tells its peers. The
	// next discovery round starts at once.
	PromiseInitialCluster struct{ InitialCluster InitialCluster }
	// PersistEnsembleExists persists that an ensemble exists, so that this server never bootstraps one. The next round
	// starts at once.
	PersistEnsembleExists struct{}
	// BecomeMember makes this server a member of an ensemble, with the given server id and membership.
	BecomeMember struct {
		ID             wire.ServerID
		Membership     string // the membership, in the format of /zookeeper/config
		InitialCluster InitialCluster
		HeldAddresses  string // see peermsg.NodeInfo
	}
	// RequestJoin asks the leader at an address to add this server. The answer goes to OnJoinResponse.
	RequestJoin struct{ Leader string }
	// Wait reports why the server is waiting. The next round starts after RoundInterval.
	Wait struct {
		Cause     WaitCause
		Addresses []string // addresses of the servers that the wait is for
		Detail    string   // details, such as an error
		Count     int      // a server count: expected, found, or a peer's ensemble.size, depending on Cause
		HasLeader bool     // for HasStandaloneData: the ensemble serves, so the operator has no side to choose
	}
)

// WaitCause is why a bootstrap cannot proceed yet.
type WaitCause int

// The causes of a wait.
const (
	DiscoveryFailed       WaitCause = iota // ensemble.servers does not resolve
	OwnAddressUnknown                      // none of the addresses is this server's
	PeersUnreachable                       // some discovery addresses do not answer
	UnexpectedServerCount                  // there are more or fewer servers than expected
	EnsembleSizeMismatch                   // the servers disagree on ensemble.size
	AwaitingAgreement                      // all servers answer, but have not agreed on the initial cluster yet
	PeerHasData                            // another server has standalone data, and is in no ensemble yet
	MembersUnreachable                     // there is an ensemble, and none of its servers answers
	Leaderless                             // there is an ensemble, and it has no leader
	JoinPending                            // the leader has not admitted this server yet
	PromisedPeersMissing                   // most servers of the promised initial cluster are missing
	HasStandaloneData                      // an ensemble exists, and this server has standalone data
	AwaitingProbes                         // all servers agree, but an existing ensemble may still probe this server
	OnlyObserverHasData                    // this empty server has the address of the ensemble's only voter
	RestoreConflict                        // this server was restored from a backup, and the ensemble has other data
)

// Step returns the next action, given the results of a discovery round.
func (b *Bootstrapper) Step(r DiscoveryRound) Step {
	b.info.ServerLine = r.ServerLine
	// Servers that were restored together replace an ensemble on purpose. Its leftover members still probe their addresses,
	// and must not keep them from bootstrapping.
	if b.info.Restore.ID != "" && b.info.EnsembleSize > 1 {
		r.Answers = slices.DeleteFunc(slices.Clone(r.Answers), func(a ProbeResult) bool {
			sameBackup := a.NodeInfo != nil && a.NodeInfo.Restore.ID == b.info.Restore.ID
			return a.LearnedFromProbe && !sameBackup
		})
	}
	servers := b.otherAnswers(r)
	allSeedsAnswered := !slices.ContainsFunc(r.Answers, func(a ProbeResult) bool { return a.NodeInfo == nil && !a.LearnedFromProbe })
	if step := b.joinExisting(servers, allSeedsAnswered); step != nil {
		return step
	}
	joinOnly := b.info.EnsembleSize == 0 && b.info.Restore.ID == ""
	switch missing := unanswered(r); {
	case b.ensembleSeen || joinOnly:
		return Wait{Cause: MembersUnreachable, Addresses: missing, Detail: firstError(r)}
	case r.DiscoveryError != "":
		return Wait{Cause: DiscoveryFailed, Detail: r.DiscoveryError}
	case b.info.ServerLine == "" && len(missing) == 0:
		return Wait{Cause: OwnAddressUnknown}
	case len(missing) > 0:
		b.info.DiscoveredDiskIDs = nil
		return Wait{Cause: PeersUnreachable, Addresses: missing, Detail: firstError(r), Count: b.info.EnsembleSize}
	case len(servers)+1 < b.formerSize:
		return Wait{Cause: MembersUnreachable}
	case b.info.HasData:
		return b.seedFromStandalone(servers, r.InStartupGrace)
	}
	return b.runAgreePhase(servers, r.InStartupGrace)
}

// otherAnswers returns the answers of the other servers. A server that answers at several addresses appears once.
func (b *Bootstrapper) otherAnswers(r DiscoveryRound) (all []ProbeResult) {
	for _, a := range r.Answers {
		if a.NodeInfo != nil && a.NodeInfo.ProcessID != b.info.ProcessID &&
			!slices.ContainsFunc(all, func(o ProbeResult) bool { return o.NodeInfo.ProcessID == a.NodeInfo.ProcessID }) {
			a.members = membership.AnnouncedBy(*a.NodeInfo)
			all = append(all, a)
		}
	}
	return all
}

func unanswered(r DiscoveryRound) (all []string) {
	for _, a := range r.Answers {
		if a.NodeInfo == nil {
			all = append(all, a.Address)
		}
	}
	return all
}

// firstError returns the error of the first address that did not answer.
func firstError(r DiscoveryRound) string {
	for _, a := range r.Answers {
		if a.NodeInfo == nil {
			return a.Error
		}
	}
	return ""
}

// refuseStandaloneData names a member that has a leader, or else the given member.
func refuseStandaloneData(servers []ProbeResult, member ProbeResult) Wait {
	if i := slices.IndexFunc(servers, func(s ProbeResult) bool { return s.NodeInfo.IsMember && s.NodeInfo.Leader != "" }); i >= 0 {
		member = servers[i]
	}
	return Wait{Cause: HasStandaloneData, Addresses: []string{member.Address}, HasLeader: member.NodeInfo.Leader != ""}
}

// joinExisting decides how to join if any answer is from a member of an ensemble. Otherwise it returns nil.
func (b *Bootstrapper) joinExisting(servers []ProbeResult, allAnswered bool) Step {
	// Any ensemble that lists this server's address probes it. The one that this server's own configuration names comes
	// first, even while it has no leader.
	if slices.ContainsFunc(servers, func(s ProbeResult) bool { return s.NodeInfo.IsMember && !s.LearnedFromProbe }) {
		servers = slices.DeleteFunc(slices.Clone(servers), func(s ProbeResult) bool { return s.LearnedFromProbe && !sharesClusterWithSeed(servers, s) })
	}
	leader := ""
	leaderless := []string(nil)
	cause := Leaderless
	for _, s := range servers {
		if !s.NodeInfo.IsMember {
			continue
		}
		// Do not join with standalone data: it has no cluster id, so the leader could mistake it for a prefix of its
		// log.
		if b.info.HasData && !b.info.DataImported {
			return refuseStandaloneData(servers, s)
		}
		if id, conflict := restore.DecideJoin(b.info, *s.NodeInfo, s.members); id != 0 {
			return joinAs(id, s.NodeInfo)
		} else if conflict != "" {
			return Wait{Cause: RestoreConflict, Addresses: []string{s.Address}, Detail: conflict}
		}
		number, listed := s.members.IDAt(b.info.ServerLine)
		// A server that has left keeps its id, but must ask to rejoin, because the answering member's configuration may
		// be out of date.
		if initial, ok := InitialCluster(s.NodeInfo.InitialCluster).IDOf(b.info.DiskID); ok && b.info.ID == 0 && listed && initial == number {
			return BecomeMember{ID: number, Membership: s.NodeInfo.Membership, InitialCluster: InitialCluster(s.NodeInfo.InitialCluster)}
		}
		owner := memberWithID(servers, number)
		// The member listed at this server's address has moved, so try the id that is listed at that member's new
		// address.
		if listed && owner != nil {
			number, listed = s.members.IDAt(owner.ServerLine)
			listed = listed && memberWithID(servers, number) == nil
		}
		if listed && b.info.ID == 0 && !b.info.HasData && slices.Equal(s.members.Voters(), []wire.ServerID{number}) {
			cause = OnlyObserverHasData // as the sole voter, it would elect itself and serve an empty tree
		} else if listed && b.trustEmpty && owner == nil {
			return joinAs(number, s.NodeInfo)
		}
		leader = s.NodeInfo.Leader
		if leader != "" {
			break
		}
		leaderless = append(leaderless, s.Address)
	}
	switch {
	case leader == "" && leaderless == nil:
		return nil
	case !b.ensembleSeen:
		b.ensembleSeen = true
		return PersistEnsembleExists{}
	case leader == "":
		if step, ok := b.replaceMovedVoter(servers); ok && allAnswered {
			return step
		}
		if b.trustEmpty && allAnswered && soleVoterIsMissing(servers) {
			cause = OnlyObserverHasData
		}
		return Wait{Cause: cause, Addresses: leaderless}
	case b.info.ServerLine == "":
		return Wait{Cause: OwnAddressUnknown}
	}
	return RequestJoin{leader}
}

// joinAs takes a member's membership, and its hold: a server that joins copies of production's disks must not dial production.
func joinAs(id wire.ServerID, member *peermsg.NodeInfo) BecomeMember {
	return BecomeMember{ID: id, Membership: member.Membership, HeldAddresses: member.HeldAddresses}
}

// sharesClusterWithSeed reports whether a server may belong to the same ensemble as a member at a seed address.
func sharesClusterWithSeed(servers []ProbeResult, s ProbeResult) bool {
	return slices.ContainsFunc(servers, func(seed ProbeResult) bool {
		return seed.NodeInfo.IsMember && !seed.LearnedFromProbe && node.SameCluster(seed.NodeInfo.ClusterID, s.NodeInfo.ClusterID)
	})
}

// replaceMovedVoter picks the server id that an empty server with TrustEmptyServers takes if the ensemble has no leader and
// lists no member at this server's address, because the lost voters had other addresses. Such servers take the missing
// voters' ids in the order of their own addresses. No two take the same id, provided that every discovery address has
// answered.
func (b *Bootstrapper) replaceMovedVoter(servers []ProbeResult) (BecomeMember, bool) {
	if !b.trustEmpty || b.info.ID != 0 || b.info.ServerLine == "" ||
		slices.ContainsFunc(servers, func(s ProbeResult) bool { return s.NodeInfo.ServerLine == "" }) {
		return BecomeMember{}, false
	}
	member := servers[slices.IndexFunc(servers, func(s ProbeResult) bool { return s.NodeInfo.IsMember })]
	missing := member.members.Voters()
	rank := 0
	if len(missing) < 2 { // never replace a sole voter: this server would then lead and serve an empty tree
		return BecomeMember{}, false
	}
	for _, s := range servers {
		id := s.NodeInfo.ID
		taken := s.NodeInfo.IsMember
		if !taken {
			id, taken = member.members.IDAt(s.NodeInfo.ServerLine)
		}
		if taken {
			missing = slices.DeleteFunc(missing, func(voter wire.ServerID) bool { return voter == id })
		} else if compareNames(s.NodeInfo.ServerLine, b.info.ServerLine) < 0 {
			rank++
		}
	}
	if rank >= len(missing) {
		return BecomeMember{}, false
	}
	return joinAs(missing[rank], member.NodeInfo), true
}

// soleVoterIsMissing reports whether the members that have answered are observers of one voter, which has not.
func soleVoterIsMissing(servers []ProbeResult) bool {
	return !slices.ContainsFunc(servers, func(s ProbeResult) bool {
		voters := s.members.Voters()
		soleVoterMissing := len(voters) == 1 && memberWithID(servers, voters[0]) == nil
		return s.NodeInfo.IsMember && !soleVoterMissing
	})
}

// memberWithID returns the answer of the member with an id, or nil.
func memberWithID(servers []ProbeResult, id wire.ServerID) *peermsg.NodeInfo {
	for _, s := range servers {
		if s.NodeInfo.IsMember && s.NodeInfo.ID == id {
			return s.NodeInfo
		}
	}
	return nil
}

// OnJoinResponse returns the next action, given the leader's answer to RequestJoin. If answer is nil, detail says why
// the request failed.
func (b *Bootstrapper) OnJoinResponse(leader string, answer *peermsg.NodeInfo, detail string) Step {
	if answer != nil && answer.AssignedID != 0 {
		return joinAs(answer.AssignedID, answer)
	}
	if answer != nil {
		detail = answer.PendingReason
	}
	return Wait{Cause: JoinPending, Addresses: []string{leader}, Detail: detail}
}

// seedFromStandalone makes a server with standalone data the first member of a new ensemble, once all expected servers
// have answered that they are in none. If another server has data too, only the operator can choose between them.
func (b *Bootstrapper) seedFromStandalone(servers []ProbeResult, listening bool) Step {
	for _, s := range servers {
		switch {
		case s.NodeInfo.HasData, s.NodeInfo.DataImported && !s.NodeInfo.IsEmptied:
			return Wait{Cause: PeerHasData, Addresses: []string{s.Address}}
		case s.NodeInfo.ID != 0: // this peer has left an existing ensemble
			return Wait{Cause: MembersUnreachable}
		}
	}
	switch {
	case len(servers)+1 < b.info.EnsembleSize:
		return Wait{Cause: UnexpectedServerCount, Count: len(servers) + 1}
	case listening:
		return Wait{Cause: AwaitingProbes}
	}
	alone := newInitialCluster([]initialMember{{b.info.DiskID, b.info.ServerLine}})
	return BecomeMember{ID: 1, Membership: alone.Membership(), InitialCluster: alone}
}

// runAgreePhase runs the first phase of a bootstrap. All servers have answered, and none is a member.
func (b *Bootstrapper) runAgreePhase(servers []ProbeResult, listening bool) Step {
	members := []initialMember(nil)
	importers := []initialMember(nil)
	importEnds := make(map[string]wire.Zxid) // by disk id
	sees := []string(nil)
	size := 0
	restored := b.info.Restore.ID != ""
	all := append([]ProbeResult{{NodeInfo: &b.info}}, servers...)
	hasBackup := slices.ContainsFunc(all, func(s ProbeResult) bool { return s.NodeInfo.Restore.ID != "" })
	for _, s := range all {
		members = append(members, initialMember{s.NodeInfo.DiskID, s.NodeInfo.ServerLine})
		sees = append(sees, s.NodeInfo.DiskID)
		hasOutdatedFiles := s.NodeInfo.IsEmptied && hasBackup
		if s.NodeInfo.DataImported && !hasOutdatedFiles {
			importers = append(importers, members[len(members)-1])
			importEnds[s.NodeInfo.DiskID] = s.NodeInfo.ImportZxid
		}
		size = max(size, s.NodeInfo.EnsembleSize)
		restored = restored && s.NodeInfo.Restore.ID == b.info.Restore.ID
	}
	slices.Sort(sees)
	b.info.DiscoveredDiskIDs = sees
	// If all servers were restored from the same backup, their ensemble.size settings may date from before the ensemble
	// grew. Then only the largest setting counts, and it is a minimum.
	for _, s := range servers {
		switch {
		case s.NodeInfo.HasData:
			return Wait{Cause: PeerHasData, Addresses: []string{s.Address}}
		case s.NodeInfo.ID != 0: // this peer has left an existing ensemble
			return Wait{Cause: MembersUnreachable}
		case s.NodeInfo.EnsembleSize != b.info.EnsembleSize && !restored:
			return Wait{Cause: EnsembleSizeMismatch, Addresses: []string{s.Address}, Count: s.NodeInfo.EnsembleSize}
		}
	}
	tooMany := len(members) > size && !restored
	switch {
	case size == 0:
		return Wait{Cause: MembersUnreachable}
	case len(members) < size || tooMany:
		return Wait{Cause: UnexpectedServerCount, Count: len(members)}
	}
	for _, s := range servers {
		if s.NodeInfo.ServerLine == "" || !slices.Equal(s.NodeInfo.DiscoveredDiskIDs, sees) {
			return Wait{Cause: AwaitingAgreement}
		}
	}
	if listening {
		return Wait{Cause: AwaitingProbes}
	}
	// Only servers with imported data are initial members, because empty voters could outvote them.
	if len(importers) > 0 {
		members = importers
	}
	return b.runPromisePhase(newInitialCluster(members).withLatestAsVoter(importEnds), servers)
}

// runPromisePhase runs the second phase of a bootstrap. This server promises to form the given initial cluster, and becomes a
// member once all others have made the same promise.
func (b *Bootstrapper) runPromisePhase(all InitialCluster, servers []ProbeResult) Step {
	if b.promised != all {
		if b.promised != "" && !b.promised.mayBeReplacedBy(all) && !b.trustEmpty {
			return Wait{Cause: PromisedPeersMissing}
		}
		b.promised = all
		b.info.InitialCluster = string(all)
		return PromiseInitialCluster{all}
	}
	for _, s := range servers {
		if s.NodeInfo.InitialCluster != string(all) {
			return Wait{Cause: AwaitingAgreement}
		}
	}
	if number, initial := all.IDOf(b.info.DiskID); initial {
		return BecomeMember{ID: number, Membership: all.Membership(), InitialCluster: all}
	}
	return Wait{Cause: AwaitingAgreement}
}
