package znode

import (
	"testing"

	"troupe/wire"
)

func TestOutcome_HasTheCauseOfTheOperationThatFailed(t *testing.T) {
	w := newFixture(t)
	w.ok(create("/a"), createACL("/locked", anyone(wire.PermWrite)))
	for name, c := range map[string]struct {
		request wire.Request
		want    Cause
	}{
		"a version that the multi has set": {multi(set("/a", "x"), &wire.Delete{Path: "/a", Version: 5}), Cause{Expected: 5, Actual: 1}},
		"the parent's ACL":                 {create("/locked/b"), Cause{ACLPath: "/locked", Missing: wire.PermCreate}},
		"an unreadable znode":              {multi(notThere("/locked", 5)), Cause{ACLPath: "/locked", Missing: wire.PermRead}},
		"a tolerated mismatch":             {multi(&wire.TryRemove{Path: "/a", Version: 5}, del("/missing")), Cause{}},
	} {
		if got := w.do(c.request).Cause; got != c.want {
			t.Errorf("%s: cause %+v, want %+v", name, got, c.want)
		}
	}
}
