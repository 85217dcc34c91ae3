package recipecmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/wire/recipe"
)

const lockHelp = `Run a command while holding a lock, and return its exit status. Waiters are served
in the order of arrival. The same command on several machines is active/standby
failover.

  troupe lock /locks/backup -- ./backup.sh              wait for the lock
  troupe lock --wait 30s /locks/backup -- ./backup.sh   give up after 30 seconds
  troupe lock --no-wait /locks/backup -- ./backup.sh    give up if the lock is held
  troupe lock --limit 3 /locks/builds -- make           allow three holders
  troupe lock -n -E 0 --min-hold 1m /locks/a -- ./job   run a cron job only once
  troupe locks /locks/backup                            show the holder and the queue

If the ensemble stops confirming the session, the command's processes get SIGTERM
and then SIGKILL, before anybody else can be granted the lock. They are also killed
if this process is. Signals to the process group, such as Ctrl-C, reach the command
as under flock, and a signal to this process alone goes to the command's main
process. Processes that the command leaves behind keep the lock held, and are
stopped after --grace. --keep-daemons exempts daemons, once the command has exited
by itself. A setuid command such as sudo could not be stopped, and is refused unless
you pass --allow-setuid. See 'troupe help wrapped-commands'.

$TROUPE_FENCING_TOKEN is a number that grows with each grant. Only that token
protects against a holder whose machine was paused: see 'troupe help concepts'.

Exit status: the command's, or 128 plus the signal that ended it or the wait, or
  123  the lock was lost before the command had finished
  124  the lock was not acquired in time; --conflict-exit-code changes this status
  125  another failure, such as no connection, or an unfinished background job
  126  the command cannot be executed
  127  the command was not found
  2    the command line is invalid`

type lockCommand struct {
	wrapper
	wait           duration
	minHold        duration
	noWait         bool
	limit          int
	label          string
	conflictStatus int
	verbose        bool
	allowSetuid    bool
}

func newLock() *cobra.Command {
	var l lockCommand
	cmd := &cobra.Command{
		Use:     "lock [flags] PATH -- COMMAND [ARG...]",
		Short:   "Run a command while holding a distributed lock",
		Long:    lockHelp,
		Example: "  troupe lock /locks/backup -- ./backup.sh",
		RunE:    l.run,
	}
	flags := cmd.Flags()
	flags.VarP(&l.wait, "wait", "w", "give up if the lock is not acquired within this time; by default, wait forever")
	flags.BoolVarP(&l.noWait, "no-wait", "n", false, "give up at once if the lock is held")
	flags.IntVarP(&l.conflictStatus, "conflict-exit-code", "E", statusNotAcquired, "the exit status after giving up; with 0, nothing is printed")
	flags.Var(&l.minHold, "min-hold", "hold the lock for at least this long, even if the command ends earlier")
	flags.IntVar(&l.limit, "limit", 1, "the number of holders at a time")
	flags.StringVar(&l.label, "label", "", "a text that 'troupe locks' shows; default: the command's name")
	flags.BoolVarP(&l.verbose, "verbose", "v", false, "report on standard error when the lock is waited for and acquired")
	flags.BoolVar(&l.allowSetuid, "allow-setuid", false, "run a setuid command such as sudo, although it cannot be stopped if the lock is lost")
	l.bind(cmd)
	return cmd
}

func (l *lockCommand) run(cmd *cobra.Command, args []string) error {
	switch {
	case l.limit < 1:
		return output.Usagef("--limit is %d; want at least 1", l.limit)
	case l.conflictStatus < 0 || l.conflictStatus > 255:
		return output.Usagef("--conflict-exit-code is %d; want 0 to 255", l.conflictStatus)
	case l.noWait && l.wait > 0:
		return output.Usagef("--no-wait and --wait exclude each other")
	}
	l.noWait = l.noWait || cmd.Flags().Changed("wait") && l.wait == 0
	if err := l.prepare(cmd, args); err != nil {
		return err
	}
	if err := refuseUnstoppable(l.command); err != nil && !l.allowSetuid {
		l.stopWatchingSignals()
		return l.failure(err)
	}
	var client *recipe.Client
	var lock *recipe.Lock
	err := l.interruptible(func(ctx context.Context) (err error) {
		client, lock, err = l.acquire(ctx, cmd)
		return err
	})
	if err != nil {
		if client != nil {
			_ = closeSession(client, closeTimeout/4) // the session holds nothing but a place in the queue, and expires by itself
		}
		l.stopWatchingSignals()
		return l.exitAfter(err)
	}
	result, err := l.runWhileHolding(lock, cmd)
	lost := context.Cause(lock.Context())
	if err := release(client, lock); err != nil && lost == nil {
		notef(cmd, "no server has confirmed the release of %s; the lock is free when the session has expired", l.path)
	}
	l.stopWatchingSignals()
	switch {
	case err != nil:
		return l.failure(err)
	case result.DeadlinePassed && lost == nil:
		lost = fmt.Errorf("%w: this process was paused, and has not renewed it in time", recipe.ErrLost)
		fallthrough
	case result.DeadlinePassed:
		outcome := "the command was stopped"
		if result.NotStopped != "" {
			outcome = result.NotStopped + " did not take the signals, and may have run without the lock"
		}
		return &output.ExitError{Status: statusLost, Err: fmt.Errorf("%s: %w; %s", l.path, lost, outcome)}
	}
	return l.exitLike(result)
}

// acquire connects, and waits for the lock. The client is not nil if it has connected.
func (l *lockCommand) acquire(ctx context.Context, cmd *cobra.Command) (*recipe.Client, *recipe.Lock, error) {
	started := time.Now()
	if l.wait > 0 && (!cmd.Flags().Changed("connect-timeout") || l.connectTimeout == 0 || l.connectTimeout > l.wait) {
		l.connectTimeout = l.wait
	}
	client, err := l.connect(ctx, cmd)
	if err != nil {
		return nil, nil, err
	}
	l.warnIfUnprotected(ctx, cmd, client, l.path)
	if !cmd.Flags().Changed("label") {
		l.label = filepath.Base(l.command.Args[0]) // without the arguments, which may contain secrets
	}
	options := []recipe.LockOption{recipe.WithLimit(l.limit), recipe.WithLabel(l.label)}
	if l.verbose {
		options = append(options, recipe.WithWaitListener(func(ahead int) { notef(cmd, "waiting for %s, with %d ahead", l.path, ahead) }))
	}
	acquire, cancel := client.Lock, func() {}
	switch {
	case l.noWait:
		acquire = client.TryLock
		if l.connectTimeout > 0 {
			ctx, cancel = context.WithTimeoutCause(ctx, time.Duration(l.connectTimeout), errors.New("the ensemble does not answer"))
		}
	case l.wait > 0:
		ctx, cancel = context.WithDeadline(ctx, started.Add(time.Duration(l.wait)))
	}
	defer cancel()
	lock, err := acquire(ctx, l.path, options...)
	switch {
	case errors.Is(err, recipe.ErrLocked):
		err = l.timeoutError(fmt.Errorf("%s is held; 'troupe locks' shows by whom", l.path))
	case errors.Is(err, context.DeadlineExceeded):
		err = l.timeoutError(fmt.Errorf("%s was not acquired within %v; 'troupe locks' shows who holds it", l.path, &l.wait))
	case err == nil && l.verbose:
		notef(cmd, "acquired %s with the fencing token %d", l.path, lock.Token())
	}
	return client, lock, err
}

func (l *lockCommand) timeoutError(reason error) error {
	if l.conflictStatus == 0 {
		reason = nil
	}
	return &output.ExitError{Status: l.conflictStatus, Err: reason}
}

// release releases the lock, and ends the session.
func release(client *recipe.Client, lock *recipe.Lock) error {
	timeout := closeTimeout + time.Second + 3*client.RoundTrip() // with time to leave a partitioned server
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := lock.Unlock(ctx) // unlike Close, this waits for a connection
	_ = client.Close(ctx)   // a session that holds nothing may as well expire
	return err
}
