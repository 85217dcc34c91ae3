//go:build integration && faults

package actors

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"troupe/actors/actortest/wait"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

// TestPanic_RestartsTheReplicaAndKeepsSessions injects a panic into each kind of actor.
func TestPanic_RestartsTheReplicaAndKeepsSessions(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	for _, kind := range []string{"txlog", "tree", "leader", "checkpoint"} {
		t.Run(kind, func(t *testing.T) {
			s := start(t, testConfig(t))
			ctx := wait.Context(t)
			c := dial(t, s, client.Options{})
			if _, err := c.Create(ctx, "/e", []byte("mine"), wire.OpenACL, wire.ModeEphemeral); err != nil {
				t.Fatal(err)
			}
			s.Crash(kind, "test")
			select {
			case <-c.Done():
			case <-ctx.Done():
				t.Fatal("the connection is still open after the replica restarted")
			}
			again := dial(t, s, client.Options{Session: c.SessionID(), Password: c.Password()})
			if again.SessionID() != c.SessionID() {
				t.Fatalf("session %v was resumed as %v, want the same id", c.SessionID(), again.SessionID())
			}
			data, stat, err := again.Get(ctx, "/e", false)
			if err != nil || string(data) != "mine" || stat.EphemeralOwner != c.SessionID() {
				t.Fatalf("ephemeral = %q, %+v, %v, want its data and owner unchanged", data, stat, err)
			}
		})
	}
}

func TestPanic_InASessionEndsOneConnection(t *testing.T) {
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	s := start(t, testConfig(t))
	ctx := wait.Context(t)
	victim := dial(t, s, client.Options{})
	s.Crash("session", "test")
	select {
	case <-victim.Done():
	case <-ctx.Done():
		t.Fatal("the connection is still open after its session actor panicked")
	}
	c := dial(t, s, client.Options{Session: victim.SessionID(), Password: victim.Password()})
	if c.SessionID() != victim.SessionID() {
		t.Fatal("the session could not be resumed after its actor panicked")
	}
	if _, err := c.Create(ctx, "/x", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
}

// TestPanic_InATopLevelActorStopsTheServer covers the actors that no supervisor can rebuild.
func TestPanic_InATopLevelActorStopsTheServer(t *testing.T) {
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	for _, kind := range []string{"gateway", "replica", "server"} {
		t.Run(kind, func(t *testing.T) {
			s := start(t, testConfig(t))
			s.Crash(kind, "a bug")
			select {
			case <-s.Done():
			case <-time.After(10 * time.Second):
				t.Fatal("the server is still running, want it stopped")
			}
			if s.Err() == nil || !strings.Contains(s.Err().Error(), kind) || !strings.Contains(s.Err().Error(), "a bug") {
				t.Fatalf("the server ended with %v, want the panic of actor %s", s.Err(), kind)
			}
		})
	}
}

// TestPanic_InTheClientListenerStopsTheServerImmediately checks that the shutdown does not wait for an unresponsive
// replica.
func TestPanic_InTheClientListenerStopsTheServerImmediately(t *testing.T) {
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	s := start(t, testConfig(t))
	suspended := 0
	for _, pid := range s.pidsOfKind("replica") {
		if p, ok := s.current().system.ProcessRegistry.Get(pid); ok {
			p.SendSystemMessage(pid, &actor.SuspendMailbox{})
			suspended++
		}
	}
	s.Crash("gateway", "a bug")
	select {
	case <-s.Done():
	case <-time.After(10 * time.Second):
		t.Fatal("the server has not stopped 10 s after the gateway panicked")
	}
	if suspended != 1 {
		t.Errorf("%d replicas were suspended, want 1", suspended)
	}
}

func TestPanic_TooManyReplicaRestartsStopTheServer(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	s := start(t, testConfig(t))
	deadline := time.After(60 * time.Second)
	for {
		s.Crash("tree", "test")
		select {
		case <-s.Done():
			if s.Err() == nil || !strings.Contains(s.Err().Error(), "failed") {
				t.Fatalf("the server ended with %v, want a failure", s.Err())
			}
			return
		case <-deadline:
			t.Fatal("the server is still running, want it stopped")
		case <-time.After(10 * time.Millisecond): // retry until the restarted replica has a tree actor
		}
	}
}

// TestPanic_InAnEnsembleLosesNoWrite injects a panic into each kind of actor, on the leader and on a follower. That
// server rebuilds its replica and rejoins, while the others keep serving.
func TestPanic_InAnEnsembleLosesNoWrite(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	e := newEnsemble(t, 3)
	e.startAll()
	ctx := wait.Context(t)
	made := 0
	for _, kind := range []string{"leader", "follower", "link", "elector", "peer", "txlog", "tree", "checkpoint", "session"} {
		c := e.dial((e.leader() + 1) % 3)
		if _, err := c.Create(ctx, fmt.Sprintf("/p%d", made), nil, wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
		made++
		victim := e.leader() // the preceding write has shown that the last election is over
		if kind == "follower" {
			victim = (victim + 1) % 3
		}
		incarnations := e.roles[victim].ReplicaStarts.Load()
		stays := e.dial(victim)
		e.servers[victim].Crash(kind, "test")
		if kind == "session" {
			select {
			case <-stays.Done():
			case <-ctx.Done():
				t.Fatal("the connection is still open after its session actor panicked")
			}
			if n := e.roles[victim].ReplicaStarts.Load(); n != incarnations {
				t.Errorf("ReplicaStarts = %d after a panic in a session actor, want %d", n, incarnations)
			}
			continue
		}
		wait.Until(t, "the replica has restarted after a panic in "+kind, func() bool { return e.roles[victim].ReplicaStarts.Load() == incarnations+1 })
		wait.Until(t, "the server serves again after a panic in "+kind, func() bool { return e.mode(victim) != "" })
	}
	e.leader()
	e.awaitEqualTrees()
	names, _, err := e.dial(0).Children(ctx, "/", false)
	if err != nil || len(names) != made+1 {
		t.Errorf("after %d creates, the children are %v, error %v; want %d children", made, names, err, made+1)
	}
}

func TestPanic_LivenessFailsWhileTheReplicaCannotRestart(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	s := start(t, testConfig(t))
	resume := stick(t, s, "checkpoint") // the stall detector does not time this actor
	s.Crash("tree", "test")
	wait.Until(t, "the server needs a restart", s.current().stalls.needsRestart)
	if s.IsLive(testTimeout) {
		t.Error("the liveness check passes")
	}
	resume()
	wantWrite(t, s, "/restarted")
	wait.Until(t, "the liveness check passes", func() bool { return s.IsLive(testTimeout) })
}
