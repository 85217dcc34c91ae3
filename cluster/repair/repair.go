// Package repair decides what a server does whose files are damaged when it starts. The server, 'troupe repair' and the
// simulator all call Decide. It follows protocol-aware recovery (Alagappan et al., FAST 2018): a server whose log may
// be incomplete does not vote, and local data are given up only when they are known to be redundant.
//
// Invariant: unless an operator accepts data loss, a repair never discards the last copy of an acknowledged write. Such
// a write is on a quorum, and any two quorums intersect. So if a quorum of intact, synchronized servers exists without
// the damaged one, one of them has the write. The argument needs no fresh answers. It does need that two damaged servers
// never count each other: a server reports its damage to others before it asks them. It also assumes that no disk was
// rolled back, which Decide checks by comparing the histories.
//
// The package does no I/O, reads no clock and starts no goroutine.
package repair

import (
	"slices"

	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// LocalData is what a server with corrupt files still knows about its data.
type LocalData struct {
	Self wire.ServerID
	// Config is the server's last known membership. It has no voters if the server is standalone or has lost its id.
	Config        quorum.Config
	ClusterID     string               // "" if it is not known
	CommittedZxid wire.Zxid            // the last zxid known to be committed; 0 if it is not known
	LastZxid      wire.Zxid            // the last zxid known to be logged
	History       peermsg.EpochHistory // as much of it as can be read
	Empty         bool                 // the log is known to have had no records

	RecoverableZxid wire.Zxid // the end of the longest history that can be rebuilt from the files
	Lossless        bool      // that history has every record that the server has logged
	NeedsOperator   bool      // a rebuild would drop something besides records, so it is never automatic
	IdentityLost    bool      // the server has lost its id, so it can rejoin its ensemble only as an empty server
	OnlyIdentity    bool      // nothing but the id is lost, so a rebuild would change nothing
}

// PeerHealth is a peer's answer to a health check, with its configuration parsed.
type PeerHealth struct {
	peermsg.Health
	Config quorum.Config
}

// Request says who asks for a repair.
type Request int

// The requests, from the most cautious to the least.
const (
	Automatic      Request = iota // the server itself
	Manual                        // an operator
	AcceptDataLoss                // an operator who accepts that unreadable writes are lost
)

// Action is what a damaged server does.
type Action int

// The actions.
const (
	Wait          Action = iota // change nothing
	Rebuild                     // rebuild the data from the readable files, and vote with them
	CopyFromPeers               // start empty, and neither vote nor bootstrap until a leader has sent the data
)

// Obstacle is why a damaged server waits.
type Obstacle int

// The obstacles.
const (
	None Obstacle = iota
	// NoQuorum means that the intact voters are not a quorum. Decision.Next is where to accept data loss.
	NoQuorum
	// PeersNotReady means that the voters with complete data are a quorum, but do not all serve with intact files yet.
	PeersNotReady
	// UnknownCluster means that a quorum serves, but the cluster id cannot be read from the damaged files.
	UnknownCluster
	// OtherCluster means that the serving peers belong to another cluster.
	OtherCluster
	// PeersLackWrites means that the quorum lacks a record that this server knows to be committed.
	PeersLackWrites
)

// Decision is the result of Decide.
type Decision struct {
	Action   Action
	Obstacle Obstacle // set if the action is Wait
	// Redundant says that the damaged files hold no write that is missing afterwards, so they may expire.
	Redundant bool
	Healthy   []wire.ServerID // the peers that serve with intact files, sorted
	// Survey and Next are set if no quorum serves. Next is the damaged server that can recover the most.
	Survey Survey
	Next   wire.ServerID
}

// Decide returns what a damaged server does, given its peers' answers.
func Decide(l LocalData, peers []PeerHealth, request Request) Decision {
	awaitsOperator := request == Automatic && l.NeedsOperator
	if l.Lossless && !l.IdentityLost && !awaitsOperator {
		return Decision{Action: Rebuild, Redundant: !l.NeedsOperator}
	}
	peers = onePerServer(l.Self, peers)
	own := func(p *PeerHealth) bool { return p.ClusterID == l.ClusterID || l.ClusterID == "" }
	if healthy := servingQuorum(peers, own); healthy != nil {
		return l.decideWithQuorum(healthy, request)
	}
	if healthy := servingQuorum(peers, func(p *PeerHealth) bool { return !own(p) }); healthy != nil {
		return l.decideWithOtherCluster(healthy, request)
	}
	return l.decideWithoutQuorum(peers, request)
}

func (l LocalData) decideWithQuorum(healthy []PeerHealth, request Request) Decision {
	has := func(z wire.Zxid) bool {
		return slices.ContainsFunc(healthy, func(p PeerHealth) bool { return p.mayHave(z, l.History) })
	}
	d := Decision{Healthy: idsOf(healthy)}
	switch {
	case l.ClusterID == "" && !l.Empty && request == Automatic:
		d.Obstacle = UnknownCluster
	case l.ClusterID == "" && !l.Empty:
		d.Action = CopyFromPeers
	case has(l.CommittedZxid):
		// A last record that the quorum lacks was most likely never committed, but only an operator can tell.
		d.Action = CopyFromPeers
		d.Redundant = has(l.LastZxid)
	case request != AcceptDataLoss:
		d.Obstacle = PeersLackWrites
	case has(l.RecoverableZxid) || l.IdentityLost:
		d.Action = CopyFromPeers
	default: // when it rejoins, the server saves the writes that the quorum lacks in a readable form
		d.Action = Rebuild
	}
	return d
}

func (l LocalData) decideWithOtherCluster(healthy []PeerHealth, request Request) Decision {
	d := Decision{Healthy: idsOf(healthy)}
	switch {
	case l.Empty:
		d.Action = CopyFromPeers
		d.Redundant = true
	case request != AcceptDataLoss:
		d.Obstacle = OtherCluster
	case l.RecoverableZxid == 0 || l.IdentityLost:
		d.Action = CopyFromPeers
	default:
		d.Action = Rebuild
	}
	return d
}

func (l LocalData) decideWithoutQuorum(peers []PeerHealth, request Request) Decision {
	config := l.Config
	peers = slices.DeleteFunc(peers, func(p PeerHealth) bool { return p.ClusterID != "" && l.ClusterID != "" && p.ClusterID != l.ClusterID })
	if p := mostRecentPeer(peers); p != nil {
		if len(config.Voters) == 0 || p.last() > l.LastZxid {
			config = p.Config
		}
	}
	d := Decision{Obstacle: NoQuorum, Survey: surveyPeers(l, config, peers)}
	d.Next = d.Survey.bestIn(Damaged).Server
	next := d.Survey.bestIn(Damaged)
	best := d.Survey.Best()
	switch {
	case len(config.Voters) > 0 && config.Quorum().IsQuorum(d.Survey.serversIn(Intact)):
		d.Obstacle = PeersNotReady
	case request != AcceptDataLoss, l.OnlyIdentity:
	case next.Zxid > l.RecoverableZxid && best.State == Damaged:
		// If this server voted first, it could complete a quorum that lacks the writes which the other one can recover.
	case l.IdentityLost && l.RecoverableZxid == 0:
		d.Action = CopyFromPeers
		d.Obstacle = None
	default:
		d.Action = Rebuild
		d.Obstacle = None
	}
	return d
}

// onePerServer returns the answers of other servers, one for each, sorted by id.
func onePerServer(self wire.ServerID, peers []PeerHealth) (all []PeerHealth) {
	for _, p := range peers {
		if p.Server != self && !slices.Contains(idsOf(all), p.Server) {
			all = append(all, p)
		}
	}
	slices.SortFunc(all, func(a, b PeerHealth) int { return int(a.Server - b.Server) })
	return all
}

func idsOf(peers []PeerHealth) (ids []wire.ServerID) {
	for _, p := range peers {
		ids = append(ids, p.Server)
	}
	return ids
}

// servingQuorum returns the selected peers that serve with intact files, if they are a quorum of one cluster.
func servingQuorum(peers []PeerHealth, selected func(*PeerHealth) bool) []PeerHealth {
	healthy := slices.DeleteFunc(slices.Clone(peers), func(p PeerHealth) bool { return !p.Serving || p.Damaged || !selected(&p) })
	latest := mostRecentPeer(healthy)
	if latest == nil {
		return nil
	}
	clusterID := latest.ClusterID
	config := latest.Config
	healthy = slices.DeleteFunc(healthy, func(p PeerHealth) bool { return p.ClusterID != clusterID })
	votes := make(map[wire.ServerID]bool)
	for _, p := range healthy {
		votes[p.Server] = true
	}
	if !config.Quorum().IsQuorum(votes) {
		return nil
	}
	return healthy
}

// mostRecentPeer returns the peer with the latest log, and so the latest configuration, or nil.
func mostRecentPeer(peers []PeerHealth) (latest *PeerHealth) {
	for i := range peers {
		if p := &peers[i]; latest == nil || p.last() > latest.last() {
			latest = p
		}
	}
	return latest
}

func (p *PeerHealth) last() wire.Zxid {
	if len(p.LastZxidPerEpoch) == 0 {
		return 0
	}
	return p.LastZxidPerEpoch[0]
}

// mayHave reports whether the peer is not known to lack the record z of the given history. Its place in a serving quorum
// is the proof that it has every acknowledged write; this only notices servers whose disks were rolled back.
func (p *PeerHealth) mayHave(z wire.Zxid, history peermsg.EpochHistory) bool {
	peers := origin.Log{History: p.History, LastZxid: p.last(), Records: origin.Records{EpochEnds: p.LastZxidPerEpoch}}
	return peers.Find(origin.Log{History: history, CommittedZxid: z}) != origin.Missing
}
