package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"troupe/bench/internal/application"
	"troupe/bench/internal/history"
	"troupe/wire"
	"troupe/wire/client"
)

// maxApplicationTimeout is the longest session timeout that the servers grant in a run with a command, so that a
// partition that outlasts a session fits into a default run. Curator asks for a minute.
const maxApplicationTimeout = history.SessionTimeout

// liveSession is a session of the command that the leader knows.
type liveSession struct {
	application.Session
	ephemerals []string
}

// sessionTimeouts returns at least one timeout.
func (a *applicationRun) sessionTimeouts() (all []time.Duration) {
	for _, s := range a.monitor.Sessions() {
		all = append(all, s.Timeout)
	}
	if len(all) == 0 {
		return []time.Duration{maxApplicationTimeout}
	}
	return all
}

// liveSessions asks the leader which of the command's sessions are alive, and forgets the others.
func (a *applicationRun) liveSessions() (live []liveSession, err error) {
	ctx, cancel := context.WithTimeout(a.ctx, a.options.RecoveryTimeout)
	defer cancel()
	known := a.monitor.Sessions() // before the dump, which would lack a newer session
	var dump sessionDump
	err = RetryUntil(ctx, func() error {
		leader, err := a.ensemble.Leader(ctx)
		if err == nil {
			dump, err = dumpExpecting(ctx, a.ensemble.Addr(leader), known)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the sessions: %w", err)
	}
	for _, s := range known {
		if id := s.ID.String(); dump.has(id) {
			live = append(live, liveSession{Session: s, ephemerals: dump.ephemerals[id]})
		} else if !a.mayBeLocal(s.ID) {
			a.monitor.Forget(s.ID)
		}
	}
	return live, nil
}

// mayBeLocal reports whether a session may be alive although the leader does not know it.
func (a *applicationRun) mayBeLocal(id wire.SessionID) bool {
	return slices.Contains(a.options.ExtraConfig, "localSessionsEnabled=true") && a.isConnected(id)
}

// endSessions takes over each of the command's sessions and closes it, which works with any server of the protocol.
func (a *applicationRun) endSessions() (ended []liveSession, err error) {
	live, err := a.liveSessions()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(a.ctx, a.options.RecoveryTimeout)
	defer cancel()
	for i, s := range live {
		err := RetryUntil(ctx, func() error {
			conn, err := client.Dial(ctx, client.Options{Servers: a.ensemble.Addrs(0), Session: s.ID, Password: s.Password, SessionTimeout: s.Timeout})
			switch {
			case errors.Is(err, client.ErrSessionExpired):
				return nil
			case err != nil:
				return err
			}
			return conn.Close(ctx)
		})
		if err != nil {
			return live[:i], fmt.Errorf("end session %v: %w", s.ID, err)
		}
		a.monitor.Forget(s.ID)
	}
	return live, nil
}

// awaitExpiries waits until no live session is awaited any more, and returns how many of the awaited ones have expired.
func (a *applicationRun) awaitExpiries(ctx context.Context, isAwaited func(liveSession) bool) (expired int, err error) {
	var awaited []liveSession
	pollUntil(ctx, a.timeToExpire()+a.options.RecoveryTimeout, func() bool {
		var live []liveSession
		if live, err = a.liveSessions(); err != nil {
			return true
		}
		gone := slices.DeleteFunc(awaited, func(s liveSession) bool {
			return slices.ContainsFunc(live, func(other liveSession) bool { return other.ID == s.ID })
		})
		a.recordExpiries(gone)
		expired += len(gone)
		awaited = slices.DeleteFunc(live, func(s liveSession) bool { return !isAwaited(s) })
		return len(awaited) == 0
	})
	return expired, err
}

func (a *applicationRun) recordExpiries(expired []liveSession) {
	for _, s := range expired {
		loss := "had no ephemeral znode"
		if len(s.ephemerals) > 0 {
			loss = fmt.Sprintf("loses %s: %.300s", Plural(len(s.ephemerals), "ephemeral znode"), strings.Join(s.ephemerals, ", "))
		}
		a.journal.Addf(application.Expiry, "session %v expires, and %s", s.ID, loss)
	}
}
