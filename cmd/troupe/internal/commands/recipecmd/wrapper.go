package recipecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/wrapped"
	"troupe/cmd/troupe/internal/wrapped/job"
)

// wrapper is what lock and register share: the arguments PATH -- COMMAND, signals, and the exit status.
type wrapper struct {
	connectFlags
	grace       gracePeriod
	killAfter   duration
	keepDaemons bool

	path    string
	command wrapped.Command
	signals chan os.Signal   // until the command starts
	process *wrapped.Process // nil until then
	witness *wrapped.Witness

	callerWasInterrupted bool // by Ctrl-C, or by SIGINT to the process group
}

func (w *wrapper) bind(cmd *cobra.Command) {
	w.killAfter = duration(10 * time.Second)
	w.grace = gracePeriod{duration(10 * time.Second)}
	cmd.Flags().Var(&w.grace, "grace", "how long processes that the command leaves behind may run before they get SIGTERM, or 'unlimited'")
	cmd.Flags().Var(&w.killAfter, "kill-after", "the time from that SIGTERM to SIGKILL")
	cmd.Flags().BoolVar(&w.keepDaemons, "keep-daemons", false, "once the command has exited by itself, neither wait for nor stop its daemons, which have a session of their own")
	w.bindACL(cmd)
	w.connectFlags.bind(cmd, 10*time.Second)
}

// gracePeriod is a flag's value that is a duration or "unlimited".
type gracePeriod struct{ duration }

func (g *gracePeriod) isUnlimited() bool { return time.Duration(g.duration) >= job.Never }

func (g *gracePeriod) Set(text string) error {
	if text == "unlimited" {
		g.duration = duration(job.Never)
	} else if g.duration.Set(text) != nil {
		return errors.New("want a duration, as in 30s or 5m, or unlimited")
	}
	return nil
}

// prepare checks the command line, and begins to catch signals. If it succeeds, call stopWatchingSignals before the exit.
func (w *wrapper) prepare(cmd *cobra.Command, args []string) (err error) {
	wrapped.InheritIgnoredSignals()
	own, command := splitAtDash(cmd, args)
	if len(own) != 1 || len(command) == 0 {
		return output.Usagef("want a path, two dashes and a command, as in: %s", strings.TrimSpace(cmd.Example))
	}
	w.path, err = znodePath(own[0])
	if err != nil {
		return err
	}
	executable, err := findExecutable(command[0])
	if err != nil {
		return cannotStart(command[0], errors.Unwrap(err))
	}
	w.command = wrapped.Command{Path: executable, Args: command, Env: os.Environ()}
	w.command.Options = wrapped.Options{Name: cmd.CommandPath(),
		KeepDaemons:  w.keepDaemons,
		Grace:        time.Duration(w.grace.duration),
		KillAfter:    time.Duration(w.killAfter),
		AnnounceWait: term.IsTerminal(syscall.Stderr)}
	w.need = grantNeed{path: w.path, rights: grants.Write}
	if err := w.resolve(cmd); err != nil {
		return w.failure(err)
	}
	w.signals = make(chan os.Signal, 64)
	stopSignals := wrapped.CatchableSignals(wrapped.StopSignals...)
	w.witness = wrapped.StartWitness()
	signal.Notify(w.signals, stopSignals...)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a closed standard error must not kill the command
	return nil
}

// findExecutable searches $PATH as execvp(3) does.
func findExecutable(name string) (string, error) {
	if _, isSet := os.LookupEnv("PATH"); !isSet && !strings.Contains(name, "/") {
		for _, dir := range []string{"/bin", "/usr/bin"} {
			if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
				return path, nil
			}
		}
	}
	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrDot) { // $PATH lists the current directory
		return path, nil
	}
	return path, err
}

func cannotStart(name string, cause error) error {
	status := statusCannotExecute
	if errors.Is(cause, exec.ErrNotFound) || errors.Is(cause, fs.ErrNotExist) {
		status = statusNotFound
	}
	return &output.ExitError{Status: status, Err: fmt.Errorf("cannot run %q: %w", name, cause)}
}

// failure gives the wrapper's own failure a status that tells it from a failure of the wrapped command.
func (w *wrapper) failure(err error) error {
	if exit, ok := errors.AsType[*output.ExitError](err); ok {
		return exit
	}
	if output.CodeOf(err) == output.Usage {
		return err
	}
	return &output.ExitError{Status: statusFailed, Err: w.explainRefusal(err)}
}

// interruptible calls wait with a context that a signal cancels. After a signal it returns an output.ExitError, even if wait
// has succeeded.
func (w *wrapper) interruptible(wait func(context.Context) error) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- wait(ctx) }()
	var sig os.Signal
	select {
	case err := <-done:
		if len(w.signals) == 0 {
			return err
		}
		sig = <-w.signals
	case sig = <-w.signals:
		cancel()
		<-done
	}
	return &output.ExitError{Status: 128 + int(sig.(syscall.Signal))}
}

// start starts the wrapped command. From now on, signals arrive on w.process.Signals.
func (w *wrapper) start() (err error) {
	w.process, err = wrapped.Start(w.command, w.signals, w.witness)
	return err
}

// stopWatchingSignals is called before this process exits.
func (w *wrapper) stopWatchingSignals() {
	w.callerWasInterrupted = w.witness.CallerWasInterrupted()
	w.witness.Stop()
}

// exitLike returns the error that makes this process end as the wrapped command has.
func (w *wrapper) exitLike(result wrapped.Result) error {
	if result.StartError != 0 {
		return cannotStart(w.command.Args[0], result.StartError)
	}
	w.dieIfInterrupted()
	switch {
	case result.Status() != 0:
		return &output.ExitError{Status: result.Status()}
	case result.CutShort && w.grace.duration > 0:
		advice := "pass --grace 0 if they need not finish"
		if w.keepDaemons {
			advice = "start a service that has to keep running with setsid instead of nohup, as in 'setsid server &'"
		}
		return &output.ExitError{Status: statusFailed, Err: errors.New("the command has succeeded, but its background processes have outlasted the grace period, so its output may be incomplete. " +
			"Give them more time with --grace, or " + advice)}
	}
	return nil
}

// exitAfter returns the error that makes this process end after a failed or interrupted wait.
func (w *wrapper) exitAfter(err error) error {
	if exit, ok := errors.AsType[*output.ExitError](err); ok && exit.Err == nil {
		w.dieIfInterrupted()
	}
	return w.failure(err)
}

// dieIfInterrupted ends this process by SIGINT if its caller has got that signal too. A shell leaves a loop or a script only
// if its child has died of the signal, as flock(1) does even if the command catches it.
func (w *wrapper) dieIfInterrupted() {
	if !w.callerWasInterrupted || os.Getpid() == 1 { // a container's first process cannot kill itself
		return
	}
	signal.Reset(syscall.SIGINT)
	if syscall.Kill(os.Getpid(), syscall.SIGINT) == nil {
		time.Sleep(time.Second) // another thread may handle the signal
	}
}
