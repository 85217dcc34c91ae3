package supervise

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// task is a message that a test actor runs.
type task func(actor.Context)

// testActor runs tasks, and leaves a child that fails suspended.
type testActor struct{}

func (testActor) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case task:
		m(c)
	case bug:
		panic(string(m))
	}
}

type testLink struct{ testActor }

func (testLink) PeerID() wire.ServerID { return 0 }

type escalatingActor struct{ testActor }

func (a escalatingActor) Receive(c actor.Context) {
	if m, ok := c.Message().(*ChildFailed); ok {
		m.Escalate()
	}
	a.testActor.Receive(c)
}

type testTree struct {
	*testing.T
	*Registry
	sender *actor.RootContext
	root   *actor.PID
}

func propsOf(kind string, a actor.Actor) *actor.Props {
	return Props(zerolog.Nop(), kind, func() actor.Actor { return a })
}

func newTestTree(t *testing.T, root actor.Actor) *testTree {
	system := actor.NewActorSystem(actor.WithLoggerFactory(LoggerFactory(zerolog.Nop())))
	t.Cleanup(system.Shutdown)
	registry := NewRegistry(func(Failure) {})
	system.Extensions.Register(registry)
	props := propsOf("root", root).Configure(actor.WithGuardian(actor.DefaultSupervisorStrategy()))
	return &testTree{T: t, Registry: registry, sender: system.Root, root: system.Root.Spawn(props)}
}

func (t *testTree) runOn(pid *actor.PID, do task) {
	done := make(chan struct{})
	t.sender.Send(pid, task(func(c actor.Context) { do(c); close(done) }))
	wait.Receive(t.T, done)
}

// spawn returns a child that has handled two messages.
func (t *testTree) spawn(parent *actor.PID, props *actor.Props) (child *actor.PID) {
	t.runOn(parent, func(c actor.Context) { child = c.Spawn(props) })
	t.runOn(child, func(actor.Context) {})
	return child
}

func (t *testTree) wantRows(want ...string) {
	t.Helper()
	wait.NoError(t.T, func() error {
		var got []string
		for _, r := range t.View().Actors[1:] {
			got = append(got, fmt.Sprintf("%s/%v x%d, %d queued, %d failed", r.Supervisor, r.Name, r.Count, r.Mailbox, r.Failures))
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("rows = %q, want %q", got, want)
		}
		return nil
	})
}

func TestView_FollowsActorsAsTheyStartAndStop(t *testing.T) {
	tree := newTestTree(t, testActor{})
	peer := tree.spawn(tree.root, propsOf("peer", testActor{}))
	tree.spawn(tree.root, propsOf("gateway", testActor{}))
	tree.spawn(peer, propsOf("link", testLink{}))
	tree.wantRows("root/peer x1, 0 queued, 0 failed", "peer/link to 0 x1, 0 queued, 0 failed", "root/gateway x1, 0 queued, 0 failed")
	tree.sender.Stop(peer)
	tree.wantRows("root/gateway x1, 0 queued, 0 failed")
	if got := tree.Totals()["link"].Messages; got != 4 {
		t.Errorf("a stopped actor counts %d messages, want 4: Started, a task, Stopping and Stopped", got)
	}
}

func TestView_SumsAGroupWithMoreStuckActorsThanMeters(t *testing.T) {
	const members = groupShards + 6
	tree := newTestTree(t, testActor{})
	var group Group
	tree.runOn(tree.root, func(c actor.Context) { group.Register(c, "session") })
	props := GroupProps(zerolog.Nop(), "session", &group, func() actor.Actor { return testActor{} })
	released := make(chan struct{})
	release := sync.OnceFunc(func() { close(released) })
	defer release()
	var pids []*actor.PID
	for range members {
		pid := tree.spawn(tree.root, props)
		pids = append(pids, pid)
		for _, m := range []any{task(func(actor.Context) { <-released }), bug("a test"), "never handled"} {
			tree.sender.Send(pid, m)
		}
	}
	tree.wantRows("root/session x70, 140 queued, 0 failed")
	if got := typeName(group.read(monotonicNow()).handling); got != "supervise.task" {
		t.Errorf("the group handles %s, want supervise.task", got)
	}
	release()
	tree.wantRows("root/session x70, 0 queued, 70 failed")
	if got, want := tree.Totals()["session"], (Totals{Messages: 4 * members, Failures: members}); got != want {
		t.Errorf("totals = %+v, want %+v", got, want)
	}
	for _, pid := range pids {
		tree.sender.Stop(pid)
	}
	tree.wantRows("root/session x0, 0 queued, 70 failed")
}

func TestFailure_IsTheChildsAfterAnEscalationAndHasNoContent(t *testing.T) {
	escalated := make(chan struct{})
	tree := newTestTree(t, actor.ReceiveFunc(func(c actor.Context) {
		if _, ok := c.Message().(*ChildFailed); ok {
			close(escalated)
		}
		testActor{}.Receive(c)
	}))
	bystander := tree.spawn(tree.root, propsOf("gateway", testActor{}))
	peer := tree.spawn(tree.root, propsOf("peer", escalatingActor{}))
	tree.sender.Send(tree.spawn(peer, propsOf("link", testLink{})), bug("a password"))
	wait.Receive(t, escalated)
	for _, step := range []struct {
		do          task
		action      Action
		isRecovered bool
	}{
		{RecordServing, Pending, false},
		{func(c actor.Context) { RecordAction(c, bystander, ClosedConnection) }, Pending, false},
		{func(c actor.Context) { RecordAction(c, peer, RestartedReplica) }, RestartedReplica, false},
		{RecordServing, RestartedReplica, true},
	} {
		tree.runOn(tree.root, step.do)
		got := tree.View().Failures
		if len(got) != 1 || got[0].Action != step.action || (got[0].RecoverySeconds != nil) != step.isRecovered {
			t.Fatalf("failures = %#v, want one with the action %s, recovered: %t", got, step.action, step.isRecovered)
		}
	}
	text, err := json.Marshal(tree.View())
	require.NoError(t, err)
	const want = `"actor":"link","peer":0,"message_type":"supervise.bug"`
	if !strings.Contains(string(text), want) || strings.Contains(string(text), "password") {
		t.Errorf("view = %s, want %s and no password", text, want)
	}
}

func TestFailureLog_IsBoundedAndKeepsARareFailure(t *testing.T) {
	log := NewRegistry(nil).failures
	log.add(Failure{Kind: "tree"})
	for range 1000 {
		log.add(Failure{Kind: "session"})
	}
	if first, last := log.latest[0], log.latest[len(log.latest)-1]; first.Kind != "tree" || last.Number != 1001 {
		t.Errorf("the log runs from %v to number %d, want from tree to 1001", first.Name, last.Number)
	}
	for i := range 100 {
		log.add(Failure{Kind: fmt.Sprint(i)})
	}
	if len(log.latest) != maxFailures {
		t.Errorf("the log has %d failures, want %d", len(log.latest), maxFailures)
	}
}

func TestRow_CountsTheCurrentMessageAsBusy(t *testing.T) {
	var group Group
	m := group.begin(0, new(ChildFailed))
	m.messages = 110
	m.busy = 5500 * time.Millisecond
	m.began = 11 * time.Second
	e := entry{source: &group, older: reading{at: 10 * time.Second, messages: 10, busy: 5 * time.Second}}
	if got := e.row(11900 * time.Millisecond).Stuck; got != nil {
		t.Errorf("after 0.9 s, Stuck = %+v, want nil", got)
	}
	got := e.row(12 * time.Second)
	want := Stuck{MessageType: "supervise.ChildFailed", Seconds: 1}
	if got.MessagesPerSecond != 50 || got.Busy != 0.75 || got.Stuck == nil || *got.Stuck != want {
		t.Errorf("got %v messages/s, busy %v, %+v; want 50, 0.75, %+v", got.MessagesPerSecond, got.Busy, got.Stuck, want)
	}
}

func BenchmarkMeter(b *testing.B) {
	var m meter
	for b.Loop() {
		m.begin(b)
		m.end()
	}
}
