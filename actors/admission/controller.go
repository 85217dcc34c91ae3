package admission

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/extensions"
	"github.com/rs/zerolog"

	"troupe/actors/sys/coalesce"
	"troupe/actors/telemetry/event"
	"troupe/cluster/fair"
	"troupe/wire"
)

// Lane identifies one of the Controller's fair queues. Each lane limits concurrent use of one server resource.
type Lane uint8

// The lanes.
const (
	// LaneCPU admits reads that this server answers at once, and socket writes of large replies and watch event bursts.
	LaneCPU Lane = iota
	// LaneWrites admits writes, and other requests that wait for the leader or for an earlier write. The leader then
	// applies fair scheduling again, across the writes of all servers: see fair.WriteScheduler.
	LaneWrites
	// LaneConnects admits session creation under contention, so that a connection storm does not delay writes.
	LaneConnects
	// LaneLargeRequests admits the bytes of large requests in flight.
	LaneLargeRequests
	// LaneFastUploads and LaneSlowUploads admit the bytes of large requests that are still being received.
	LaneFastUploads
	LaneSlowUploads
	numLanes
)

const (
	// MaxBatchCost is the maximum cost of a batch, in cost units, unless a single request costs more. Such a batch
	// takes a few hundred microseconds of CPU time. Under contention, LaneCPU admits only MaxBatchCost per CPU: more
	// work would wait in Go's run queue, which is FIFO rather than fair.
	MaxBatchCost = 128
	// sharedWritesFactor enlarges LaneWrites while clients compete in it. The leader can give a client its share only if
	// that client's writes are waiting there. With half of one server's limit, most of them would be in transit instead,
	// and a client that is connected to all servers would get the rest.
	sharedWritesFactor = 2
	// maxConnects is the number of sessions that may be created concurrently under contention.
	maxConnects = 96
	// stallTimeout is how long the CPU lane may go without any capacity being released before it counts as stalled. The
	// requests in it must then be blocked on something other than the CPU, so their grants become stale and no longer
	// count against the lane's capacity under contention.
	stallTimeout = 10 * time.Millisecond
	// tickInterval is the interval at which rates are computed and idle clients are forgotten.
	tickInterval = time.Second
)

// Options configure a Controller.
type Options struct {
	MaxOutstanding       int // capacity of LaneCPU and of LaneWrites (globalOutstandingLimit)
	MaxLargeRequestBytes int // capacity of LaneLargeRequests
	MaxUploadBytes       int // combined capacity of LaneFastUploads and LaneSlowUploads
	Policy               fair.Policy
	// SampleMemory samples the process's memory. If it is nil, clients may hold any amount.
	SampleMemory      func() Memory
	MemoryFullPercent int // percentage of the memory limit at which writes are refused for everybody (memory.fullAt)
	Log               zerolog.Logger
	Events            *event.Bus
}

// Controller performs admission control and fair scheduling for all connections of a server. It is safe for concurrent
// use.
type Controller struct {
	o                    Options
	started              time.Time
	contendedCPUCapacity int // size of the CPU lane under contention
	policy               atomic.Pointer[fair.Policy]
	contended            atomic.Bool // see fair.ContentionDetector; false while fairness is disabled

	mu                      sync.Mutex
	lanes                   [numLanes]*fair.Queue[*waiter]
	clients                 map[fair.Client]*client
	conns                   map[*Conn]struct{}
	connsOpened             uint64
	sharedClient            client // the single pseudo-client that all requests are charged to while fair scheduling is disabled
	contention              fair.ContentionDetector
	releasedSinceStallCheck bool        // some CPU lane capacity was released since the stall timer was set
	epoch                   uint32      // number of CPU lane stalls so far; CPU grants from earlier epochs are stale
	staleGrantCost          int         // Invariant: the total cost of unreleased CPU grants from before the last stall
	gate                    *pollGate   // nil unless Start has been called and Stop has not
	costSincePoll           int         // cost admitted from the CPU lane's queue since the last network poll
	paused                  bool        // the CPU lane is paused until the next network poll; see pollGate
	stallTimer              *time.Timer // detects a stalled CPU lane; nil unless it is running
	ticker                  *time.Timer // nil unless Start has been called and Stop has not
	lastTick                time.Duration
	totals                  Totals
	paths                   pathSampler
	guard                   memoryGuard
}

// New returns a Controller. Rates are computed only between Start and Stop.
func New(o Options) *Controller {
	c := &Controller{o: o, started: time.Now(), clients: make(map[fair.Client]*client), conns: make(map[*Conn]struct{}),
		contendedCPUCapacity: min(o.MaxOutstanding, MaxBatchCost*min(runtime.NumCPU(), runtime.GOMAXPROCS(0)))}
	c.policy.Store(&o.Policy)
	for lane, options := range [numLanes]fair.Options{
		LaneCPU: {Discipline: fair.ShareByWorkServed, Limit: o.MaxOutstanding, Overcommit: true, Burst: 32 * MaxBatchCost},
		LaneWrites: {Discipline: fair.ShareByWorkInFlight, Limit: o.MaxOutstanding, Overcommit: true,
			SharedLimit: sharedWritesFactor * o.MaxOutstanding},
		LaneConnects:      {Discipline: fair.ShareByWorkInFlight, Limit: maxConnects},
		LaneLargeRequests: {Discipline: fair.ShareByWorkInFlight, Limit: o.MaxLargeRequestBytes},
		LaneFastUploads:   {Discipline: fair.ShareByWorkInFlight, Limit: o.MaxUploadBytes / 4},
		LaneSlowUploads:   {Discipline: fair.ShareByWorkInFlight, Limit: o.MaxUploadBytes - o.MaxUploadBytes/4},
	} {
		c.lanes[lane] = fair.NewQueue[*waiter](options)
	}
	return c
}

var extensionID = extensions.NextExtensionID()

// ExtensionID implements extensions.Extension: a server registers its Controller with its actor system.
func (*Controller) ExtensionID() extensions.ExtensionID { return extensionID }

// ControllerOf returns the Controller that is registered with an actor system, or one with the default policy.
func ControllerOf(system *actor.ActorSystem) *Controller {
	if c, ok := system.Extensions.Get(extensionID).(*Controller); ok {
		return c
	}
	return New(Options{})
}

// Start starts the periodic updates of rates and the periodic memory checks.
func (c *Controller) Start() {
	c.mu.Lock()
	defer c.mu.Unlock()
	var err error
	c.gate, err = newPollGate(c.resumeCPU)
	if err != nil {
		c.o.Log.Warn().Str("code", "admission_pipe_failed").Err(err).
			Msg("cannot create the OS pipe that is used to schedule clients fairly; " +
				"the server keeps running, but under overload, clients that send few requests will see a higher latency")
	}
	c.ticker = time.AfterFunc(tickInterval, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.ticker != nil {
			c.tick(time.Since(c.started))
			c.ticker.Reset(coalesce.Round(tickInterval))
		}
	})
}

// Stop stops the periodic updates that Start began.
func (c *Controller) Stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ticker != nil {
		c.ticker.Stop()
		c.ticker = nil
	}
	if c.gate != nil {
		c.gate.close()
		c.gate = nil
	}
}

// Policy returns the active policy.
func (c *Controller) Policy() *fair.Policy { return c.policy.Load() }

// SetPolicy replaces the policy. It applies to open connections and to requests that are waiting.
func (c *Controller) SetPolicy(p fair.Policy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.policy.Store(&p)
	now := time.Since(c.started)
	for _, cl := range c.clients {
		c.configure(cl, now)
	}
	for conn := range c.conns {
		conn.assignToClient(now)
	}
	c.checkContention(now)
	for lane := range numLanes {
		c.dispatch(lane)
	}
}

// IsContended reports whether clients or connections are competing for the server, so that fair scheduling is active.
func (c *Controller) IsContended() bool { return c.contended.Load() }

// ObserveReplicatedWrite tells the contention detector that a client has written through any server of the ensemble. Replicating
// those writes uses this server's CPU too, so even a lone local client has to compete with them.
func (c *Controller) ObserveReplicatedWrite(ids []wire.ID) {
	client, now := c.Policy().ClientOf(ids), time.Since(c.started)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.contention.ObserveClient(client, now)
	c.checkContention(now)
}

// LaneUsage returns how much of a lane is in use.
func (c *Controller) LaneUsage(lane Lane) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lanes[lane].InFlight()
}

func (c *Controller) checkContention(now time.Duration) {
	if is := c.contention.Contended(now) && !c.Policy().Disabled; is != c.contended.Load() {
		c.contended.Store(is)
		c.resizeCPU()
	}
}

func (c *Controller) resizeCPU() {
	size := c.o.MaxOutstanding
	if c.contended.Load() {
		size = min(size, c.contendedCPUCapacity+c.staleGrantCost)
	}
	c.lanes[LaneCPU].SetLimit(size)
	c.dispatch(LaneCPU)
}

// watchStall keeps the timer that detects a stalled CPU lane running while requests are queued for that lane under
// contention. See stallTimeout.
func (c *Controller) watchStall() {
	if c.stallTimer != nil || c.contendedCPUCapacity+c.staleGrantCost >= c.o.MaxOutstanding || !c.contended.Load() || !c.lanes[LaneCPU].Backlogged() {
		return
	}
	c.releasedSinceStallCheck = false
	c.stallTimer = time.AfterFunc(stallTimeout, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.stallTimer = nil
		if !c.releasedSinceStallCheck {
			c.epoch, c.staleGrantCost = c.epoch+1, c.lanes[LaneCPU].InFlight()
		}
		c.resizeCPU()
	})
}

// dispatch admits queued waiters while the lane has free capacity.
func (c *Controller) dispatch(lane Lane) {
	q := c.lanes[lane]
	for q.Backlogged() && (lane != LaneCPU || !c.pauseCPU()) {
		w, ok := q.Next()
		if !ok {
			break
		}
		if lane == LaneCPU {
			c.costSincePoll += w.grant.cost
		}
		if !w.deliverGrant() {
			q.Release(&w.grant.owner.flows[lane], w.grant.cost)
		}
	}
	if lane == LaneCPU {
		c.watchStall()
	}
}

// pauseCPU reports whether the CPU lane has to wait until the network has been polled: see pollGate.
func (c *Controller) pauseCPU() bool {
	if !c.paused && c.costSincePoll >= c.contendedCPUCapacity && c.contended.Load() && c.gate != nil {
		c.paused = true
		c.gate.scheduleCallback()
	}
	return c.paused
}

func (c *Controller) resumeCPU() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.paused, c.costSincePoll = false, 0
	c.dispatch(LaneCPU)
}

func (c *Controller) release(g Grant) {
	c.lanes[g.lane].Release(&g.owner.flows[g.lane], g.cost)
	if g.lane == LaneCPU {
		c.releasedSinceStallCheck = true
		if g.epoch != c.epoch {
			c.staleGrantCost -= g.cost
			c.resizeCPU()
		}
	}
	c.dispatch(g.lane)
}

func (c *Controller) tick(now time.Duration) {
	elapsed := now - c.lastTick
	c.lastTick = now
	c.checkContention(now)
	for conn := range c.conns {
		conn.rate.update(float64(conn.requests), elapsed)
	}
	t := &c.totals
	t.MaxCost, t.MaxMemory = 0, 0
	for id, cl := range c.clients {
		cl.updateRates(elapsed)
		t.MaxCost, t.MaxMemory = max(t.MaxCost, int64(cl.rates[counterCost].perSecond)), max(t.MaxMemory, cl.held.bytes())
		c.expireDetached(cl, now)
		if cl.isIdle(now) {
			delete(c.clients, id)
		}
	}
	t.Clients = int64(len(c.clients))
	c.paths.tick(elapsed)
	c.tickMemory(now)
}
