package health

import (
	"slices"
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

// A rolling restart waits for a healthy ensemble at each step, so a state that only its next steps end is no problem.
func TestAssess_AnEditOfTheFilesDoesNotHoldUpItsRollingRestart(t *testing.T) {
	type ids = []wire.ServerID
	three := quorum.Config{Voters: ids{1, 2, 3}}
	withObserver := quorum.Config{Voters: ids{1, 2, 3}, Observers: ids{4}}
	withoutLeader := quorum.Config{Voters: ids{2, 3, 4}}
	withLeader := quorum.Config{Voters: ids{1, 2, 4}}
	file := func(id wire.ServerID, c quorum.Config, was bool) membership.ConfigFile {
		return membership.ConfigFile{Server: id, Config: c, WasInEffect: was}
	}
	for name, c := range map[string]struct {
		view    View
		file    membership.ConfigFile
		warning string // "" if the ensemble is degraded
	}{
		"a voter lists the observer":      {view(3, 0, 2, 3, 4), file(2, withObserver, true), "server 4 is an observer"},
		"only the observer lists itself":  {view(3, 0, 2, 3, 4), file(4, withObserver, true), ""},
		"a voter gives it a vote":         {view(3, 0, 2, 3, 4), file(2, withLeader, false), "the server.N lines are being changed"},
		"an edit has taken its vote":      {view(3, 0, 2, 3, 4), file(2, withLeader, true), "server 4 was removed"},
		"the edit adds another server":    {view(3, 0, 2, 3, 5), file(2, withLeader, false), ""},
		"the new server lacks the leader": {view(3, 1, 2, 3), file(4, withoutLeader, false), "server 4 joins once"},
		"the new server lists the leader": {view(3, 1, 2, 3), file(4, withLeader, false), ""},
		"the new server does not run":     {view(3, 1, 2, 3), file(2, withoutLeader, false), ""},
		"a voter lacks the leader":        {view(3, 0, 2), file(3, withoutLeader, false), ""},
		"an observer lacks the leader":    {view(3, 1, 2, 3), file(4, quorum.Config{Voters: ids{2, 3}, Observers: ids{4}}, false), ""},
	} {
		c.view.Membership = &membership.View{Quorum: three, Files: []membership.ConfigFile{c.file}}
		r := Assess(c.view)
		if c.warning == "" {
			if r.Status != Degraded {
				t.Errorf("%s: %s, want degraded", name, r.Status)
			}
			continue
		}
		warns := slices.ContainsFunc(r.Warnings, func(w string) bool { return strings.HasPrefix(w, c.warning) })
		if r.Status != Healthy || !warns {
			t.Errorf("%s: %s, warnings %q; want healthy, and %q", name, r.Status, r.Warnings, c.warning)
		}
	}
}

func TestCanStop_CountsTheVotersThatThisServersFileHasDropped(t *testing.T) {
	v := view(3, 1, 2, 3)
	v.Membership = &membership.View{Quorum: quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}}}
	if r := Assess(v); r.Voters != 5 || !slices.Equal(safeToStop(r), []wire.ServerID{4, 5}) {
		t.Errorf("%d voters, safe to stop %v; want 5, and only the two that are down", r.Voters, safeToStop(r))
	}
	if v.Members[3].Voter {
		t.Error("Assess has changed its input")
	}
}

func TestAssess_DoesNotSayThatAServingServerHasYetToJoin(t *testing.T) {
	v := view(3, 1, 2, 3, 4)
	withoutLeader := membership.ConfigFile{Server: 4, Config: quorum.Config{Voters: []wire.ServerID{2, 3, 4}}}
	v.Membership = &membership.View{Quorum: quorum.Config{Voters: []wire.ServerID{1, 2, 3}}, Files: []membership.ConfigFile{withoutLeader}}
	if got := strings.Join(Assess(v).Warnings, "; "); strings.Contains(got, "joins once") {
		t.Errorf("warnings %q, although server 4 serves", got)
	}
}

func TestReport_WarnsAboutEachServerThatTrustsEmptyServers(t *testing.T) {
	var r Report
	r.AddTrustingServers([]wire.ServerID{1, 3})
	if len(r.Warnings) != 2 || !strings.HasPrefix(r.Warnings[1], "server 3 has trustEmptyServers=true") {
		t.Errorf("warnings %q, want one each for servers 1 and 3", r.Warnings)
	}
}

func TestAssess_AnObserversFileOfUnknownAgeRestartsNobody(t *testing.T) {
	v := view(3, 1, 2, 3, 4)
	file := membership.ConfigFile{Server: 4, Config: quorum.Config{Voters: []wire.ServerID{1, 2}, Observers: []wire.ServerID{4}}}
	v.Membership = &membership.View{Quorum: firstVoters(3), Files: []membership.ConfigFile{{Server: 1, Config: firstVoters(3)}, file}}
	if got := Assess(v).NeedRestart; len(got) > 0 {
		t.Errorf("need_restart %v, want none", got)
	}
}
