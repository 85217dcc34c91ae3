package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"troupe/bench/checks"
)

// The faults that hit the user's command, besides LoseReplies.
const (
	ExpireSession   Fault = "expire-session"
	DropConnections Fault = "drop-connections"
	ShortPartition  Fault = "short-partition"
	LongPartition   Fault = "long-partition"
)

// defaultApplicationFaults are the faults of a run with a command if the user names none. The two that find the most
// bugs come first, so that a short program meets them.
var defaultApplicationFaults = []Fault{ExpireSession, LoseReplies, DropConnections, ShortPartition, LongPartition,
	KillLeader, KillFollower, KillAll, PauseLeader, IsolateLeader, RollingRestart}

// applicationFaults implements those faults. Each returns what it has done, or "" if it has found nothing to hit.
// A fault stops waiting when the context "lasting" ends. The caller heals the network.
var applicationFaults = map[Fault]func(a *applicationRun, lasting context.Context) (detail string, err error){
	ExpireSession:   (*applicationRun).expireSessions,
	LoseReplies:     (*applicationRun).loseReplies,
	DropConnections: (*applicationRun).dropConnections,
	ShortPartition:  (*applicationRun).partitionBriefly,
	LongPartition:   (*applicationRun).partitionUntilExpiry,
}

// planApplication returns more steps than fit into span, since the length of a client fault depends on the command.
// The client faults run in the given order once, and then in random order. From the second on, a server fault follows each.
func planApplication(seed uint64, faults []Fault, span time.Duration) (steps []FaultStep) {
	var ofClients, ofServers []Fault
	for _, f := range faults {
		if f.info().has(hitsApplication) {
			ofClients = append(ofClients, f)
		} else {
			ofServers = append(ofServers, f)
		}
	}
	var serverSteps []FaultStep
	if len(ofServers) > 0 {
		serverSteps = PlanFaults(seed, ofServers, span)
	}
	if len(ofClients) == 0 {
		return serverSteps
	}
	rnd := rand.New(rand.NewPCG(seed, 1))
	for i := range int(span/shortestCalm) + 1 {
		if i > 0 && i%len(ofClients) == 0 {
			rnd.Shuffle(len(ofClients), func(a, b int) { ofClients[a], ofClients[b] = ofClients[b], ofClients[a] })
		}
		pause := shortestCalm + time.Duration(rnd.Int64N(int64(longestCalm-shortestCalm)))
		steps = append(steps, FaultStep{Fault: ofClients[i%len(ofClients)], PauseBefore: pause})
		if i > 0 && i <= len(serverSteps) {
			steps = append(steps, serverSteps[i-1])
		}
	}
	return steps
}

// expireSessions ends the sessions without waiting for their timeouts. As in a real expiry, the clients are disconnected
// first, and learn of the expiry when they reconnect.
func (a *applicationRun) expireSessions(lasting context.Context) (string, error) {
	const disconnectedFor = 500 * time.Millisecond
	live, err := a.liveSessions()
	if err != nil || len(live) == 0 {
		return "", err
	}
	a.network.Isolate()
	a.network.DropConnections()
	pause(lasting, disconnectedFor)
	live, err = a.endSessions()
	a.recordExpiries(live)
	return plural(len(live), "session") + " expired", err
}

// loseReplies waits for the command's next write, and loses replies from then on for a while.
func (a *applicationRun) loseReplies(lasting context.Context) (string, error) {
	const maxWaitForWrite, duration = 6 * time.Second, 3 * time.Second
	before := a.monitor.Stats().LostReplies
	lost := func() int { return a.monitor.Stats().LostReplies - before }
	a.monitor.LoseReplies()
	if pollUntil(lasting, maxWaitForWrite, func() bool { return lost() > 0 }) {
		pause(lasting, duration)
	}
	a.monitor.DeliverReplies()
	if lost() == 0 {
		return "", nil
	}
	return plural(lost(), "write") + " applied without a reply", nil
}

func (a *applicationRun) dropConnections(context.Context) (string, error) {
	connections := a.monitor.Stats().Connections
	if connections == 0 {
		return "", nil
	}
	a.network.DropConnections()
	return plural(connections, "connection") + " dropped", nil
}

// partitionBriefly lasts a quarter of the timeout: a client may have been idle for a third, and needs time to reconnect.
// It drops the connections, because a client would not notice so short a silence.
func (a *applicationRun) partitionBriefly(lasting context.Context) (string, error) {
	timeout := slices.Min(a.sessionTimeouts())
	a.network.Isolate()
	a.network.DropConnections()
	pause(lasting, timeout/4)
	return fmt.Sprintf("no server was reachable; the session timeout is %v", timeout), nil
}

// timeToExpire returns how long a partition has to last until the servers have expired all sessions.
func (a *applicationRun) timeToExpire() time.Duration {
	return slices.Max(a.sessionTimeouts()) + checks.TickTime
}

// partitionUntilExpiry keeps the connections silent until the servers have expired the sessions by themselves.
func (a *applicationRun) partitionUntilExpiry(lasting context.Context) (string, error) {
	a.network.Isolate()
	defer a.network.DropConnections() // the requests that were held back must not arrive late
	duration := a.timeToExpire()
	left, err := a.liveSessions()
	if err != nil {
		return "", err
	}
	all := len(left)
	if all == 0 { // the command opens short sessions, and now cannot
		pause(lasting, duration)
	}
	pollUntil(lasting, duration+a.options.RecoveryTimeout, func() bool {
		var live []liveSession
		if live, err = a.liveSessions(); err != nil {
			return true
		}
		a.recordExpiries(slices.DeleteFunc(left, func(s liveSession) bool {
			return slices.ContainsFunc(live, func(other liveSession) bool { return other.ID == s.ID })
		}))
		left = live
		return len(left) == 0
	})
	return fmt.Sprintf("no server was reachable; %d of %s expired", all-len(left), plural(all, "session")), err
}

// pause waits for some time, or until ctx ends.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// pollUntil reports whether a condition comes true before a time limit and the end of ctx.
func pollUntil(ctx context.Context, limit time.Duration, holds func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !holds() {
		if ctx.Err() != nil {
			return false
		}
		pause(ctx, pollInterval)
	}
	return true
}
