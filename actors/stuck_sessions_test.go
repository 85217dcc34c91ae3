//go:build integration && faults

package actors

import (
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/bench/tests/servertest"
	"troupe/wire/client"
)

// A session may be shorter than the stall timeout. Its client must be disconnected while it still has time to move, long before
// the server counts as stuck. With a stuck elector or gateway, nothing else would disconnect it.
func TestStuck_ShortSessionsAreDisconnectedBeforeTheStallTimeout(t *testing.T) {
	const short = 3 * time.Second
	for _, kind := range []string{"follower", "leader", "elector", "gateway"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			e := newEnsemble(t, 3, func(c *config.Config) {
				c.PeerTimeout = 5 * time.Minute
				c.MaxSessionTimeout = time.Hour
			})
			e.startAll()
			victim := e.leader()
			if kind != "leader" {
				victim = (victim + 1) % 3
			}
			s := e.servers[victim]
			long := dial(t, s, client.Options{SessionTimeout: 10 * time.Minute})
			holder := dial(t, s, client.Options{SessionTimeout: short})
			resume := stick(t, s, kind)

			wait.Until(t, "the stall monitor gives up short sessions", func() bool {
				return s.current().stalls.verdict.Load().DisconnectUpTo >= short
			})
			wait.Receive(t, holder.Done())
			_, _, err := long.Get(wait.Context(t), "/", false)
			require.NoError(t, err)
			resume()
		})
	}
}

// A stuck role replicates nothing, so its links only hide the failure, even from servers that are no quorum without it.
func TestStuck_RoleIsIsolatedAlthoughTheQuorumNeedsIt(t *testing.T) {
	for _, kind := range []string{"follower", "leader"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			servertest.ExpectAlarms(t, "actor_stuck")
			e := newEnsemble(t, 2, func(c *config.Config) {
				c.PeerTimeout = time.Second
				c.SyncLimit = 10_000 // only the end of the link may end the other server's role
			})
			e.startAll()
			victim := e.leader()
			if kind != "leader" {
				victim = 1 - victim
			}
			stick(t, e.servers[victim], kind)
			wait.Until(t, "the other server stops serving", func() bool { return e.mode(1-victim) == "" })
			wait.Until(t, "the links are down", func() bool { return e.servers[victim].current().stalls.verdict.Load().Isolate })
		})
	}
}

// The follower still replicates here, so only the gateway keeps a new client from a server that may never fail over.
func TestStuck_GatewayAdmitsNoClient(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "actor_stuck")
	e := newEnsemble(t, 2, func(c *config.Config) { c.PeerTimeout = 2 * time.Second })
	e.startAll()
	victim := 1 - e.leader()
	s := e.servers[victim]
	wantWrite(t, s, "/before")
	resume := stick(t, s, "elector")
	wait.Until(t, "the follower reports that it is stuck", func() bool { return e.roles[victim].Status().Code == "actor_stuck" })
	for range 3 { // an admitted client might be disconnected before it reads the reply
		if c, err := client.Dial(wait.Context(t), client.Options{Servers: []string{s.Addr().String()}, SessionTimeout: 2 * time.Second}); err == nil {
			c.Abandon()
			t.Fatal("the stuck server has opened a session")
		}
	}
	resume()
	wantWrite(t, s, "/resumed")
}
