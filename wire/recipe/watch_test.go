package recipe_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

func TestWatchValue_CatchesUpAfterOutageAndExpiry(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var net network
	c, writer := connect(t, server.Addr(), net.option()), connect(t, server.Addr())
	expect := follow(t, c.WatchValue(t.Context(), "/config"))
	expect(recipe.Value{})
	create(t, writer, "/config", "1")
	expect(recipe.Value{Exists: true, Data: []byte("1")})

	net.partitioned.Store(true)
	conn(t, c).Abandon()
	set(t, writer, "/config", "2")
	net.partitioned.Store(false)
	expect(recipe.Value{Exists: true, Data: []byte("2"), Version: 1})

	server.EndSession(sessionOf(t, c))
	set(t, writer, "/config", "3")
	expect(recipe.Value{Exists: true, Data: []byte("3"), Version: 2})
	remove(t, writer, "/config")
	expect(recipe.Value{})
}

func TestWatchValue_EndsWithTheCause(t *testing.T) {
	t.Parallel()
	c := connect(t, inmemory.Start(t).Addr())
	_, err := conn(t, c).Create(t.Context(), "/secret", nil, []wire.ACL{{Perms: wire.PermWrite, ID: wire.OpenACL[0].ID}}, wire.ModePersistent)
	require.NoError(t, err)
	lastError := func(ctx context.Context, path string, onValue func()) (last error) {
		for _, err := range c.WatchValue(ctx, path) {
			last = err
			onValue()
		}
		return last
	}
	ctx, cancel := context.WithCancel(t.Context())
	if err := lastError(ctx, "/config", cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("after cancel: %v", err)
	}
	if err := lastError(t.Context(), "/secret", func() {}); !errors.Is(err, wire.NoAuth) {
		t.Errorf("without permission: %v", err)
	}
	if err := lastError(t.Context(), "/config", func() { require.NoError(t, c.Close(t.Context())) }); !errors.Is(err, recipe.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}

func TestWatchTree_ConvergesAfterRandomChanges(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	writer := connect(t, server.Addr())
	create(t, writer, "/chroot", "")
	c := connect(t, server.Addr()+"/chroot")
	expect := follow(t, c.WatchTree(t.Context(), "/t"))
	want := map[string][]byte{}
	random := rand.New(rand.NewPCG(1, 2))
	for step := range 1500 {
		znode, data := "/t", []byte(fmt.Sprint(step))
		for range random.IntN(3) {
			znode = path.Join(znode, fmt.Sprint(random.IntN(2)))
		}
		w := conn(t, writer)
		var err error
		switch _, exists := want[znode]; {
		case !exists:
			_, err = w.Create(t.Context(), "/chroot"+znode, data, wire.OpenACL, wire.ModePersistent)
		case random.IntN(4) == 0:
			_, err = w.Set(t.Context(), "/chroot"+znode, data, client.AnyVersion)
		default:
			data, err = nil, w.Delete(t.Context(), "/chroot"+znode, client.AnyVersion)
		}
		switch {
		case errors.Is(err, wire.NoNode), errors.Is(err, wire.NotEmpty):
		case err != nil:
			t.Fatal(err)
		case data == nil:
			delete(want, znode)
		default:
			want[znode] = data
		}
		if step%25 == 0 {
			expect(want)
		}
	}
}

func TestRegister_KeepsOneEntryUntilDeregistered(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	var net network
	c, other := connect(t, server.Addr(), net.option()), connect(t, server.Addr())
	expect := follow(t, other.WatchInstances(t.Context(), "/web"))
	expect(nil)
	create(t, other, "/web", "")
	net.loseReply("10.0.0.5:80")
	r, err := c.Register(t.Context(), "/web", []byte("10.0.0.5:80"))
	require.NoError(t, err)
	registered := []recipe.Instance{{Name: path.Base(r.Path()), Data: []byte("10.0.0.5:80")}}
	expect(registered)
	for _, takeAway := range []func(){func() { server.EndSession(sessionOf(t, c)) }, func() { remove(t, other, r.Path()) }} {
		takeAway()
		wait.NoError(t, func() error {
			_, err := conn(t, other).Exists(t.Context(), r.Path(), false)
			return err
		})
		expect(registered)
	}
	require.NoError(t, r.Deregister(t.Context()))
	expect(nil)
}

func TestLead_CampaignsAgainAfterALoss(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	c, other := connect(t, server.Addr()), connect(t, server.Addr())
	expect := follow(t, func(yield func(int64, error) bool) {
		for leader, err := range other.WatchLeader(t.Context(), lockPath) {
			var token int64
			if leader != nil && leader.Label == "a" {
				token = leader.Token
			}
			yield(token, err)
		}
	})
	expect(0)
	ctx, resign := context.WithCancel(t.Context())
	tokens, ended := make(chan int64), make(chan error)
	go func() {
		ended <- c.Lead(ctx, lockPath, "a", func(ctx context.Context, token int64) error {
			tokens <- token
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	first := wait.Receive(t, tokens)
	expect(first)
	server.EndSession(sessionOf(t, c))
	second := wait.Receive(t, tokens)
	expect(second)
	resign()
	if err := wait.Receive(t, ended); !errors.Is(err, context.Canceled) || second <= first {
		t.Errorf("Lead = %v with the tokens %d and %d, want Canceled and growing tokens", err, first, second)
	}
	expect(0)
}
