package recipe_test

import (
	"context"
	"errors"
	"io"
	"net"
	"path"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

func TestSemaphore_DeadWaiterTakesOneSlot(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	three := recipe.WithLimit(3)
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 2, 0}} {
		holders := []*recipe.Lock{lock(t, c, three), lock(t, c, three), lock(t, c, three)}
		dead, err := conn(t, c).Create(t.Context(), path.Join(lockPath, "_c_dead-limit3-lock-"),
			[]byte(`{"host":"a","pid":1,"held":false}`), wire.OpenACL, wire.ModeEphemeralSequential)
		require.NoError(t, err)
		first, second, third := enqueue(t.Context(), t, c, three), enqueue(t.Context(), t, c, three), enqueue(t.Context(), t, c, three)
		for _, i := range order {
			unlock(t, holders[i])
		}
		holders = []*recipe.Lock{wait.Receive(t, first), wait.Receive(t, second)}
		var holding []bool
		for _, contender := range contenders(t, c) {
			holding = append(holding, contender.Holding)
		}
		if want := []bool{false, true, true, false}; !slices.Equal(holding, want) {
			t.Fatalf("holding = %v, want %v", holding, want)
		}
		unlock(t, holders[1])
		unlock(t, wait.Receive(t, third))
		unlock(t, holders[0])
		remove(t, c, dead)
	}
}

func TestContenders_HolderOfAnotherLibraryMayHaveJSONData(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	const data = `{"host":"a","pid":1}`
	create(t, c, "/locks", "")
	create(t, c, lockPath, "")
	create(t, c, lockPath+"/9b1f__lock__0000000000", data)
	if all := contenders(t, c); len(all) != 1 || !all[0].Holding || all[0].Label != data {
		t.Errorf("contenders = %+v, want a holder with its data as the label", all)
	}
}

func TestConnect_DoesNotWaitForSilentServers(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var hungIsOff atomic.Bool
	var refusals atomic.Int32
	// The attempts on silent servers outlast the test, so it ends only if others overlap with them.
	silent := recipe.WithClientOptions(client.Options{ConnectTimeout: time.Hour, Dial: func(ctx context.Context, address string) (net.Conn, error) {
		switch {
		case address == server.Addr() && refusals.Add(-1) >= 0: // as during an election
			return nil, net.ErrClosed
		case address == server.Addr():
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		case address == "hung:1" && !hungIsOff.Load():
			near, far := net.Pipe()
			go io.Copy(io.Discard, far)
			return near, nil
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}})
	refusals.Store(1)
	c := connect(t, "off:1,hung:1,"+server.Addr(), silent)
	session := sessionOf(t, c)
	hungIsOff.Store(true)
	refusals.Store(1)
	conn(t, c).Abandon()
	if got := sessionOf(t, c); got != session {
		t.Errorf("session %#x after the reconnect, want %#x", got, session)
	}
}

func connectAs(t *testing.T, server, user string) *recipe.Client {
	t.Helper()
	return connect(t, server, recipe.WithACL([]wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}),
		recipe.WithClientOptions(client.Options{Auth: []wire.Auth{{Scheme: "digest", Auth: []byte(user + ":password")}}}))
}

func TestACL_ProtectsThePathAndNotItsParents(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	alice, bob, anybody := connectAs(t, server, "alice"), connectAs(t, server, "bob"), connect(t, server)
	expect := func(want error, c *recipe.Client, lockPath string) {
		t.Helper()
		if _, err := c.TryLock(t.Context(), lockPath); !errors.Is(err, want) {
			t.Errorf("TryLock(%s): %v, want %v", lockPath, err, want)
		}
	}
	held, err := alice.Lock(t.Context(), "/shared/locks/a")
	require.NoError(t, err)
	expect(nil, bob, "/shared/locks/b")
	expect(nil, anybody, "/shared/c")
	expect(wire.NoAuth, bob, "/shared/locks/a")
	if err := conn(t, bob).Delete(t.Context(), held.Path(), client.AnyVersion); !errors.Is(err, wire.NoAuth) {
		t.Errorf("deleting another user's contender: %v, want NoAuth", err)
	}
	_, err = alice.Register(t.Context(), "/services/a", nil)
	require.NoError(t, err)
	_, err = bob.Register(t.Context(), "/services/b", nil)
	require.NoError(t, err)

	// A protected subtree stays closed. If its users are hidden from alice, her parents are private.
	for root, perms := range map[string]wire.Perm{"/private": wire.PermAll, "/masked": wire.PermAll &^ wire.PermAdmin} {
		both := connectAs(t, server, "alice")
		require.NoError(t, conn(t, both).AddAuth(t.Context(), "digest", []byte("bob:password")))
		_, err := conn(t, both).Create(t.Context(), root, nil, []wire.ACL{{Perms: perms, ID: wire.ID{Scheme: "auth"}}}, wire.ModePersistent)
		require.NoError(t, err)
		expect(nil, alice, root+"/locks/a")
		expect(wire.NoAuth, bob, root+"/locks/a")
		expect(wire.NoAuth, anybody, root+"/locks/c")
	}
	expect(nil, bob, "/private/locks/b")
	expect(wire.NoAuth, bob, "/masked/locks/b")
}

func TestLock_WaitsBehindAContenderThatItMayNotRead(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	c := connect(t, server)
	create(t, c, "/locks", "")
	create(t, c, lockPath, "")
	holder := lock(t, connectAs(t, server, "alice"))
	waiter := enqueue(t.Context(), t, c)
	unlock(t, holder)
	if wait.Receive(t, waiter) == nil {
		t.Error("the waiter has failed")
	}
}
