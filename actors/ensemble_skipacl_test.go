//go:build integration

package actors

import (
	"errors"
	"testing"

	"troupe/actors/actortest/logtest"
	"troupe/actors/actortest/wait"
	"troupe/wire"
)

// TestEnsemble_SkipACLAppliesOnlyWhenAllServersHaveIt rolls skipACL out and back. ACLs are enforced everywhere while
// any server lacks the setting, and both sides log the mismatch.
func TestEnsemble_SkipACLAppliesOnlyWhenAllServersHaveIt(t *testing.T) {
	t.Parallel()
	e := newEnsemble(t, 3)
	var logs [3]logtest.Buffer
	for i := range logs {
		e.logs = append(e.logs, &logs[i])
	}
	e.startAll()
	owner := e.dial(e.leader())
	if err := owner.AddAuth(wait.Context(t), "digest", []byte("jo:pw")); err != nil {
		t.Fatal(err)
	}
	if _, err := owner.Create(wait.Context(t), "/own", nil, []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}, wire.ModePersistent); err != nil {
		t.Fatal(err)
	}
	open := func(i int) bool {
		c := e.dial(i)
		_, write := c.Set(wait.Context(t), "/own", nil, -1)
		_, _, read := c.Get(wait.Context(t), "/own", false)
		if errors.Is(write, wire.NoAuth) != errors.Is(read, wire.NoAuth) {
			t.Errorf("server %d: write returns %v and read returns %v, want both or neither to be NoAuth", i+1, write, read)
		}
		return write == nil
	}
	skip := func(i int, yes bool) {
		e.stop(i)
		e.configs[i].SkipACL = yes
		e.start(i)
		e.leader()
	}
	for i := range 2 {
		skip(i, true)
		for k := range e.servers {
			if open(k) {
				t.Errorf("with skipACL on only %d servers, server %d skips ACL checks", i+1, k+1)
			}
		}
	}
	for i := range logs {
		wait.Until(t, "both sides log the difference", func() bool { return logs[i].Contains("skipACL is ") })
	}
	skip(2, true)
	wait.Until(t, "ACL checks are skipped on all servers", func() bool { return open(0) && open(1) && open(2) })
	skip(0, false)
	for k := range e.servers {
		wait.Until(t, "ACLs are enforced again", func() bool { return !open(k) })
	}
}
