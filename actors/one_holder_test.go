//go:build integration

package actors

import (
	"errors"
	"math"
	"sync"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
	"troupe/wire/client"
)

func TestEnsemble_ConcurrentSequentialCreatesNeverWrapTheCounter(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	leader := e.leader()
	ctx := wait.Context(t)
	const numbersLeft = 10
	parent := &wire.Create{Kind: wire.OpCreate, Path: "/lock", ACL: wire.OpenACL}
	_, err := e.dial(leader).Multi(ctx, parent, &wire.RaiseVersions{Path: "/lock", NextSequence: math.MaxInt32 - numbersLeft})
	require.NoError(t, err)
	contend := func(c *client.Conn) {
		_, err := c.Create(ctx, "/lock/", nil, wire.OpenACL, wire.ModePersistentSequential)
		if err != nil && !errors.Is(err, wire.BadArguments) {
			t.Errorf("got %v, want success or BadArguments", err)
		}
	}
	var contenders sync.WaitGroup
	for i := range e.servers {
		c := e.dial(i)
		for range numbersLeft {
			contenders.Go(func() { contend(c) })
		}
	}
	contenders.Wait()

	e.stop(leader)
	c := e.dial(e.leader())
	contend(c)
	names, _, err := c.Children(ctx, "/lock", false)
	require.NoError(t, err)
	if len(names) != numbersLeft {
		t.Errorf("the children are %v, want the last %d numbers", names, numbersLeft)
	}
	for _, name := range names {
		require.NoError(t, c.Delete(ctx, "/lock/"+name, -1))
	}
	_, err = c.Multi(ctx, &wire.Delete{Path: "/lock", Version: -1}, parent)
	require.NoError(t, err)
	if path, err := c.Create(ctx, "/lock/", nil, wire.OpenACL, wire.ModePersistentSequential); path != "/lock/0000000000" {
		t.Errorf("after a reset of the counter: got %q, %v", path, err)
	}
}

func TestEnsemble_AFailedRaiseLeavesTheCounterUsable(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	e.startAll()
	ctx := wait.Context(t)
	c := e.dial((e.leader() + 1) % 3)
	create := &wire.Create{Kind: wire.OpCreate, Path: "/lock/", ACL: wire.OpenACL, Mode: wire.ModePersistentSequential}
	raise := &wire.RaiseVersions{Path: "/lock", NextSequence: math.MaxInt32}
	parent := &wire.Create{Kind: wire.OpCreate, Path: "/lock", ACL: wire.OpenACL}
	if _, err := c.Multi(ctx, parent, raise, create); !errors.Is(err, wire.BadArguments) {
		t.Fatalf("a create behind the raise: got %v, want BadArguments", err)
	}
	if _, err := c.Multi(ctx, raise); !errors.Is(err, wire.NoNode) {
		t.Fatalf("a raise without the znode: got %v, want NoNode", err)
	}
	wait.Until(t, "a create succeeds", func() bool {
		_, err := c.Multi(ctx, parent, create)
		return err == nil
	})
}

// The witness has the shorter timeout too, and a later deadline, so its expiry proves that the shorter timeout has passed.
func TestEnsemble_ALongerTimeoutOutlastsItsConnectionAndTheLeader(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3, func(c *config.Config) { c.MaxSessionTimeout = time.Hour })
	e.startAll()
	leader := e.leader()
	open := func(q wire.ConnectRequest, ephemeral string) *wire.ConnectResponse {
		r := dialRaw(t, e.servers[(leader+1)%3])
		defer r.Close()
		r.send(connectBytes(q))
		session := r.readConnectResponse()
		r.ask(1, &wire.Create{Kind: wire.OpCreate, Path: ephemeral, ACL: wire.OpenACL, Mode: wire.ModeEphemeral}, wire.OK)
		return session
	}
	short := int32(shortTimeout.Milliseconds())
	first := open(wire.ConnectRequest{Timeout: short}, "/lock")
	open(wire.ConnectRequest{Timeout: 3_600_000, Session: first.Session, Password: first.Password}, "/second")
	open(wire.ConnectRequest{Timeout: short + 200}, "/witness")

	e.stop(leader)
	c := e.dial(e.leader())
	exists := func(path string) bool {
		_, _, err := c.Get(wait.Context(t), path, false)
		if !errors.Is(err, wire.NoNode) {
			require.NoError(t, err)
		}
		return err == nil
	}
	wait.Until(t, "the witness expires", func() bool { return !exists("/witness") })
	if !exists("/lock") {
		t.Error("the session has expired after the timeout with which it was opened")
	}
}
