package apache

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/persistence/durable"
	"troupe/wire/ctxtime"
)

// requestWatcher polls the takeover request file, passes requests to the actor, and writes the results to the answer
// file.
type requestWatcher struct {
	*OldEnsemble
	root      *actor.RootContext
	follower  *actor.PID
	current   *TakeoverRequest // the takeover in progress; nil if there is none
	checked   chan Preflight   // result of checking the other servers
	result    chan takeoverResult
	lastError string // the last error logged, to avoid repeating it
}

// watchRequests polls for takeover requests and forwards them to the actor, until ctx ends. A takeover that is still in
// progress at that point is resumed after the actor restarts.
func (e *OldEnsemble) watchRequests(ctx context.Context, root *actor.RootContext, to *actor.PID) {
	a := &requestWatcher{OldEnsemble: e, root: root, follower: to, checked: make(chan Preflight, 1), result: make(chan takeoverResult, 1)}
	a.report(a.resume())
	dryRuns := &requestWatcher{OldEnsemble: e, root: root, follower: to}
	go func() {
		for ctxtime.Sleep(ctx, requestEvery) == nil {
			dryRuns.report(dryRuns.pollPreflight(ctx))
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case p := <-a.checked:
			a.startTakeover(p.Obstacles)
		case last := <-a.result:
			last.RequestID = a.current.RequestID
			a.current = nil
			if last.FailureReason != "" {
				e.log.Warn().Str("code", "takeover_failed").Str("why", last.FailureReason).Msg("the takeover failed")
			}
			a.report(storeResult(e.config.DataDir, last))
		case <-time.After(requestEvery):
			a.report(a.poll(ctx))
		}
	}
}

func (w *requestWatcher) file(name string) string { return filepath.Join(w.config.DataDir, name) }

func (w *requestWatcher) report(err error) {
	if err != nil && err.Error() != w.lastError {
		w.lastError = err.Error()
		w.log.Error().Str("code", "takeover_request_failed").Err(err).Msg("cannot read or answer a takeover request")
	}
}

// resume asks the actor for the result of a takeover that was requested before the actors restarted.
func (w *requestWatcher) resume() error {
	q, found, err := inProgress(w.config.DataDir)
	if found && err == nil {
		w.current = &q
		w.root.Send(w.follower, &StartTakeover{Resumed: true, Reconfigure: q.Reconfigure, Deadline: q.Deadline, Result: w.result})
	}
	return err
}

// poll starts the check of the other servers for a new request, or withdraws the takeover in progress. The check
// runs here so that the actor does not block on it.
func (w *requestWatcher) poll(ctx context.Context) error {
	if w.current != nil {
		return w.withdraw()
	}
	var q TakeoverRequest
	found, err := readJSONFile(w.file(requestFileName), &q)
	if !found {
		return err
	}
	if err != nil || !time.Now().Before(q.Deadline) {
		return errors.Join(err, os.Remove(w.file(requestFileName)))
	}
	if err := durable.Rename(w.file(requestFileName), w.file(workingFileName)); err != nil {
		return err
	}
	w.current = &q
	go func() { w.checked <- w.checkOtherServers(ctx, q) }()
	return nil
}

func (w *requestWatcher) startTakeover(obstacles []string) {
	switch {
	case !w.current.hasMethod():
		w.result <- takeoverResult{FailureReason: "the request names no method"}
	case len(obstacles) > 0:
		w.result <- takeoverResult{FailureReason: strings.Join(obstacles, ". ")}
	case w.current.withdrawn:
		w.result <- takeoverResult{FailureReason: reasonInterrupted}
	default:
		w.root.Send(w.follower, &StartTakeover{Reconfigure: w.current.Reconfigure, Deadline: w.current.Deadline, Result: w.result})
	}
}

func (w *requestWatcher) withdraw() error {
	var number int64
	found, err := readJSONFile(w.file(withdrawFileName), &number)
	if !found {
		return err
	}
	if number == w.current.RequestID {
		w.current.withdrawn = true
		w.root.Send(w.follower, &CancelTakeover{}) // ignored if the takeover has not begun yet
	}
	return errors.Join(err, os.Remove(w.file(withdrawFileName)))
}
