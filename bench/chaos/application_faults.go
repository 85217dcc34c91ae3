package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"troupe/bench/checks"
	"troupe/wire/ctxtime"
)

// The faults that hit the user's command.
const (
	LoseReplies     Fault = "lose-replies"
	ExpireSession   Fault = "expire-session"
	DropConnections Fault = "drop-connections"
	ShortPartition  Fault = "short-partition"
	LongPartition   Fault = "long-partition"
	IsolateSession  Fault = "isolate-session"
	LaggingServer   Fault = "lagging-server"
	LongOutage      Fault = "long-outage"
	PauseClient     Fault = "pause-client"
)

// defaultApplicationFaults are the faults of a run with a command if the user names none. Those that find the most bugs
// in the least time come first. PauseClient is missing because some programs knowingly rely on a lease.
var defaultApplicationFaults = []Fault{ExpireSession, LoseReplies, LaggingServer, DropConnections, IsolateSession, LongOutage,
	ShortPartition, LongPartition, KillLeader, KillFollower, KillAll, PauseLeader, IsolateLeader, RollingRestart}

// applicationFaultSpec implements a fault that hits the user's command.
type applicationFaultSpec struct {
	// hit returns what it has done, or "" if it has found nothing to hit. It stops waiting when faultCtx ends.
	// The caller heals the network.
	hit func(a *applicationRun, faultCtx context.Context) (detail string, err error)
	// length is the time that the fault needs for its effect. It is nil if the effect is immediate.
	length         func(*applicationRun) time.Duration
	endsSessions   bool
	hitsOneSession bool
}

var applicationFaults = map[Fault]applicationFaultSpec{
	ExpireSession:   {hit: (*applicationRun).expireSessions, endsSessions: true},
	LoseReplies:     {hit: (*applicationRun).loseReplies},
	DropConnections: {hit: (*applicationRun).dropConnections},
	ShortPartition:  {hit: (*applicationRun).partitionBriefly},
	LongPartition:   {hit: (*applicationRun).partitionUntilExpiry, length: (*applicationRun).timeToExpire, endsSessions: true},
	LongOutage:      {hit: (*applicationRun).stopAllServers, length: (*applicationRun).outageLength, endsSessions: true},
	LaggingServer:   {hit: (*applicationRun).lagServer, hitsOneSession: true},
	IsolateSession:  {hit: (*applicationRun).isolateSession, length: (*applicationRun).timeToReplace, endsSessions: true, hitsOneSession: true},
	PauseClient:     {hit: (*applicationRun).pauseClient, length: (*applicationRun).timeToReplace, endsSessions: true, hitsOneSession: true},
}

// expireSessions ends the sessions without waiting for their timeouts. As in a real expiry, the clients are disconnected
// first, and learn of the expiry when they reconnect.
func (a *applicationRun) expireSessions(faultCtx context.Context) (string, error) {
	const disconnectedFor = 500 * time.Millisecond
	live, err := a.liveSessions()
	if err != nil || len(live) == 0 {
		return "", err
	}
	a.network.Isolate()
	a.network.DropConnections()
	_ = ctxtime.Sleep(faultCtx, disconnectedFor)
	live, err = a.endSessions()
	a.recordExpiries(live)
	return Plural(len(live), "session") + " expired", err
}

// loseReplies waits for the command's next write, and loses replies from then on for a while.
func (a *applicationRun) loseReplies(faultCtx context.Context) (string, error) {
	const duration = 3 * time.Second
	maxWaitForWrite := 6 * time.Second
	attempts := a.round.progress[LoseReplies].attempts
	if attempts == 1 {
		a.writesBeforeLoss = a.monitor.Stats().Writes
	} else if attempts == maxAttempts && a.hasTarget(LoseReplies) && !a.round.progress[LoseReplies].isMet {
		maxWaitForWrite = a.options.RecoveryTimeout // the command writes, but rarely
	}
	before := a.monitor.Stats().LostReplies
	lost := func() int { return a.monitor.Stats().LostReplies - before }
	a.monitor.LoseReplies()
	if pollUntil(faultCtx, maxWaitForWrite, func() bool { return lost() > 0 }) {
		_ = ctxtime.Sleep(faultCtx, duration)
	}
	a.monitor.DeliverReplies()
	if lost() == 0 {
		return "", nil
	}
	return Plural(lost(), "write") + " applied without a reply", nil
}

func (a *applicationRun) dropConnections(context.Context) (string, error) {
	connections := a.monitor.Stats().Connections
	if connections == 0 {
		return "", nil
	}
	a.network.DropConnections()
	return Plural(connections, "connection") + " dropped", nil
}

// partitionBriefly lasts a quarter of the timeout: a client may have been idle for a third, and needs time to reconnect.
// It drops the connections, because a client would not notice so short a silence.
func (a *applicationRun) partitionBriefly(faultCtx context.Context) (string, error) {
	timeout := slices.Min(a.sessionTimeouts())
	a.network.Isolate()
	a.network.DropConnections()
	_ = ctxtime.Sleep(faultCtx, timeout/4)
	return fmt.Sprintf("no server was reachable; the session timeout is %v", timeout), nil
}

// timeToExpire returns how long a partition has to last until the servers have expired all sessions.
func (a *applicationRun) timeToExpire() time.Duration {
	return slices.Max(a.sessionTimeouts()) + checks.TickTime
}

// partitionUntilExpiry keeps the connections silent until the servers have expired the sessions by themselves.
func (a *applicationRun) partitionUntilExpiry(faultCtx context.Context) (string, error) {
	a.network.Isolate()
	defer a.network.DropConnections() // the requests that were held back must not arrive late
	for _, s := range a.monitor.Sessions() {
		a.timeline.OnPartition(s.ID)
	}
	live, err := a.liveSessions()
	if err != nil {
		return "", err
	}
	if len(live) == 0 { // the command opens short sessions, and now cannot
		_ = ctxtime.Sleep(faultCtx, a.timeToExpire())
	}
	expired, err := a.awaitExpiries(faultCtx, func(liveSession) bool { return true })
	return fmt.Sprintf("no server was reachable; %d of %s expired", expired, Plural(len(live), "session")), err
}

// outageLength lets clients give up their sessions, which takes up to 5/3 of the timeout, and then use up their retries.
func (a *applicationRun) outageLength() time.Duration {
	return max(3*slices.Max(a.sessionTimeouts()), 20*time.Second)
}

// stopAllServers differs from a partition in that no session expires meanwhile: the next leader grants each a new timeout.
func (a *applicationRun) stopAllServers(faultCtx context.Context) (string, error) {
	duration := a.outageLength()
	detail := fmt.Sprintf("all servers were down; the session timeout is %v", slices.Max(a.sessionTimeouts()))
	ctx, cancel := context.WithTimeout(a.ctx, duration+a.options.RecoveryTimeout)
	defer cancel()
	in, err := a.options.NewInjector(ctx, a.ensemble, a.damaged, a.options.Seed)
	if err != nil {
		return "", err
	}
	if err := errors.Join(a.network.Refuse(), signalFault(allServers, syscall.SIGKILL)(in)); err != nil {
		return "", err
	}
	_ = ctxtime.Sleep(faultCtx, duration)
	return detail, errors.Join(a.network.Listen(), in.repair())
}

// pollUntil reports whether a condition comes true before a time limit and the end of ctx.
func pollUntil(ctx context.Context, limit time.Duration, holds func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !holds() {
		if ctx.Err() != nil {
			return false
		}
		_ = ctxtime.Sleep(ctx, PollInterval)
	}
	return true
}
