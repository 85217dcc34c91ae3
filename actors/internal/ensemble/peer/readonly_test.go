package peer

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/quorum"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
)

// TestReadOnly_WaitsUntilTheDiskIsRead: until the disk has been read, the server does not know whether it has lost its data.
func TestReadOnly_WaitsUntilTheDiskIsRead(t *testing.T) {
	p := New(Options{ReadOnlyOptions: ReadOnlyOptions{LeaderlessDelay: time.Second, OnStart: func() { t.Fatal("read-only mode started too early") }}})
	p.unavailableSince = time.Now().Add(-time.Hour)
	p.enterReadOnly(nil)
}

// TestPeer_LocalSessionsHaveOneOwnerAtATime: clients are not told of a leader while the read-only role still owns the local
// sessions. If the leader is lost first, they are told that the server is unavailable.
func TestPeer_LocalSessionsHaveOneOwnerAtATime(t *testing.T) {
	s := actortest.New(t)
	working, resume := make(chan bool), make(chan bool)
	queried := make(chan *actor.PID, 10)
	nodes := s.NewRecorder("the tree", func(c actor.Context) {
		if _, ok := c.Message().(*tree.ListSessions); ok {
			c.Respond(&responder.SessionList{})
			queried <- c.Sender()
		}
	})
	o := standaloneOptions(s, answeringLog(s))
	o.Leader.Tree, o.Follower.Tree = nodes.PID, nodes.PID
	o.RecoveredLog.Config.Voters = []wire.ServerID{1, 2} // server 2 is unreachable, so there is no quorum
	o.ReadOnlyOptions = ReadOnlyOptions{LeaderlessDelay: time.Nanosecond, OnStart: func() {}}
	o.Leader.LocalSessions = true
	o.LocalSessions = clients.NewLocalSessions(clients.LocalOptions{Self: 1, TickTime: time.Second, ReportCount: func(int) {}, OnExpired: func(int) {},
		SessionPassword: func(wire.SessionID) []byte { working <- true; <-resume; return []byte("a") }})
	s.Start("peer", func() actor.Actor { return New(o) })
	s.Send(next[*ServingReadOnly](t, s).Role, &sessions.Admit{Conn: 1, TimeoutMillis: 4000})
	<-working

	s.SendToActor(&role.ConfigChanged{Config: quorum.Config{Voters: []wire.ServerID{1}}})
	leader := <-queried
	s.SendToActor(&role.Serving{Role: leader})
	s.SendToActor(&role.Ended{Role: leader, Reason: "for the test", CarryOver: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1}}}})
	next[*Suspended](t, s)
	<-queried // wait until the next leader has queried the tree
	resume <- true
	if again := next[*Serving](t, s); again.Role.Equal(leader) {
		t.Error("a role that has ended is reported as serving")
	}
}
