package tree

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"troupe/actors/data/tree/znode"
	"troupe/actors/supervise"
	"troupe/wire"
)

// TestTree_InitialMembershipVersionMatchesConfigZnode: before the first reconfig, the configuration version is the one
// that /zookeeper/config shows.
func TestTree_InitialMembershipVersionMatchesConfigZnode(t *testing.T) {
	system := actor.NewActorSystem(actor.WithLoggerFactory(supervise.LoggerFactory(zerolog.Nop())))
	defer system.Shutdown()
	for shown, want := range map[string]wire.Zxid{"": 0, "server.1=a:1:2\nversion=0": 0, "server.1=a:1:2\nversion=500000001": 0x500000001} {
		pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor {
			return New(Options{Tree: znode.New(), InitialConfigData: shown, Log: zerolog.Nop()})
		}))
		answer, err := system.Root.RequestFuture(pid, &GetMembership{}, 10*time.Second).Result()
		if m, ok := answer.(*MembershipInfo); err != nil || !ok || m.Membership != "" || m.Version != want {
			t.Errorf("%+v, %v, want version %v", answer, err, want)
		}
	}
}

func TestTree_OnlyTheSuperUserMayReconfigureByDefault(t *testing.T) {
	for id, want := range map[wire.ID]bool{{Scheme: "super"}: true, {Scheme: "digest", ID: "super:wrong"}: false} {
		s := &steppedTree{tree: New(Options{Tree: znode.New(), Log: zerolog.Nop()})}
		s.deliver(&GetMembership{Auth: []wire.ID{id}})
		if got := s.replies[0].(*MembershipInfo).CanReconfigure; got != want {
			t.Errorf("%v may reconfigure: %t, want %t", id, got, want)
		}
	}
}
