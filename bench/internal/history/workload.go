package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

const (
	Root                  = "/troupe_chaos"    // a name that the application under test is unlikely to use
	SequentialZnodeParent = Root + "/numbered" // parent of the sequential znodes
	SessionTimeout        = 10 * time.Second
	shortTimeout          = 4 * time.Second        // timeout of the sessions that often expire: two ticks, the minimum
	connectTimeout        = 200 * time.Millisecond // timeout for connecting to one server, after which the session tries the next
	retryPause            = 10 * time.Millisecond
	closeTimeout          = 20 * time.Second // the longest wait for the reply to a close
	// The workload uses this many register znodes at a time, and switches to new registers and lists every
	// registerPeriod, because checking a long history of one register takes too long.
	numRegisters   = 4
	registerPeriod = 5 * time.Second
	// changeServerEvery is the average number of operations after which a session voluntarily moves to another server.
	changeServerEvery = 400
)

// workerRole describes a group of workers that perform the same kind of operations, such as taking locks.
type workerRole struct {
	count          int           // number of workers; the first role uses Options.Sessions instead
	timeout        time.Duration // session timeout of these workers
	intervalFactor int           // time between two steps of a worker, as a multiple of Options.OpInterval
	step           func(*worker, context.Context) error
}

var workerRoles = []workerRole{
	{0, SessionTimeout, 1, (*worker).randomOperation},
	{2, shortTimeout, 1, (*worker).operateOrEndSession},
	{2, SessionTimeout, 10, (*worker).pipeline},
	{3, shortTimeout, 5, (*worker).lock},
	{3, shortTimeout, 5, (*worker).runForLeader},
	{3, SessionTimeout, 5, (*worker).watch},
	{3, SessionTimeout, 20, (*worker).transact},
	{4, SessionTimeout, 20, (*worker).keepJournal},
}

// A worker's step function returns one of these errors to end the worker's session.
var (
	errClose = errors.New("close the session")
	errDrop  = errors.New("drop the connection, so that the session expires")
)

// Workload is the client load of a chaos run: all its workers, and the history of their operations.
type Workload struct {
	StartTime         time.Time // times in the history count from here
	addrs             []string
	pace              time.Duration
	passes            bool
	retryPause        time.Duration
	connectTimeout    time.Duration
	noSync            bool // reads are sent without a sync: see Options.LinearizableReads
	syncsJournal      bool // see Options.SyncBeforeJournalList
	numPeriods        int  // number of time periods in the run; each period uses its own register and list znodes
	History           History
	lastSessionNumber atomic.Int64 // number of the most recently opened session

	paused atomic.Bool

	run          context.Context // the context of Start; unlike Stop, its end does not wait for sessions to close
	cancel       context.CancelFunc
	workers      sync.WaitGroup
	mu           sync.Mutex
	workerErrors error // the errors of all workers; guarded by mu
}

// Options configure the client load of a chaos run.
type Options struct {
	Seed                uint64
	Sessions            int           // number of sessions that send one request at a time; sessions for locks, watches and pipelining come on top
	OpInterval          time.Duration // the shortest time between two operations of a session
	Duration            time.Duration // expected duration of the run
	UseTTLAndContainers bool          // the servers support TTL znodes, and their clocks do not jump
	// LinearizableReads says that the servers guarantee linearizable reads. The workload then sends no sync before its
	// reads, but they are checked as if it did.
	LinearizableReads bool
	// SyncBeforeJournalList is for servers that resume a session without waiting for its writes in flight: Apache
	// ZooKeeper, and Troupe before 0.12.
	SyncBeforeJournalList bool
	// ConnectTimeout replaces connectTimeout, if a connection needs several handshakes, or the machine is busy.
	ConnectTimeout time.Duration
	// RetryPause replaces retryPause, if the sessions must spare the CPUs during a long outage.
	RetryPause time.Duration
}

// Start creates the znodes that sessions need, and starts all workers.
func Start(ctx context.Context, addrs []string, o Options) (*Workload, error) {
	c := &Workload{addrs: addrs, pace: o.OpInterval, passes: o.UseTTLAndContainers, noSync: o.LinearizableReads, syncsJournal: o.SyncBeforeJournalList,
		connectTimeout: cmp.Or(o.ConnectTimeout, connectTimeout), retryPause: cmp.Or(o.RetryPause, retryPause),
		numPeriods: int(2*o.Duration/registerPeriod) + 1}
	if err := c.prepare(ctx); err != nil {
		return nil, fmt.Errorf("prepare the tree: %w", err)
	}
	c.run = ctx
	ctx, c.cancel = context.WithCancel(ctx)
	c.StartTime = time.Now()
	c.History.startedAt = c.StartTime
	place := 0
	for i := range workerRoles {
		d := workerRoles[i]
		if i == 0 {
			d.count = o.Sessions
		}
		for range d.count {
			w := &worker{Workload: c, workerRole: d, index: place, pinned: i == 0 && place < len(addrs), rnd: rand.New(rand.NewPCG(o.Seed, uint64(place)+1))}
			c.workers.Go(func() { c.fail(w.work(ctx)) })
			place++
		}
	}
	return c, nil
}

// prepare creates the registers, and the parents of the znodes that sessions create.
func (c *Workload) prepare(ctx context.Context) error {
	conn, err := client.Dial(ctx, client.Options{Servers: c.addrs, SessionTimeout: SessionTimeout})
	if err != nil {
		return err
	}
	paths := []string{Root, Root + "/made", SequentialZnodeParent, liveSessionsPath, orderedRoot, MultiCreatesRoot, QuotaLimitedPath,
		CounterPath, TTLAndContainerRoot}
	paths = slices.Concat(paths, groupPaths(), lockPaths(), watchedPaths(), quotaPaths())
	for _, p := range paths {
		var data []byte
		if strings.HasPrefix(p, QuotaRoot) {
			data = []byte(noLimits)
		}
		if _, err := conn.Create(ctx, p, data, wire.OpenACL, wire.ModePersistent); err != nil {
			return errors.Join(err, conn.Close(ctx))
		}
	}
	for period := range c.numPeriods {
		m := &wire.Multi{}
		for k := range numRegisters {
			m.Ops = append(m.Ops, &wire.Create{Kind: wire.OpCreate, Path: registerPath(period, k), ACL: wire.OpenACL})
		}
		for k := range ConcurrentListZnodes {
			m.Ops = append(m.Ops, &wire.Create{Kind: wire.OpCreate, Path: listPath(period, k), Data: []byte(EmptyEDNList), ACL: wire.OpenACL})
		}
		reply, err := conn.Do(ctx, m)
		if err == nil {
			err = new(Op).recordReply(&reply)
		}
		if err != nil {
			return errors.Join(err, conn.Close(ctx))
		}
	}
	return conn.Close(ctx)
}

func registerPath(period, k int) string { return fmt.Sprintf("%s/register%d-%d", Root, period, k) }

// fail records a worker's error. A nil error is ignored.
func (c *Workload) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.workerErrors = errors.Join(c.workerErrors, err)
}

// SetPaused pauses or resumes the workers. A paused worker finishes its step, and keeps its session.
func (c *Workload) SetPaused(paused bool) { c.paused.Store(paused) }

// Stop ends all workers and their sessions, and returns all operations and the workers' errors.
func (c *Workload) Stop() ([]Op, error) {
	c.cancel()
	c.workers.Wait()
	return c.History.Ops(), c.workerErrors
}

// worker performs one kind of operations (its workerRole), with one session at a time. When a session ends, the worker
// opens a new one.
type worker struct {
	hasDisconnected atomic.Bool // the next lost connection is one that the worker has closed

	*Workload
	workerRole      workerRole
	index           int  // number of the worker, from 0
	pinned          bool // the worker's sessions always connect to the same server
	rnd             *rand.Rand
	valuesGenerated int      // number of unique values that newText has returned
	ownPaths        []string // paths that the worker has created and will delete, the oldest first

	socket atomic.Pointer[lingeringSocket] // the latest that the worker has opened

	// State of the current session.
	session         *client.Session
	number          int
	lastTTLCreate   Op               // the create of the session's latest TTL znode
	lastContainerOp Op               // the latest operation on the session's current container
	knownVersions   map[string]int32 // last known versions of registers and the counter
	fired           chan struct{}    // gets a value when a watch fires
	conn            *client.Conn     // the connection of the last pipelined requests
	conns           int              // number of connections on which the session has pipelined requests
	sent            int              // number of pipelined requests
	ready           bool             // the role's own znodes or watches are set up
}

func (w *worker) work(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := w.runSession(ctx); err != nil {
			return err
		}
	}
	return nil
}

// runSession opens a session, performs the role's steps with it, and ends it.
func (w *worker) runSession(ctx context.Context) error {
	w.number, w.knownVersions, w.fired = int(w.lastSessionNumber.Add(1)), make(map[string]int32), make(chan struct{}, 1)
	w.conn, w.conns, w.sent, w.ready, w.lastTTLCreate, w.lastContainerOp = nil, 0, 0, false, Op{}, Op{}
	options := client.Options{Servers: w.servers(), SessionTimeout: w.workerRole.timeout, ConnectTimeout: w.connectTimeout,
		RetryPause: w.retryPause, OnEvent: w.event, Dial: w.dial}
	session, err := client.Open(options, func(s client.State) {
		if s == client.Connecting {
			w.recordEvent(Op{Kind: ConnectionLost, IsDeliberate: w.hasDisconnected.Swap(false)})
		}
	})
	if err != nil {
		return err
	}
	w.session = session
	w.hasDisconnected.Store(false)
	defer context.AfterFunc(w.run, session.Abandon)() // a request to a paused server would wait for the session's timeout
	if conn, err := session.Wait(ctx); err == nil {
		_, err = w.call(ctx, Op{Kind: CreateEphemeral, Path: fmt.Sprintf("%s/%d", liveSessionsPath, w.number), Timeout: conn.SessionTimeout()})
		for tick := time.NewTicker(time.Duration(w.workerRole.intervalFactor) * w.pace); ctx.Err() == nil && !endsSession(err); <-tick.C {
			if w.paused.Load() {
				continue
			}
			if w.rnd.IntN(changeServerEvery) == 0 {
				w.changeServer(ctx)
			}
			err = w.workerRole.step(w, ctx)
		}
		return w.endSession(ctx, err)
	}
	session.Abandon()
	return nil
}

// endsSession reports whether a step's error ends the session.
func endsSession(err error) bool {
	return errors.Is(err, client.ErrSessionExpired) || errors.Is(err, errClose) || errors.Is(err, errDrop)
}

// changeServer drops the connection, so that the session connects to its next server.
func (w *worker) changeServer(ctx context.Context) {
	if conn, err := w.session.Wait(ctx); err == nil {
		w.disconnect(conn)
	}
}

// disconnect closes a connection on purpose.
func (w *worker) disconnect(conn *client.Conn) {
	if conn.Err() == nil {
		w.hasDisconnected.Store(true)
	}
	conn.Abandon()
}

// endSession ends the session according to the error of the worker's last step: it records an expiry, drops the connection,
// or closes the session.
func (w *worker) endSession(ctx context.Context, last error) error {
	defer w.session.Abandon()
	switch {
	case errors.Is(last, client.ErrSessionExpired):
		w.recordEvent(Op{Kind: SessionExpired})
		return nil
	case errors.Is(last, errDrop):
		w.session.Abandon()
		w.recordEvent(Op{Kind: DropConnection})
		return nil
	}
	isDuringFaults := ctx.Err() == nil // an outage may then use up the timeout
	late, cancel := context.WithTimeout(w.run, closeTimeout)
	defer cancel()
	// If the close fails because the connection is lost, the session expires later.
	w.hasDisconnected.Store(true) // the server hangs up after its reply
	_, err := w.call(late, Op{Kind: Close})
	if err == nil || isDuringFaults || w.run.Err() != nil || errors.Is(err, client.ErrSessionExpired) || errors.Is(err, client.ErrConnectionLost) {
		return nil
	}
	return fmt.Errorf("session %d does not close: %w", w.number, err)
}

// servers returns the addresses that the session may connect to. Each server has one worker pinned to it. Otherwise all
// sessions could end up on one unresponsive server, and the measured write outage would only reflect the clients'
// timeout.
func (w *worker) servers() []string {
	first := w.index % len(w.addrs)
	if w.pinned {
		return w.addrs[first : first+1]
	}
	return slices.Concat(w.addrs[first:], w.addrs[:first])
}

// event handles the event of a watch, on the goroutine that reads the connection.
func (w *worker) event(e wire.WatchEvent) {
	w.recordEvent(Op{Kind: WatchFired, Path: e.Path, Value: WatchEventNames[e.Type]})
	select {
	case w.fired <- struct{}{}:
	default:
	}
}

// operationMix lists the operations from which operate chooses at random, each with its probability in percent.
var operationMix = []struct {
	often int
	plan  func(*worker) Op
}{
	{16, func(w *worker) Op { return Op{Kind: Read, Path: w.randomRegister()} }},
	{14, (*worker).staleReadOp},
	{15, func(w *worker) Op { return Op{Kind: Write, Path: w.randomRegister(), Value: w.newText()} }},
	{15, (*worker).compareAndSetOp},
	{6, func(w *worker) Op { return Op{Kind: Create, Path: Root + "/made/" + w.newText()} }},
	{4, func(w *worker) Op {
		return Op{Kind: CreateSequential, Path: SequentialZnodeParent + "/n-", Value: w.newText()}
	}},
	{6, (*worker).readEphemeralOp},
	{8, (*worker).groupOp},
	{8, (*worker).quotaOp},
	{4, (*worker).counterOp},
	{2, (*worker).setACLOp},
	{2, (*worker).nextExpiring},
}

// randomOperation performs one random operation from the table mix. If the worker owns too many znodes, it deletes its oldest
// one instead.
func (w *worker) randomOperation(ctx context.Context) error {
	if len(w.ownPaths) > znodesKeptPerSession {
		oldest := w.ownPaths[0]
		w.ownPaths = w.ownPaths[1:]
		_, err := w.call(ctx, Op{Kind: CleanupDelete, Path: oldest})
		return err
	}
	n, i := w.rnd.IntN(100), 0
	for ; n >= operationMix[i].often; i++ {
		n -= operationMix[i].often
	}
	o, err := w.call(ctx, operationMix[i].plan(w))
	if o.Outcome == Succeeded && slices.Contains(RegisterOpKinds, o.Kind) {
		w.knownVersions[o.Path] = o.Version
	}
	w.recordExpiring(&o)
	if path := o.CleanupPath(); path != "" && (o.Outcome == Succeeded || o.Outcome == Unknown) {
		w.ownPaths = append(w.ownPaths, path)
	}
	return err
}

func (w *worker) staleReadOp() Op { return Op{Kind: StaleRead, Path: w.randomRegister()} }

// currentPeriod returns the index of the current time period. Each period has its own registers and lists.
func (w *worker) currentPeriod() int {
	return min(int(time.Since(w.StartTime)/registerPeriod), w.numPeriods-1)
}

// randomRegister returns the path of a random register znode among those currently in use.
func (w *worker) randomRegister() string {
	return registerPath(w.currentPeriod(), w.rnd.IntN(numRegisters))
}

// compareAndSetOp returns a compare-and-set of a register, conditional on this session's last read.
func (w *worker) compareAndSetOp() Op {
	path := w.randomRegister()
	return Op{Kind: CompareAndSet, Path: path, Value: w.newText(), ExpectedVersion: w.knownVersions[path]}
}

// newText returns a unique value for a write.
func (w *worker) newText() string {
	w.valuesGenerated++
	return fmt.Sprintf("%d.%d", w.number, w.valuesGenerated)
}
