//go:build integration

package actors

import (
	"context"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/wire"
)

// TestEnsemble_HierarchicalQuorumObeysGroupsAndWeights checks that server 1 forms a quorum with any server of the
// second group, and that servers of weight 0 neither lead nor delay commits.
func TestEnsemble_HierarchicalQuorumObeysGroupsAndWeights(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 5, func(c *config.Config) {
		for key, value := range map[string]string{"group.1": "1:2:3", "group.2": "4:5", "weight.1": "3", "weight.5": "0"} {
			if err := c.Groups.Set(key, value); err != nil {
				t.Fatal(err)
			}
		}
	})
	e.startAll()
	if l := e.leader(); l == 4 {
		t.Fatal("a server of weight 0 became the leader")
	}
	for _, i := range []int{1, 2, 4} {
		e.stop(i)
	}
	e.leader()
	ctx, c := wait.Context(t), e.dial(0)
	if _, err := c.Create(ctx, "/a", nil, wire.OpenACL, wire.ModePersistent); err != nil {
		t.Fatalf("create failed although the two running servers form a quorum: %v", err)
	}
	e.stop(3)
	e.start(1, 2, 4) // four of five servers run, but only one of the two groups has a quorum
	soon, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := c.Create(soon, "/b", nil, wire.OpenACL, wire.ModePersistent); err == nil {
		t.Error("a write was committed with a quorum in only one of the two groups")
	}
}

// TestEnsemble_ChangingQuorumGroupsRequiresTheOldQuorum rolls out a configuration in which server 1 is a quorum by
// itself.
func TestEnsemble_ChangingQuorumGroupsRequiresTheOldQuorum(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	renew := func(i int) {
		e.stop(i)
		for key, value := range map[string]string{"group.1": "1:2:3", "weight.1": "3"} {
			if err := e.configs[i].Groups.Set(key, value); err != nil {
				t.Fatal(err)
			}
		}
		e.start(i)
	}
	e.startAll()
	e.leader()
	ctx := wait.Context(t)
	write := func(i int, path string) {
		t.Helper()
		if _, err := e.dial(i).Create(ctx, path, nil, wire.OpenACL, wire.ModePersistent); err != nil {
			t.Fatal(err)
		}
	}
	write(0, "/first") // write first, because a server that restarts with an empty log counts as having lost its data
	e.stop(1)
	e.stop(2)
	renew(0)
	wait.Until(t, "the first server reports why it has no quorum", func() bool {
		return strings.Contains(e.roles[0].State.UnavailableReason().Text, "the previous voters have no quorum")
	})
	e.start(1, 2)
	e.leader()
	write(1, "/by-the-others")
	renew(1)
	e.leader()
	write(0, "/by-the-others/child")
	renew(2)
	e.leader()
	wait.Until(t, "the first server counts by its file", func() bool { return !e.roles[0].State.Membership.Load().OverridesFile() })
	e.stop(1)
	e.stop(2)
	wait.Until(t, "the first server leads alone", func() bool { return e.mode(0) == "leader" })
	write(0, "/alone")
}
