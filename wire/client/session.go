package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"troupe/wire"
)

// State is the state of a Session.
type State int

// The states of a Session. Expired, Closed and AuthFailed are final.
const (
	Connecting State = iota
	Connected
	ConnectedReadOnly
	Expired
	Closed
	AuthFailed
)

// String returns ZooKeeper's name for the state.
func (s State) String() string {
	return [...]string{"CONNECTING", "CONNECTED", "CONNECTEDREADONLY", "EXPIRED", "CLOSED", "AUTH_FAILED"}[s]
}

const (
	minRetryPause = 50 * time.Millisecond // initial backoff between connection attempts
	maxRetryPause = time.Second
)

// Session keeps one session alive over any number of connections: it reconnects to the next server,
// authenticates again and re-arms the watches that were set through it. If it is connected to a read-only
// server, it looks for one that accepts writes, and moves there with a new session. Calls wait for a connection.
// No call is sent twice: if the connection ends before the reply, the call returns ErrConnectionLost.
//
// If authentication fails on a reconnect, the Session keeps trying without renewing the session. Its state becomes AuthFailed
// after one session timeout, if a majority of the servers has refused it. On the first connection, such a failure is final at once.
type Session struct {
	API
	onState func(State)
	stop    context.CancelFunc
	done    chan struct{}

	mu           sync.Mutex
	opts         Options // the options, updated with what the next connection needs to resume the session
	next         int     // index of the server to try next
	conn         *Conn   // the current connection; nil while disconnected
	finalConn    *Conn   // the connection that was open when the session ended; Close or Abandon still has to close it
	state        State
	lastDialErr  error         // error of the last connection attempt
	stateChanged chan struct{} // closed, and replaced, with every change of state
	watches      watchRegistry
	auths        []*wire.Auth
}

// Open begins to connect and returns at once. onState, if not nil, is called
// with every change of state, one at a time; it must not block, nor call the
// Session.
func Open(opts Options, onState func(State)) (*Session, error) {
	opts, err := opts.withDefaults()
	if err != nil {
		return nil, err
	}
	if onState == nil {
		onState = func(State) {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Session{opts: opts, onState: onState, stop: cancel, done: make(chan struct{}),
		stateChanged: make(chan struct{}), watches: newWatches()}
	s.API = API{s}
	go s.maintain(ctx)
	return s, nil
}

// Do sends req once there is a connection and waits for its reply; see Conn.Do.
func (s *Session) Do(ctx context.Context, req wire.Request) (Reply, error) {
	for {
		conn, err := s.Wait(ctx)
		if err != nil {
			return Reply{}, err
		}
		reply, err := conn.do(ctx, req, func(outcome error) { s.track(conn, req, outcome) })
		if !errors.Is(err, ErrNotSent) {
			return reply, err
		}
	}
}

// Go sends req on the current connection and returns, see Conn.Go. It fails with ErrNotSent if there is none.
func (s *Session) Go(req wire.Request, done func(Reply)) error {
	s.mu.Lock()
	conn := s.conn
	s.mu.Unlock()
	if conn == nil {
		return ErrNotSent
	}
	return conn.Go(req, func(r Reply) {
		s.track(conn, req, r.Err())
		done(r)
	})
}

// Wait blocks until the session is connected. It fails with ErrSessionExpired, ErrLogin or ErrClosed if it never will
// be. If the context ends first, the error includes that of the last attempt. All errors also wrap ErrNotSent.
func (s *Session) Wait(ctx context.Context) (*Conn, error) {
	for {
		s.mu.Lock()
		conn, state, changed := s.conn, s.state, s.stateChanged
		s.mu.Unlock()
		switch {
		case conn != nil && conn.Err() == nil:
			return conn, nil
		case state == Expired:
			return nil, fmt.Errorf("%w: %w", ErrNotSent, ErrSessionExpired)
		case state == Closed:
			return nil, fmt.Errorf("%w: %w", ErrNotSent, ErrClosed)
		case state == AuthFailed:
			return nil, fmt.Errorf("%w: %w", ErrNotSent, s.Failure())
		}
		select {
		case <-changed:
		case <-ctx.Done():
			s.mu.Lock()
			defer s.mu.Unlock()
			return nil, errors.Join(fmt.Errorf("%w: %w", ErrNotSent, context.Cause(ctx)), s.lastDialErr)
		}
	}
}

// State returns the session's current state.
func (s *Session) State() State {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state
}

// Failure returns the reason why the last attempt to connect failed; nil if it did not.
func (s *Session) Failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastDialErr
}

// Watching returns which watches were set on path through s and have neither fired nor been
// removed.
func (s *Session) Watching(path string) WatchSet {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watches.watchesOn(path)
}

// ForgetWatches drops the watches of one type on path: they are not re-armed at the next
// connection. No server is told.
func (s *Session) ForgetWatches(path string, kind wire.WatcherType) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watches.forget(path, kind)
}

// Close ends the session and waits for the server's confirmation, if there is a
// connection.
func (s *Session) Close(ctx context.Context) error {
	if conn := s.end(); conn != nil {
		return conn.Close(ctx)
	}
	return nil
}

// Abandon closes the connection without closing the session, which then times out as if the client had crashed.
func (s *Session) Abandon() {
	if conn := s.end(); conn != nil {
		conn.Abandon()
	}
}

// end stops reconnecting, and returns the final connection for the caller to close, or nil if there is none.
func (s *Session) end() *Conn {
	s.stop()
	<-s.done
	s.mu.Lock()
	conn := s.finalConn
	s.finalConn = nil
	s.mu.Unlock()
	return conn
}

// maintain keeps a connection open until the session has expired or is closed.
func (s *Session) maintain(ctx context.Context) {
	defer close(s.done)
	shortest, longest := minRetryPause, maxRetryPause
	if fixed := s.opts.RetryPause; fixed > 0 {
		shortest, longest = fixed, fixed
	}
	pause := shortest
	var timeout time.Duration // as granted; 0 before the first connection
	var refused refusals
	servers := len(slices.Compact(slices.Sorted(slices.Values(s.opts.Servers))))
	for ctx.Err() == nil {
		conn, err := s.connect(ctx, &refused)
		switch {
		case errors.Is(err, ErrSessionExpired):
			s.setState(Expired, nil)
			return
		case errors.Is(err, ErrLogin) && (timeout == 0 || refused.areFinal(timeout, servers)):
			s.setState(AuthFailed, nil)
			return
		case err != nil:
			select {
			case <-time.After(pause):
			case <-ctx.Done():
			}
			pause = min(2*pause, longest)
		default:
			pause = shortest
			timeout = conn.SessionTimeout()
			refused = refusals{}
			s.serve(conn)
			if conn.ReadOnly() {
				go s.seekReadWrite(ctx, conn)
			}
			select {
			case <-conn.Done():
				refused.note(conn.server, conn.Err())
				s.setState(Connecting, nil)
			case <-ctx.Done():
			}
		}
	}
	s.setState(Closed, nil)
}

// connect tries the next server, or all of them if their attempts may overlap.
func (s *Session) connect(ctx context.Context, refused *refusals) (conn *Conn, err error) {
	s.mu.Lock()
	opts := s.opts
	opts.Servers = slices.Concat(opts.Servers[s.next:], opts.Servers[:s.next])
	if !opts.overlapsAttempts() {
		opts.Servers = opts.Servers[:1]
	}
	s.next = (s.next + 1) % len(s.opts.Servers)
	s.mu.Unlock()
	user := opts.OnEvent
	opts.OnEvent = func(e wire.WatchEvent) {
		s.mu.Lock()
		s.watches.onFired(e)
		s.mu.Unlock()
		user(e)
	}
	if refused.inDoubt {
		check := s.optionsWithAuths()
		check.Servers = opts.Servers
		err = CheckLogin(ctx, check)
	}
	if err == nil {
		conn, err = Dial(ctx, opts)
	}
	refused.note(opts.Servers[0], err)
	s.mu.Lock()
	s.lastDialErr = err
	if err == nil && opts.overlapsAttempts() {
		s.next = (slices.Index(s.opts.Servers, conn.server) + 1) % len(s.opts.Servers)
	}
	s.mu.Unlock()
	return conn, err
}

// optionsWithAuths returns the options for a temporary session that has the identities of AddAuth too.
func (s *Session) optionsWithAuths() Options {
	s.mu.Lock()
	defer s.mu.Unlock()
	opts := s.opts
	for _, auth := range s.auths {
		opts.Auth = append(slices.Clip(opts.Auth), *auth)
	}
	return opts
}

// serve authenticates and re-arms the watches on a new connection, and makes it the current one.
func (s *Session) serve(conn *Conn) {
	s.mu.Lock()
	if !conn.ReadOnly() { // a read-only session is local to its server, and cannot be resumed
		s.opts.Session, s.opts.Password = conn.SessionID(), conn.Password()
	}
	var restore []wire.Request
	for _, a := range s.auths {
		restore = append(restore, a)
	}
	restore = append(restore, s.watches.setWatchesRequests(s.opts.LastZxidSeen)...)
	s.mu.Unlock()
	for _, req := range restore {
		// If this request to restore the session's state fails, the callback closes the connection. Ignore a send
		// error: the connection is then closed already, and the session reconnects.
		_ = conn.Go(req, func(r Reply) {
			switch err := r.Err(); {
			case errors.Is(err, wire.AuthFailed):
				conn.fail(fmt.Errorf("%w: %w", ErrLogin, err))
			case err != nil:
				conn.fail(err)
			}
		})
	}
	state := Connected
	if conn.ReadOnly() {
		state = ConnectedReadOnly
	}
	s.setState(state, conn)
}

// setState changes the state and the connection, and calls onState.
func (s *Session) setState(state State, conn *Conn) {
	s.mu.Lock()
	if s.conn != nil {
		s.opts.LastZxidSeen = s.conn.LastZxid()
	}
	if state == Closed {
		s.finalConn = s.conn
	}
	s.state, s.conn = state, conn
	close(s.stateChanged)
	s.stateChanged = make(chan struct{})
	s.mu.Unlock()
	s.onState(state)
}

// track records the identities and watches that a call has set, to restore them after a reconnect.
func (s *Session) track(conn *Conn, req wire.Request, outcome error) {
	if outcome == wire.AuthFailed {
		// The server closes the connection after a failed authentication, so later calls must wait for a new one.
		conn.fail(outcome)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if auth, ok := req.(*wire.Auth); ok && outcome == nil {
		same := func(a *wire.Auth) bool { return a.Scheme == auth.Scheme && bytes.Equal(a.Auth, auth.Auth) }
		if !slices.ContainsFunc(s.auths, same) {
			s.auths = append(s.auths, auth)
		}
	}
	s.watches.onReply(req, outcome)
}
