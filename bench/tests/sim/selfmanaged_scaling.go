package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// scalingEnvironment is the environment of self-managed servers: unreliable DNS, an operator who scales up and down, and lost
// disks.
type scalingEnvironment struct {
	byID            map[wire.ServerID]*node  // the server that has, or had, each id
	disks           map[wire.ServerID]string // the disk id of each server id
	dnsRecords      []string                 // the addresses in DNS
	dnsUnreliable   bool                     // DNS currently gives wrong answers
	lastWasReconfig bool                     // the last committed record is a membership change
	lostDisks       int                      // number of lost disks
}

// planScaling starts the servers that bootstrap the ensemble, and schedules scaling and faults. Later servers only
// join, as in the Helm chart.
func (w *world) planScaling() {
	w.scalingEnvironment = scalingEnvironment{byID: make(map[wire.ServerID]*node), disks: make(map[wire.ServerID]string)}
	for _, n := range w.nodes[:len(w.voters)] {
		n.size, w.dnsRecords = len(w.voters), append(w.dnsRecords, n.address())
		w.at(w.randUpTo(time.Second), n.boot)
	}
	for _, n := range w.nodes[len(w.voters):] {
		w.at(w.randUpTo(w.params.faultsUntil/2), func() { w.scaleUp(n) })
	}
	for range 6 {
		w.at(w.randUpTo(w.params.faultsUntil), func() { w.dnsUnreliable = !w.dnsUnreliable })
	}
	w.at(w.params.faultsUntil, func() { w.dnsUnreliable = false })
	for range 1 + w.rnd.IntN(4) {
		w.at(w.randUpTo(w.params.faultsUntil), w.scaleDown)
	}
	w.at(w.randUpTo(3*time.Second), w.loseDisk)
	for range 3 {
		w.at(w.randUpTo(w.params.faultsUntil), w.loseDisk)
	}
}

// lookUp resolves the servers' DNS name, and returns false on a timeout. A wrong answer omits servers, or has a stale
// address.
func (w *world) lookUp(named []string) ([]string, bool) {
	switch {
	case !w.dnsUnreliable:
		return named, true
	case w.oneIn(3):
		return nil, false
	case w.oneIn(3):
		return append(slices.Clone(named), "gone:2888"), true
	}
	return slices.DeleteFunc(slices.Clone(named), func(string) bool { return w.oneIn(2) }), true
}

// scaleUp starts another server, once the ensemble has bootstrapped.
func (w *world) scaleUp(n *node) {
	if len(w.history.committed) == 0 {
		w.after(time.Second, func() { w.scaleUp(n) })
		return
	}
	w.dnsRecords = append(w.dnsRecords, n.address())
	n.boot()
}

// scaleDown makes some servers leave at once. Each is stopped when it has left, or killed earlier, and restarted later
// with its disk.
func (w *world) scaleDown() {
	for _, n := range w.nodes {
		if !n.serving || n.leaving || w.oneIn(2) {
			continue
		}
		w.summarize("server %d is asked to leave", n.id)
		grace := w.randUpTo(pick(w, []time.Duration{300 * time.Millisecond, 4 * time.Second}))
		away := w.randUpTo(pick(w, []time.Duration{50 * time.Millisecond, 3 * time.Second}))
		w.healed = max(w.healed, w.now+grace+away)
		inc := n.incarnation
		end := func() {
			if n.incarnation == inc {
				n.crashFor(away, false)
			}
		}
		w.after(grace, end)
		n.leave(end)
	}
}

// crashRemainingVoters is called when a membership becomes active on a server. If the membership removes that server,
// it sometimes crashes the remaining voters, before they learn that the change is committed.
func (w *world) crashRemainingVoters(n *node, list quorum.Config) {
	if w.o.Scenario != SelfManagedScaling || w.now > w.params.faultsUntil || slices.Contains(list.AllServers(), n.id) || w.oneIn(2) {
		return
	}
	w.after(0, func() {
		for _, id := range list.Voters {
			if stays := w.node(id); stays != nil { // a server may not have its id yet
				w.inject(fault{"crash at a crash point", time.Second, 0, crashFault}, stays)
			}
		}
	})
}

// loseDisk wipes a random server's disk, if the ensemble must survive that.
func (w *world) loseDisk() {
	n := pick(w, w.nodes)
	if n.disk.memberState.DiskID == "" || !w.survivesDiskLoss(n) {
		return
	}
	w.result.LostDisks++
	w.lostDisks++
	if w.lostDisks >= len(w.voters) { // that many wiped servers could legitimately bootstrap a second ensemble
		n.size = 0
	}
	w.healed = max(w.healed, w.now+time.Second)
	w.wipe(n)
}

// survivesDiskLoss reports whether every active or pending membership keeps a quorum without a server's disk.
func (w *world) survivesDiskLoss(lost *node) bool {
	if !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.disk.accepted > 0 }) { // there has been no leader yet
		return w.lostDisks == 0 && len(w.voters) >= 3
	}
	if w.lastWasReconfig { // during a membership change, some servers still need a quorum of the previous membership
		return false
	}
	kept, lists := make(map[wire.ServerID]bool), w.pendingConfigs()
	for _, n := range w.nodes {
		kept[n.disk.memberState.ServerID] = n != lost && n.disk.logIntact
		if n.runsAutopilot() && len(n.lastProposal.Servers) > 0 {
			lists = append(lists, n.lastProposal.QuorumConfig())
		}
	}
	for _, l := range lists {
		if !l.Quorum().IsQuorum(kept) {
			return false
		}
	}
	return true
}

// convergeTimeout is how long the membership may take to converge after the last fault.
const convergeTimeout = 25 * time.Second

// membershipConverged reports whether all servers are members, with the right number of voters.
func (w *world) membershipConverged() bool {
	why := ""
	if all := len(w.nodes); len(w.current.AllServers()) != all || len(w.current.Voters) != membership.TargetVoterCount(all) {
		why = fmt.Sprintf("of %d servers, %v are voters and %v are observers", all, w.current.Voters, w.current.Observers)
	}
	for _, n := range w.nodes {
		if !n.alive || n.bootstrapper != nil || n.disk.memberState.Leaving || !slices.Contains(w.current.AllServers(), n.id) {
			why = fmt.Sprintf("the server at %s is not a member", n.address())
		}
	}
	if why != "" && w.now > max(w.healed, w.params.faultsUntil)+convergeTimeout {
		w.fail(MembershipSafety, "%v after the last fault, %s: %s", convergeTimeout, why, w.describe())
	}
	return why == ""
}
