package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/ctxtime"
)

// Add, Remove and Replace compare the membership with what the operator wants, and take the steps that remain. Each can
// therefore start over: after a lost connection, and when the operator runs it again.

const (
	pollInterval = 200 * time.Millisecond
	// refusalGrace is how long a command retries a change that was refused, since the cause may be a passing one: a
	// server that is reconnecting, or a change by the autopilot.
	refusalGrace = 3 * time.Second
	// inProgressGrace replaces refusalGrace while the leader is busy with a change, or is verifying a distant server's address.
	inProgressGrace = 15 * time.Second
	// cleanupTimeout limits the rollback of a failed command, and finding out what it has changed.
	cleanupTimeout = 10 * time.Second
)

// progress is what a command has done so far.
type progress struct {
	initial    membership.Membership // the membership when the command began
	requested  bool                  // a change was sent, and not refused
	foundFiles bool                  // the server.N lines defined the membership when a change was sent
	// unverified is a server whose line the command has written before that server followed the leader, or nil.
	unverified *membership.Server
}

// run calls attempt with the current membership until it succeeds, or fails for a lasting cause. The error says what has
// changed.
func (e *Ensemble) run(ctx context.Context, attempt func(context.Context) error) error {
	e.progress = progress{initial: e.membership}
	var firstRefusal time.Time
	var err error
	for first := true; ; first = false {
		previous := err
		if isDisconnect(previous) {
			err = e.reconnect(ctx)
		} else {
			err = e.refresh(ctx)
		}
		if err == nil {
			if first {
				e.initial = e.membership
			}
			err = attempt(ctx)
		}
		if err == nil {
			e.reportFirstChange()
			return nil
		}
		if ctx.Err() != nil && isRefusal(previous) {
			err = previous // it says more than a timeout
		}
		if isRefusal(err) && firstRefusal.IsZero() {
			firstRefusal = time.Now()
		}
		grace := refusalGrace
		if errors.Is(err, wire.ReconfigInProgress) {
			grace = inProgressGrace
		}
		mayPass := isRefusal(err) && time.Since(firstRefusal) < grace
		if retry := mayPass || isDisconnect(err); !retry || ctxtime.Sleep(ctx, pollInterval) != nil {
			err = e.cleanUp(ctx, err)
			if e.isStored() { // even if the change was rolled back
				e.reportFirstChange()
			}
			return err
		}
	}
}

func isRefusal(err error) bool {
	return errors.Is(err, wire.NewConfigNoQuorum) || errors.Is(err, wire.BadVersion) || errors.Is(err, wire.ReconfigInProgress)
}

func isDisconnect(err error) bool {
	return errors.Is(err, client.ErrConnectionLost) || errors.Is(err, client.ErrNotSent) || output.CodeOf(err) == output.Unavailable
}

func (e *Ensemble) reportFirstChange() {
	if e.foundFiles && e.requested && e.OnFirstChange != nil {
		e.OnFirstChange()
	}
}

// cleanUp takes back the line of a server that has not joined, and adds to a command's error what has changed.
func (e *Ensemble) cleanUp(ctx context.Context, cause error) error {
	if !e.requested {
		return fmt.Errorf("%w; this command has changed nothing", cause)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	// The leader queues a new session behind a change in progress, so its membership shows the outcome of that change.
	err := e.reconnect(ctx)
	if err == nil && e.unverified != nil {
		if failed := e.rollBack(ctx, *e.unverified); failed != nil {
			cause = fmt.Errorf("%w; the rollback has failed: %w", cause, failed)
		}
		err = e.refresh(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w; the membership may have changed, and cannot be read (%v): run the command again", cause, err)
	}
	if diff := membership.Diff(e.initial, e.membership); !sameServers(e.initial, e.membership) {
		return fmt.Errorf("%w; the membership has changed (%s): run the command again to finish or correct the change", cause, diff)
	}
	return fmt.Errorf("%w; the membership is as it was before this command", cause)
}

func sameServers(a, b membership.Membership) bool {
	return membership.FormatServers(a.Servers) == membership.FormatServers(b.Servers)
}

// rollBack restores a server's initial line, unless that server is catching up: a large data set may take longer than
// the command waits.
func (e *Ensemble) rollBack(ctx context.Context, written membership.Server) error {
	if current, isMember := e.member(written.ID); !isMember || !current.Equal(written) || e.isSyncing(ctx, written.ID) {
		return nil
	}
	if initial, wasMember := e.initial.Server(written.ID); wasMember {
		return e.addOrUpdate(ctx, initial)
	}
	return e.remove(ctx, []wire.ServerID{written.ID})
}

// reconnect replaces the session, and reads the membership. It dials only the servers that the operator has named: an
// address in the membership may be mistyped, and lead to another ensemble.
func (e *Ensemble) reconnect(ctx context.Context) error {
	conn, err := e.openSession(ctx)
	if err != nil {
		return err
	}
	closeQuietly(ctx, e.conn)
	e.conn = conn
	return e.refresh(ctx)
}

func (e *Ensemble) openSession(ctx context.Context) (*client.Conn, error) {
	conn, err := dial(ctx, e.options)
	if err != nil {
		return nil, err
	}
	if err := authenticate(ctx, conn, e.auth); err != nil {
		closeQuietly(ctx, conn)
		return nil, err
	}
	return conn, nil
}

func closeQuietly(ctx context.Context, c *client.Conn) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = c.Close(ctx) // a session that cannot be closed expires
}

// refresh reads the membership, including every change that the leader has committed.
func (e *Ensemble) refresh(ctx context.Context) error {
	if err := e.conn.Sync(ctx, "/"); err != nil {
		return err
	}
	if err := e.read(ctx); err != nil {
		return err
	}
	return e.checkAgainstLeader(ctx)
}
