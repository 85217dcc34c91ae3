package health

import (
	"slices"
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/cluster/quorum"
	"troupe/wire"
)

func firstVoters(n int) quorum.Config {
	return quorum.Config{Voters: []wire.ServerID{1, 2, 3, 4, 5}[:n]}
}

// assessFiles assesses servers 1, 2 and so on, each with a word for its file. A word is the number of voters, and then e
// for an edit, s for a file that has been in effect, or ? if that is unknown.
func assessFiles(source membership.Source, voters int, files string) Report {
	m := &membership.View{Source: source, Quorum: firstVoters(voters)}
	m.SelfManaged = source == membership.FromAutopilot
	for _, id := range m.Quorum.Voters {
		m.Servers = append(m.Servers, membership.Server{ID: id})
	}
	for i, word := range strings.Fields(files) {
		f := membership.ConfigFile{Server: wire.ServerID(i + 1), Config: firstVoters(int(word[0] - '0')), WasInEffect: word[1] == 's'}
		if word[1] == 'e' {
			f.EditOf = m.Revision()
		}
		m.Files = append(m.Files, f)
	}
	v := view(voters, 0, firstVoters(len(m.Files)).Voters[1:]...)
	v.Membership = m
	return Assess(v)
}

func TestAssess_NamesAServerForARestartOnlyIfThatIsCertain(t *testing.T) {
	for name, c := range map[string]struct {
		voters             int
		files, needRestart string
		isPending          bool
	}{
		"all agree":                       {3, "3s 3s 3?", "", false},
		"a file has missed the growth":    {5, "5s 5s 3s 5s 5s", "3", false},
		"a shrink begins":                 {5, "5s 5s 3e 5s 5s", "1 2", true},
		"either of those":                 {5, "5s 5s 3? 5s 5s", "", true},
		"a shrink with two releases":      {5, "5s 3? 3e 5s 5s", "1", true},
		"a shrink on two servers":         {5, "5s 3e 3e 5s 5s", "1", true},
		"new servers wait for their vote": {3, "5? 3s 3s 5? 5?", "2 3", true},
		"a removed server still runs":     {3, "5? 3s 3s 5s", "", true},
		"only a new server lists itself":  {3, "3s 3s 3s 4?", "", false},
		"two different edits":             {5, "3e 4e 5s 5s 5s", "", true},
	} {
		r := assessFiles(membership.FromStoredRules, c.voters, c.files)
		if got := quorum.JoinIDs(r.NeedRestart, " "); got != c.needRestart || r.EditPending != c.isPending {
			t.Errorf("%s: need_restart %q, edit_pending %t; want %q, %t", name, got, r.EditPending, c.needRestart, c.isPending)
		}
		if warns := len(r.Warnings) > 0; warns != (c.isPending || c.needRestart != "") {
			t.Errorf("%s: got the warnings %q", name, r.Warnings)
		}
	}
}

func TestAssess_ReportsTheSourceAndTheLines(t *testing.T) {
	const stored = membership.FromStoredRules
	for _, c := range []struct {
		source   membership.Source
		files    string
		want     MembershipSource
		versions int
		warning  string
	}{
		{stored, "3s 3s 3s", SourceFiles, 1, ""},
		{stored, "3s 5? 3s", SourceFiles, 2, "servers 1 and 3 started with voters 1 2 3; server 2 started with voters 1 2 3 4 5; restart the servers whose"},
		{stored, "4e 4e 4e", SourceFiles, 1, "started with voters 1 2 3 4. An edit"},
		{stored, "3s 5s 3s", SourceFiles, 2, "; restart server 2 with the lines for voters 1 2 3"},
		{stored, "3s 4e 3s", SourceFiles, 2, "; restart servers 1 and 3 with the lines for voters 1 2 3 4. An edit takes effect"},
		{membership.FromLog, "5s 5? 3s 4e", SourceReconfig, 3, ""},
		{membership.FromLog, "5s 2e 3s", SourceReconfig, 3, "the ensemble has voters 1 2 3; server 2 started with voters 1 2."},
		{membership.FromLog, "3s 3e 3s", SourceReconfig, 1, "server 2 started with voters 1 2 3 at other addresses."},
		{membership.FromAutopilot, "3? 3? 3?", SourceAutopilot, 0, ""},
	} {
		r := assessFiles(c.source, 3, c.files)
		warns := slices.ContainsFunc(r.Warnings, func(w string) bool { return strings.Contains(w, c.warning) })
		if r.MembershipSource != c.want || len(r.ServerLines) != c.versions || warns != (c.warning != "") {
			t.Errorf("%+v: got %s, %v, %q", c, r.MembershipSource, r.ServerLines, r.Warnings)
		}
	}
}

func TestDescribeFiles_TellsObserversApart(t *testing.T) {
	withObserver := firstVoters(2)
	withObserver.Observers = []wire.ServerID{3}
	got := describeFiles([]membership.ConfigFile{{Server: 1, Config: firstVoters(2)}, {Server: 2, Config: withObserver}})
	if want := "server 1 started with voters 1 2; server 2 started with voters 1 2 and observers 3"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAssess_GivesTheCodeAndTheRunbookOnlyWithoutALeader(t *testing.T) {
	v := view(3, 0, 2, 3)
	v.LeaderlessCode = "no_quorum"
	v.Membership = &membership.View{Source: membership.FromLog, Quorum: firstVoters(3)}
	v.Membership.Servers = []membership.Server{{ID: 1}}
	v.Membership.Files = []membership.ConfigFile{{Server: 1, EditOf: v.Membership.Revision()}}
	for leader, want := range map[wire.ServerID]string{1: "", wire.Nobody: "no_quorum"} {
		v.Leader = leader
		r := Assess(v)
		if r.ReasonCode != want || strings.Contains(r.Warnings[0], "ensemble recover") != (want != "") {
			t.Errorf("leader %d: got the code %q and the warnings %q", leader, r.ReasonCode, r.Warnings)
		}
	}
}

func TestAssess_WarnsIfTheOnlyMemberListsOthersWithoutEffect(t *testing.T) {
	m := &membership.View{Source: membership.FromLog, Quorum: firstVoters(1)}
	m.Self = 1
	m.Version = 7
	m.Logged.Servers = []membership.Server{{ID: 1}}
	m.File.Servers = []membership.Server{{ID: 1}, {ID: 2}}
	v := view(1, 0)
	v.Membership = m
	if got := strings.Join(Assess(v).Warnings, " "); !strings.Contains(got, "is the only member") {
		t.Errorf("warnings %q, want one about the ignored lines", got)
	}
}
