package recipecmd

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/cmdutil/output"
	"troupe/cmd/troupe/internal/wrapped"
	"troupe/wire/recipe"
)

const registerHelp = `Register an instance of a service for as long as a command runs, and return the
command's exit status. The entry is an ephemeral znode below PATH.

  troupe register /services/web --data 10.0.0.5:8080 -- ./server --port 8080
  troupe mirror --instances /services/web web.txt      keep a list of the instances

With --health-check, the entry exists only while the check passes. It appears after
the first pass, is removed after three failures in a row, and comes back:

  --health-check http://127.0.0.1:8080/health    an HTTP status from 200 to 399
  --health-check 127.0.0.1:8080                  a TCP connection is accepted
  --health-check 'pg_isready -q'                 a shell command exits with status 0

The command keeps running during an outage, and the entry is created again after a
session expiry, or if the servers have lost their data. If this process alone gets
SIGTERM, SIGINT or SIGQUIT, the entry is removed first, and the command's main process
gets the signal after --drain, also if no server answers. A second signal is forwarded
without draining, and so are other signals. A command that still runs and listens after
--kill-after is registered again. The command's processes are killed if this process is.
See 'troupe help wrapped-commands'.

Exit status: the command's, or 128 plus the signal that ended it, or
  125  the instance could not be registered, or a background job did not finish
  126  the command cannot be executed
  127  the command was not found
  2    the command line is invalid`

type registerCommand struct {
	wrapper
	data   string
	drain  duration
	health healthCheck
}

func newRegister() *cobra.Command {
	var r registerCommand
	r.acceptsOlderData = true // the instance is there, whatever the servers have forgotten
	cmd := &cobra.Command{
		Use:     "register [flags] PATH -- COMMAND [ARG...]",
		Short:   "Register an instance of a service while a command runs",
		Long:    registerHelp,
		Example: "  troupe register /services/web --data 10.0.0.5:8080 -- ./server",
		RunE:    r.run,
	}
	cmd.Flags().StringVar(&r.data, "data", "", "the entry's data, such as the instance's address; default: this machine's host name")
	r.drain = duration(2 * time.Second) // enough to reload a load balancer, and leaves most of the 10 s of "docker stop"
	cmd.Flags().Var(&r.drain, "drain", "the time between removing the entry and stopping the command, for clients to notice")
	r.health.bind(cmd)
	r.bind(cmd)
	cmd.Flags().Lookup("kill-after").Usage += "; also the time until a command that survives a signal is registered again"
	return cmd
}

func (r *registerCommand) run(cmd *cobra.Command, args []string) (err error) {
	if err := r.health.resolve(cmd); err != nil {
		return err
	}
	if !cmd.Flags().Changed("data") {
		r.data, err = os.Hostname()
		if err != nil {
			return r.failure(err)
		}
	}
	if err := r.prepare(cmd, args); err != nil {
		return err
	}
	var client *recipe.Client
	var registration *recipe.Registration
	err = r.interruptible(func(ctx context.Context) (err error) {
		client, err = r.connect(ctx, cmd)
		if err != nil {
			return err
		}
		r.warnIfUnprotected(ctx, cmd, client, r.path)
		if r.health.probe == nil {
			registration, err = client.Register(ctx, r.path, []byte(r.data))
		}
		return err
	})
	var result wrapped.Result
	if err == nil {
		result, err = r.runInstance(cmd, client, registration)
	}
	if client != nil {
		_ = closeSession(client, closeTimeout/4) // the instance has reported an entry that may remain
	}
	r.stopWatchingSignals()
	if err != nil {
		return r.exitAfter(err)
	}
	return r.exitLike(result)
}

// runInstance runs the command. The registration is nil if the instance has to pass a health check first.
func (r *registerCommand) runInstance(cmd *cobra.Command, client *recipe.Client, registration *recipe.Registration) (wrapped.Result, error) {
	if err := r.start(); err != nil {
		return wrapped.Result{}, err
	}
	notes := wrapped.StartNotes(cmd.CommandPath())
	defer notes.Flush()
	entry := &registryEntry{client: client, path: r.path, data: []byte(r.data), explain: r.explainRefusal,
		notef: func(format string, args ...any) {
			notes.Printf("%s", output.EscapeForTerminal(fmt.Sprintf(format, args...)))
		}}
	if registration != nil {
		entry.add(registration, "")
	}
	return (&instanceDriver{registerCommand: r, entry: entry}).run(registration != nil)
}
