package peer

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/internal/actortest"
	"troupe/actors/internal/data/tree"
	"troupe/actors/internal/data/txlog"
	"troupe/actors/internal/ensemble/clients"
	"troupe/actors/internal/ensemble/role"
	"troupe/cluster/sessions"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestPeer_LocalSessionUpgradedWhileNotServingStaysGlobal: the upgrade of a local session commits under a role that
// ends before this server serves. After the session has ended, it must not become local again.
func TestPeer_LocalSessionUpgradedWhileNotServingStaysGlobal(t *testing.T) {
	s := actortest.New(t)
	local := clients.NewLocalSessions(clients.LocalOptions{Self: 1, TickTime: time.Second, ReportCount: func(int) {}, OnExpired: func(int) {},
		Logger: zerolog.Nop()})
	admitted := local.Sessions().Admit(&sessions.Admit{TimeoutMillis: 60_000, Password: []byte("a")}, local.Now()).(sessions.Attach)
	local.Sessions().FilterWrites([]schema.Record{{Op: wire.OpCreate, Session: admitted.Session, SessionGeneration: admitted.Generation}})

	last := wire.MakeZxid(1, 1)
	log := s.NewRecorder("the log", func(c actor.Context) {
		if _, ok := c.Message().(*txlog.Flush); ok {
			c.Respond(&txlog.Flushed{LogIntact: true, AcceptedEpoch: 1, CurrentEpoch: 1, LastZxid: last, EpochEnds: []wire.Zxid{last}})
		}
	})
	clientPortProbed := make(chan *actor.PID, 10)
	nodes := s.NewRecorder("the tree", func(c actor.Context) {
		if _, ok := c.Message().(*tree.ListSessions); ok {
			clientPortProbed <- c.Sender()
		}
	})
	o := standaloneOptions(s, log)
	o.Leader.Tree, o.Leader.LocalSessions, o.LocalSessions = nodes.PID, true, local
	create := schema.Record{Zxid: last, Op: wire.OpCreateSession, Session: admitted.Session, ClusterVersion: schema.MaxClusterVersion}
	o.RecoveredLog.UnappliedBatches = []*zab.Batch{{Records: []schema.Record{create}, Entries: []schema.Entry{{Zxid: last}}}}
	s.Start("peer", func() actor.Actor { return New(o) })
	s.Send(<-clientPortProbed, &role.Shutdown{})
	s.Send(<-clientPortProbed, &responder.SessionList{})
	serving := next[*Serving](t, s)
	s.Send(serving.Role, &sessions.Admit{Conn: 1, Session: admitted.Session, TimeoutMillis: 60_000, Password: []byte("a"), PasswordUnverified: true,
		NotFoundAfterSync: true})
	for {
		switch m := actortest.NextMessage[any](nodes).(type) {
		case *responder.RefuseSession:
			return
		case *responder.Attach:
			t.Fatalf("the client resumed a session that had ended: %+v", m)
		}
	}
}
