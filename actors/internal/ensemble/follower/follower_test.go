package follower

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
	"troupe/wire/schema"
)

const join = peermsg.JoinAttemptID(77)

// fixture is a test fixture: a follower whose leader is server 2, and fakes of the actors that it sends messages to.
type fixture struct {
	*actortest.Harness
	tree, log, leader, other *actortest.Recorder
}

// newFixture returns a follower that has sent its leader the request to join.
func newFixture(t *testing.T) *fixture {
	s := actortest.New(t)
	senders, servers := s.FakePeerSenders(2, 3)
	b := &fixture{Harness: s, log: s.NewRecorder("the log", nil), leader: servers[2], other: servers[3]}
	b.tree = s.NewRecorder("the tree", func(c actor.Context) {
		if _, ok := c.Message().(*tree.ListSessions); ok {
			c.Respond(&responder.SessionList{AttachedSessions: []peermsg.AttachedSession{{Session: 5, Generation: 6, Timeout: 4000}}})
		}
	})
	s.Start("follower", func() actor.Actor {
		return New(Options{OnProgress: func([]peermsg.LearnerProgress) {}, SampleMemory: func() zab.MemoryUsage { return zab.MemoryUsage{} },
			Zab:     zab.FollowerOptions{Self: 1, Leader: 2, Voter: true, JoinID: join, InitTimeout: time.Hour},
			Senders: senders, Log: b.log.PID, Tree: b.tree.PID, DiskWaitGroup: new(sync.WaitGroup)})
	})
	actortest.NextMessage[*tree.ListSessions](b.tree)
	info := actortest.NextPeerMessage[*peermsg.FollowerInfo](b.leader)
	if info.JoinAttemptID != join || !info.Voter || len(info.AttachedSessions) != 1 || info.AttachedSessions[0].Session != 5 {
		t.Fatalf("got join request %+v, want a voter with the current JoinID and session 5 attached", info)
	}
	return b
}

// receive lets the follower receive a message of another server.
func (b *fixture) receive(from wire.ServerID, m peermsg.PeerMessage) {
	b.SendToActor(&role.Received{From: from, Message: m})
}

// TestFollower_ForwardsRequestsAndAnswers: the leader gets the requests of sessions, and the tree gets the leader's answers.
func TestFollower_ForwardsRequestsAndAnswers(t *testing.T) {
	b := newFixture(t)
	b.SendToActor(&sessions.Submit{Requests: []schema.Record{{Op: wire.OpPing, Session: 5, Cxid: 9}}})
	if q := actortest.NextPeerMessage[*peermsg.SubmitRequest](b.leader); q.JoinAttemptID != join || len(q.Requests) != 1 || q.Requests[0].Cxid != 9 {
		t.Errorf("writes: %+v; want one forwarded write with cxid 9", q)
	}

	b.SendToActor(&responder.Sync{Conn: 3, Xid: 4})
	ask := actortest.NextPeerMessage[*peermsg.SyncRequest](b.leader)
	// Ignored, because server 3 is not the leader.
	b.receive(3, &peermsg.SyncReply{JoinAttemptID: join, RequestID: ask.RequestID, Zxid: 1})
	b.receive(2, &peermsg.SyncReply{JoinAttemptID: join - 1, RequestID: ask.RequestID, Zxid: 2})
	b.receive(2, &peermsg.SyncReply{JoinAttemptID: join, RequestID: ask.RequestID, Zxid: 3})
	if p := actortest.NextMessage[*responder.AwaitZxid](b.tree); *p.Request.(*responder.Sync) != (responder.Sync{Conn: 3, Xid: 4}) || p.Zxid != 3 {
		t.Errorf("sync: %+v; want connection 3's sync at zxid 3", p)
	}

	b.SendToActor(&sessions.Touch{Session: 5})
	b.SendToActor(&sessions.Touch{Session: 5})
	if q := actortest.NextPeerMessage[*peermsg.TouchSessions](b.leader); !slices.Equal(q.Sessions, []wire.SessionID{5}) {
		t.Errorf("touched sessions = %+v, want session 5", q)
	}

	b.receive(2, &peermsg.SessionMovedNotice{Session: 5, Generation: 8})
	if x := actortest.NextMessage[*responder.SessionMoved](b.tree); x.Session != 5 || x.Generation != 8 {
		t.Errorf("SessionMoved = %+v, want session 5, generation 8", x)
	}
}

// TestFollower_AttachesOnlySessionsThatTheLeaderAdmits: a client is attached to its session if the leader admits it, and refused if not.
func TestFollower_AttachesOnlySessionsThatTheLeaderAdmits(t *testing.T) {
	b := newFixture(t)
	ask := func() uint64 {
		b.SendToActor(&sessions.Admit{Conn: 3, Session: 5, TimeoutMillis: 4000})
		return actortest.NextPeerMessage[*peermsg.OpenSessionRequest](b.leader).RequestID
	}
	b.receive(2, &peermsg.OpenSessionReply{JoinAttemptID: join, RequestID: ask(), Session: 5, Generation: 7})
	if a := actortest.NextMessage[*responder.Attach](b.tree); a.Conn != 3 || a.Session != 5 || a.Generation != 7 || a.TimeoutMillis != 4000 {
		t.Errorf("got %+v; want connection 3 attached to session 5, generation 7, timeout 4000", a)
	}
	b.receive(2, &peermsg.OpenSessionReply{JoinAttemptID: join, RequestID: ask()})
	if r := actortest.NextMessage[*responder.RefuseSession](b.tree); r.Conn != 3 {
		t.Errorf("got %+v; want connection 3 refused", r)
	}
}

// TestFollower_RejectsJoinRequests: a server that asks to join a follower is told to leave.
func TestFollower_RejectsJoinRequests(t *testing.T) {
	b := newFixture(t)
	b.receive(3, &peermsg.FollowerInfo{JoinAttemptID: 12})
	if l := actortest.NextPeerMessage[*peermsg.Leave](b.other); l.JoinAttemptID != 12 {
		t.Errorf("got %+v; want a Leave for join 12", l)
	}
}

func TestFollower_TurnsClientsAwayIfItsPreviousAttemptWasDismissedForLag(t *testing.T) {
	b := newFixture(t)
	b.receive(2, &peermsg.Leave{JoinAttemptID: join - 2, Reason: "it is not the leader"})
	b.receive(2, &peermsg.Leave{JoinAttemptID: join - 1, Reason: "the follower is too far behind " + peermsg.LagSuffix})
	b.SendToActor(&role.Shutdown{})
	actortest.NextMessage[*role.TurnAwayClients](b.Parent)
	if m := actortest.NextMessage[*role.Ended](b.Parent); m.Lagged {
		t.Errorf("got %+v; want the role to end only because of the shutdown", m)
	}
}

// TestFollower_EndsOnLeaderLossOrShutdown: the role ends when the leader disconnects or the follower is shut down, but
// not when another server disconnects.
func TestFollower_EndsOnLeaderLossOrShutdown(t *testing.T) {
	for name, m := range map[string]any{"lost": &role.PeerDisconnected{Peer: 2}, "retired": &role.Shutdown{}} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			b.SendToActor(&role.PeerDisconnected{Peer: 3})
			b.SendToActor(m)
			if o := actortest.NextMessage[*role.Ended](b.Parent); !o.Role.Equal(b.Actor) || o.Reason == "" || o.NeedSnapshot || o.Halt {
				t.Errorf("got %+v; want the role to end with a reason, without a snapshot request or a halt", o)
			}
		})
	}
}
