package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"troupe/bench/internal/application"
	"troupe/bench/internal/history"
	"troupe/bench/internal/mesh"
	"troupe/bench/internal/report"
	"troupe/bench/internal/service"
	"troupe/wire/ctxtime"
)

const (
	// applicationPace is the default --pace with a command. The harness's sessions only check the ensemble, and leave the
	// CPUs to the command.
	applicationPace = 100 * time.Millisecond
	// killAfter is the time from SIGTERM to SIGKILL.
	killAfter = 10 * time.Second
)

// applicationConfig has the zoo.cfg lines of a run with a command. The admin server would take port 8080, on which many
// applications listen.
var applicationConfig = []string{"admin.enableServer=false", fmt.Sprint("maxSessionTimeout=", maxApplicationTimeout.Milliseconds())}

// CommandRunner runs a command, and returns its exit status as a shell would. When ctx ends or the main process exits,
// it sends SIGTERM to all of the command's processes, and SIGKILL after cmd.WaitDelay.
type CommandRunner func(ctx context.Context, cmd *exec.Cmd) (status int, err error)

// applicationRun is the user's command, and the faults that it meets.
type applicationRun struct {
	*requestsRun
	ctx      context.Context // ends if the run is interrupted
	running  context.Context // also ends when the command has ended
	journal  *application.Journal
	monitor  *application.Monitor
	network  *mesh.ClientNetwork
	timeline *application.TimelineRecorder
	tracker  *service.Tracker // nil without --service
	result   ApplicationResult

	faultSchedule
}

// runApplication runs the command under faults until it has ended. An error is the harness's own: a failure of the
// ensemble is left in r.failure.
func (r *requestsRun) runApplication(ctx context.Context) (_ *ApplicationResult, err error) {
	a := &applicationRun{requestsRun: r, ctx: ctx, journal: application.NewJournal(r.workload.StartTime)}
	a.monitor = application.NewMonitor(a.journal, history.Root, history.QuotaRoot+history.Root)
	a.network, err = r.ensemble.NewClientNetwork(a.monitor.NewTap)
	if err != nil {
		return nil, err
	}
	a.prepareFaults()
	a.timeline = application.NewTimelineRecorder(a.elapsed)
	a.monitor.Observe(a.timeline)
	if r.options.IsService {
		a.tracker = service.NewTracker(a.elapsed)
		a.monitor.Observe(a.tracker)
		a.result.Service = &ServiceResult{IsStrict: r.options.IsStrict}
	}
	allowed, terminate := context.WithCancel(ctx)
	defer terminate()
	running, markEnded := context.WithCancel(ctx)
	a.running = running
	done := make(chan error, 1)
	go func() {
		defer markEnded()
		done <- a.runCommand(allowed)
	}()
	if reason := a.test(); running.Err() == nil {
		a.result.Stopped = reason
		err = a.announce("sending SIGTERM, because %s", reason)
	}
	terminate()
	if err := errors.Join(err, <-done, a.network.Close()); err != nil {
		return nil, err
	}
	a.result.timeline = a.timeline.Finish()
	a.result.IsCutShort = r.failure != nil && a.result.Stopped != ""
	if r.failure == nil {
		_, r.failure = a.endSessions() // the final checks wait until no session is left
	}
	a.result.Stats = a.monitor.Stats()
	a.result.Log = a.journal.Entries()
	return &a.result, nil
}

// runCommand returns when all of the command's processes have ended, and their output is recorded.
func (a *applicationRun) runCommand(ctx context.Context) error {
	output, input, err := os.Pipe()
	if err != nil {
		return err
	}
	copied := make(chan error, 1)
	go func() { copied <- errors.Join(a.journal.CopyOutput(output, a.options.Progress), output.Close()) }()
	cmd := exec.Command(a.options.Command[0], a.options.Command[1:]...)
	// Python buffers what it prints to a pipe, which would give every line the time of the exit.
	cmd.Env = append(os.Environ(), "TROUPE_SERVER="+a.network.ConnectString(), "PYTHONUNBUFFERED=1")
	cmd.Stdout = input
	cmd.Stderr = input
	cmd.WaitDelay = killAfter
	a.result.Status, err = a.options.runCommand(ctx, cmd)
	a.result.EndedAt = a.elapsed()
	// A process that is not the command's, such as an ssh master, may have been handed the pipe.
	abandon := time.AfterFunc(killAfter, func() { _ = output.SetReadDeadline(time.Now()) }) // fails only if the pipe is closed
	defer abandon.Stop()
	err = errors.Join(err, input.Close())
	if failure := <-copied; !errors.Is(failure, os.ErrDeadlineExceeded) {
		err = errors.Join(err, failure)
	}
	if err != nil {
		return err
	}
	return a.announce("the command has exited with status %d", a.result.Status)
}

// announce records and prints a step of the run.
func (a *applicationRun) announce(format string, args ...any) error {
	entry := a.journal.Addf(application.Harness, format, args...)
	return report.Progressf(a.options.Progress, "%7.1f s  %s", entry.At.Seconds(), entry.Text)
}

// test waits for a session, injects the faults, and gives the command time to finish. It returns why the command has to
// be stopped if it still runs.
func (a *applicationRun) test() (reason string) {
	o := a.options
	if !pollUntil(a.running, o.RecoveryTimeout, func() bool { return a.monitor.Stats().Sessions > 0 }) {
		return fmt.Sprintf("it had no session after %v (--patience)", o.RecoveryTimeout)
	}
	if o.IsService {
		return a.testService()
	}
	a.failure = a.injectFaults()
	if a.failure == nil && a.running.Err() == nil {
		a.failure = a.announce("the faults have ended; the command has %v to finish (--grace)", o.Grace)
	}
	if a.failure != nil {
		return "the ensemble has failed"
	}
	_ = ctxtime.Sleep(a.running, o.Grace)
	return fmt.Sprintf("it still ran %v after the faults (--grace)", o.Grace)
}
