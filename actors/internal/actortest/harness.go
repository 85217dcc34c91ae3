// Package actortest is for tests of single actors. The actor under test runs in an actor system of its
// own. In place of the actors that it sends messages to, there are Recorders.
package actortest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/internal/ensemble/role"
	"troupe/actors/supervise"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// timeout is how long a test waits for a message. It is generous, since no test asserts on speed.
const timeout = 20 * time.Second

// Harness runs one actor under test. Its parent actor is a Recorder, so the test sees what the actor sends upwards.
type Harness struct {
	t      testing.TB
	system *actor.ActorSystem
	Parent *Recorder  // records the messages that the actor sends to its parent
	Actor  *actor.PID // the actor under test
}

// Recorder is an actor that records the messages that it gets.
type Recorder struct {
	*actor.PID
	t        testing.TB
	name     string
	received chan any
}

// New returns a Harness without an actor under test.
func New(t testing.TB) *Harness {
	s := &Harness{t: t, system: actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))}
	t.Cleanup(s.system.Shutdown)
	return s
}

// PropsFromFunc is like actor.PropsFromFunc, but the actor has the mailbox that protoactor.SendNext and SendInline need.
func PropsFromFunc(receive actor.ReceiveFunc) *actor.Props {
	return supervise.Props(zerolog.Nop(), "test", func() actor.Actor { return receive })
}

// NewRecorder starts an actor that records the messages it receives. The name appears in failure messages. The callback,
// if not nil, is called for each message, so that the actor can reply.
func (s *Harness) NewRecorder(name string, answer func(actor.Context)) *Recorder {
	r := &Recorder{t: s.t, name: name, received: make(chan any, 1000)}
	r.PID = s.system.Root.Spawn(PropsFromFunc(func(c actor.Context) { r.receive(c, answer) }))
	return r
}

func (r *Recorder) receive(c actor.Context, answer func(actor.Context)) {
	switch m := c.Message().(type) {
	case actor.SystemMessage, actor.AutoReceiveMessage:
	default:
		r.received <- m
		if answer != nil {
			answer(c)
		}
	}
}

// Start starts the actor under test. It is stopped at the end of the test.
func (s *Harness) Start(kind string, producer actor.Producer) {
	s.Parent = &Recorder{t: s.t, name: "the parent", received: make(chan any, 1000)}
	spawned := make(chan *actor.PID, 1)
	s.Parent.PID = s.system.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		if _, started := c.Message().(*actor.Started); started {
			spawned <- c.SpawnPrefix(supervise.Props(zerolog.Nop(), kind, producer), kind)
			return
		}
		s.Parent.receive(c, nil)
	}))
	s.Actor = <-spawned
	s.t.Cleanup(func() { _ = s.system.Root.StopFuture(s.Parent.PID).Wait() }) // a failure to stop is ignored: the test has failed already
}

// SendToActor sends the actor under test a message.
func (s *Harness) SendToActor(m any) { s.Send(s.Actor, m) }

// Send sends any actor a message.
func (s *Harness) Send(to *actor.PID, m any) { s.system.Root.Send(to, m) }

// NextMessage waits for the next message that the Recorder receives. The test fails unless the message has type T.
func NextMessage[T any](r *Recorder) T {
	r.t.Helper()
	select {
	case m := <-r.received:
		want, ok := m.(T)
		if !ok {
			r.t.Fatalf("%s got %T %+v, want %T", r.name, m, m, want)
		}
		return want
	case <-time.After(timeout):
		var want T
		r.t.Fatalf("%s got no message, want %T", r.name, want)
		return want
	}
}

// FakePeerSenders returns fake connections to the given peers. What the actor sends to a peer goes to that peer's Recorder.
func (s *Harness) FakePeerSenders(ids ...wire.ServerID) (*role.Senders, map[wire.ServerID]*Recorder) {
	senders, servers := &role.Senders{}, map[wire.ServerID]*Recorder{}
	for _, id := range ids {
		servers[id] = s.NewRecorder(fmt.Sprint("server ", id), nil)
		senders.Set(id, fakeSender{s, servers[id]})
	}
	return senders, servers
}

// fakeSender passes each role.Send to a Recorder.
type fakeSender struct {
	harness *Harness
	to      *Recorder
}

// Send implements role.Sender.
func (f fakeSender) Send(s role.Send) { f.harness.Send(f.to.PID, &s) }

// NextPeerMessage waits for the next message that the actor sends to the peer whose Recorder is r. The test fails
// unless the message has type T and was sent on its own, not in a batch.
func NextPeerMessage[T peermsg.PeerMessage](r *Recorder) T {
	r.t.Helper()
	send := NextMessage[*role.Send](r)
	if len(send.Messages) != 1 {
		r.t.Fatalf("%s got %d messages in one send, want 1", r.name, len(send.Messages))
	}
	m, err := peermsg.UnpackMessage(slices.Concat(send.Messages[0]...))
	if err != nil {
		r.t.Fatal(err)
	}
	want, ok := m.(T)
	if !ok {
		r.t.Fatalf("%s got %T %+v, want %T", r.name, m, m, want)
	}
	return want
}
