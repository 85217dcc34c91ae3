//go:build integration

package recipe_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/recipe"
)

// onBothProducts runs a test on a Troupe ensemble, whose leader it may kill once, and on Apache ZooKeeper, which it may restart.
func onBothProducts(t *testing.T, test func(t *testing.T, servers string, failOver func())) {
	t.Parallel()
	t.Run("troupe", func(t *testing.T) {
		t.Parallel()
		ensemble := zktest.Ensemble(t, 3)
		test(t, ensemble.ConnectString(), func() { ensemble.Leader().Kill() })
	})
	t.Run("apache", func(t *testing.T) {
		t.Parallel()
		if err := servers.CheckInstalled(servers.Apache); err != nil {
			t.Skip(err)
		}
		server, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), JVMHeap: "128m",
			Args: []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}})
		require.NoError(t, err)
		t.Cleanup(func() { server.Kill() })
		test(t, server.Addr, func() {
			server.Kill()
			require.NoError(t, server.Restart(t.Context()))
		})
	})
}

// expire ends a client's session from outside, as either product allows.
func expire(t *testing.T, c *recipe.Client) {
	t.Helper()
	victim := conn(t, c)
	wait.Until(t, "the session has ended", func() bool {
		thief, err := client.Dial(t.Context(), client.Options{Servers: []string{victim.Server()}, Session: victim.SessionID(), Password: victim.Password()})
		return errors.Is(err, client.ErrSessionExpired) || err == nil && thief.Close(t.Context()) == nil
	})
}

// The oracle is the znode, to which each write appends its own number.
func TestUpdate_AppliesEachWriteAsItReports(t *testing.T) {
	onBothProducts(t, func(t *testing.T, servers string, failOver func()) {
		const writers, rounds = 3, 30
		var outcomes [writers * rounds]error
		var done atomic.Int32
		var all sync.WaitGroup
		var clients []*recipe.Client
		for w := range writers {
			var net network
			c := connect(t, servers, net.option())
			clients = append(clients, c)
			all.Go(func() {
				for id := w * rounds; id < (w+1)*rounds; id++ {
					if id%4 == 0 {
						net.loseReply(string([]byte{'<', byte(id), '>'}))
					}
					_, outcomes[id] = c.Update(wait.Context(t), "/deep/log", func(v recipe.Value) ([]byte, error) {
						return append(v.Data, '<', byte(id), '>'), nil
					})
					done.Add(1)
				}
			})
		}
		wait.Until(t, "some writes are done", func() bool { return done.Load() > 10 })
		expire(t, clients[0])
		failOver()
		all.Wait()
		log, err := clients[1].Get(wait.Context(t), "/deep/log")
		require.NoError(t, err)
		var applied [writers * rounds]int
		for entry := range slices.Chunk(log.Data, 3) {
			applied[entry[1]]++
		}
		for id, err := range outcomes {
			if isTrue := err == nil && applied[id] == 1 || errors.Is(err, recipe.ErrOutcomeUnknown) && applied[id] <= 1; !isTrue {
				t.Errorf("write %d was applied %d times, with the error %v", id, applied[id], err)
			}
		}
	})
}

func TestWrites_AfterALostReply(t *testing.T) {
	onBothProducts(t, func(t *testing.T, servers string, _ func()) {
		var net network
		c, ctx := connect(t, servers, net.option()), wait.Context(t)
		expect := func(want recipe.Value, wantErr, err error) {
			t.Helper()
			got, readErr := c.Get(ctx, "/a/b")
			require.NoError(t, readErr)
			if !errors.Is(err, wantErr) || !net.hasLostReply() || fmt.Sprint(got) != fmt.Sprint(want) {
				t.Fatalf("got %+v and the error %v, want %+v and %v", got, err, want, wantErr)
			}
		}
		net.loseReply("first")
		expect(recipe.Value{Exists: true, Data: []byte("first")}, recipe.ErrOutcomeUnknown, c.Create(ctx, "/a/b", []byte("first")))
		net.loseReply("second")
		_, err := c.Update(ctx, "/a/b", func(recipe.Value) ([]byte, error) { return []byte("second"), nil })
		expect(recipe.Value{Exists: true, Data: []byte("second"), Version: 1}, nil, err)
		_, err = c.Set(ctx, "/a/b", []byte("stale"), 0)
		expect(recipe.Value{Exists: true, Data: []byte("second"), Version: 1}, wire.BadVersion, err)
		net.loseReply("/a/b\x00\x00\x00\x01")
		expect(recipe.Value{}, nil, c.Delete(ctx, "/a/b"))

		entry, err := c.Register(ctx, "/web", []byte("starting"))
		require.NoError(t, err)
		net.loseReply("ready")
		require.NoError(t, entry.Update(ctx, []byte("ready")))
		expire(t, c)
		follow(t, c.WatchInstances(t.Context(), "/web"))([]recipe.Instance{{Name: entry.Path()[len("/web/"):], Data: []byte("ready")}})
	})
}

func TestWatchChanges_AddUpToTheTree(t *testing.T) {
	onBothProducts(t, func(t *testing.T, servers string, failOver func()) {
		var net network
		c, writer, ctx := connect(t, servers, net.option()), connect(t, servers), t.Context()
		expectTree := follow(t, func(yield func(map[string]string, error) bool) {
			tree := map[string]string{}
			for changes, err := range c.WatchChanges(ctx, "/t") {
				for _, change := range changes {
					if tree[change.Path] = string(change.Data); !change.Exists {
						delete(tree, change.Path)
					}
				}
				yield(maps.Clone(tree), err)
			}
		})
		expectNames := follow(t, c.WatchChildren(ctx, "/t"))
		expectTree(map[string]string{})
		follow(t, c.WatchValue(ctx, "/t"))(recipe.Value{}) // on Apache ZooKeeper 3.8, this would cancel a recursive watch
		create(t, writer, "/t", "")
		want, random := map[string]string{"/t": ""}, rand.New(rand.NewPCG(1, 2))
		for step := range 60 {
			switch step {
			case 20:
				net.loseReply("/t/")
			case 30:
				expire(t, c)
			case 40:
				failOver()
			}
			znode, data := "/t/"+strconv.Itoa(random.IntN(6)), strconv.Itoa(step)
			wait.Until(t, "the write is applied", func() bool {
				if step%3 == 0 {
					delete(want, znode)
					return writer.Delete(ctx, znode) == nil
				}
				want[znode] = data
				_, err := writer.Update(ctx, znode, func(recipe.Value) ([]byte, error) { return []byte(data), nil })
				return err == nil
			})
			if step%5 == 4 {
				expectTree(want)
			}
		}
		var names []string
		for _, znode := range slices.Sorted(maps.Keys(want))[1:] {
			names = append(names, znode[len("/t/"):])
		}
		expectNames(names)
	})
}

func TestWatchChanges_ReadsOnlyWhatHasChanged(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	var net network
	c, writer := connect(t, server, net.option(), recipe.WithSessionTimeout(time.Minute)), connect(t, server)
	ops := []wire.Request{&wire.Create{Path: "/t", ACL: wire.OpenACL}}
	for i := range 2000 {
		ops = append(ops, &wire.Create{Path: "/t/child-" + strconv.Itoa(i), ACL: wire.OpenACL})
	}
	_, err := conn(t, writer).Multi(t.Context(), ops...)
	require.NoError(t, err)
	for changes, err := range c.WatchChanges(wait.Context(t), "/t") {
		require.NoError(t, err)
		if len(changes) < len(ops) {
			if received := net.received.Load(); changes[0].Path != "/t/new" || received > 5000 {
				t.Errorf("got %v, for %d bytes; want only the new znode", changes, received)
			}
			break
		}
		net.received.Store(0)
		create(t, writer, "/t/new", "")
	}
}

func TestLock_OneRenewalServesAllLocksOfAClient(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	c, other := connect(t, server), connect(t, server)
	var locks []*recipe.Lock
	for i := range 100 {
		l, err := c.Lock(wait.Context(t), "/locks/"+strconv.Itoa(i))
		require.NoError(t, err)
		locks = append(locks, l)
	}
	remove(t, other, locks[0].Path())
	remove(t, other, locks[50].Path())
	wait.Receive(t, locks[0].Context().Done())
	wait.Receive(t, locks[50].Context().Done())
	before := conn(t, other).LastZxid()
	for range 2 {
		wait.Receive(t, locks[99].Renewed())
	}
	require.NoError(t, conn(t, other).Sync(t.Context(), "/"))
	_, err := conn(t, other).Exists(t.Context(), "/", false)
	require.NoError(t, err)
	if writes := conn(t, other).LastZxid() - before; writes > 20 {
		t.Errorf("two renewals of 98 locks took %d writes", writes)
	}
	for i, l := range locks {
		if lost := errors.Is(context.Cause(l.Context()), recipe.ErrLost); lost != (i == 0 || i == 50) {
			t.Errorf("lock %d: the cause is %v", i, context.Cause(l.Context()))
		}
	}
}
