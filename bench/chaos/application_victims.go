package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"troupe/bench/internal/application"
	"troupe/bench/internal/mesh"
	"troupe/wire"
	"troupe/wire/ctxtime"
)

// serverLag is half of the default peerTimeout, so that the follower stays in the ensemble.
const serverLag = 500 * time.Millisecond

// chooseHolder returns the claim of the session that seems to lead or to hold a lock. Contended resources take turns.
// If nobody has a claim, the result has only a session, which is 0 if none is eligible.
func (a *applicationRun) chooseHolder(faultCtx context.Context, isEligible func(wire.SessionID) bool) application.Claim {
	var claims []application.Claim
	pollUntil(faultCtx, timeToNotice, func() bool { // a lock may be free at the moment
		claims = slices.DeleteFunc(a.activity.Claims(), func(c application.Claim) bool { return !isEligible(c.Session) })
		return len(claims) > 0 || !a.activity.UsesEphemerals()
	})
	if len(claims) == 0 {
		for _, s := range a.monitor.Sessions() {
			if isEligible(s.ID) {
				return application.Claim{Session: s.ID}
			}
		}
		return application.Claim{}
	}
	chosen := claims[0]
	for _, c := range claims {
		if c.IsContended && a.hitResources[c.Resource] < a.hitResources[chosen.Resource] {
			chosen = c
		}
	}
	a.hitResources[chosen.Resource]++
	return chosen
}

func (a *applicationRun) isConnected(id wire.SessionID) bool {
	_, is := a.network.Connection(id)
	return is
}

func (a *applicationRun) timeToReplace() time.Duration { return a.timeToExpire() + timeToNotice }

// awaitReplacement waits until a holder's session has expired, and another has had time to take over. It describes the holder.
func (a *applicationRun) awaitReplacement(faultCtx context.Context, holder application.Claim) (string, error) {
	text := fmt.Sprint("session ", holder.Session)
	if holder.Path != "" {
		text += fmt.Sprintf(", the owner of %.200q", holder.Path)
	}
	expired, err := a.awaitExpiries(faultCtx, func(s liveSession) bool { return s.ID == holder.Session })
	switch {
	case expired > 0:
		_ = ctxtime.Sleep(faultCtx, timeToNotice)
		return text + "; it expired", err
	case faultCtx.Err() != nil:
		return text, err
	}
	return "", err // the client was just closing it
}

// isolateSession keeps one session's connections silent, while the other sessions go on.
func (a *applicationRun) isolateSession(faultCtx context.Context) (string, error) {
	holder := a.chooseHolder(faultCtx, a.isConnected)
	if holder.Session == 0 {
		return "", nil
	}
	a.network.IsolateSession(holder.Session)
	a.timeline.OnPartition(holder.Session)
	victim, err := a.awaitReplacement(faultCtx, holder)
	if victim == "" {
		return "", err
	}
	return "no server was reachable for " + victim, err
}

// pauseClient stops the process that has one session, as a long garbage collection does.
func (a *applicationRun) pauseClient(faultCtx context.Context) (_ string, err error) {
	var connections []mesh.ClientConnection
	for _, s := range a.monitor.Sessions() {
		if c, is := a.network.Connection(s.ID); is {
			connections = append(connections, c)
		}
	}
	pids, err := application.FindProcesses(connections) // before the choice, since a lock may change hands meanwhile
	if err != nil {
		return "", err
	}
	holder := a.chooseHolder(faultCtx, func(id wire.SessionID) bool { return pids[id] != 0 && a.isConnected(id) })
	if holder.Session == 0 {
		return "", nil
	}
	process, err := os.FindProcess(pids[holder.Session])
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, process.Release()) }()
	if refusal := process.Signal(syscall.SIGSTOP); refusal != nil {
		return "", a.announce("process %d cannot be paused: %v", process.Pid, refusal)
	}
	victim, err := a.awaitReplacement(faultCtx, holder)
	if failure := process.Signal(syscall.SIGCONT); !errors.Is(failure, os.ErrProcessDone) {
		err = errors.Join(err, failure)
	}
	if victim == "" {
		return "", err
	}
	return fmt.Sprintf("process %d was paused with %s", process.Pid, victim), err
}

// dependsOnOthers disregards a single shared read, which most sessions have at their start.
func dependsOnOthers(r application.Reader) bool { return r.SharedReads > 1 }

// lagServer puts the likeliest readers on a lagging follower, one at a time: a writer beside it would wait for the same lag.
func (a *applicationRun) lagServer(faultCtx context.Context) (string, error) {
	const maxReaders = 3
	readers := slices.DeleteFunc(a.activity.Readers(), func(r application.Reader) bool { return !a.isConnected(r.Session) })
	if slices.ContainsFunc(readers, dependsOnOthers) {
		readers = slices.DeleteFunc(readers, func(r application.Reader) bool { return r.SharedReads == 0 })
	}
	hit := 0
	for i, reader := range readers[:min(len(readers), maxReaders)] {
		hasLagged, err := a.lagReader(faultCtx, reader.Session, i == 0 && reader.SharedReads > 0)
		if err != nil {
			return "", err
		}
		if hasLagged {
			hit++
		}
	}
	if hit == 0 {
		return "", nil
	}
	return fmt.Sprintf("the server of %s lagged by %v", Plural(hit, "session"), serverLag), nil
}

// lagReader moves a session to a follower of its own, and delays what the leader sends to that follower.
func (a *applicationRun) lagReader(faultCtx context.Context, id wire.SessionID, awaitsRead bool) (hasLagged bool, err error) {
	const maxWaitForRead, duration = 10 * time.Second, 2500 * time.Millisecond
	ctx, cancel := context.WithTimeout(a.ctx, a.options.RecoveryTimeout)
	defer cancel()
	leader, err := a.ensemble.Leader(ctx)
	connection, isConnected := a.network.Connection(id)
	if err != nil || !isConnected || faultCtx.Err() != nil {
		return false, err
	}
	follower := connection.Server
	if follower == leader {
		follower = (leader + 1) % a.options.Voters
	}
	// The move precedes the lag, since a server refuses a client that has seen a later zxid.
	a.network.Reserve(follower, id, leader)
	_ = ctxtime.Sleep(faultCtx, PollInterval)
	a.awaitConnections(faultCtx, maxReconnectWait)
	if !pollUntil(faultCtx, maxReconnectWait, func() bool {
		c, is := a.network.Connection(id)
		return is && c.Server == follower
	}) {
		return false, nil
	}
	a.ensemble.SetExtraDelay(leader, follower, serverLag)
	defer a.ensemble.SetExtraDelay(leader, follower, 0)
	if before := a.activity.SharedReads(id); awaitsRead {
		pollUntil(faultCtx, maxWaitForRead, func() bool { return a.activity.SharedReads(id) != before })
	}
	_ = ctxtime.Sleep(faultCtx, duration)
	return true, nil
}
