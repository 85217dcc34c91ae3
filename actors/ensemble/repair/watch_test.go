package repair

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/datatest"
	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/znode"
	"troupe/actors/ensemble/logreplay"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/state"
	"troupe/actors/telemetry/event"
	"troupe/persistence"
	"troupe/wire/peermsg"
)

// run opens a disk as a server does, with an actor that copies its tree in small parts. change may corrupt each part.
func run(t *testing.T, d *datatest.Disk, change func(*znode.CopyPart)) (replica Replica, stop func()) {
	data, err := logreplay.Open(d.Config, persistence.Options{}, nil, zerolog.Nop())
	d.Must(err)
	d.Must(data.PrepareToServe(d.Config.AutoRepair))
	root := actor.NewActorSystem().Root
	pid := root.Spawn(actortest.PropsFromFunc(func(c actor.Context) {
		switch m := c.Message().(type) {
		case *tree.CopyNodes:
			part := data.Tree.Copy(m.From, 2, 1<<20)
			change(part)
			c.Respond(part)
		case *tree.CaptureChanges:
			data.Tree.BeginSnapshot()
			c.Respond(data.Tree.ContinueSnapshot(1 << 20))
		}
	}))
	t.Cleanup(func() { root.Stop(pid) })
	return Replica{Store: data.Store, Tree: pid, Root: root}, func() {
		data.Interrupt()
		data.AwaitRewrite()
		d.Must(data.Close())
	}
}

func unchanged(*znode.CopyPart) {}

func TestRewrite_ActivatesOnlyATreeThatMatchesItsDigest(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*znode.CopyPart)
		want   string
	}{
		"intact memory":  {change: unchanged},
		"a lost znode":   {change: func(p *znode.CopyPart) { p.Nodes = p.Nodes[:len(p.Nodes)-1] }, want: "check this machine's memory"},
		"a lost session": {change: func(p *znode.CopyPart) { p.Sessions = nil }, want: "check this machine's memory"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, steps{member, trimmed, func(d *datatest.Disk) { d.WriteUncommitted(2) }})
			before := d.Dirs()
			replica, stop := run(t, d, c.change)
			switched, _, err := replica.Rewrite()
			stop()
			datatest.WantError(t, err, c.want)
			if switched != (c.want == "") || switched == (d.Dirs() == before) || readable(d) != 5 {
				t.Errorf("switched: %t, to %v with %d writes; want all 5 writes", switched, d.Dirs(), readable(d))
			}
		})
	}
}

func TestWatch_RewritesDamagedOrLostFilesFromMemory(t *testing.T) {
	damage := func(d *datatest.Disk, r Replica) {
		d.DamageSnapshot()
		if err := r.Store.Scrub(func(int) error { return nil }); !errors.Is(err, persistence.ErrDamaged) {
			d.Must(errors.Join(err, errors.New("the scrub finds no damage")))
		}
	}
	request := func(d *datatest.Disk) {
		_, err := persistence.RequestRewrite(d.Config.DataDir, d.Config.DataLogDir)
		d.Must(err)
	}
	for name, c := range map[string]struct {
		autoRepair bool
		fault      func(*datatest.Disk, Replica)
		logs       string
		// If the server must wait for the operator, it warns with this text until remedy has run.
		warning string
		remedy  func(*datatest.Disk)
	}{
		"damage":              {autoRepair: true, fault: damage, logs: event.LatentDamage.Code},
		"the repair is off":   {fault: damage, logs: event.LatentDamage.Code, warning: "run 'troupe repair", remedy: request},
		"a deleted directory": {autoRepair: true, fault: func(d *datatest.Disk, _ Replica) { d.Must(os.RemoveAll(d.Dirs().Log)) }, logs: event.DiskLost.Code},
		"an unmounted volume": {autoRepair: true, fault: func(d *datatest.Disk, _ Replica) { d.Must(os.RemoveAll(d.Config.DataLogDir)) },
			logs: event.DiskLost.Code, warning: ", and the server rewrites its files from memory",
			remedy: func(d *datatest.Disk) { d.Must(os.MkdirAll(d.Config.LogDir(), 0o700)) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := build(t, steps{member, trimmed, standalone})
			d.Config.AutoRepair = c.autoRepair
			r, log := newRepairer(d)
			replica, stop := run(t, d, unchanged)
			c.fault(d, replica)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			go r.Watch(ctx, replica)
			if c.remedy != nil {
				wait.Until(t, "the server warns", func() bool { return strings.Contains(r.State.Warnings.Get(state.DiskWarningKey).Text, c.warning) })
				if !r.FilesUnusable.Load() || r.State.DiskFault() == peermsg.DiskOK {
					t.Error("the files count as usable")
				}
				c.remedy(d)
			}
			wait.Until(t, "the files are rewritten", func() bool {
				return log.Contains(`"source":"memory"`) && r.State.DiskFault() == peermsg.DiskOK && !r.FilesUnusable.Load()
			})
			cancel()
			stop()
			if got := readable(d); got != 6 || strings.Count(log.String(), `"code":"`+c.logs) != 1 || log.Contains(event.DiskRepairFailed.Code) {
				t.Errorf("got %d writes, want 6, and one %s: %s", got, c.logs, log)
			}
		})
	}
}

func TestDescribeFault_TellsAHungDiskFromAWriteThatWaitsForARewrite(t *testing.T) {
	d := build(t, steps{member})
	r, _ := newRepairer(d)
	replica, stop := run(t, d, unchanged)
	defer stop()
	fault := errors.New("the fault")
	for name, c := range map[string]struct {
		condition         persistence.Condition
		logWait           time.Duration
		probe, rewriteErr error
		want              peermsg.DiskFault
		says              string
	}{
		"all is well":        {logWait: stallTimeout / 2, want: peermsg.DiskOK},
		"the log hangs":      {logWait: time.Hour, want: peermsg.DiskStalled, says: d.Config.LogDir() + ": a write has hung"},
		"a test write fails": {probe: fault, want: peermsg.DiskStalled, says: "the fault"},
		"damage":             {condition: persistence.Condition{Damage: fault}, logWait: time.Hour, want: peermsg.DiskDamaged, says: "being rewritten"},
		"lost files":         {condition: persistence.Condition{Lost: fault}, logWait: time.Hour, want: peermsg.DiskLost, says: "being rewritten"},
		"the rewrite fails":  {condition: persistence.Condition{Damage: fault}, rewriteErr: fault, want: peermsg.DiskDamaged, says: "has failed: the fault"},
	} {
		r.LogWait = func() time.Duration { return c.logWait }
		w := &diskWatcher{Repairer: r, Replica: replica, lastRewriteErr: c.rewriteErr}
		w.probeError.Store(&c.probe)
		if got, why := w.describeFault(c.condition); got != c.want || !strings.Contains(why.Text, c.says) {
			t.Errorf("%s: got %v and %q, want %v and %q", name, got, why.Text, c.want, c.says)
		}
		if isDiskHung := w.stall(c.condition) > stallTimeout; isDiskHung != (name == "the log hangs") {
			t.Errorf("%s: the disk counts as hung: %t", name, isDiskHung)
		}
	}
}
