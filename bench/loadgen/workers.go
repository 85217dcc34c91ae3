package loadgen

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"troupe/wire"
	"troupe/wire/client"
)

// RequestSource returns a session's next request each time it is called, and nil at the end.
type RequestSource func() wire.Request

// SourceOf is a script that returns these requests.
func SourceOf(reqs []wire.Request) RequestSource {
	next := 0
	return func() wire.Request {
		if next == len(reqs) {
			return nil
		}
		next++
		return reqs[next-1]
	}
}

// Measurement holds the parameters of one measurement, in which each session sends the requests from its own source.
type Measurement struct {
	Outstanding      int           // requests that each session keeps outstanding; the maximum in an open loop
	Rate             float64       // requests a second of all sessions together, sent at fixed times; 0 sends the next one after each reply
	BurstInterval    time.Duration // if not 0, the interval at which all sessions send Outstanding requests at once
	Warmup, Duration time.Duration // durations of the warm-up and of the measurement
	// Poisson, if not nil, draws the time and the session of each request at Rate, as if the sessions were independent.
	Poisson *rand.Rand
	// ErrorCount, if not nil, counts failed requests and lost sessions, including those during the warm-up. If it is nil,
	// the first error ends the run.
	ErrorCount *atomic.Int64
	// MaxOutage, if not 0, makes the run survive a failover: sessions wait this long for a server at the start, and
	// reconnect during the run. It needs ErrorCount, which also counts each session that cannot use its own server.
	MaxOutage time.Duration
	// OperationCount, if not nil, counts successful requests, including those during the warm-up.
	OperationCount *atomic.Int64
	// OnRefused, if not nil, gets the code of each error reply. Sessions call it concurrently.
	OnRefused func(wire.ErrorCode)
	// ByKind, if not nil, also gets the latencies of an open loop.
	ByKind *ReadsAndWrites
	// FinishesScripts goes on measuring after the first script has ended, until all have. Much of a short script is still in
	// flight by then.
	FinishesScripts bool
}

// Measure opens a session per script, and returns the latencies of the requests that complete during the measurement
// or, in an open loop, are scheduled in it. It invokes the callback at the start and at the end of the measurement; the
// callback returns the current time.
func (r Measurement) Measure(
	ctx context.Context, o client.Options, addrs []string, scripts []RequestSource, onPhaseChange func() (time.Time, error),
) (Latencies, error) {
	w, err := r.openSessions(ctx, o, addrs, scripts)
	if err != nil {
		return Latencies{}, err
	}
	switch {
	case r.BurstInterval > 0:
		w.beginBursts(r.BurstInterval, r.Outstanding)
	case r.Rate > 0 && r.Poisson != nil:
		w.beginPoisson(r.Rate, r.Outstanding, r.Poisson)
	case r.Rate > 0:
		w.beginPaced(r.Rate, r.Outstanding)
	default:
		w.startClosedLoop()
	}
	err = w.runPhases(ctx, r, onPhaseChange)
	all := NewLatencies()
	// If the run has failed, return its error only: closing the sessions usually fails for the same reason.
	if err = cmp.Or(err, w.count(w.closeSessions(ctx))); err != nil {
		return all, err
	}
	for _, s := range w.sessions {
		all.Merge(s.latency.Histogram)
	}
	return all, nil
}

// Execute sends all requests of the scripts as fast as they are answered, with one session per script.
func Execute(ctx context.Context, addrs []string, scripts ...RequestSource) error {
	return ExecuteWith(ctx, client.Options{SessionTimeout: SessionTimeout}, addrs, scripts...)
}

// ExecuteWith is like Execute, for sessions with options.
func ExecuteWith(ctx context.Context, o client.Options, addrs []string, scripts ...RequestSource) error {
	w, err := Measurement{Outstanding: 40}.openSessions(ctx, o, addrs, scripts)
	if err != nil {
		return err
	}
	w.startClosedLoop()
	err = w.wait(ctx)
	return cmp.Or(err, w.closeSessions(ctx))
}

// SessionTimeout is the timeout of the sessions that load a server. It is long enough to survive an overloaded server's
// late replies.
const SessionTimeout = 30 * time.Second

// The phases of a run.
const (
	phaseWarmUp    int32 = iota // warm-up: requests are sent but not measured
	phaseMeasuring              // requests that complete now are measured
	phaseDraining               // replies are awaited, and no more requests are sent
)

// workers are the sessions that load one target.
type workers struct {
	sessions       []*session
	phase          atomic.Int32
	measuringSince time.Time // when measuring began; written before phase changes
	ended          chan sessionEnd
	sessionsEnded  int           // number of sessions whose end has been received from the channel ended
	pacer          *pacer        // schedules the requests of an open loop; nil in a closed loop, and once stopped
	errors         *atomic.Int64 // counts failed requests; if nil, the first failure ends the run
	operations     *atomic.Int64 // counts successful requests; may be nil
	byKind         *ReadsAndWrites
	onRefused      func(wire.ErrorCode) // may be nil
	outstanding    int

	failsOver    bool // a session that loses its connection opens another, with these options and addresses
	options      client.Options
	addrs        []string
	reconnecting sync.WaitGroup
}

// sessionEnd says that a session sends no more requests.
type sessionEnd struct {
	session *session
	err     error // nil at the end of its script or of the run
}

func (s *session) end(err error) { s.workers.ended <- sessionEnd{s, err} }

// session is a connection that keeps several requests outstanding. Only the goroutine that reads the
// connection uses the fields below conn; in an open loop, the schedule's mutex guards conn and next.
type session struct {
	workers  *workers
	index    int
	conn     *client.Conn
	next     RequestSource
	open     int // in a closed loop, the number of request slots that are still sending
	latency  Latencies
	openLoop *sendSchedule // the session's send schedule in an open loop; nil in a closed loop
}

// requestSlot sends one request at a time. A session has as many slots as it keeps requests outstanding.
type requestSlot struct {
	session *session
	sentAt  time.Time
	multi   bool // the request is a multi
	isWrite bool // set only in an open loop
	replied func(client.Reply)
}

// openSessions opens a session for each script, round robin over the servers.
func (r Measurement) openSessions(ctx context.Context, o client.Options, addrs []string, scripts []RequestSource) (_ *workers, err error) {
	w := &workers{ended: make(chan sessionEnd, len(scripts)), errors: r.ErrorCount, operations: r.OperationCount, byKind: r.ByKind,
		onRefused: r.OnRefused, outstanding: r.Outstanding, failsOver: r.MaxOutage > 0, options: o, addrs: addrs}
	var conns []*client.Conn
	if w.failsOver {
		conns, err = ConnectWithFailover(ctx, len(scripts), addrs, o, r.MaxOutage)
	} else {
		conns, err = Connect(ctx, len(scripts), addrs, o)
	}
	if err != nil {
		return nil, errors.Join(err, CloseAll(ctx, conns))
	}
	for i, next := range scripts {
		if w.failsOver && conns[i].Server() != addrs[i%len(addrs)] {
			w.errors.Add(1)
		}
		w.sessions = append(w.sessions, &session{workers: w, index: i, conn: conns[i], next: next, latency: NewLatencies()})
	}
	return w, nil
}

// startClosedLoop starts a closed loop: every session keeps its requests outstanding, until its script or the
// measurement ends.
func (c *workers) startClosedLoop() {
	for _, s := range c.sessions {
		s.startClosedLoop()
	}
}

func (s *session) startClosedLoop() {
	s.open = s.workers.outstanding
	// All requests are sent by the goroutine that reads the connection. It sends the first ones when
	// it gets the reply to this ping.
	if err := s.conn.Go(&wire.Ping{}, s.start); err != nil {
		s.end(err)
	}
}

func (s *session) start(r client.Reply) {
	if err := r.Err(); err != nil {
		s.end(err)
		return
	}
	now := time.Now()
	for range s.open {
		slot := &requestSlot{session: s}
		slot.replied = slot.reply
		slot.send(now)
	}
}

func (s *requestSlot) send(now time.Time) {
	req := s.session.next()
	if req == nil {
		s.end(nil)
		return
	}
	s.sentAt, s.multi = now, req.Op() == wire.OpMulti
	if err := s.session.conn.Go(req, s.replied); err != nil {
		s.end(err)
	}
}

// succeeded reports whether a request has succeeded. It returns an error only if the failure must end the session.
func (s *requestSlot) succeeded(r *client.Reply) (ok bool, err error) {
	w := s.session.workers
	if err = r.Err(); err == nil && s.multi && w.errors != nil {
		err = multiError(r)
	}
	if code, refused := err.(wire.ErrorCode); refused {
		if w.onRefused != nil {
			w.onRefused(code)
		}
		if w.failsOver {
			err = ExplainFull(err)
		}
		return false, w.count(err)
	}
	if err == nil && w.operations != nil {
		w.operations.Add(1)
	}
	return err == nil, err
}

// errFull ends even a run that counts errors, because the run's data may be what makes other clients' writes fail.
var errFull = errors.New("the servers refuse more data")

// ExplainFull adds the cause to the errors with which a full server, or a quota, refuses a write.
func ExplainFull(err error) error {
	if errors.Is(err, wire.SystemError) || errors.Is(err, wire.OutOfMemory) {
		return fmt.Errorf("%w, and may be out of memory: %w", errFull, err)
	}
	if errors.Is(err, wire.QuotaExceeded) {
		return fmt.Errorf("%w: %w; lower --max-data, or raise the quota", errFull, err)
	}
	return err
}

// multiError returns the error of a failed multi. It decodes the body, because the reply header does not carry that
// error.
func multiError(r *client.Reply) error {
	body, err := r.Body()
	if m, ok := body.(*wire.MultiReply); ok {
		for _, one := range m.Results {
			if one.Err != wire.OK {
				return one.Err
			}
		}
	}
	return err
}

// count adds an error to the run's error counter and returns nil, so that the run continues. Without that counter it
// returns the error.
func (c *workers) count(err error) error {
	if err == nil || c.errors == nil || errors.Is(err, errFull) {
		return err
	}
	c.errors.Add(1)
	return nil
}

func (s *requestSlot) reply(r client.Reply) {
	ok, err := s.succeeded(&r)
	if err != nil {
		s.end(err)
		return
	}
	now := time.Now()
	switch s.session.workers.phase.Load() {
	case phaseMeasuring:
		if ok {
			s.session.latency.Record(now.Sub(s.sentAt))
		}
	case phaseDraining:
		s.end(nil)
		return
	}
	s.send(now)
}

// end stops a request slot. The session ends when its last slot stops, or at the first error.
func (s *requestSlot) end(err error) {
	if s.session.open <= 0 {
		return // an earlier error has already ended the session
	}
	s.session.open--
	if err != nil {
		s.session.open = 0
	}
	if s.session.open == 0 {
		s.session.end(err)
	}
}

// runPhases takes the workers through the phases of a run: warm-up, measurement, and waiting for the last replies.
func (c *workers) runPhases(ctx context.Context, r Measurement, mark func() (time.Time, error)) (err error) {
	loading, stopReconnecting := context.WithCancel(ctx)
	defer stopReconnecting()
	if r.Warmup > 0 {
		if exhausted, err := c.runFor(loading, r.Warmup); err != nil || exhausted {
			return cmp.Or(err, errors.New("a session's requests ran out before the measured part began"))
		}
	}
	c.measuringSince, err = mark()
	if err != nil {
		return err
	}
	c.phase.Store(phaseMeasuring)
	exhausted, err := c.runFor(loading, r.Duration)
	if err != nil {
		return err
	}
	stopReconnecting()
	if c.pacer != nil || exhausted && r.FinishesScripts { // in an open loop every scheduled request is measured, so wait for them
		c.stop()
		err = c.wait(ctx)
	}
	c.phase.Store(phaseDraining)
	if err != nil {
		return err
	}
	if _, err := mark(); err != nil {
		return err
	}
	return c.wait(ctx)
}

// runFor lets the load run for the duration d. It returns early if a session fails or its script ends, and then sets
// exhausted.
func (c *workers) runFor(ctx context.Context, d time.Duration) (exhausted bool, err error) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
			return false, nil
		case end := <-c.ended:
			switch {
			case end.err == nil || c.count(end.err) != nil:
				c.sessionsEnded++
				return true, cmp.Or(end.err, context.Cause(ctx))
			case c.failsOver:
				c.reconnecting.Go(func() { end.session.reconnect(ctx) })
			default:
				c.sessionsEnded++
			}
		case <-ctx.Done():
			return false, context.Cause(ctx)
		}
	}
}

// wait waits until every session has ended.
func (c *workers) wait(ctx context.Context) error {
	for ; c.sessionsEnded < len(c.sessions); c.sessionsEnded++ {
		select {
		case end := <-c.ended:
			if err := c.count(end.err); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// closeSessions closes the sessions.
func (c *workers) closeSessions(ctx context.Context) error {
	c.stop()
	c.reconnecting.Wait()
	var conns []*client.Conn
	for _, s := range c.sessions {
		if c.errors != nil && s.conn.Err() != nil { // the lost session was already counted as an error
			s.conn.Abandon()
			continue
		}
		conns = append(conns, s.conn)
	}
	return CloseAll(ctx, conns)
}
