package peer

import (
	"strings"
	"testing"

	"troupe/actors/ensemble/reason"
	"troupe/cluster/election"
	"troupe/cluster/health"
	"troupe/cluster/node"
	"troupe/cluster/origin"
	"troupe/cluster/quorum"
	"troupe/cluster/zab"
	"troupe/wire"
	"troupe/wire/peermsg"
)

// TestUnavailableReason_RespectsQuorumWeights: two of three voters are not a quorum if the third has most of the
// weight. That third voter is a quorum by itself.
func TestUnavailableReason_RespectsQuorumWeights(t *testing.T) {
	for weights, want := range map[string]string{
		"": "no leader has been elected yet (unreachable: 3; voters needed: 2)",
		"group.1=1:2:3\nweight.3=3": "too few voters can be reached; run 'troupe status' on the other voters, " +
			"and start any that is stopped (unreachable: 3)",
		"group.1=1:2:3\nweight.1=3":       "no leader has been elected yet (unreachable: 3)",
		"group.1=1\ngroup.2=2\ngroup.3=3": "no leader has been elected yet (unreachable: 3)",
	} {
		c, err := quorum.ParseRule("server.1=participant\nserver.2=participant\nserver.3=participant\n" + weights)
		if err != nil {
			t.Fatal(err)
		}
		p := New(Options{Self: 1, RecoveredLog: zab.RetainedState{Config: c}})
		p.node.Received(2, &peermsg.Notification{})
		if got := p.unavailability().String(); got != want {
			t.Errorf("weights %q: reason = %q, want %q", weights, got, want)
		}
	}
}

// unreachableEnsemble is a fake Ensemble in which every server is unreachable, with a reason.
type unreachableEnsemble struct {
	Ensemble
	conflicts  map[wire.ServerID]health.Reason
	changedIDs map[wire.ServerID]string // what each server reports; this one is server 1
}

// ChangedIDs implements Ensemble.
func (e unreachableEnsemble) ChangedIDs() string { return e.changedIDs[1] }

// ChangedIDsAt implements Ensemble.
func (e unreachableEnsemble) ChangedIDsAt(id wire.ServerID) string { return e.changedIDs[id] }

// DataConflict implements Ensemble.
func (e unreachableEnsemble) DataConflict(id wire.ServerID) health.Reason { return e.conflicts[id] }

// LocalState implements Ensemble.
func (unreachableEnsemble) LocalState() node.LocalState { return node.LocalState{} }

// UnreachableReason implements Ensemble.
func (unreachableEnsemble) UnreachableReason(id wire.ServerID) health.Reason {
	return reason.PeerDown.New(id, "a:1")
}

// TestUnavailableReason_ExplainsEachUnreachableServer: the reason says why each server is unreachable and, once they have
// answered, that they have lost their data.
func TestUnavailableReason_ExplainsEachUnreachableServer(t *testing.T) {
	c, err := quorum.ParseRule("server.1=participant\nserver.2=participant\nserver.3=participant\n")
	if err != nil {
		t.Fatal(err)
	}
	p := New(Options{Self: 1, Ensemble: unreachableEnsemble{}, RecoveredLog: zab.RetainedState{Config: c}})
	down2, down3 := reason.PeerDown.Format(2, "a:1"), reason.PeerDown.Format(3, "a:1")
	if got := p.unavailability().String(); got != "too few voters can be reached; "+down2+"; "+down3+" (unreachable: 2 3; voters needed: 2)" {
		t.Errorf("reason = %q, want too few voters, with the cause for servers 2 and 3", got)
	}
	for id := range wire.ServerID(2) {
		p.node.Received(2+id, &peermsg.Notification{LostLog: true})
	}
	if got := p.unavailability().reason; got != reason.QuorumDataLost.New() {
		t.Errorf("reason = %v, want quorum_data_lost", got)
	}
}

// TestUnavailableReason_NamesUnreachableLeader: if the others have a leader that this server can't reach, it says so,
// and why.
func TestUnavailableReason_NamesUnreachableLeader(t *testing.T) {
	c, err := quorum.ParseRule("server.1=participant\nserver.2=participant\nserver.3=participant\n")
	if err != nil {
		t.Fatal(err)
	}
	p := New(Options{Self: 1, Ensemble: unreachableEnsemble{}, RecoveredLog: zab.RetainedState{Config: c}})
	p.node.Received(2, &peermsg.Notification{State: peermsg.Following, Leader: 3})
	if got := p.unavailability().String(); got != "the ensemble has a leader, but this server is not connected to it; "+
		reason.PeerDown.Format(3, "a:1")+" (unreachable: 3; leader: 3; voters needed: 2)" {
		t.Errorf("reason = %q, want that leader 3 is unreachable", got)
	}
}

// TestUnavailableReason_NamesFormerVoters: if zoo.cfg replaces two of three servers at once with empty ones, the reason
// names the former voters, since starting the new ones would not help.
func TestUnavailableReason_NamesFormerVoters(t *testing.T) {
	former, err := quorum.ParseRule("server.1=participant\nserver.2=participant\nserver.3=participant\n")
	if err != nil {
		t.Fatal(err)
	}
	c, err := quorum.ParseRule("server.1=participant\nserver.4=participant\nserver.5=participant\n")
	if err != nil {
		t.Fatal(err)
	}
	c, err = c.WithStoredRules(former.Rules())
	if err != nil {
		t.Fatal(err)
	}
	p := New(Options{Self: 1, RecoveredLog: zab.RetainedState{Config: c}})
	for id := range wire.ServerID(2) {
		p.node.Received(4+id, &peermsg.Notification{LostLog: true})
	}
	if got := p.unavailability().reason; got != reason.FormerQuorumLost.New("2, 3") {
		t.Errorf("got reason %q, want FormerQuorumLost for servers 2 and 3", got)
	}
}

// TestUnavailableReason_NamesObserverWithOnlyCopyOfData: an observer that has the only copy of the data reports the
// same reason as the empty voters, whose bootstrap it blocks.
func TestUnavailableReason_NamesObserverWithOnlyCopyOfData(t *testing.T) {
	c, err := quorum.ParseRule("server.1=participant\nserver.2=participant\n")
	c.Observers = []wire.ServerID{3}
	if err != nil {
		t.Fatal(err)
	}
	p := New(Options{Self: 3, RecoveredLog: zab.RetainedState{Config: c}})
	p.position.LastZxid = 7
	for id := range wire.ServerID(2) {
		p.node.Received(1+id, &peermsg.Notification{LostLog: true})
	}
	p.node.OnWaiting(election.Waiting{Cause: origin.OnlyObserver, Servers: []wire.ServerID{3}})
	if got, want := p.unavailability().reason, reason.OnlyObserverHasData.New(3); got != want {
		t.Errorf("got reason %q, want %q", got, want)
	}
}

func TestExplainWait_NamesTheServersAndKeepsTheReleasedCodes(t *testing.T) {
	p := New(Options{Self: 1})
	for cause, code := range map[origin.Cause]string{
		origin.SilentVoters: "bootstrap_waiting", origin.SilentWithData: "peer_has_data", origin.OnlyObserver: "only_observer_has_data",
		origin.NewestCannotLead: "peer_has_data", origin.OtherElection: "electing", origin.MustJoin: "join_only",
		origin.RecoveryNeedsAll: "electing", origin.ImportNeedsAll: "quorum_data_lost",
	} {
		d := node.Diagnosis{UnavailableCause: node.FirstElectionWaits, Wait: origin.Wait{Cause: cause, Servers: []wire.ServerID{47}}}
		if got := p.explainer().Unavailability(d); got.Code != code || !strings.Contains(got.Text, "47") {
			t.Errorf("cause %d: got %q, want the code %s and server 47", cause, got, code)
		}
	}
}

func TestUnavailableReason_NamesDataConflictThatPreventsAQuorum(t *testing.T) {
	conflict := reason.RestoreConflict.New("server 2 has live data")
	p := New(Options{Self: 1, Ensemble: unreachableEnsemble{conflicts: map[wire.ServerID]health.Reason{2: conflict}},
		RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}})
	want := health.Reason{Code: "restore_conflict", Text: conflict.Text + "; " + reason.PeerDown.Format(3, "a:1")}
	if got := p.unavailability().reason; got.Code != want.Code || got.Text != want.Text {
		t.Errorf("reason = %#v, want %#v", got, want)
	}
}

func TestUnavailableReason_OnlyAnEmptyServerQuotesAPeersChangedIDs(t *testing.T) {
	p := New(Options{Self: 1, Ensemble: unreachableEnsemble{changedIDs: map[wire.ServerID]string{3: "renumbered"}},
		RecoveredLog: zab.RetainedState{Config: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}}})
	for last, want := range map[wire.Zxid]bool{0: true, 7: false} {
		p.position.LastZxid = last
		if got := p.unavailability().String(); strings.HasPrefix(got, `server 3 reports "renumbered"`) != want {
			t.Errorf("at zxid %v: got %q", last, got)
		}
	}
}

func TestUnavailableReason_DoesNotAskToStartRenumberedVoters(t *testing.T) {
	c, err := quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}.WithStoredRules(quorum.Config{Voters: []wire.ServerID{1, 2, 3}}.Rules())
	if err != nil {
		t.Fatal(err)
	}
	p := New(Options{Self: 1, Ensemble: unreachableEnsemble{changedIDs: map[wire.ServerID]string{1: "renumbered"}},
		RecoveredLog: zab.RetainedState{Config: c}})
	for id := range wire.ServerID(2) {
		p.node.Received(2+id, &peermsg.Notification{LostLog: true})
	}
	if got := p.unavailability().reason; got.Code != "membership_mismatch" || got.Text != "renumbered" {
		t.Errorf("got %#v, want only the changed ids", got)
	}
}
