package tree

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/responder"
	"troupe/actors/data/tree/watch"
	"troupe/actors/data/tree/znode"
	"troupe/actors/supervise"
	"troupe/wire"
)

// TestTree_DropsConnectionThatClosedDuringItsHandshake: a connection is forgotten if it is attached after its client
// has hung up.
func TestTree_DropsConnectionThatClosedDuringItsHandshake(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return New(Options{Tree: znode.New(), Log: zerolog.Nop()}) }))
	const there, gone = 1, 2
	for _, conn := range []watch.ConnID{there, gone} {
		m := &Connect{Actor: actor.NewPID(system.Address(), "a session")}
		m.Conn = conn
		system.Root.Send(pid, m)
	}
	system.Root.Send(pid, &Detach{Conn: gone})
	for _, conn := range []watch.ConnID{there, gone} {
		system.Root.Send(pid, &responder.Attach{Conn: conn, Session: wire.SessionID(conn), Generation: 1, TimeoutMillis: 10_000, IsNew: true})
	}
	answer, err := system.Root.RequestFuture(pid, &ListSessions{}, 10*time.Second).Result()
	if p, ok := answer.(*responder.SessionList); !ok || len(p.AttachedSessions) != 1 || p.AttachedSessions[0].Session != there {
		t.Errorf("got %+v, %v; want only the existing session attached", answer, err)
	}
}
