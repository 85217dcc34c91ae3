package fourletter

import (
	"strings"
	"testing"

	"troupe/actors/admin/monitor"
	"troupe/actors/config"
	"troupe/actors/data/tree/responder"
	"troupe/actors/state"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
)

const members = "initLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n" +
	"server.4=d:2888:3889:observer\nquorumSecret=correct horse battery staple\n"

// member returns a four-letter word handler and tree statistics for an ensemble member with the given id and role.
func member(t *testing.T, id wire.ServerID, role string) (*Handler, *responder.TreeStats) {
	t.Helper()
	cfg, _, err := config.Parse(strings.NewReader(zooCfg+members), "zoo.cfg")
	if err != nil {
		t.Fatal(err)
	}
	cfg.MyID = id
	w, d := fixture(t)
	w.Config = &cfg
	w.State.SetRole(state.Role(role))
	return w, d
}

// has checks that a response contains all wanted lines and none of the unwanted ones.
func has(t *testing.T, what, answer string, wanted, unwanted []string) {
	t.Helper()
	for _, line := range wanted {
		if !strings.Contains("\n"+answer, "\n"+line) {
			t.Errorf("%s: %q is missing in\n%s", what, line, answer)
		}
	}
	for _, line := range unwanted {
		if strings.Contains(answer, line) {
			t.Errorf("%s: the answer must not contain %q:\n%s", what, line, answer)
		}
	}
}

// TestAnswer_MatchesZooKeeperInEachRole checks the output lines that depend on a server's role against those of Apache
// ZooKeeper 3.8.0.
func TestAnswer_MatchesZooKeeperInEachRole(t *testing.T) {
	leaderOnly := []string{"roposal_size", "synced_followers", "leader_uptime", "learners", "pending_syncs", "Proposal sizes"}
	for _, c := range []struct {
		role             string
		id               wire.ServerID
		srvr, mntr       []string
		notSrvr, notMntr []string
	}{
		{"leader", 3, []string{"Mode: leader\nNode count: 153\nProposal sizes last/min/max: 48/48/60\n"},
			[]string{"zk_server_state\tleader\n", "zk_peer_state\tleading - broadcast\n", "zk_quorum_size\t3\n", "zk_learners\t3\n",
				"zk_synced_followers\t2\n", "zk_synced_observers\t1\n", "zk_synced_non_voting_followers\t0\n",
				"zk_last_proposal_size\t48\n", "zk_min_proposal_size\t48\n", "zk_max_proposal_size\t60\n", "zk_pending_syncs\t4\n",
				"zk_leader_uptime\t", "zk_looking_count\t2\n"}, nil, []string{"observer_master"}},
		{"follower", 1, []string{"Mode: follower\nNode count: 153\n"},
			[]string{"zk_server_state\tfollower\n", "zk_peer_state\tfollowing - broadcast\n", "zk_quorum_size\t3\n"},
			leaderOnly, append(leaderOnly, "observer_master")},
		{"observer", 4, []string{"Mode: observer\nNode count: 153\n"},
			[]string{"zk_server_state\tobserver\n", "zk_peer_state\tobserving - broadcast\n", "zk_observer_master_id\t3\n"},
			leaderOnly, leaderOnly},
	} {
		w, d := member(t, c.id, c.role)
		e := &w.Metrics.Ensemble
		e.Learners.Store(3)
		w.State.SyncedFollowers.Store(2)
		e.SyncedObservers.Store(1)
		e.PendingSyncs.Store(4)
		e.Elections.Store(2)
		w.State.Leader.Store(3)
		e.ProposalSize.Observe(60)
		e.ProposalSize.Observe(48)
		has(t, c.role+" srvr", string(w.Answer("srvr", nil, d)), c.srvr, c.notSrvr)
		has(t, c.role+" stat", string(w.Answer("stat", nil, d)), c.srvr, c.notSrvr)
		has(t, c.role+" mntr", string(w.Answer("mntr", nil, d)), c.mntr, c.notMntr)
		if got := string(w.Answer("isro", nil, d)); got != "rw" {
			t.Errorf("%s: isro = %q, want rw", c.role, got)
		}
	}
}

func TestAnswer_MetricsShowNoLeaderThatHearsNoQuorum(t *testing.T) {
	w, d := member(t, 3, "leader")
	w.State.SetCutOff(health.Reason{Text: "nothing arrives"})
	has(t, "mntr", string(w.Answer("mntr", nil, d)), []string{"zk_server_state\tunknown\n", "zk_synced_followers\t0\n"}, []string{"zk_peer_state"})
	w.State.SetCutOff(health.Reason{})
	has(t, "mntr", string(w.Answer("mntr", nil, d)), []string{"zk_server_state\tleader\n"}, nil)
}

// TestAnswer_MatchesZooKeeperInReadOnlyMode checks the output of a read-only server against that of Apache ZooKeeper
// 3.9.6.
func TestAnswer_MatchesZooKeeperInReadOnlyMode(t *testing.T) {
	w, d := member(t, 1, "")
	w.State.SetReadOnly()
	const title = "READ-ONLY mode; serving only read-only clients\n"
	has(t, "srvr", string(w.Answer("srvr", nil, d)), []string{title + "Latency", "Mode: read-only\nNode count: 153\n"}, nil)
	has(t, "stat", string(w.Answer("stat", nil, d)), []string{title + "Clients:\n", "Mode: read-only\nNode count: 153\n"}, nil)
	has(t, "mntr", string(w.Answer("mntr", nil, d)), []string{"zk_server_state\tread-only\n"}, []string{"peer_state", "quorum_size", "learners"})
	if got := string(w.Answer("isro", nil, d)); got != "ro" {
		t.Errorf("isro = %q, want ro", got)
	}
	w.State.SetRole(state.RoleFollower)
	has(t, "a leader is found: srvr", string(w.Answer("srvr", nil, d)), []string{"Mode: follower\n"}, []string{"READ-ONLY"})
}

func TestAnswer_ReportsLeaderlessMember(t *testing.T) {
	w, d := member(t, 1, "")
	for _, name := range []string{"srvr", "stat", "mntr", "cons", "dump", "wchs"} {
		if got := string(w.Answer(name, nil, d)); got != monitor.NotServingMessage+"\n" {
			t.Errorf("%s = %q, want the not-serving message", name, got)
		}
	}
	if got := string(w.Answer("isro", nil, d)); got != "null" {
		t.Errorf("isro = %q, want null", got)
	}
	conf := string(w.Answer("conf", nil, d))
	if !strings.Contains(conf, "\nserverId=1\ninitLimit=10\n") || !strings.HasSuffix(conf, "\nserver.4=d:2888:3889:observer\nversion=0") ||
		strings.Contains(conf, "horse") {
		t.Errorf("conf output has wrong ensemble settings, or reveals the quorum secret:\n%s", conf)
	}
	logged, err := membership.Parse("server.1=a:1:2:participant\nserver.2=b:1:2:participant\n")
	if err != nil {
		t.Fatal(err)
	}
	w.State.Membership.Store(&membership.View{Membership: logged, Version: 0x100000002})
	if conf := string(w.Answer("conf", nil, d)); !strings.HasSuffix(conf, "\nserver.2=b:1:2:participant\nversion=100000002") {
		t.Errorf("conf after a reconfig:\n%s\nwant it to end with the new members and version", conf)
	}
}
