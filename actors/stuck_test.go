//go:build integration && faults

package actors

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/actors/inject"
	"troupe/bench/tests/servertest"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

// stick blocks a server's actors of one kind until the returned function is called.
func stick(t *testing.T, s *Server, kind string) (resume func()) {
	released := make(chan struct{})
	resume = sync.OnceFunc(func() { close(released) })
	t.Cleanup(resume)
	for _, pid := range s.pidsOfKind(kind) {
		// Some actors run on their sender's goroutine.
		blocked := make(chan struct{})
		go s.current().system.Root.Send(pid, &inject.RunOnActor{Do: func(actor.Actor) {
			close(blocked)
			<-released
		}})
		wait.Receive(t, blocked)
	}
	return resume
}

func wantWrite(t *testing.T, s *Server, path string) {
	t.Helper()
	wait.Succeeds(t, "a write through "+s.Addr().String(), func() error {
		c, err := client.Dial(wait.Context(t), client.Options{Servers: []string{s.Addr().String()}})
		if err != nil {
			return err
		}
		defer c.Abandon()
		_, err = c.Create(wait.Context(t), path, nil, wire.OpenACL, wire.ModePersistentSequential)
		return err
	})
}

func TestStuck_ServerFailsAsAWholeAndRejoins(t *testing.T) {
	for _, onLeader := range []bool{true, false} {
		role := map[bool]string{true: "leader", false: "follower"}[onLeader]
		for _, kind := range []string{role, "link", "peer", "elector", "tree", "gateway", "replica", "server", "quorum"} {
			t.Run(fmt.Sprint(kind, " of the ", role), func(t *testing.T) {
				t.Parallel()
				servertest.ExpectAlarms(t, "actor_stuck")
				e := newEnsemble(t, 3, func(c *config.Config) { c.PeerTimeout = time.Second })
				e.startAll()
				victim := e.leader()
				if !onLeader {
					victim = (victim + 1) % 3
				}
				s, restarted, bystander := e.servers[victim], (victim+1)%3, (victim+2)%3
				wantWrite(t, s, "/before")
				holder := dial(t, s, client.Options{})
				resume := stick(t, s, kind)

				wait.Receive(t, holder.Done())
				wait.Until(t, "the server reports that it is stuck", func() bool {
					return e.mode(victim) == "" && e.roles[victim].Status().Code == "actor_stuck" && !s.IsLive(time.Second)
				})
				wantWrite(t, e.servers[bystander], "/stuck")
				e.stop(restarted)
				e.start(restarted)
				wantWrite(t, e.servers[restarted], "/restarted")

				resume()
				wantWrite(t, s, "/resumed")
				wait.Until(t, "all is well", func() bool { return e.roles[victim].StatusText() == "" && s.IsLive(time.Second) })
			})
		}
	}
}

// A saturated process takes longer to find a stuck actor than the others allow a deposed leader. A split_brain alarm fails
// the test.
func TestStuck_DeposedLeaderInASaturatedProcessIsNoSplitBrain(t *testing.T) {
	servertest.ExpectAlarms(t, "actor_stuck")
	e := newEnsemble(t, 3, func(c *config.Config) { c.PeerTimeout = 500 * time.Millisecond })
	e.startAll()
	victim := e.leader()
	wantWrite(t, e.servers[victim], "/before")
	ctx := t.Context()
	go func() {
		for ctx.Err() == nil {
			runtime.Gosched()
		}
	}()
	resume := stick(t, e.servers[victim], "link")
	wait.Until(t, "the server reports that it is stuck", func() bool { return e.roles[victim].Status().Code == "actor_stuck" })
	wantWrite(t, e.servers[(victim+1)%3], "/stuck")
	resume()
	wantWrite(t, e.servers[victim], "/resumed")
}

func TestStuck_FollowerKeepsAcknowledgingWhileTheQuorumNeedsIt(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "actor_stuck")
	e := newEnsemble(t, 2, func(c *config.Config) { c.PeerTimeout = 2 * time.Second })
	e.startAll()
	leader := e.leader()
	stick(t, e.servers[1-leader], "gateway")
	wait.Until(t, "the follower reports that it is stuck", func() bool { return e.roles[1-leader].Status().Code == "actor_stuck" })
	wantWrite(t, e.servers[leader], "/still")
}

func TestStuck_WALIsRestartedOnlyIfTheEnsembleServesWithoutIt(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "disk_stalled")
	e := newEnsemble(t, 3, func(c *config.Config) { c.SyncLimit = 10 })
	e.startAll()
	leader := e.leader()
	victim := (leader + 1) % 3
	standalone := start(t, testConfig(t))
	reader := dial(t, standalone, client.Options{})
	stick(t, standalone, "txlog")
	resume := stick(t, e.servers[victim], "txlog")
	wantWrite(t, e.servers[leader], "/w")
	wait.Until(t, "the follower asks for a restart", func() bool {
		return e.roles[victim].Status().Code == "disk_stalled" && !e.servers[victim].IsLive(time.Second)
	})
	_, _, err := reader.Get(wait.Context(t), "/", false)
	require.NoError(t, err)
	if !standalone.IsLive(testTimeout) {
		t.Error("the standalone server asks for a restart, although it still serves reads")
	}
	resume()
	wantWrite(t, e.servers[victim], "/resumed")
}

// The follower's dismissal shows that the stalls have lasted for syncLimit.
func TestStuck_WALOfTheLeaderOrAnObserverDisconnectsNoClient(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "disk_stalled")
	const observer = 5
	e := newEnsemble(t, 6, func(c *config.Config) { c.Servers[observer].Role = membership.Observer })
	e.startAll()
	leader := e.leader()
	follower := (leader + 1) % observer
	conns := []*client.Conn{e.dial(leader), e.dial(observer)}
	for _, i := range []int{leader, observer} {
		stick(t, e.servers[i], "txlog")
	}
	write := func() {
		for _, c := range conns {
			_, err := c.Set(wait.Context(t), "/", nil, client.AnyVersion)
			require.NoError(t, err)
		}
	}
	write()
	stick(t, e.servers[follower], "txlog")
	write()
	wait.Until(t, "the follower is dismissed", func() bool { return e.mode(follower) == "" })
	write()
	if got := e.mode(leader); got != "leader" {
		t.Errorf("the leader's mode is %q, want it to stay", got)
	}
}
