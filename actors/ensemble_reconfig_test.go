//go:build integration

package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/cluster/membership"
	"troupe/wire"
	"troupe/wire/client"
)

// withSpareServer returns an ensemble of three, and a fourth server that is not a member.
func withSpareServer(t *testing.T) *ensemble {
	e := newEnsemble(t, 4, func(c *config.Config) { reconfigurable(c); c.SkipACL = true })
	all := e.configs[3].Servers
	for i := range 3 {
		e.configs[i].Servers = all[:3]
	}
	// The spare comes last. With the highest id it could win the first election, and a reconfig would be refused
	// while the three take its vote away again.
	e.start(0, 1, 2)
	e.leader()
	e.start(3)
	e.leader()
	return e
}

// reconfigurable enables reconfiguration, which requires distinct ports for all servers.
func reconfigurable(c *config.Config) {
	c.Reconfig = true
	for i := range c.Servers {
		c.Servers[i].ElectionPort = i + 1
	}
}

// joining returns a server's line for a reconfig request.
func (e *ensemble) joining(i int) string {
	s := e.configs[3].Servers[i]
	s.ClientPort = 1
	return strings.TrimSpace(membership.FormatServers([]membership.Server{s}))
}

// reconfig sends a reconfig request to any server that answers, and returns the new configuration.
func (e *ensemble) reconfig(ctx context.Context, q *wire.Reconfig) (list string) {
	e.Helper()
	c := e.dial(e.leader())
	data, _, err := c.Reconfig(ctx, q)
	if err != nil {
		e.Fatalf("reconfig %+v failed: %v", q, err)
	}
	return string(data)
}

// TestEnsemble_ReconfigSurvivesRestarts adds a server, removes the leader, and restarts all servers with their old
// zoo.cfg files.
func TestEnsemble_ReconfigSurvivesRestarts(t *testing.T) {
	e, ctx := withSpareServer(t), wait.Context(t)
	if list, _, err := e.dial(0).Get(ctx, "/zookeeper/config", false); err != nil || !strings.HasSuffix(string(list), "\nversion=100000000") {
		t.Errorf("initial /zookeeper/config = %q, %v; want version 100000000", list, err)
	}
	if list := e.reconfig(ctx, &wire.Reconfig{Joining: e.joining(3), ConfigID: 1 << 32}); strings.Count(list, "participant") != 4 {
		t.Fatalf("membership = %q, want four participants", list)
	}
	for i := range 4 {
		wait.Until(t, "the metrics show the new membership", func() bool { return len(monitor.New(e.configs[i], e.roles[i]).ActiveConfig().Voters()) == 4 })
	}
	c := e.dial(3)
	if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	leader := e.leader()
	if list := e.reconfig(ctx, &wire.Reconfig{Leaving: fmt.Sprint(leader + 1), ConfigID: -1}); strings.Contains(list, fmt.Sprintf("server.%d=", leader+1)) {
		t.Fatalf("membership = %q, want the leader removed", list)
	}
	e.stop(leader)
	if next := e.leader(); next == leader {
		t.Fatal("the removed server is still the leader")
	}
	rest := slices.DeleteFunc([]int{0, 1, 2, 3}, func(i int) bool { return i == leader })
	for _, i := range rest {
		e.stop(i)
	}
	e.start(rest[:2]...) // start two of the three remaining members
	d := e.dial(e.leader())
	if _, err := d.Exists(ctx, "/a", false); err != nil {
		t.Fatalf("a write from before the restart was lost: %v", err)
	}
}

// TestEnsemble_RefusedReconfigChangesNothing also checks that the ensemble keeps serving.
func TestEnsemble_RefusedReconfigChangesNothing(t *testing.T) {
	e, ctx := withSpareServer(t), wait.Context(t)
	c := e.dial(0)
	for name, r := range map[string]struct {
		q    wire.Reconfig
		want wire.ErrorCode
	}{
		"another version":   {wire.Reconfig{Joining: e.joining(3), ConfigID: 77}, wire.BadVersion},
		"no client port":    {wire.Reconfig{Joining: "server.4=127.0.0.1:1:2", ConfigID: -1}, wire.BadArguments},
		"nobody left":       {wire.Reconfig{Leaving: "1,2,3", ConfigID: -1}, wire.BadArguments},
		"servers not there": {wire.Reconfig{NewMembers: "server.7=127.0.0.1:1:2;3,server.8=127.0.0.1:4:5;6", ConfigID: -1}, wire.NewConfigNoQuorum},
	} {
		if _, _, err := c.Reconfig(ctx, &r.q); !errors.Is(err, r.want) {
			t.Errorf("%s: %v, want %v", name, err, r.want)
		}
	}
	if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Error(err)
	}
}

// TestEnsemble_ReconfigNeedsWritePermission checks the ACL of /zookeeper/config.
func TestEnsemble_ReconfigNeedsWritePermission(t *testing.T) {
	e := newEnsemble(t, 3, reconfigurable)
	e.startAll()
	c := dial(t, e.servers[e.leader()], client.Options{})
	if _, _, err := c.Reconfig(wait.Context(t), &wire.Reconfig{Leaving: "1", ConfigID: -1}); !errors.Is(err, wire.NoAuth) {
		t.Errorf("%v, want NoAuth", err)
	}
}

// TestEnsemble_ReconfigRemovesAMemberThatNeverStarted starts and restarts only two of three configured servers.
func TestEnsemble_ReconfigRemovesAMemberThatNeverStarted(t *testing.T) {
	t.Parallel()
	e, ctx := newEnsemble(t, 3, func(c *config.Config) {
		reconfigurable(c)
		c.SkipACL, c.InitLimit = true, int(shortTimeout/c.TickTime) // the two running servers wait initLimit for the third
	}), wait.Context(t)
	e.start(0, 1)
	if _, err := e.dial(e.leader()).Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	e.stop(0)
	e.stop(1)
	e.start(0, 1)
	if list := e.reconfig(ctx, &wire.Reconfig{Leaving: "3", ConfigID: -1}); strings.Count(list, "participant") != 2 {
		t.Errorf("membership = %q, want two participants", list)
	}
}
