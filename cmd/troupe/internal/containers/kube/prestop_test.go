package kube

import (
	"fmt"
	"testing"
	"time"

	"troupe/cluster/health"
	"troupe/wire"
)

// terminationOf builds the state that the terminating pod zk-1 sees. Both strings have one character per pod ordinal.
// In the first, v is a voter and o an observer, in upper case if the server is down. In the second, r is a ready pod, u
// an unready one, m a missing one, and a digit the second at which the pod was deleted.
func terminationOf(replicas int, members, pods string) termination {
	t := termination{self: "zk-1", set: &StatefulSet{}, pods: map[string]*pod{}, health: &health.Report{Status: health.Healthy, ReportedBy: 2}}
	t.set.Metadata.Name, t.set.Spec.Replicas = "zk", replicas
	for i, letter := range members {
		m := health.Member{ID: wire.ServerID(i + 1), Host: fmt.Sprintf("zk-%d.zk-headless", i), Voter: letter == 'v' || letter == 'V', State: health.Serving}
		if letter < 'a' {
			m.State = health.Down
		}
		if m.Voter {
			t.health.Voters++
		}
		t.health.Members = append(t.health.Members, m)
	}
	for i, letter := range pods {
		p := &pod{}
		switch letter {
		case 'r':
			p.Status.Conditions = []struct{ Type, Status string }{{"Ready", "True"}}
		case 'm':
			p = nil
		case 'u':
		default:
			p.Metadata.DeletionTimestamp = time.Unix(int64(letter), 0)
		}
		t.pods[fmt.Sprint("zk-", i)] = p
	}
	return t
}

func leads(t *termination) { t.health.Members[1].Leader = true }

func TestSuccessor_NextLeaderIsRunningVoterWithHighestOrdinal(t *testing.T) {
	for pods, want := range map[string]wire.ServerID{"r1rrr": 5, "r1rr0": 4, "r1ruu": 3} {
		if got := terminationOf(5, "vvvvv", pods).successor(); got != want {
			t.Errorf("pods %s: successor = %d, want %d", pods, got, want)
		}
	}
}

func TestPreStop_VoterStopsOnlyIfAQuorumRemains(t *testing.T) {
	for _, c := range []struct {
		name          string
		replicas      int
		members, pods string
		change        func(*termination)
		want          preStopAction
	}{
		{"healthy ensemble", 3, "vvv", "r1r", nil, stop},
		{"leader", 3, "vvv", "r1r", leads, actionTransfer},
		{"leader whose transfer has failed", 3, "vvv", "r1r", func(t *termination) { leads(t); t.transferred = true }, stop},
		{"leader that the quorum needs", 3, "Vvv", "u1r", leads, actionWait},
		{"former leader, whose followers do not reach each other", 3, "Vvv", "r1r", func(t *termination) { t.transferred = true }, actionWait},
		{"leader, whose followers report a broken link", 3, "vvv", "r1r", func(t *termination) {
			leads(t)
			t.health.Members[0].Unlinked = []wire.ServerID{3}
		}, actionWait},
		{"a voter is down", 3, "Vvv", "u1r", nil, actionWait},
		{"a voter stays down, and one would remain", 3, "Vvv", "u1r", func(t *termination) { t.halfGraceElapsed = true }, actionWait},
		{"a voter stays down, and there is a standby", 4, "Vvvo", "u1rr", func(t *termination) { t.halfGraceElapsed = true }, actionLeave},
		{"two of five voters stay down", 5, "VvvvV", "u1rru", func(t *termination) { t.halfGraceElapsed = true }, actionLeave},
		{"a voter's pod is gone, and the report is stale", 3, "vvv", "m1r", nil, actionWait},
		{"a voter's new pod is not ready, and the report is stale", 3, "vvv", "u1r", nil, actionWait},
		{"another pod was deleted earlier", 3, "vvv", "01r", nil, actionWait},
		{"another pod was deleted later", 3, "vvv", "r12", nil, stop},
		{"a higher ordinal was deleted in the same second", 3, "vvv", "r11", nil, actionWait},
		{"a lower ordinal was deleted in the same second", 3, "vvv", "11r", nil, stop},
		{"five voters spare two", 5, "vvvvv", "01rrr", nil, stop},
		{"two of five voters are leaving", 3, "vvvvv", "r1r", nil, actionWait},
		{"two of five voters have no pods", 3, "vvvVV", "r1r", nil, actionWait},
		{"observer", 4, "vovV", "r1ru", nil, stop},
		{"only voter, with a standby", 2, "ov", "r1", nil, actionLeave},
		{"only voter, whose standby is down", 2, "Ov", "u1", nil, actionWait},
		{"only server", 1, "v", "1", func(t *termination) { t.self, t.health.ReportedBy, t.rollback = "zk-0", 1, true }, stop},
		{"scaled down", 1, "vvv", "r", nil, actionLeave},
		{"scaled down with a start ordinal", 3, "vvv", "", func(t *termination) { t.set.Spec.Ordinals.Start = 2 }, actionLeave},
		{"scaled to zero", 0, "Vvv", "", nil, stop},
		{"StatefulSet deleted", 3, "Vvv", "u1r", func(t *termination) { t.set.Metadata.DeletionTimestamp = time.Unix(1, 0) }, stop},
		{"all pods deleted", 3, "vvv", "111", nil, stop},
		{"all pods deleted by a rollback", 3, "vvv", "111", func(t *termination) { t.rollback = true }, actionWait},
		{"failed liveness probe", 3, "Vvv", "urr", nil, stop},
		{"pods cannot be read", 3, "Vvv", "", nil, actionWait},
		{"server does not answer", 3, "Vvv", "u1r", func(t *termination) { t.health = nil }, stop},
		{"election", 3, "vvv", "r1r", func(t *termination) { t.health.Status = health.Unavailable }, actionWait},
		{"outage", 3, "VvV", "u1u", func(t *termination) { t.health.Status, t.leaderlessFor = health.Unavailable, electionTimeout }, stop},
	} {
		state := terminationOf(c.replicas, c.members, c.pods)
		if c.change != nil {
			c.change(&state)
		}
		if got, why := state.decide(); got != c.want {
			t.Errorf("%s: %v (%s), want %v", c.name, got, why, c.want)
		}
	}
}
