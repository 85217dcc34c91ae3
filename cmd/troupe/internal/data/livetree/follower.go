package livetree

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/ctxtime"
)

// State is a state of a subtree. It is valid until the consumer asks for the next one.
type State struct {
	// Changed has the paths of the znodes that may differ from the follower's previous state, which at first was empty.
	Changed map[string]bool
	znodes  map[string]znode
}

// Lookup returns the data of a znode, which stay valid, and which nobody may modify.
func (s State) Lookup(path string) (data []byte, exists bool) {
	z, exists := s.znodes[path]
	return z.data, exists
}

// ErrUnsettled reports that no state could be read for unsettledAfter. It does not end the sequence of states.
var ErrUnsettled = errors.New("the znodes change faster than one state of them can be read")

const (
	unsettledAfter = 10 * time.Second
	// While nothing changes, the audit runs every minAuditInterval, or less often to list at most 100 znodes a second.
	minAuditInterval = 2 * time.Second
	auditTimePerOp   = 10 * time.Millisecond
)

// Connector waits for an open connection, as recipe.Client.Conn does. It must not be behind an earlier connection.
type Connector func(context.Context) (*client.Conn, error)

// Follower follows one subtree. Its session must set no other watch.
type Follower struct {
	root      string
	isSkipped func(path string) bool
	events    events

	znodes     map[string]znode
	changes    []change // to znodes, since they last had a state of the subtree
	held       deployment
	unaudited  []string // the rest of this round of the audit
	unreadable string   // the znode at which the last sequence has ended, or ""
	maxCutOps  int
	lostCuts   int // the cuts in a row that have cost the connection
}

// New returns a follower of the subtree at root, without the descendants that isSkipped reports.
func New(root string, isSkipped func(path string) bool) *Follower {
	return &Follower{root: root, isSkipped: isSkipped, maxCutOps: maxCutOps, znodes: map[string]znode{},
		events: events{paths: pathSet{}, wake: make(chan struct{}, 1)}}
}

// OnEvent must get the session's watch events, in order with the replies.
func (f *Follower) OnEvent(event wire.WatchEvent) {
	isWithin := event.Path == f.root || strings.HasPrefix(event.Path, childPath(f.root, ""))
	if isWithin && !f.isSkipped(event.Path) {
		f.events.add(event.Path)
	}
}

func childPath(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }

var errStopped = errors.New("the consumer has left its loop")

// States yields the subtree's state at once, and again after changes, never an older state than before. The sequence ends
// with the error of ctx or connect, or with a server's refusal, such as wire.NoAuth for any znode of the subtree. It can then be
// started again.
func (f *Follower) States(ctx context.Context, connect Connector) iter.Seq2[State, error] {
	return func(yield func(State, error) bool) {
		c := consumer{yield: yield, needsState: true}
		for {
			conn, err := connect(ctx)
			if err == nil {
				err = f.follow(ctx, conn, &c)
			}
			switch {
			case errors.Is(err, errStopped):
				return
			case ctx.Err() != nil, conn == nil, !isWorthRetrying(err, conn):
				yield(State{}, err)
				return
			}
			_ = ctxtime.Sleep(ctx, burstGap) // the next connect reports the end of ctx
		}
	}
}

func isWorthRetrying(err error, conn *client.Conn) bool {
	if errors.Is(err, client.ErrProtocol) {
		return false
	}
	is := func(target error) bool { return errors.Is(err, target) }
	return conn.Err() != nil || slices.ContainsFunc([]error{errMissedChange, wire.ThrottledOp, wire.ConnectionLoss, wire.SessionExpired}, is)
}

type consumer struct {
	yield      func(State, error) bool
	needsState bool // even if nothing has changed
}

// follow reads the whole subtree, and then its changes, for as long as the connection lasts.
func (f *Follower) follow(ctx context.Context, conn *client.Conn, c *consumer) error {
	f.events.take()
	if f.unreadable != "" { // spares the servers a walk that would end there again
		if _, _, err := conn.Children(ctx, f.unreadable, false); errors.Is(err, wire.NoAuth) {
			return f.refusal(f.unreadable, wire.NoAuth)
		}
		f.unreadable = ""
	}
	if err := conn.AddWatch(ctx, f.root, wire.WatchPersistentRecursive); err != nil {
		return fmt.Errorf("cannot set a recursive watch, which needs ZooKeeper 3.6 or later: %w", err)
	}
	if err := f.readAll(ctx, conn); err != nil {
		return err
	}
	for {
		if err := f.catchUp(ctx, conn, c); err != nil {
			return err
		}
		f.held.add(f.changes, time.Now())
		f.changes = nil
		deadline := time.Now().Add(max(minAuditInterval, time.Duration(min(len(f.znodes), maxAuditOps))*auditTimePerOp))
		switch {
		case f.held.isEmpty() && !c.needsState:
		case time.Now().Before(f.held.due) && !c.needsState:
			deadline = f.held.due
		default:
			state := State{Changed: f.held.changed, znodes: f.znodes}
			f.held = deployment{}
			c.needsState = false
			if !c.yield(state, nil) {
				return errStopped
			}
		}
		if err := f.events.await(ctx, conn, deadline); err != nil {
			return err
		}
	}
}

// catchUp returns once the cache has a state that the subtree has had since the call.
func (f *Follower) catchUp(ctx context.Context, conn *client.Conn, c *consumer) error {
	hot := pathSet{}
	reportAt := time.Now().Add(unsettledAfter)
	for isReported := false; ; {
		overtaken, err := f.readAtCut(ctx, conn, hot)
		if err != nil {
			return err
		}
		if len(overtaken) == 0 {
			return f.checkParents()
		}
		if len(hot) >= f.maxCutOps { // some of them have cooled down, or were deleted
			clear(hot)
		}
		for _, path := range overtaken {
			hot[path] = true
		}
		if time.Now().Before(reportAt) {
			continue
		}
		if !isReported && !c.yield(State{}, fmt.Errorf("%w, such as %s", ErrUnsettled, overtaken[0])) {
			return errStopped
		}
		isReported = true
		c.needsState = true
		if err := ctxtime.Sleep(ctx, burstGap); err != nil {
			return err
		}
	}
}
