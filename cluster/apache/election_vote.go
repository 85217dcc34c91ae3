package apache

import "troupe/wire"

// ElectionVote is a vote in Apache's fast leader election.
type ElectionVote struct {
	Leader        int64
	Zxid          wire.Zxid // the proposed leader's last zxid
	ElectionEpoch int64     // Apache's electionEpoch
	PeerEpoch     int64     // the proposed leader's epoch (peerEpoch)
}

// Ballot is this server's vote in the elections of the old (Apache ZooKeeper) ensemble during a migration. Once the old
// servers have logged the cutover reconfiguration, they cannot elect a leader without the new servers' votes, so each
// new server echoes the best vote that it receives. That candidate has every committed transaction, because a quorum of
// the old servers must vote for it too. The new leader either commits the reconfiguration or does not have it in its
// log.
type Ballot struct{ vote ElectionVote }

// Received handles a vote from an old server in the LOOKING state, and reports whether this server's vote has changed.
func (b *Ballot) Received(v ElectionVote) bool {
	if b.vote == v || !v.better(b.vote) {
		return false
	}
	b.vote = v
	return true
}

// CurrentVote returns this server's vote. Until another server's vote has been received, it is a placeholder for election
// round 0, which prompts the others to reply.
func (b *Ballot) CurrentVote() ElectionVote {
	if b.vote.ElectionEpoch == 0 {
		return ElectionVote{Zxid: noZxid}
	}
	return b.vote
}

func (v ElectionVote) better(than ElectionVote) bool {
	switch {
	case v.ElectionEpoch != than.ElectionEpoch:
		return v.ElectionEpoch > than.ElectionEpoch
	case v.PeerEpoch != than.PeerEpoch:
		return v.PeerEpoch > than.PeerEpoch
	case v.Zxid != than.Zxid:
		return v.Zxid > than.Zxid
	}
	return v.Leader > than.Leader
}
