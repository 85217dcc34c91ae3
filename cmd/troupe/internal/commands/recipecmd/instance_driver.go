package recipecmd

import (
	"context"
	"time"

	"troupe/cmd/troupe/internal/commands/recipecmd/instance"
	"troupe/cmd/troupe/internal/wrapped"
)

// instanceDriver drives an instance.Machine.
type instanceDriver struct {
	*registerCommand
	entry      *registryEntry
	removed    chan instance.Removed
	stopChecks context.CancelFunc
	finished   bool
}

// run returns when all of the command's processes have ended, and the entry is removed.
func (d *instanceDriver) run(registered bool) (wrapped.Result, error) {
	machine := instance.New(wrapped.Now(), instance.Config{Registered: registered,
		Drain: time.Duration(d.drain), KillAfter: time.Duration(d.killAfter), OutlivesMain: d.grace.isUnlimited()})
	var checking context.Context
	checking, d.stopChecks = context.WithCancel(context.Background())
	defer d.stopChecks()
	var checks <-chan instance.Checked
	if d.health.probe != nil {
		checks = d.health.watch(checking)
	}
	exited := d.process.Exited()
	for !d.finished {
		var event instance.Event
		select {
		case sig := <-d.process.Signals():
			event = instance.Signalled{Signal: sig}
		case event = <-d.removed:
		case checked, open := <-checks:
			if !open {
				checks = nil
				continue
			}
			event = checked
		case <-time.After(machine.TickAt() - wrapped.Now()):
			event = instance.Tick{Ports: d.process.ListeningPorts()}
		case <-exited:
			exited = nil
			event = instance.MainExited{}
		case <-d.process.Done():
			event = instance.Ended{}
		}
		d.perform(machine.Step(wrapped.Now(), event))
	}
	for open := checks != nil; open; {
		_, open = <-checks
	}
	return d.process.Wait()
}

func (d *instanceDriver) perform(effects []instance.Effect) {
	for _, effect := range effects {
		switch e := effect.(type) {
		case instance.Register:
			d.entry.add(nil, e.Announcement)
		case instance.Deregister:
			d.entry.remove()
		case instance.AwaitRemoval:
			removed := make(chan instance.Removed, 1)
			d.removed = removed
			await := d.entry.removal()
			go func() { removed <- instance.Removed{Confirmed: await(e.Timeout) == nil} }()
		case instance.Forward:
			d.process.Forward(e.Signal)
		case instance.StopChecks:
			d.stopChecks()
		case instance.Note:
			d.entry.notef("%s", e.Text)
		case instance.Finish:
			d.finished = true
			d.stopChecks()
			if d.entry.removal()(e.Timeout+3*d.entry.client.RoundTrip()) != nil {
				d.entry.notef("no server has confirmed the removal of the entry below %s; it disappears when the session has expired", d.path)
			}
		}
	}
}
