package sim

import (
	"math"
	"slices"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// In the scenario DeposedMinority, a deposed leader still gets syncs from learners. If it takes a sender for a quorum,
// that server's clients miss the writes of the new leader.

func (w *world) configureDeposedMinority(voters, observers *int) {
	DeposedLeader.configure(w, voters, observers)
	*voters = pick(w, []int{3, 5})
	*observers = 1
	w.params.writers = 1 // a write that the deposed leader cannot commit would block its syncs
	w.params.networkLatency = time.Millisecond
	w.params.crashOdds = 0
}

// planDeposedMinority leaves time between the partitions, because the majority can elect a leader only if it is intact.
func (w *world) planDeposedMinority() {
	for at := w.params.faultsFrom; at < w.params.faultsUntil; at += 4 * time.Second {
		w.at(at, func() {
			if i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.leader != nil }); i >= 0 {
				w.inject(fault{"late news for a minority", time.Second, 0, partitionMinorityUnnoticed}, w.nodes[i])
			}
		})
	}
}

// partitionMinorityUnnoticed is like partitionUnnoticed, but the leader keeps the observers, and as many voters as the
// others can spare.
func partitionMinorityUnnoticed(w *world, leader *node, d time.Duration) {
	minority := []*node{leader}
	spareVoters := (len(w.current.Voters)-1)/2 - 1
	for _, n := range w.nodes {
		switch {
		case n == leader:
		case !w.current.IsVoter(n.id):
			minority = append(minority, n)
		case spareVoters > 0:
			spareVoters--
			minority = append(minority, n)
		}
	}
	endsInMinority := make(map[*serverPair]int)
	for _, n := range minority {
		w.eachLink(n, func(p *serverPair) { endsInMinority[p]++ })
	}
	for _, n := range minority {
		w.eachLink(n, func(p *serverPair) {
			if endsInMinority[p] == 1 {
				w.cutUnnoticed(p, n, d)
			}
		})
	}
}

// stepSync passes a request to verify the leader to Zab, and plants the bugs that count the sender of a sync wrongly.
func (m PlantedBug) stepSync(n *node, e zab.Event) {
	sync, ok := e.(zab.Sync)
	if !ok || n.leader == nil || !n.leader.IsServing(sync.From, sync.JoinID) {
		n.stepRole(e)
		return
	}
	switch {
	case m == SyncTakesTwoVotersForQuorum && n.w.current.IsVoter(sync.From):
		n.syncPoint(zab.SyncPoint{Token: sync.Token, Zxid: n.leader.LastProposed()})
		return
	case m == SyncCountsObserver && !n.w.current.IsVoter(sync.From):
		n.leader.Each(func(id wire.ServerID, join peermsg.JoinAttemptID) {
			if n.w.current.IsVoter(id) {
				sync.From = id
				sync.JoinID = join
			}
		})
	}
	n.stepRole(sync)
}

// alterConfirmation plants SyncCountsEarlierRound: an acknowledgement counts for later rounds as well as for earlier ones.
func (m PlantedBug) alterConfirmation(ack *peermsg.VerifyLeaderAck) *peermsg.VerifyLeaderAck {
	if m != SyncCountsEarlierRound {
		return ack
	}
	return &peermsg.VerifyLeaderAck{JoinAttemptID: ack.JoinAttemptID, Round: math.MaxUint64}
}
