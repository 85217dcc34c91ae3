//go:build integration

package full

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/wire"
	"troupe/wire/client"
)

var leakPadding = strings.Repeat("x", 400)

// leakFixture is a server with little memory, and a bystander that has the same address as the leaking client.
type leakFixture struct {
	*servers.Ensemble
	addr      string
	bystander *client.Conn
	rounds    int
}

func newLeakFixture(t *testing.T) *leakFixture {
	const limit = 128 // MiB
	spec := servers.ServerSpec{Kind: servers.Troupe, Dir: t.TempDir() + "/server.1", Binary: memoryLimitWrapper(t, limit)}
	e, err := servers.StartServers(t.Context(), spec, 1)
	require.NoError(t, err)
	s := e.Servers[0]
	t.Cleanup(func() { _ = s.Kill() }) // the error is irrelevant once the test has ended
	killIfOverLimit(t, s, limit)
	return &leakFixture{Ensemble: e, addr: s.Addr, bystander: dial(t, s.Addr)}
}

// leak pipelines 1000 requests for new paths, and checks that the bystander is still served. It returns the paths, and
// how many requests have failed with SystemError.
func (f *leakFixture) leak(t *testing.T, c *client.Conn, request func(path string) wire.Request) (paths []string, refused int) {
	t.Helper()
	f.rounds++
	var replies sync.WaitGroup
	for i := range 1000 {
		paths = append(paths, fmt.Sprintf("/%d-%d%s", f.rounds, i, leakPadding))
		replies.Add(1)
		err := c.Go(request(paths[i]), func(r client.Reply) {
			if errors.Is(r.Err(), wire.SystemError) {
				refused++
			}
			replies.Done()
		})
		if err != nil {
			replies.Done()
		}
	}
	replies.Wait()
	path := fmt.Sprint("/bystander-", f.rounds)
	_, err := f.bystander.Create(t.Context(), path, nil, wire.OpenACL, wire.ModeEphemeral)
	if err == nil {
		_, _, err = f.bystander.Get(t.Context(), path, true)
	}
	if err != nil || f.rounds > 2000 {
		t.Fatalf("the bystander's request in round %d: %v; want success, and the leak stopped within 2000 rounds", f.rounds, err)
	}
	return paths, refused
}

func TestLeak_RefusesOnlyTheClientThatLeaksEphemerals(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "client_memory_evicted", "writes_refused_memory_full")
	f := newLeakFixture(t)
	leaker := dial(t, f.addr)
	for refused := 0; refused < 20_000; {
		_, n := f.leak(t, leaker, func(path string) wire.Request {
			return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL, Mode: wire.ModeEphemeral}
		})
		refused += n
	}
	awaitLogTexts(t, f.Ensemble, `"holder":"127.0.0.1","resource":"ephemerals"`)
}

// TestLeak_EvictsAWatchLeakAndEndsItsSessionIfItComesBack restores the watches after the eviction, as the Java client does.
func TestLeak_EvictsAWatchLeakAndEndsItsSessionIfItComesBack(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.ExpectAlarms(t, "client_memory_evicted", "writes_refused_memory_full")
	f := newLeakFixture(t)
	leakUntilEvicted := func(c *client.Conn) (watched [][]string) {
		for c.Err() == nil {
			paths, refused := f.leak(t, c, func(path string) wire.Request { return &wire.Exists{Path: path, Watch: true} })
			if refused > 0 {
				t.Fatalf("%d reads failed because they set a watch", refused)
			}
			watched = append(watched, paths)
		}
		return watched
	}
	first := dial(t, f.addr)
	watched := leakUntilEvicted(first)
	awaitLogTexts(t, f.Ensemble, `"holder":"127.0.0.1","resource":"watches"`)

	resume := client.Options{Servers: []string{f.addr}, SessionTimeout: waitTimeout, Session: first.SessionID(), Password: first.Password()}
	second, err := client.Dial(wait.Context(t), resume)
	require.NoError(t, err)
	for _, paths := range watched {
		if _, err := second.Do(wait.Context(t), &wire.SetWatches{Kind: wire.OpSetWatches, Exist: paths}); err != nil {
			break
		}
	}
	leakUntilEvicted(second)
	wait.Until(t, "the session has expired", func() bool {
		c, err := client.Dial(wait.Context(t), resume)
		if err == nil {
			c.Abandon()
		}
		return errors.Is(err, client.ErrSessionExpired)
	})
}
