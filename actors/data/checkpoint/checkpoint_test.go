package checkpoint

import (
	"errors"
	"reflect"
	"slices"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/wait"
	"troupe/actors/data/tree/znode"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/supervise"
	"troupe/persistence/snapshot"
	"troupe/wire"
	"troupe/wire/schema"
)

// fakeDisk hands each checkpoint write to the test, which decides whether the write succeeds.
type fakeDisk struct {
	calls chan *snapshot.Checkpoint
	done  chan error
}

func (d *fakeDisk) Commit(c *snapshot.Checkpoint) error {
	d.calls <- c
	return <-d.done
}

// writer starts a checkpoint Writer. The channel told receives the messages that it sends to other actors.
func writer(t *testing.T, last wire.Zxid) (d *fakeDisk, send func(*znode.Snapshot), told chan any, busy *sync.WaitGroup) {
	sys := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	d, told, busy = &fakeDisk{make(chan *snapshot.Checkpoint, 10), make(chan error)}, make(chan any, 100), new(sync.WaitGroup)
	record := func(c actor.Context) {
		switch m := c.Message().(type) {
		case *Saved, *txlog.Trim, *supervise.ChildFailed:
			told <- m
		case *txlog.Barrier:
			c.Send(m.To, m.Message)
		}
	}
	log, tree := sys.Root.Spawn(actor.PropsFromFunc(record)), sys.Root.Spawn(actor.PropsFromFunc(record))
	spawned := make(chan *actor.PID, 1)
	parent := sys.Root.Spawn(supervise.Props(zerolog.Nop(), "parent", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			if _, ok := c.Message().(*actor.Started); ok {
				spawned <- c.Spawn(supervise.Props(zerolog.Nop(), "checkpoint", func() actor.Actor { return New(d, log, last, busy) }))
			}
			record(c)
		})
	}))
	pid := wait.Receive(t, spawned)
	t.Cleanup(func() {
		_ = sys.Root.StopFuture(parent).Wait() // fails only if the test has already failed
		sys.Shutdown()
	})
	return d, func(s *znode.Snapshot) { sys.Root.Send(pid, &Save{Snapshot: s, ReplyTo: tree}) }, told, busy
}

// TestWriter_TrimsTheWALOnlyAfterTheCheckpointIsOnDisk: when a checkpoint is on disk, the log may remove the records up
// to the checkpoint before.
func TestWriter_TrimsTheWALOnlyAfterTheCheckpointIsOnDisk(t *testing.T) {
	d, save, told, busy := writer(t, 7)
	acl := wire.OpenACL
	z := &schema.Znode{Data: []byte("x"), ACL: &acl, Czxid: 3}
	s := &schema.Session{Timeout: 4000, Password: []byte("p")}
	save(&znode.Snapshot{Zxid: 20, Digest: 5, Nodes: func(yield func(string, *schema.Znode) bool) { _ = yield("/a", z) && yield("/gone", nil) },
		Sessions: map[wire.SessionID]*schema.Session{-1: s, 2: nil}})
	c := wait.Receive(t, d.calls)
	if len(told) != 0 {
		t.Fatal("the checkpoint is reported before it is on disk")
	}
	if c.Zxid != 20 || c.Digest != 5 || len(c.Sessions) != 2 {
		t.Fatalf("checkpoint = %+v, want zxid 20, digest 5 and two sessions", c)
	}
	var paths []string
	for path, value := range c.Nodes {
		paths = append(paths, path)
		if path == "/gone" {
			if value != nil {
				t.Error("a removed node has a value")
			}
		} else if got, err := schema.UnpackZnode(value); err != nil || path != "/a" || !reflect.DeepEqual(got, z) {
			t.Errorf("%s: %+v, %v; want no error, path = '/a', got equal to z", path, got, err)
		}
	}
	if !slices.Equal(paths, []string{"/a", "/gone"}) {
		t.Errorf("the checkpoint has znodes %q, want /a and /gone", paths)
	}
	for _, v := range c.Sessions {
		if v.ID == 2 {
			if v.Value != nil {
				t.Error("a removed session has a value")
			}
		} else if got, err := schema.UnpackSession(v.Value); err != nil || v.ID != -1 || !reflect.DeepEqual(got, s) {
			t.Errorf("session %d = %+v, %v; want session -1 = %+v", v.ID, got, err, s)
		}
	}
	d.done <- nil
	expect := func(trim, saved wire.Zxid) {
		t.Helper()
		var below, at wire.Zxid
		for range 2 {
			switch m := wait.Receive(t, told).(type) {
			case *txlog.Trim:
				below = m.Below
			case *Saved:
				at = m.Zxid
			}
		}
		if below != trim || at != saved {
			t.Errorf("trimmed below %v, saved at %v; want below = trim, at = saved", below, at)
		}
	}
	expect(8, 20)
	save(&znode.Snapshot{Zxid: 30})
	wait.Receive(t, d.calls)
	d.done <- nil
	expect(21, 30)
	busy.Wait()
}

func TestWriter_FailedCheckpointStopsTheActor(t *testing.T) {
	d, save, told, busy := writer(t, 0)
	save(&znode.Snapshot{Zxid: 1})
	save(&znode.Snapshot{Zxid: 2})
	wait.Receive(t, d.calls)
	why := errors.New("input/output error")
	d.done <- why
	f, ok := wait.Receive(t, told).(*supervise.ChildFailed)
	if err, isErr := f.Reason.(error); !ok || !isErr || !errors.Is(err, why) {
		t.Fatalf("told %+v; want ok, isErr, why", f)
	}
	busy.Wait() // the replica waits for this before it closes the files
	if len(d.calls) != 0 || len(told) != 0 {
		t.Error("another checkpoint is written after the failure")
	}
}
