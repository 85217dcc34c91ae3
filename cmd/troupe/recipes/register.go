package recipes

import (
	"context"
	"os"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/supervisor"
	"troupe/wire/recipe"
)

const registerHelp = `Register an instance of a service for as long as a command runs, and return the
command's exit status. The entry is an ephemeral znode below PATH.

  troupe register /services/web --data 10.0.0.5:8080 -- ./server --port 8080
  troupe mirror --instances /services/web web.txt      keep a list of the instances

The command keeps running during an outage, and the entry is created again after a
session expiry. On SIGTERM, SIGINT or SIGQUIT the entry is removed first, and the
command gets the signal after --drain. A second signal is forwarded at once, and so
are other signals. The command's processes are killed if this process is.

Exit status: the command's, or 128 plus the signal that ended it, or
  125  the instance could not be registered
  126  the command cannot be executed
  127  the command was not found
  2    the command line is invalid`

type registerCommand struct {
	wrapper
	data  string
	drain duration

	client       *recipe.Client
	registration *recipe.Registration
}

func newRegister() *cobra.Command {
	var r registerCommand
	cmd := &cobra.Command{
		Use:     "register [flags] PATH -- COMMAND [ARG...]",
		Short:   "Register an instance of a service while a command runs",
		Long:    registerHelp,
		Example: "  troupe register /services/web --data 10.0.0.5:8080 -- ./server",
		RunE:    r.run,
	}
	cmd.Flags().StringVar(&r.data, "data", "", "the entry's data, such as the instance's address; default: this machine's host name")
	cmd.Flags().Var(&r.drain, "drain", "the time between removing the entry and stopping the command, for clients to notice")
	r.bind(cmd)
	return cmd
}

func (r *registerCommand) run(cmd *cobra.Command, args []string) (err error) {
	if err := r.prepare(cmd, args); err != nil {
		return err
	}
	if !cmd.Flags().Changed("data") {
		r.data, err = os.Hostname()
		if err != nil {
			return wrapperFailure(err)
		}
	}
	err = r.interruptible(func(ctx context.Context) (err error) {
		r.client, err = r.connect(ctx, cmd)
		if err != nil {
			return err
		}
		r.registration, err = r.client.Register(ctx, r.path, []byte(r.data))
		return err
	})
	var result supervisor.Result
	if err == nil {
		result, err = r.runRegistered(cmd)
	}
	if r.client != nil {
		_ = closeSession(r.client, closeTimeout/4) // runRegistered has reported an entry that may remain
	}
	if err != nil {
		return r.exitAfter(err)
	}
	return r.exitLike(result)
}

// runRegistered runs the command, and returns when all of its processes have ended and the entry is removed.
func (r *registerCommand) runRegistered(cmd *cobra.Command) (supervisor.Result, error) {
	process, err := r.start()
	if err != nil {
		return supervisor.Result{}, err
	}
	leaving, stopLeaving := context.WithCancel(context.Background())
	defer stopLeaving()
	var left chan struct{} // closed when the command may be stopped
	var stopSignal os.Signal
	for running := true; running; {
		select {
		case sig := <-r.signals:
			if !asksToStop(sig) || stopSignal != nil {
				process.Signal(sig.(syscall.Signal))
				continue
			}
			stopSignal, left = sig, make(chan struct{})
			go r.leaveAndDrain(leaving, left)
		case <-left:
			left = nil
			process.Signal(stopSignal.(syscall.Signal))
		case <-process.Exited():
			running = false
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := r.registration.Deregister(ctx); err != nil {
		notef(cmd, "no server has confirmed the removal of %s; it disappears when the session has expired", r.registration.Path())
	}
	return process.Wait()
}

// leaveAndDrain removes the entry, waits for --drain, and closes done. If the ensemble is unreachable, it waits for one
// session timeout, after which the entry has expired unless the whole ensemble is down.
func (r *registerCommand) leaveAndDrain(ctx context.Context, done chan<- struct{}) {
	defer close(done)
	removal, cancel := context.WithTimeout(ctx, time.Duration(r.sessionTimeout))
	defer cancel()
	_ = r.registration.Deregister(removal) // runRegistered reports a failure
	select {
	case <-time.After(time.Duration(r.drain)):
	case <-ctx.Done():
	}
}
