package sim

import (
	"slices"
	"time"

	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// Scenario selects a special initial state, or a fault that random runs rarely produce.
type Scenario int

// The scenarios of the simulator.
const (
	RandomFaults               Scenario = iota
	FirstStart                          // at first, only as many servers start as a quorum needs
	OneDiskWiped                        // one of three servers loses its disk
	TwoDisksWiped                       // two of five servers lose their disks
	EpochRollover                       // the zxid counter overflows frequently
	CorruptFollower                     // a follower's tree differs from the others'
	CorruptLeader                       // the leader's tree differs from the others'
	OneVoter                            // one voter and one observer
	CrashAtEveryCrashPoint              // servers crash right after every critical step, such as persisting an epoch
	LeaderPaused                        // the leader is paused repeatedly
	ReconnectingClients                 // clients often move to other servers, and their earlier requests arrive late
	RollingRestarts                     // each server restarts, gracefully or by a crash
	InterruptedSyncs                    // followers often lose the leader right after truncating their log
	DeposedLeader                       // the leader is partitioned repeatedly, and notices late that it is deposed
	LeaderFailsDuringSync               // a new leader fails when only one follower has its history
	NumDefaultScenarios                 // number of scenarios that TestSim cycles through
	InterruptedBootstrap                // servers crash while the ensemble starts for the first time
	Reconfiguring                       // servers are added and removed
	AllWiped                            // all servers lose their disks at once, and clients come back
	OneVoterPaused                      // the only voter is paused repeatedly
	MajorityWiped                       // all servers stop and all but one are wiped; the intact one returns late
	ChangedQuorumWeights                // a rolling change of voters, groups and weights in the configuration files
	StaleDisk                           // a server comes back with an old copy of its disk
	SelfManagedScaling                  // self-managed servers bootstrap an ensemble, which grows, shrinks and heals by itself
	LeadershipTransfers                 // followers request leadership repeatedly
	MemberWithStandaloneConfig          // a member gets a configuration file that lists no other server
	ClickHouse                          // clients also send ClickHouse Keeper requests
	LogGaps                             // followers often lose the leader while they synchronize, and a leader's DIFF often lacks a record
	ApacheTakeover                      // the servers take over from an Apache ZooKeeper ensemble
	OperatorMistakes                    // an operator makes mistakes, and then follows the servers' repair advice
	DiskCorruption                      // the disks of a minority are damaged
	SlowDisks                           // syncs take up to a second, and the power fails meanwhile
	SlowLeader                          // the leader's disk, or every disk, is slow for a long time
	DamageWhileRunning                  // the disks of a running majority are damaged, and an operator restarts a server
	DamagedMajority                     // the disks of a stopped majority are damaged, and an operator repairs them
	RolledBackPeers                     // the last copy of some writes is on a damaged disk, since the other disks were rolled back
	StuckPart                           // one part of one server is stuck, and a healthy server restarts
	SlowParts                           // a server's links or actors are slow, during transfers, restarts and reconfigurations
	SlowLinks                           // links and ports are slow under large writes, except those within one quorum
	EqualLinks                          // all links or ports are equally slow, under a burst of writes
	Resizing                            // the server.N lines are edited several times, in any order, and some edits are abandoned
	ResizeRunbook                       // an operator follows a runbook for resizing, and nothing else fails
	SlowVoters                          // a minority of three, five or seven voters have slow ports or disks
	CopiedDisks                         // a test system starts from copies of the disks
	ForgottenTrust                      // the ensemble grows by an edit, although trustEmptyServers is still set
	RemovedServersRun                   // an edit removes servers that know the quorum secret, and they keep running
	StandaloneGrows                     // a standalone server grows into an ensemble by an edit
	DeposedMinority                     // like DeposedLeader, but learners that are no quorum stay with the leader
	Interruptions                       // short faults, one after another, which clients must not notice
	Silences                            // some or all servers exchange no packets for a while
	ExhaustedCounters                   // sequence counters reach their end
	HalvesEditApart                     // both halves of a partitioned ensemble of four edit their files
	UnheardClients                      // the packets of lock holders are lost, while watch events still reach some of them
	LargePacketsLost                    // the leader's network, or every server's, drops large packets
	RepeatedPauses                      // all servers pause again and again, and then lose their leader
)

// needsWrites reports whether the scenario's checks hold only if clients write. A leader's disk does not count as slow
// while it is idle, and a standalone log that has only sessions is set aside.
func (s Scenario) needsWrites() bool {
	return s == SlowLeader || s == StandaloneGrows || s == DeposedMinority
}

// configure sets the parameters that the scenario needs.
func (s Scenario) configure(w *world, voters, observers *int) {
	if s.followsRunbook() {
		// Its checks expect service at fixed times. With a tiny cache, a trimmed log makes a lagging follower resync.
		w.params.keepBytes = 1 << 20
	}
	switch s {
	case InterruptedBootstrap:
		w.params.faultsFrom, w.params.crashOdds = 0, 2
	case AllWiped:
		*voters, *observers = 3, 0
	case MajorityWiped, DiskCorruption:
		*voters, *observers = pick(w, []int{3, 3, 5}), 0
	case DamageWhileRunning, DamagedMajority:
		*voters, *observers = pick(w, []int{3, 3, 5}), 0
		w.params.faultsUntil, w.params.crashOdds = 4*time.Second, 0
	case RolledBackPeers:
		*voters, *observers = 3, 0
		w.params.faultsUntil, w.params.crashOdds, w.params.lastCounter = 4*time.Second, 0, 0
	case OneDiskWiped:
		*voters = 3
		if w.rnd.IntN(2) == 0 { // add epoch rollovers, so that the wiped server may also have lost its accepted epoch
			EpochRollover.configure(w, voters, observers)
		}
	case CorruptFollower, CorruptLeader:
		*voters = 3
	case StaleDisk, MemberWithStandaloneConfig:
		*voters, *observers = 3, 0
	case ApacheTakeover:
		*voters, *observers = 3, 0
		w.params.readOnlyAfter, w.params.localOdds = 0, 0
	case TwoDisksWiped, LeaderFailsDuringSync:
		*voters = 5
	case EpochRollover:
		w.params.lastCounter = uint32(3 + w.rnd.IntN(20))
	case InterruptedSyncs, LogGaps:
		*voters, *observers = 3, 0
		w.params.thinkTime, w.params.pipelined = 10*time.Millisecond, 4
	case DeposedLeader:
		*voters, *observers = 3, 0
		w.params.thinkTime, w.params.registers, w.params.clients, w.params.writers = 10*time.Millisecond, 1, 8, 2
		w.params.readOnlyAfter = 200 * time.Millisecond
	case DeposedMinority:
		w.configureDeposedMinority(voters, observers)
	case CrashAtEveryCrashPoint:
		*voters, *observers = 3, 0
		w.params.crashOdds, w.params.windowBytes = 1, 250
		w.params.thinkTime, w.params.pipelined = 10*time.Millisecond, 4
		w.params.networkLatency, w.params.fsyncLatency = 80*time.Millisecond, 2*time.Millisecond
	case ClickHouse, RollingRestarts:
		w.params.sendsKeeperOps = true
	case ReconnectingClients:
		w.params.clientsMove = true
	case ChangedQuorumWeights:
		*voters, *observers = pick(w, []int{3, 4, 5}), 0
	case Resizing:
		*voters = pick(w, []int{1, 3, 3, 5})
		*observers = 5 - *voters + w.rnd.IntN(3) // the machines that the first files do not list
		w.params.reconfigEnabled = w.oneIn(5)
	case ResizeRunbook:
		*voters = w.runbook().voters
		*observers = w.runbook().machines - *voters
		w.params.crashOdds = 0
	case CopiedDisks, ForgottenTrust, RemovedServersRun, StandaloneGrows, HalvesEditApart:
		w.configureEdit(voters, observers)
	case OneVoter, OneVoterPaused:
		*voters, *observers = 1, 1
	case SelfManagedScaling:
		*voters, *observers = pick(w, []int{1, 2, 3, 3, 3, 4}), 1+w.rnd.IntN(2)
		w.params.faultsFrom, w.params.faultsUntil = 0, 20*time.Second
		w.params.thinkTime, w.params.clients = 100*time.Millisecond, 4
	case Interruptions:
		w.configureInterruptions()
	case Silences:
		w.configureSilences()
	case SlowDisks:
		w.params.trimsLogs = true
	case SlowLeader:
		w.params.faultsFrom, w.params.faultsUntil = slowLeaderUntil, slowLeaderUntil+time.Second
		w.params.networkLatency, w.params.windowBytes, w.params.keepBytes, w.params.lastCounter = time.Millisecond, 1<<20, 1<<20, 0
		if w.writesWaitForLeadersDisk() {
			w.params.windowBytes, w.params.keepBytes = 1, 0
		}
	case StuckPart:
		w.params.faultsFrom, w.params.faultsUntil = stuckUntil+2*time.Second, stuckUntil+3*time.Second
		w.params.thinkTime, w.params.localOdds, w.params.readOnlyAfter = 50*time.Millisecond, 0, 0
	case SlowParts:
		*voters, *observers = 3, 2
		w.params.faultsFrom, w.params.faultsUntil = slowUntil+time.Second, slowUntil+2*time.Second
		w.params.thinkTime = 100 * time.Millisecond
	case SlowLinks, EqualLinks:
		w.configureSlowLinks(slowLinksTime)
	case UnheardClients, LargePacketsLost:
		w.configureSlowLinks(slowLinksTime)
	case RepeatedPauses:
		w.configureSlowLinks(repeatedPausesTime)
	case SlowVoters:
		w.configureSlowVoters(voters, observers)
	case OperatorMistakes:
		w.configureOperating(voters, observers)
	case Reconfiguring:
		*voters, *observers = pick(w, []int{1, 3, 3}), 2+w.rnd.IntN(2)
	}
}

// corruptsTree reports whether a tree is damaged in this scenario.
func (s Scenario) corruptsTree() bool { return s == CorruptFollower || s == CorruptLeader }

// prepare schedules the servers' starts and the scenario's faults.
func (s Scenario) prepare(w *world) {
	late := 0
	if s == FirstStart || s == InterruptedBootstrap {
		late = (len(w.voters) - 1) / 2
	}
	for i, n := range w.nodes {
		if s == SelfManagedScaling {
			n.id = 0
		} else if s.addsMachines() && !n.voter {
			n.uninstalled = true
		} else if i < late {
			w.at(w.randBetween(2*time.Second, 4*time.Second), n.boot)
		} else {
			w.at(w.randUpTo(200*time.Millisecond), n.boot)
		}
		if w.params.trimsLogs {
			w.trimPeriodically(n)
		}
	}
	s.planAccident(w)
}

func (s Scenario) planAccident(w *world) {
	switch s {
	case OneDiskWiped:
		w.at(w.randBetween(2*time.Second, 8*time.Second), func() { w.wipe(pick(w, w.nodes[:3])) })
	case TwoDisksWiped:
		w.at(w.randBetween(2*time.Second, 8*time.Second), func() { w.wipe(pick(w, w.nodes[:5])) })
		w.at(w.randBetween(2*time.Second, 8*time.Second), func() { w.wipe(pick(w, w.nodes[:5])) })
	case AllWiped:
		w.at(w.randBetween(w.params.faultsUntil, w.params.faultsUntil+time.Second), w.wipeAll)
	case MajorityWiped:
		w.at(w.params.faultsUntil, w.wipeMajority)
	case LeaderPaused:
		w.injectIntoLeader(shortStall)
	case InterruptedSyncs, LogGaps:
		w.injectIntoLeader(fault{"stranded records", 600 * time.Millisecond, time.Second, muteAndCrash})
	case DeposedLeader:
		w.injectIntoLeader(fault{"late news", 3 * time.Second, 0, partitionUnnoticed})
	case DeposedMinority:
		w.planDeposedMinority()
	case LeaderFailsDuringSync:
		w.injectIntoLeader(fault{"interrupted synchronization", 100 * time.Millisecond, 4 * time.Second, w.planPartialSync})
	case OneVoterPaused:
		w.injectIntoLeader(fault{"halt", 100 * time.Millisecond, 0, func(_ *world, n *node, d time.Duration) { n.pause(time.Second + d) }})
	case LeadershipTransfers:
		w.injectIntoLeader(fault{"succession", 0, 2500 * time.Millisecond,
			func(w *world, _ *node, _ time.Duration) { pick(w, w.nodes).stepRole(zab.RequestLeadership{}) }})
	case Interruptions:
		w.planInterruptions()
	case Silences:
		w.planSilences()
	case ExhaustedCounters:
		w.planExhaustedCounters()
	case SlowDisks:
		w.planSlowDisks()
	case SlowLeader:
		w.planSlowLeader()
	case StuckPart:
		w.planStuckPart()
	case SlowParts:
		w.planSlowParts()
		w.planChanges(slowFrom, slowUntil)
	case SlowLinks:
		w.planSlowLinks()
	case EqualLinks:
		w.planEqualLinks()
	case SlowVoters:
		w.planSlowVoters()
	case UnheardClients:
		w.planUnheardClients()
	case LargePacketsLost:
		w.planLargePacketLoss()
	case RepeatedPauses:
		w.planRepeatedPauses()
	case DiskCorruption:
		w.planDamage()
	case DamageWhileRunning:
		w.planDamageWhileRunning()
	case DamagedMajority:
		w.planDamagedMajority()
	case RolledBackPeers:
		w.planRolledBackPeers()
	case StaleDisk:
		w.planStaleDisk()
	case MemberWithStandaloneConfig:
		w.planStandaloneConfig()
	case ApacheTakeover:
		w.planTakeover()
	case RollingRestarts:
		w.planRollingRestarts()
	case Reconfiguring:
		w.planChanges(w.params.faultsFrom, w.params.faultsUntil)
	case SelfManagedScaling:
		w.planScaling()
	case ChangedQuorumWeights:
		w.planConfigRollout()
	case Resizing:
		w.planResizes()
	case ResizeRunbook:
		w.planRunbook()
	case CopiedDisks:
		w.planCopiedDisks()
	case HalvesEditApart:
		w.planHalvesEditApart()
	case ForgottenTrust:
		w.planForgottenTrust()
	case RemovedServersRun:
		w.planRemovedServersRun()
	case StandaloneGrows:
		w.planStandaloneGrows()
	case ReconnectingClients:
		w.injectIntoLeader(fault{"desertion", 1200 * time.Millisecond, time.Second, abandonPendingWrite})
	case CorruptFollower, CorruptLeader:
		w.at(w.randBetween(1500*time.Millisecond, 8*time.Second), w.corruptOneTree)
	}
}

// onTruncated is called when a synchronizing follower truncates its log.
func (s Scenario) onTruncated(n *node) {
	if w := n.w; s == InterruptedSyncs && w.oneIn(2) {
		n.after(w.randUpTo(w.params.networkLatency), func() { linkCutFault(w, n, 0) })
	}
}

// alterMessage alters a message to another server, if the scenario requires that.
func (s Scenario) alterMessage(n *node, to wire.ServerID, m peermsg.PeerMessage) peermsg.PeerMessage {
	p, ok := m.(*peermsg.Propose)
	if w := n.w; s != LogGaps || !ok || len(p.Entries) < 2 || n.leader.IsServing(to, p.JoinAttemptID) || w.now > w.params.faultsUntil || w.oneIn(2) {
		return m
	}
	q, at := *p, n.w.rnd.IntN(len(p.Entries)-1)
	if z := p.Entries[at].Zxid; z.Counter() == 0 || z.Epoch() != p.Entries[at+1].Zxid.Epoch() {
		return m // zxids cannot reveal a missing record at an epoch boundary
	}
	n.w.summarize("the records that server %d sends to server %d lack %v", n.id, to, p.Entries[at].Zxid)
	q.Entries = slices.Delete(slices.Clone(p.Entries), at, at+1)
	return &q
}

// trimPeriodically makes a server write a checkpoint and trim its log at random intervals.
func (w *world) trimPeriodically(n *node) {
	w.after(w.randUpTo(3*time.Second), func() {
		n.checkpoint()
		w.trimPeriodically(n)
	})
}

// wipe crashes a server and gives it an empty disk.
func (w *world) wipe(n *node) {
	if n.alive {
		n.crash(false)
	}
	w.tracef("WIPED %d", n.id)
	w.summarize("server %d loses its disk", n.id)
	n.disk.wipe()
	w.after(w.randUpTo(time.Second), n.boot)
}

// wipeAll wipes all disks. The checks are reset, since every acknowledged write is lost.
func (w *world) wipeAll() {
	w.history = w.newGlobalHistory(w.params.registers)
	for _, c := range w.clients {
		c.conn, c.open = nil, nil
	}
	for _, n := range w.nodes {
		w.wipe(n)
	}
	w.healed = max(w.healed, w.now+time.Second)
}

// corruptOneTree damages a tree as soon as all servers serve.
func (w *world) corruptOneTree() {
	serving := 0
	for _, n := range w.nodes {
		if n.serving {
			serving++
		}
	}
	for _, n := range w.nodes {
		if serving == len(w.nodes) && n.voter && (n.leader != nil) == (w.o.Scenario == CorruptLeader) {
			n.corruptTree()
			return
		}
	}
	w.after(100*time.Millisecond, w.corruptOneTree)
}

// injectIntoLeader injects a fault into the current leader twelve times.
func (w *world) injectIntoLeader(f fault) {
	for range 12 {
		w.at(w.randBetween(w.params.faultsFrom, w.params.faultsUntil), func() {
			for _, n := range w.nodes {
				if n.leader != nil {
					w.inject(f, n)
					return
				}
			}
		})
	}
}
