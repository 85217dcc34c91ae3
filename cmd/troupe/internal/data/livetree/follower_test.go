//go:build integration

package livetree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/bench/zktest"
	"troupe/wire"
	"troupe/wire/client"
)

func dial(t *testing.T, server string, onEvent func(wire.WatchEvent)) *client.Conn {
	t.Helper()
	conn, err := client.Dial(wait.Context(t), client.Options{Servers: []string{server}, OnEvent: onEvent})
	require.NoError(t, err)
	t.Cleanup(conn.Abandon)
	return conn
}

func newFollower(t *testing.T, server string) (*Follower, *client.Conn) {
	f := New("/t", func(string) bool { return false })
	return f, dial(t, server, f.OnEvent)
}

func create(path, data string, acl []wire.ACL) wire.Request {
	return &wire.Create{Kind: wire.OpCreate, Path: path, Data: []byte(data), ACL: acl}
}

// history is the sequence of states that a writer has given the tree.
type history struct {
	mu     sync.Mutex
	states []map[string]string
}

// write keeps many multis in flight until ctx ends. Each sets /t to the number of its state, so /t is always hot.
func (h *history) write(ctx context.Context, t *testing.T, conn *client.Conn, random *rand.Rand) {
	window := make(chan struct{}, 8)
	for state := h.states[0]; ctx.Err() == nil; {
		state = maps.Clone(state)
		value := fmt.Sprint(len(h.states))
		state["/t"] = value
		ops := []wire.Request{&wire.SetData{Path: "/t", Data: []byte(value), Version: client.AnyVersion}}
		for range 1 + random.IntN(4) {
			path := fmt.Sprint("/t/", random.IntN(40))
			switch _, exists := state[path]; {
			case !exists:
				ops = append(ops, create(path, value, wire.OpenACL))
			case random.IntN(3) == 0:
				ops = append(ops, &wire.Delete{Path: path, Version: client.AnyVersion})
				delete(state, path)
				continue
			default:
				ops = append(ops, &wire.SetData{Path: path, Data: []byte(value), Version: client.AnyVersion})
			}
			state[path] = value
		}
		h.mu.Lock()
		h.states = append(h.states, state)
		h.mu.Unlock()
		window <- struct{}{}
		if err := conn.Go(&wire.Multi{Ops: ops}, func(client.Reply) { <-window }); err != nil {
			t.Error(err)
			return
		}
	}
}

// This test calls catchUp without the pauses of States, to see hundreds of states.
func TestCatchUp_GivesOnlyStatesThatTheTreeHadUnderContinuousWrites(t *testing.T) {
	t.Parallel()
	for seed := range uint64(2) {
		server := inmemory.Start(t).Addr()
		writer := dial(t, server, nil)
		_, err := writer.Multi(t.Context(), create("/t", "0", wire.OpenACL))
		require.NoError(t, err)
		h := history{states: []map[string]string{{"/t": "0"}}}
		ctx, stop := context.WithCancel(wait.Context(t))
		var writing sync.WaitGroup
		writing.Go(func() { h.write(ctx, t, writer, rand.New(rand.NewPCG(seed, 0))) })
		f, conn := newFollower(t, server)
		require.NoError(t, conn.AddWatch(ctx, "/t", wire.WatchPersistentRecursive))
		require.NoError(t, f.readAll(ctx, conn))
		for previous, distinct := 0, 0; distinct < 150 && !t.Failed(); {
			require.NoError(t, f.catchUp(ctx, conn, &consumer{yield: func(State, error) bool { return true }}))
			got := f.znodes
			var number int
			_, err := fmt.Sscan(string(got["/t"].data), &number)
			require.NoError(t, err)
			h.mu.Lock()
			want := h.states[number]
			h.mu.Unlock()
			if number < previous || !maps.EqualFunc(got, want, func(a znode, b string) bool { return string(a.data) == b }) {
				t.Errorf("seed %d: after state %d the cache has %v, want %q", seed, previous, got, want)
			}
			if number > previous {
				distinct++
			}
			previous = number
		}
		stop()
		writing.Wait()
	}
}

func TestStates_EndsAtAZnodeThatBecomesUnreadableWithoutAnEvent(t *testing.T) {
	t.Parallel()
	hidden := []wire.ACL{{Perms: wire.PermAll &^ wire.PermRead, ID: wire.OpenACL[0].ID}}
	setB := &wire.SetData{Path: "/t/b", Data: []byte("2"), Version: client.AnyVersion}
	for name, requests := range map[string][]wire.Request{
		"a new znode":            {&wire.Multi{Ops: []wire.Request{create("/t/x", "", hidden), setB}}},
		"a new znode in a file":  {&wire.Multi{Ops: []wire.Request{create("/t/a/x", "", hidden), setB}}},
		"a new znode on its own": {create("/t/x", "", hidden)},
		"a new ACL":              {&wire.SetACL{Path: "/t/a", ACL: hidden, Version: client.AnyVersion}, setB},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := inmemory.Start(t).Addr()
			writer := dial(t, server, nil)
			_, err := writer.Multi(t.Context(), create("/t", "", wire.OpenACL), create("/t/a", "1", wire.OpenACL), create("/t/b", "1", wire.OpenACL))
			require.NoError(t, err)
			f, conn := newFollower(t, server)
			var outcomes []error
			for _, err := range f.States(wait.Context(t), func(ctx context.Context) (*client.Conn, error) { return conn, ctx.Err() }) {
				outcomes = append(outcomes, err)
				for ; len(requests) > 0; requests = requests[1:] {
					_, err := writer.Do(t.Context(), requests[0])
					require.NoError(t, err)
				}
			}
			if len(outcomes) != 2 || !errors.Is(outcomes[1], wire.NoAuth) {
				t.Errorf("got %v, want the first state and NoAuth", outcomes)
			}
		})
	}
}

func TestStates_AdaptsToALimitOnMultiRead(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t, zktest.Config("multiRead.maxOps=1")).Addr()
	f, conn := newFollower(t, server)
	_, err := conn.Multi(t.Context(), create("/t", "", wire.OpenACL), create("/t/a", "", wire.OpenACL), create("/t/b", "", wire.OpenACL))
	require.NoError(t, err)
	for state, err := range f.States(wait.Context(t), func(ctx context.Context) (*client.Conn, error) { return conn, ctx.Err() }) {
		require.NoError(t, err)
		if got := slices.Sorted(maps.Keys(state.Changed)); !slices.Equal(got, []string{"/t", "/t/a", "/t/b"}) {
			t.Errorf("got %q, want all three znodes", got)
		}
		break
	}
}
