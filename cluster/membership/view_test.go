package membership

import (
	"fmt"
	"slices"
	"testing"
)

func TestView_TakesTheVotersFromOneSource(t *testing.T) {
	type outcome struct {
		source                        Source
		voters                        string
		overridesFile, announcesLines bool
	}
	reconfigure := func(s *Start) {
		s.Logged = at(t, "1=a 2=0.0.0.0 4=d")
		s.Version = 7
	}
	for want, change := range map[outcome]func(*Start){
		{FromFile, "[1 2 3]", false, true}:       func(s *Start) { s.Rules = nil },
		{FromStoredRules, "[1 2]", true, true}:   func(*Start) {},
		{FromLog, "[1 2 4]", true, true}:         reconfigure,
		{FromAutopilot, "[1 2 3]", false, false}: func(s *Start) { s.SelfManaged = true },
	} {
		s := restart(t, "1=a 2=b", "1=a 2=b 3=c")
		change(&s)
		v := firstView(t, s)
		got := outcome{v.Source, fmt.Sprint(v.Quorum.Voters), v.OverridesFile(), v.AnnouncedFile().Lines != ""}
		if got != want || !slices.Equal(v.Voters(), v.Quorum.Voters) {
			t.Errorf("got %+v with the members %q, want %+v", got, v, want)
		}
		dialed, _ := v.Server(2)
		stored, _ := v.AsStored().Server(2)
		if dialed.Host != "b" || stored.HasWildcard() != (v.Source == FromLog) {
			t.Errorf("source %d: dials %s and stores %s; want b, and the log's own address", v.Source, dialed.Host, stored.Host)
		}
	}
}

func TestView_LearnsAMissingAddressFromAMembersFile(t *testing.T) {
	first := firstView(t, restart(t, "1=a 2=b 3=c", "1=x 2=y"))
	for lines, want := range map[string]bool{"2=y": false, "2=y 3=0.0.0.0": false, "2=y 3=z": true} {
		v := NewView(first.Facts, first.Quorum, []ConfigFile{{Server: 2, Lines: at(t, lines)}}, first)
		if v.IsComplete() != want {
			t.Errorf("server 2 lists %s: the members are %q", lines, v)
		}
	}
}

func TestView_RemembersThatAFileWasInEffectUntilItsServerRestarts(t *testing.T) {
	before := firstView(t, restart(t, "1=a 2=b", "1=a 2=b"))
	peers := []ConfigFile{{Server: 2, ProcessID: 1, Config: before.File.QuorumConfig()}}
	after := NewView(before.Facts, firstView(t, restart(t, "1=a 2=b 3=c", "1=a 2=b")).Quorum, peers, before)
	if !after.AnnouncedFile().WasInEffect || !after.FileOf(2).WasInEffect {
		t.Errorf("files %+v, want both to have been in effect", after.Files)
	}
	peers[0].ProcessID++
	if after.WithPeers(peers).FileOf(2).WasInEffect {
		t.Error("the file of a new process counts as left behind")
	}
}

func TestView_DoesNotAnnounceAnEditAsLeftBehind(t *testing.T) {
	if firstView(t, restart(t, "1=a 2=b", "1=a 2=b 3=c")).AnnouncedFile().WasInEffect {
		t.Error("a file that adds a voter counts as left behind")
	}
}

func TestView_OfARemovedServerIsIncomplete(t *testing.T) {
	if v := viewAfterEdit(t, FromLog, "a b c", "a b c", "- b c"); v.IsComplete() {
		t.Errorf("%q counts as complete for server 1", v)
	}
}

func TestView_OverridesNothingOnAStandaloneServer(t *testing.T) {
	if (*View)(nil).OverridesFile() {
		t.Error("a missing view overrides the file")
	}
}

func TestView_PromotesAndRelocatesOnlyInASelfManagedEnsemble(t *testing.T) {
	for _, c := range []struct{ selfManaged, paused, active bool }{{}, {selfManaged: true, active: true}, {selfManaged: true, paused: true}} {
		s := restart(t, "1=a 2=b", "1=a 2=b")
		s.SelfManaged = c.selfManaged
		s.Logged = s.File
		s.Logged.AutopilotPaused = c.paused
		s.Version = 7
		v := firstView(t, s)
		if v.AutopilotIsActive() != c.active || (v.CommittedAddresses() != nil) != c.selfManaged {
			t.Errorf("%+v: active = %t, committed addresses = %v", c, v.AutopilotIsActive(), v.CommittedAddresses())
		}
	}
	if (*View)(nil).AutopilotIsActive() {
		t.Error("a standalone server has an active autopilot")
	}
}
