package membership

import (
	"strings"
	"testing"

	"troupe/wire"
)

func TestReconfigureAsKeeper_FollowsKeeperRules(t *testing.T) {
	const one, two = "server.1=h:9001:9002:participant\n", "server.2=h:9002:9003:participant\n"
	for _, c := range []struct{ joining, leaving, want, refused string }{
		{joining: "server.3=h:9003", want: one + two + "server.3=h:9003:9004:participant\n"},
		{joining: "server.3=::1:9003;learner;0", leaving: "2,2", want: one + "server.3=[0:0:0:0:0:0:0:1]:9003:9004:observer\n"},
		{joining: "server.2=h:9002;participant;5", want: one + two},
		{joining: "server.2=g:9002", refused: "another address or role"},
		{joining: "server.2=h:9002;learner", refused: "another address or role"},
		{joining: "server.3=h:9002", refused: "both have h:9002"},
		{joining: "server.3=h:9003;voter", refused: keeperForm},
		{joining: "server.3=h:70000", refused: keeperForm},
		{joining: "server.0=h:1", refused: keeperForm},
		{joining: "server.3=h\nserver.4:1", refused: keeperForm},
		{joining: "3=h:1", refused: keeperForm},
		{joining: "server.3=h", refused: keeperForm},
		{joining: "server.3=h:1;learner;x", refused: keeperForm},
		{joining: "server.3=h:1;learner;1;1", refused: keeperForm},
		{joining: "server.1=g:9001", refused: "another address or role"},
		{leaving: "3", refused: "not the id of a member"},
		{leaving: "1,2", refused: "too few voters"},
		{refused: "the reconfig request is empty"},
	} {
		got, err := onText(t, ReconfigureKeeperStyle, one+two, &wire.Reconfig{Joining: c.joining, Leaving: c.leaving, ConfigID: -1}, Rules{AcceptKeeperFormat: true})
		if got != c.want || err != nil && (c.refused == "" || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("add %q, remove %q: got %q, %v; want %q, %q", c.joining, c.leaving, got, err, c.want, c.refused)
		}
	}
}

func TestIsKeeperReconfig_IsFalseForZooKeeperRequests(t *testing.T) {
	for _, c := range []struct {
		q                  wire.Reconfig
		keeperClient, want bool
	}{
		{wire.Reconfig{Joining: "server.2=h:1;participant;1"}, false, true},
		{wire.Reconfig{Joining: "server.2=h:1:2;2181"}, true, false},
		{wire.Reconfig{Joining: "server.2=[::1]:1:2"}, false, false},
		{wire.Reconfig{Joining: "nonsense"}, true, true},
		{wire.Reconfig{Joining: "nonsense"}, false, false},
		{wire.Reconfig{Joining: "server.2=h:1", NewMembers: "server.2=h:1:2"}, true, false},
		{wire.Reconfig{Leaving: "2"}, true, true},
		{wire.Reconfig{Leaving: "2"}, false, false},
		{wire.Reconfig{NewMembers: "server.2=h:1"}, true, false},
	} {
		if got := IsKeeperReconfig(&c.q, c.keeperClient); got != c.want {
			t.Errorf("%+v: got %v, want %v", c, got, c.want)
		}
	}
}
