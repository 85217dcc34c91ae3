package supervise

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
)

// bug is a message that makes an actor panic with a runtime error.
type bug string

// TestProps_PanicStopsTheActorAndNotifiesItsParent: a child that has panicked handles no more messages, and is neither
// restarted nor resumed. Its parent is told, and its sibling goes on. The log has the stack of the panic, unless an
// actor has given up on purpose, with an error.
func TestProps_PanicStopsTheActorAndNotifiesItsParent(t *testing.T) {
	var out logtest.Buffer
	log := zerolog.New(&out)
	sys := actor.NewActorSystem(actor.WithLoggerFactory(LoggerFactory(log)))
	failed, handled := make(chan *ChildFailed, 10), make(chan string, 10)
	var starts atomic.Int32
	children := make(chan [2]*actor.PID, 1)
	child := func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			switch m := c.Message().(type) {
			case *actor.Started:
				starts.Add(1)
			case error:
				panic(m)
			case bug:
				panic("it met " + string(m))
			case string:
				handled <- m
			}
		})
	}
	sys.Root.Spawn(Props(log, "parent", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			switch m := c.Message().(type) {
			case *actor.Started:
				children <- [2]*actor.PID{c.SpawnPrefix(Props(log, "one", child), "one"), c.SpawnPrefix(Props(log, "two", child), "two")}
			case *ChildFailed:
				failed <- m
			}
		})
	}))
	pids := wait.Receive(t, children)
	why := errors.New("a full disk")
	sys.Root.Send(pids[0], "before")
	sys.Root.Send(pids[0], why)
	sys.Root.Send(pids[0], "after")
	if m := wait.Receive(t, failed); m.Child.Id != pids[0].Id || m.Reason != why {
		t.Errorf("got %+v; want the first actor and its failure reason", m)
	}
	sys.Root.Send(pids[1], bug("a test"))
	if m := wait.Receive(t, failed); ActorKind(m.Child.Id) != "two" || !strings.Contains(fmt.Sprint(m.Reason), "a test") {
		t.Errorf("got %+v; want the second actor and its panic value", m)
	}
	if err := sys.Root.StopFuture(pids[0]).Wait(); err != nil {
		t.Fatal(err)
	}
	if m := wait.Receive(t, handled); m != "before" || len(handled) != 0 || starts.Load() != 2 {
		t.Errorf("handled %q and %d more messages after %d starts, want only \"before\" and 2 starts", m, len(handled), starts.Load())
	}
	given, bug, _ := strings.Cut(strings.TrimSpace(out.String()), "\n")
	for line, want := range map[string][]string{given: {`"actor":"one"`, "a full disk", "errorString"},
		bug: {`"actor":"two"`, "a test", "supervise.bug", `"stack":"goroutine`}} {
		for _, w := range append(want, `"message":"actor failed"`) {
			if !strings.Contains(line, w) || strings.Count(line, `"message"`) != 1 {
				t.Errorf("got log\n%s\nwant one line that contains %s", line, w)
			}
		}
	}
	if strings.Contains(given, "goroutine") {
		t.Errorf("want no stack for a deliberate panic with an error, got\n%s", given)
	}
	sys.Shutdown()
}

func TestActorKind_StripsInstanceNumbers(t *testing.T) {
	for id, want := range map[string]string{"server": "server", "server/replica$1": "replica", "server/replica$1/tree$2": "tree",
		"a/b": "b", "x$1": "x", "server/gateway$2/session$1a": "session"} {
		if got := ActorKind(id); got != want {
			t.Errorf("%s is a %s; want the kind of the test case", id, got)
		}
	}
}

// TestLoggerFactory_OmitsMessageContents: warnings are logged with the actor and the error, but without
// the message, which may contain clients' data.
func TestLoggerFactory_OmitsMessageContents(t *testing.T) {
	var out logtest.Buffer
	l := LoggerFactory(zerolog.New(&out))(nil)
	l.Info("chatter")
	l.Warn("lost", slog.Any("pid", actor.NewPID("nonhost", "server/x")), slog.Any("error", errors.New("why")),
		slog.Any("message", "password"))
	s := out.String()
	if strings.Contains(s, "chatter") || strings.Contains(s, "password") || !strings.Contains(s, "server/x") || !strings.Contains(s, "why") ||
		!strings.Contains(s, "lost") {
		t.Errorf("log = %q, want it to contain the error \"lost\"", s)
	}
}

// A peer that is being stopped may still handle the result of an election, and start its role.
func TestProps_ActorStopsAlthoughItSpawnsWhileStopping(t *testing.T) {
	sys := actor.NewActorSystem()
	child := Props(zerolog.Nop(), "child", func() actor.Actor { return actor.ReceiveFunc(func(actor.Context) {}) })
	spawned := 0
	parent := sys.Root.Spawn(Props(zerolog.Nop(), "parent", func() actor.Actor {
		return actor.ReceiveFunc(func(c actor.Context) {
			switch c.Message().(type) {
			case *actor.Started, *actor.Terminated:
				if spawned < 6 {
					c.Spawn(child)
					c.Spawn(child)
					spawned += 2
				}
			}
		})
	}))
	if err := sys.Root.StopFuture(parent).Wait(); err != nil {
		t.Errorf("the actor has not stopped: %v", err)
	}
}

func TestProps_ActorStopsAlthoughItPanicsWhileStopping(t *testing.T) {
	for _, fatal := range []any{new(actor.Stopping), new(actor.Terminated), new(actor.Stopped)} {
		t.Run(fmt.Sprintf("%T", fatal), func(t *testing.T) {
			sys := actor.NewActorSystem(actor.WithLoggerFactory(LoggerFactory(zerolog.Nop())))
			defer sys.Shutdown()
			props := func(f actor.ReceiveFunc) *actor.Props {
				return Props(zerolog.Nop(), "test", func() actor.Actor { return f })
			}
			victim := props(func(c actor.Context) {
				if _, started := c.Message().(*actor.Started); started {
					c.Spawn(props(func(actor.Context) {}))
					panic("first")
				}
				if fmt.Sprintf("%T", c.Message()) == fmt.Sprintf("%T", fatal) {
					panic("second")
				}
			})
			reasons := make(chan any, 2)
			stopped := make(chan bool, 1)
			sys.Root.Spawn(props(func(c actor.Context) {
				switch m := c.Message().(type) {
				case *actor.Started:
					c.Spawn(victim)
				case *ChildFailed:
					reasons <- m.Reason
					c.Stop(m.Child)
				case *actor.Terminated:
					stopped <- true
				}
			}))
			wait.Receive(t, stopped)
			if first, second := wait.Receive(t, reasons), wait.Receive(t, reasons); first != "first" || second != "second" {
				t.Errorf("the supervisor has learned of %v and %v, want both panics", first, second)
			}
		})
	}
}
