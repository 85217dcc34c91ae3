package sim

import (
	"fmt"
	"slices"
	"time"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// In the scenario OperatorMistakes, an operator makes mistakes, and then follows the remedies that unavailable servers
// recommend. Several histories may exist at once, so separate invariants replace those that assume a single one.
//
//	form the ensemble -> mistakes -> the network heals -> 10 s -> check -> remedies, one at a time -> check

// InitialDeployment is the way in which the ensemble was formed before the operator's mistakes.
type InitialDeployment int

// The ways to form an ensemble.
const (
	Static             InitialDeployment = iota // configured with server.N lines
	SelfManaged                                 // configured with ensemble.servers, and bootstrapped by all servers together
	GrownFromOneServer                          // ensemble.servers and ensemble.size=1 on the first server; the others joined it
	FromStandalone                              // server.N lines on servers that have each run standalone
	NumDeployments
)

func (s InitialDeployment) String() string {
	return [...]string{"static", "self-managed", "grown", "from standalone"}[s]
}

// OperatorPlan describes a run of the scenario OperatorMistakes: the initial ensemble, and the mistakes that the operator
// makes.
type OperatorPlan struct {
	Deployment     InitialDeployment
	Servers        int
	OperatorErrors []OperatorError
}

// spareMachines is the number of extra machines, for clones and for scaling up.
const spareMachines = 2

// operatorState is the state of the scenario in which a simulated operator makes mistakes.
type operatorState struct {
	plan               OperatorPlan
	snapshots          map[*node][]disk         // volume snapshots, oldest first
	unwritten          map[*node][]disk         // volume snapshots from before the first record
	damaged            map[*node]bool           // servers that a mistake has taken out of the ensemble, or rolled back
	splitBrainPossible bool                     // some server could not find the ensemble, so that a split brain was possible
	backup             *state                   // a backup taken before the operator's first mistake
	restoring          []*node                  // self-managed servers that have not served since a restore on empty disks
	hostsUsed          int                      // number of new addresses handed out
	listedAt           map[wire.ServerID]string // the correct server.N lines, where they are not the default
	shared             sharedAddress
	recovery           recoveryRun
	ackedWrites
	bystander
}

// includes reports whether the operator makes a mistake of one of the given kinds.
func (p OperatorPlan) includes(kinds ...OperatorErrorKind) bool {
	return slices.ContainsFunc(p.OperatorErrors, func(m OperatorError) bool { return slices.Contains(kinds, m.Kind) })
}

// drawPlan returns a random sequence of mistakes for up to seven servers.
func (w *world) drawPlan() OperatorPlan {
	p := OperatorPlan{Deployment: InitialDeployment(w.rnd.IntN(int(FromStandalone))), Servers: pick(w, []int{3, 3, 5, 7})}
	for range 1 + w.rnd.IntN(8) {
		p.OperatorErrors = append(p.OperatorErrors, OperatorError{Kind: OperatorErrorKind(w.rnd.IntN(int(NumOperatorErrorKinds))),
			Server: w.rnd.IntN(p.Servers), PartitionedAfterwards: w.oneIn(3)})
	}
	return p
}

// configureOperating sets the parameters of the scenario OperatorMistakes. It disables random faults and ordinary
// clients; the only writes come from world.write.
func (w *world) configureOperating(voters, observers *int) {
	w.operatorState = &operatorState{snapshots: make(map[*node][]disk), unwritten: make(map[*node][]disk), damaged: make(map[*node]bool),
		acked: make(map[string]time.Duration)}
	if w.o.OperatorPlan != nil {
		w.plan = *w.o.OperatorPlan
	} else {
		w.plan = w.drawPlan()
	}
	w.summarize("plan: %v", w.plan)
	*voters, *observers = w.plan.Servers, spareMachines
	p := &w.params
	p.clients, p.crashOdds, p.readOnlyAfter, p.localOdds, p.lastCounter, p.faultsUntil = 0, 0, 0, 0, 0, 0
}

// planOperating forms the ensemble.
func (w *world) planOperating() {
	w.current = quorum.Config{Voters: w.voters}
	if w.o.script != nil {
		w.o.script(w)
		return
	}
	members := w.nodes[:w.plan.Servers]
	for _, n := range w.nodes {
		if w.params.trimsLogs {
			w.trimPeriodically(n)
		}
	}
	for _, n := range members {
		w.dnsRecords = append(w.dnsRecords, n.address())
	}
	if w.o.Import != nil {
		w.planImport(members)
		return
	}
	for i, n := range members {
		w.configure(n)
		switch {
		case w.plan.Deployment == FromStandalone:
			w.runStandalone(n)
		case w.plan.Deployment == GrownFromOneServer && i == 0:
			n.size, n.seeds = 1, []string{n.address()}
			n.boot()
		case w.plan.Deployment == GrownFromOneServer:
			w.at(4*time.Second, n.boot)
		default:
			w.at(w.randUpTo(200*time.Millisecond), n.boot)
		}
	}
	w.write()
	w.planBystander()
	if w.plan.Deployment == FromStandalone {
		w.at(2*standaloneTime, func() { w.makeMistakes(nil) })
		return
	}
	w.awaitEnsemble()
}

// configure gives a server the correct configuration for the ensemble, undoing any mistake.
func (w *world) configure(n *node) {
	n.selfManaged, n.standalone = w.plan.Deployment == SelfManaged || w.plan.Deployment == GrownFromOneServer, false
	n.seeds, n.size, n.file, n.listedAt = nil, w.plan.Servers, quorum.Config{Voters: w.voters}, w.listedAt
}

// awaitEnsemble takes volume snapshots of the servers' disks until the ensemble has formed, and then schedules the
// operator's mistakes.
func (w *world) awaitEnsemble() {
	members := w.nodes[:w.plan.Servers]
	w.snapshotAll()
	complete := !slices.ContainsFunc(members, func(n *node) bool {
		return !n.serving || len(n.servers().Voters) != membership.TargetVoterCount(len(members)) || len(n.servers().AllServers()) != len(members)
	})
	if !complete || !w.bystanderInUse() {
		w.after(time.Second, w.awaitEnsemble)
		return
	}
	w.after(time.Second, w.snapshotAll)
	w.after(time.Duration(1+w.o.Seed%2)*time.Second, w.takeBackup) // in half of the runs, no write follows the backup
	w.after(2*time.Second, func() {
		w.firstMistake = w.now
		if w.o.Recovery != nil {
			w.planDisaster()
			return
		}
		w.makeMistakes(w.plan.OperatorErrors)
	})
}

func (w *world) snapshotAll() {
	for _, n := range w.nodes {
		if n.serving {
			w.snapshots[n] = append(w.snapshots[n], n.disk.clone())
		}
	}
}

// makeMistakes carries out the operator's remaining mistakes in sequence, and then ends all partitions.
func (w *world) makeMistakes(rest []OperatorError) {
	if len(rest) == 0 {
		if w.bystanders != nil {
			w.after(3*time.Second, w.restartBystanderLeader)
		}
		w.awaitHealing(max(w.now, w.healed)+splitBrainReportTimeout, 0)
		return
	}
	w.result.Faults++
	w.tracef("MISTAKE %v", rest[0])
	w.summarize("the operator's mistake: %v", rest[0])
	w.snapshotAll()
	w.makeMistake(rest[0])
	pause := w.randUpTo(pick(w, []time.Duration{100 * time.Millisecond, 6 * time.Second}))
	if rest[0].Kind == CloneBeforeFirstWrite {
		pause += cloneStartTime
	}
	w.after(pause, func() { w.makeMistakes(rest[1:]) })
}

// mayLink reports whether two servers can connect. Each dials the address that its configuration has for the other's
// id. A server that accepts unlisted peers dials the address in the peer's Hello instead.
func (w *world) mayLink(a, b *node) bool {
	if w.operatorState == nil && !w.params.linksFollowViews {
		return true
	}
	if !a.isRunningMember() || !b.isRunningMember() || a.id == b.id || a.streams[b.id] != nil || b.streams[a.id] != nil {
		return false
	}
	if w.operatorState != nil && w.shared.clone != nil && w.dial(a, b.address()) != b {
		return false
	}
	listsB, reachesB := a.routeTo(b)
	listsA, reachesA := b.routeTo(a)
	return reachesA && reachesB && (listsA || listsB)
}

// reconnect retries the links that are down, since memberships change without a restart.
func (w *world) reconnect() {
	for _, p := range w.pairs {
		if p.nodes[0].isRunningMember() && p.nodes[1].isRunningMember() {
			p.reconnect()
		}
	}
}

// state describes a server, for a failure message.
func (n *node) state() string {
	switch {
	case !n.alive:
		return fmt.Sprintf("%s is stopped", n.address())
	case n.bootstrapper != nil:
		return fmt.Sprintf("%s is not a member, and waits: %+v", n.address(), n.waitCause)
	case n.serving:
		return fmt.Sprintf("%s is %v of %q, led by %d", n.address(), n, n.disk.ensemble, n.leaderID)
	}
	d := n.diagnose()
	return fmt.Sprintf("%s is %v of %q, and waits: cause %d, %+v, unreachable %v, empty %v", n.address(), n, n.disk.ensemble, d.UnavailableCause,
		d.Wait, d.Unreachable, d.EmptyVoters)
}

// singleServerConfig returns a static configuration with only one server.
func singleServerConfig(id wire.ServerID) quorum.Config {
	return quorum.Config{Voters: []wire.ServerID{id}}
}
