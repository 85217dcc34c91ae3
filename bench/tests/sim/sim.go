package sim

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"time"

	"troupe/actors/data/tree/watch"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

// Options configure one simulation run.
type Options struct {
	Seed         uint64
	Scenario     Scenario
	PlantedBug   PlantedBug
	OperatorPlan *OperatorPlan      // for the scenario OperatorMistakes; nil for a random plan
	Recovery     *RecoveryPlan      // if set, the operator recovers the ensemble instead of making mistakes
	Import       *ImportFailurePlan // if set, the servers start from imported data, and the operator makes no mistakes
	// FairWriteScheduling makes the leader pass writes through its fair scheduler, as it does under contention.
	FairWriteScheduling bool
	// Trace is called with each line of the trace; nil disables tracing.
	Trace          func(line string)
	FailureSummary *FailureSummary // receives the events that led to a failure; may be nil

	script func(*world) // if set, it starts the servers of the scenario OperatorMistakes, and ends the run
}

// Result has the statistics of a run.
type Result struct {
	Servers, Observers                    int
	Events, Faults, ElectedLeaders        int
	Commits, Replies                      int
	SnapshotTransfers, EpochRollovers     int
	ExpiredSessions, AbandonedConnections int
	SimulatedTime                         time.Duration // how long the run lasted on the simulated clock
	RecoveryTime                          time.Duration // from the end of all faults until all servers serve
	DigestMismatchHalts                   int           // 1 if the ensemble has halted on a digest mismatch
	QueuedWrites                          int           // writes and syncs that the leader's fair scheduler queued
	WatchEvents                           int           // watch events that clients got
	Reconfigs                             int           // changes of the membership
	QuorumRuleChanges                     int           // times that a server has replaced its stored quorum rules
	KeeperWrites                          int           // ClickHouse Keeper writes that were applied
	DetectedLogGaps                       int           // gaps in a leader's proposals that a follower detected
	LostDisks                             int           // disks that self-managed servers lost
	DivergedServers                       int           // servers with committed records that their leader lacked
	DiskRepairs                           int           // damaged disks that were repaired
	UnsafeStopsRefused                    int           // stops of a server that the ensemble's health advised against
	FencedServers                         int           // servers that have lost a split brain
	DiscardedStandaloneDirs               int           // standalone servers whose data were moved aside because no client had written
	DiskWrites                            int           // synced disk operations, counted only with Options.Import
	OperatorRepairs                       int           // repair steps that the simulated operator carried out
	UnsimulatedRepairs                    int           // 1 if the run ended at a repair step that the simulator does not model
	ExpiredLeases                         int           // connections that a server closed because their lease had expired
	ReadOnlySessions                      int           // sessions on read-only servers
	LocalSessions, UpgradedSessions       int           // number of local sessions, and of those that were upgraded to global sessions
	CutOffs                               int           // times that a server has kept its role without a quorum
	SilencesOutlasted, Failovers          int           // silences that were checked to cause no election, and to cause one in time
	RefusedSequentialCreates              int
	StepDownsForLinks                     int // leaders that have stepped down because the other voters have better links
	DeadConnections                       int // forgotten connections that links have replaced
	Resubmissions                         ResubmissionCounts
}

// event is a function scheduled for a simulated time.
type event struct {
	at  time.Duration
	seq uint64
	do  func()
}

// world is the state of a run: the clock, the event queue, the servers, the network and the clients.
type world struct {
	o                 Options
	rnd               *rand.Rand
	now               time.Duration
	seq               uint64
	heap              []event
	nodes             []*node
	voters            []wire.ServerID
	current           quorum.Config // the last committed membership
	asked             time.Duration // when a client last requested a reconfiguration
	pairs             []*serverPair
	clients           []*client
	holders           []*client                        // the clients that only ping: see addHolders
	expiredAt         map[wire.SessionID]time.Duration // when the expiry of each session that has timed out was committed
	conns             watch.ConnID                     // number of the last connection
	configs           map[string]*parsedConfig
	history           globalHistory
	locals            localSessionModel
	readers           map[wire.SessionID]bool // sessions on read-only servers: true if they end with read-only mode, false for local sessions
	packer            *schema.Packer
	peerPacker        *peermsg.Packer
	params            params
	healed            time.Duration   // when all faults are, or will be, over
	joined            time.Duration   // when the last server began to serve
	written           time.Duration   // when the last record was committed
	interruptedLeader *node           // the next leader whose synchronization is interrupted: see planPartialSync
	next              quorum.Config   // the membership in the new configuration files of a rolling change: see planConfigRollout
	leadersRules      []quorum.Config // the static quorum rules that leaders have counted by
	outage            *outage         // the present silence of the scenario Silences, or nil
	apache            *apacheEnsemble // the Apache ZooKeeper ensemble of a takeover; nil if there is none
	scalingEnvironment
	*operatorState // state of the scenario OperatorMistakes; nil in other scenarios
	finish         phase
	failed         *Failure
	result         Result
}

// params are chosen at random once per run.
type params struct {
	slowFor time.Duration // how long the scenarios with slow links last

	peerTimeout                   time.Duration
	syncTimeout                   time.Duration
	forgetsConnections            bool // a firewall forgets the connections that a fault blocks
	messageWeight                 int  // how many times its size a message takes of the bandwidth, so that tiny values can congest a link
	windowBytes, keepBytes        int
	lastCounter                   uint32
	timerLateness                 time.Duration // how late the timers for a leader's flush expire
	networkLatency                time.Duration // typical network latency between servers
	fsyncLatency                  time.Duration // typical fsync latency
	thinkTime                     time.Duration // average time between a client's actions
	bypassFails                   bool          // urgent messages wait behind a link's backlog
	reconfigEnabled               bool          // clients send reconfig while the files are edited
	linksFollowViews              bool          // servers link only to those that they list or admit; otherwise to all
	hasQuorumSecret               bool
	trimsLogs                     bool          // logs are trimmed now and then
	sendsKeeperOps                bool          // clients also send the requests of ClickHouse Keeper
	clientsMove                   bool          // clients often change servers: see ReconnectingClients
	readOnlyAfter                 time.Duration // time without a leader after which servers serve reads; 0: they never do
	localOdds                     int           // one in localOdds servers has local sessions; 0: none has
	upgradesLocalSessions         bool          // most servers with local sessions have localSessionsUpgradingEnabled
	crashOdds                     int           // a server crashes at one in crashOdds crash points; 0: never
	registers, clients, pipelined int           // pipelined is how many requests a client sends without waiting
	writers                       int           // maximum number of clients that write
	faultsFrom, faultsUntil       time.Duration
}

// runDeadline is the simulated time by which a run must have ended.
const runDeadline = 90 * time.Second

func newWorld(o Options) *world {
	return &world{o: o, rnd: rand.New(rand.NewPCG(o.Seed, 0x5eed)), configs: make(map[string]*parsedConfig), packer: schema.NewPacker(),
		peerPacker: peermsg.NewPacker(), expiredAt: make(map[wire.SessionID]time.Duration)}
}

// Run simulates one run. The error says which check has failed.
func Run(o Options) (r Result, err error) {
	w := newWorld(o)
	defer func() {
		if p := recover(); p != nil {
			w.summarize("panic: %v", p)
			r, err = w.result, &Failure{w.now, []Invariant{NoPanicOrDecodeError}, fmt.Sprintf("panic: %v\n%s", p, debug.Stack())}
		}
	}()
	w.build()
	for w.failed == nil && w.finish != done && len(w.heap) > 0 {
		e := w.pop()
		w.now = e.at
		w.result.Events++
		e.do()
		if w.operatorState != nil && w.now > 4*runDeadline {
			w.fail(RepairAdviceRestoresService, "the run has not ended by its deadline: %s", w.describeAll())
		} else if w.now > runDeadline+w.params.slowFor && w.operatorState == nil {
			w.fail(Liveness, "the run has not ended by its deadline: %s", w.describe())
		}
	}
	w.result.SimulatedTime = w.now
	if w.failed == nil && w.finish != done {
		w.fail(Liveness, "the event queue is empty before the end of the run: %s", w.describe())
	}
	if w.failed != nil {
		return w.result, w.failed
	}
	return w.result, nil
}

// fail records a violated check. The run ends after the current event.
func (w *world) fail(c Invariant, format string, args ...any) {
	if w.operatorState != nil && !slices.Contains(operatorChecks, c) {
		return
	}
	what := fmt.Sprintf(format, args...)
	w.tracef("FAILED %s: %s", c, what)
	if w.failed == nil {
		w.failed = &Failure{At: w.now, Message: what}
		w.summarize("%s", what)
	}
	if !slices.Contains(w.failed.Violated, c) {
		w.failed.Violated = append(w.failed.Violated, c)
	}
}

func (w *world) tracing() bool { return w.o.Trace != nil }

func (w *world) tracef(format string, args ...any) {
	if w.tracing() {
		w.o.Trace(fmt.Sprintf("%12v ", w.now) + fmt.Sprintf(format, args...))
	}
}

// at schedules a function for a simulated time.
func (w *world) at(t time.Duration, do func()) {
	w.seq++
	w.heap = append(w.heap, event{max(t, w.now), w.seq, do})
	for i := len(w.heap) - 1; i > 0; {
		parent := (i - 1) / 2
		if !w.heap[i].before(&w.heap[parent]) {
			break
		}
		w.heap[i], w.heap[parent] = w.heap[parent], w.heap[i]
		i = parent
	}
}

func (w *world) after(d time.Duration, do func()) { w.at(w.now+d, do) }

func (e *event) before(o *event) bool { return e.at < o.at || e.at == o.at && e.seq < o.seq }

// pop removes and returns the next event.
func (w *world) pop() event {
	first, last := w.heap[0], len(w.heap)-1
	w.heap[0] = w.heap[last]
	w.heap[last] = event{}
	w.heap = w.heap[:last]
	for i := 0; ; {
		least := i
		for c := 2*i + 1; c <= 2*i+2 && c < last; c++ {
			if w.heap[c].before(&w.heap[least]) {
				least = c
			}
		}
		if least == i {
			return first
		}
		w.heap[i], w.heap[least] = w.heap[least], w.heap[i]
		i = least
	}
}

// randUpTo returns a random duration in [0, d).
func (w *world) randUpTo(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(w.rnd.Int64N(int64(d)))
}

// randBetween returns a random duration in [a, b).
func (w *world) randBetween(a, b time.Duration) time.Duration { return a + w.randUpTo(b-a) }

// oneIn returns true with probability 1/n.
func (w *world) oneIn(n int) bool { return w.rnd.IntN(n) == 0 }

func pick[T any](w *world, from []T) T { return from[w.rnd.IntN(len(from))] }

// build chooses the parameters of the run, and creates its servers, links and clients.
func (w *world) build() {
	ms := time.Millisecond
	w.params = params{
		peerTimeout:    time.Second,
		syncTimeout:    3 * time.Second,
		messageWeight:  256,
		windowBytes:    pick(w, []int{200, 1000, 1 << 20}),
		keepBytes:      pick(w, []int{0, 500, 3000, 1 << 20}),
		timerLateness:  pick(w, []time.Duration{0, ms / 4, ms}),
		networkLatency: pick(w, []time.Duration{ms / 5, ms, ms, 5 * ms, 25 * ms}),
		fsyncLatency:   pick(w, []time.Duration{ms / 5, ms, 2 * ms, 10 * ms}),
		thinkTime:      pick(w, []time.Duration{10 * ms, 20 * ms, 50 * ms, 100 * ms}),
		trimsLogs:      w.oneIn(2),
		bypassFails:    w.oneIn(3),
		registers:      1 + w.rnd.IntN(4),
		clients:        4 + w.rnd.IntN(5),
		pipelined:      1 + w.rnd.IntN(4),
		writers:        math.MaxInt,
		faultsFrom:     1500 * ms,
		faultsUntil:    14 * time.Second,
	}
	if w.oneIn(2) {
		w.params.crashOdds = 2 + w.rnd.IntN(8)
	}
	if w.oneIn(4) {
		w.params.lastCounter = uint32(5 + w.rnd.IntN(60))
	}
	w.params.readOnlyAfter, w.readers = w.drawReads(), make(map[wire.SessionID]bool)
	w.params.localOdds, w.params.upgradesLocalSessions = pick(w, []int{0, 0, 1, 2}), w.oneIn(2)
	voters := pick(w, []int{3, 3, 5})
	observers := pick(w, []int{0, 0, 0, 1})
	w.o.Scenario.configure(w, &voters, &observers)
	w.params.forgetsConnections = w.oneIn(2)
	w.result.Servers, w.result.Observers = voters+observers, observers
	for i := range voters {
		w.voters = append(w.voters, wire.ServerID(i))
	}
	w.current = quorum.Config{Voters: w.voters}
	for i := range observers {
		w.current.Observers = append(w.current.Observers, wire.ServerID(voters+i))
	}
	if w.o.Scenario == Reconfiguring { // some servers are not in the membership at first
		w.current.Observers = w.current.Observers[:w.rnd.IntN(observers+1)]
	}
	for i := range voters + observers {
		w.nodes = append(w.nodes, newNode(w, wire.ServerID(i), i < voters))
	}
	for i, a := range w.nodes {
		for _, b := range w.nodes[:i] {
			w.pairs = append(w.pairs, &serverPair{w: w, nodes: [2]*node{a, b}})
		}
	}
	w.history, w.locals = w.newGlobalHistory(w.params.registers), make(localSessionModel)
	for i := range w.params.clients {
		w.clients = append(w.clients, newClient(w, i))
	}
	if w.operatorState != nil {
		w.planOperating()
		return
	}
	w.o.Scenario.prepare(w)
	if w.o.Scenario.followsRunbook() { // the runbook is the only fault, and ends the run
		return
	}
	if w.o.Scenario != Interruptions && w.o.Scenario != Silences {
		w.planFaults()
	}
	w.after(w.params.faultsUntil, w.heal)
}

// node returns the server with an id. Ids are indexes into w.nodes, except in a self-managed ensemble.
func (w *world) node(id wire.ServerID) *node {
	if w.byID != nil {
		return w.byID[id]
	}
	return w.nodes[id]
}

// pairOf returns the link between two servers.
func (w *world) pairOf(a, b *node) *serverPair {
	i, j := max(a.slot, b.slot), min(a.slot, b.slot)
	return w.pairs[i*(i-1)/2+j]
}
