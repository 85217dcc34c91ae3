//go:build integration

package operator

import (
	"fmt"
	"testing"

	"troupe/actors/state"
	"troupe/bench/tests/servertest"
)

// TestAudit_RecordsRestoreAndLeadershipTransfer: the audit log records the user and the address of each restore and
// leadership transfer.
func TestAudit_RecordsRestoreAndLeadershipTransfer(t *testing.T) {
	servertest.SkipUnlessLong(t)
	alone, ensemble := start(t, 1, withSuper)[0], start(t, 3, withSuper)
	leader := awaitMode(t, ensemble, state.RoleLeader)
	_, snapshot, _ := fetch(t, "GET", alone.commands+"/commands/snapshot", "ip", "")
	for _, c := range []struct {
		*server
		command, auth, body, want string
	}{
		{alone, "restore", "digest super:test", snapshot, "{127.0.0.1 [super] restore 0x0 false false}"},
		{leader, "handover", "digest super:test", "", "{127.0.0.1 [super] handover 0x0 false false}"},
	} {
		status, text, _ := fetch(t, "POST", c.commands+"/commands/"+c.command, c.auth, c.body)
		select {
		case d := <-c.adminEvents:
			if got := fmt.Sprint(d); got != c.want {
				t.Errorf("%s by %q: %s, want %s; %d %s", c.command, c.auth, got, c.want, status, text)
			}
		default:
			t.Errorf("the audit log lacks %s by %q; the response was %d %s", c.command, c.auth, status, text)
		}
	}
}
