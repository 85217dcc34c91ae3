package recipecmd

import (
	"context"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"troupe/cmd/troupe/internal/commands/recipecmd/holder"
	"troupe/cmd/troupe/internal/wrapped"
	"troupe/wire/recipe"
)

// holderDriver drives a holder.Machine.
type holderDriver struct {
	*lockCommand
	cmd      *cobra.Command
	lock     *recipe.Lock
	holdOver <-chan time.Time
	released bool
}

func leaseOf(lock *recipe.Lock) holder.Lease {
	now := wrapped.Now() // read first, so that a pause before the next line can only make the lease shorter
	return holder.Lease{End: now + time.Until(lock.Deadline()), SessionTimeout: lock.SessionTimeout()}
}

// runWhileHolding runs the command, and returns when the lock may be released.
func (l *lockCommand) runWhileHolding(lock *recipe.Lock, cmd *cobra.Command) (result wrapped.Result, err error) {
	machine := holder.New(wrapped.Now() + time.Duration(l.minHold))
	l.command.Deadline = new(leaseOf(lock).Deadline())
	l.command.AnnounceWait = l.command.AnnounceWait || l.verbose
	l.command.Env = append(l.command.Env, "TROUPE_FENCING_TOKEN="+strconv.FormatInt(lock.Token(), 10))
	if err := l.start(); err != nil {
		return result, err
	}
	d := &holderDriver{lockCommand: l, cmd: cmd, lock: lock}
	done := l.process.Done()
	lost := lock.Context().Done()
	for !d.released {
		var event holder.Event
		select {
		case <-done:
			done = nil
			result, err = l.process.Wait()
			event = holder.Ended{Result: result.Result, SupervisorTerminated: result.SupervisorTerminated,
				GroupTerminatedAt: l.witness.LastSeen(syscall.SIGTERM)}
		case sig := <-l.process.Signals():
			event = holder.Signalled{Signal: sig}
		case <-lock.Renewed():
			event = holder.Renewed{Lease: leaseOf(lock)}
		case <-lost:
			lost = nil
			event = holder.Lost{Lease: leaseOf(lock)}
		case <-d.holdOver:
			event = holder.HoldOver{}
		}
		d.perform(machine.Step(wrapped.Now(), event))
	}
	return result, err
}

func (d *holderDriver) perform(effects []holder.Effect) {
	for _, effect := range effects {
		switch e := effect.(type) {
		case holder.Forward:
			d.process.Forward(e.Signal)
		case holder.SetDeadline:
			d.process.SetDeadline(e.Deadline)
			if e.Lost && d.verbose {
				notef(d.cmd, "stopping the command: %v", context.Cause(d.lock.Context()))
			}
		case holder.Hold:
			d.holdOver = time.After(e.For)
			surprisesUser := e.DespiteSignal && d.command.AnnounceWait
			if d.verbose || surprisesUser {
				notef(d.cmd, "the command has ended; holding %s for another %v, or until the next signal", d.path, e.For.Round(time.Millisecond))
			}
		case holder.Release:
			d.released = true
			if e.LostEarly {
				notef(d.cmd, "%s: %v; the command had finished, but another machine may run it again before --min-hold is over",
					d.path, context.Cause(d.lock.Context()))
			}
		}
	}
}
