package membership

import (
	"strings"
	"testing"

	"troupe/wire"
)

// viewAfterEdit returns the view of server 1. The memberships are in the format of hosts.
func viewAfterEdit(t *testing.T, source Source, baseline, file, inEffect string) View {
	t.Helper()
	s := Start{Self: 1, File: hosts(t, file), Baseline: Baseline{Self: 1, Lines: hosts(t, baseline)}}
	if source == FromLog {
		s.Logged = hosts(t, inEffect)
		s.Version = 7
	} else {
		s.Rules = hosts(t, inEffect).QuorumConfig().Rules()
	}
	v, err := s.View()
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestBaseline_TellsAnEditFromAFileThatWasLeftBehind(t *testing.T) {
	const edit, settled, unknown = "edit", "settled", "unknown"
	for name, c := range map[string]struct {
		source                   Source
		baseline, file, inEffect string
		want, ignored            string
	}{
		"unchanged":                  {FromStoredRules, "a b c", "a b c", "a b c", settled, ""},
		"missed the growth":          {FromStoredRules, "a b c", "a b c", "a b c d e", settled, ""},
		"begins a shrink":            {FromStoredRules, "a b c d e", "a b c", "a b c d e", edit, ""},
		"catches up":                 {FromStoredRules, "a b c", "a b c d e", "a b c d e", settled, ""},
		"overtaken by another edit":  {FromStoredRules, "a b c", "a b c d", "a b c d e", unknown, ""},
		"no baseline":                {FromStoredRules, "", "a b c", "a b c d e", unknown, ""},
		"untouched after a command":  {FromLog, "a b c d", "a b c d", "a b c", settled, ""},
		"updated after a command":    {FromLog, "a b c d", "a b c", "a b c", settled, ""},
		"follows one of two":         {FromLog, "a b c", "a b c d", "a b c d e", settled, ""},
		"has its own host names":     {FromLog, "a x y", "a x y d", "a b c d", settled, ""},
		"listens elsewhere":          {FromLog, "a b c", "x b c", "a b c", settled, ""},
		"corrects a stored wildcard": {FromLog, "a 0.0.0.0 c", "a b c", "a 0.0.0.0 c", settled, ""},
		"a new server":               {FromLog, "", "a b c d e", "a b c d", settled, ""},
		"shrinks after a command":    {FromLog, "a b c d e f", "a b c", "a b c d e", edit, "server.4 server.5"},
		"omits itself":               {FromLog, "a b c", "- b c", "a b c", edit, "server.1"},
		"grows after a command":      {FromLog, "a b c", "a b c d", "a b c", edit, "server.4"},
		"moves after a command":      {FromLog, "a b c", "a x c", "a b c", edit, "server.2"},
	} {
		v := viewAfterEdit(t, c.source, c.baseline, c.file, c.inEffect)
		got, wantNext := unknown, v.Baseline.Lines
		switch own := v.FileOf(1); {
		case v.AnnouncedEdit() != nil:
			got = edit
		case own.WasInEffect:
			got, wantNext = settled, v.File
		}
		if ignored := strings.Join(v.IgnoredEdits(), " "); got != c.want || ignored != c.ignored {
			t.Errorf("%s: %s, with %q ignored; want %s, with %q", name, got, ignored, c.want, c.ignored)
		}
		if next := v.NextBaseline(v.Baseline, v.File).Lines; next.String() != wantNext.String() {
			t.Errorf("%s: the next baseline is %q, want %q", name, next, wantNext)
		}
	}
}

func TestIgnoredEdits_IncludeRolesAndGroups(t *testing.T) {
	v := viewAfterEdit(t, FromLog, "a b c", "a b c", "a b c")
	v.File.Servers[2].Role = Observer
	var err error
	if v.File, err = Parse(v.File.String() + "group.1=1:2\n"); err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(v.IgnoredEdits(), ", "), "server.3, group.N or weight.N"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNextBaseline_FollowsAnUpdateWithoutARestart(t *testing.T) {
	v := viewAfterEdit(t, FromLog, "a b c", "a b c", "a b c d e")
	if got := v.NextBaseline(v.Baseline, hosts(t, "a b")).Lines; got.String() != v.File.String() {
		t.Errorf("an edit without effect has become the baseline: %q", got)
	}
	updated := v.NextBaseline(v.Baseline, v.Logged)
	if got := v.NextBaseline(updated, v.File).Lines; got.String() != v.Logged.String() {
		t.Errorf("after an update and an edit back, the baseline is %q, want %q", got, v.Logged)
	}
}

func TestAssumedBaseline_ReportsOnlyAFileThatWasCertainlyEdited(t *testing.T) {
	for name, c := range map[string]struct {
		rules, file string
		isEdited    bool
	}{
		"untouched":                   {"a b c d e", "a b c d e", false},
		"updated, with its own names": {"a b c d e", "a x y z", false},
		"joined later":                {"- b c", "a b c", false},
		"edited":                      {"a b c d e", "a b c", true},
	} {
		v := viewAfterEdit(t, FromLog, "", c.file, "a b c d")
		v.Baseline = v.AssumedBaseline(hosts(t, c.rules).QuorumConfig().Rules())
		isRecorded := v.NextBaseline(Baseline{}, v.File).IsKnown()
		if ignored := v.IgnoredEdits(); (len(ignored) > 0) != c.isEdited || isRecorded == c.isEdited {
			t.Errorf("%s: %q are ignored, and the file becomes the baseline: %t", name, ignored, isRecorded)
		}
	}
}

func TestDescribeChangedIDs_NamesTheFormerIDs(t *testing.T) {
	for _, c := range []struct {
		baseline, file string
		self           wire.ServerID
		want           string
	}{
		{"a b", "a b c", 1, ""},
		{"a b", "x y", 1, ""},
		{"", "x a", 2, ""},
		{"0.0.0.0", "x 0.0.0.0", 2, "(this machine had the id 1, and now has 2)"},
		{"a b", "a b", 2, "the data of server 1: correct myid, unless"},
		{"a b", "a b c", 3, "the data of server 1: correct myid, unless"},
		{"a b c", "a c b", 2, "server ids have changed"},
		{"a b", "a x b", 1, "(b:2888 had the id 2, and now has 3)"},
		{"a b", "x y a b", 3, "(this machine had the id 1, and now has 3; b:2888 had the id 2, and now has 4)"},
	} {
		got := Baseline{Self: 1, Lines: hosts(t, c.baseline)}.DescribeChangedIDs(c.self, hosts(t, c.file))
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestIgnoredEdits_AreNotReportedOnASelfManagedServer(t *testing.T) {
	f := viewAfterEdit(t, FromLog, "a b c", "a b c d", "a b c").Facts
	f.SelfManaged = true
	if got := f.IgnoredEdits(); len(got) > 0 {
		t.Errorf("ignored edits = %q, want none", got)
	}
}

// A peer announces its edit only in the handshake, so the announcement outlasts a change that was undone.
func TestIsEdit_EndsOnceTheFileWasInEffect(t *testing.T) {
	v := viewAfterEdit(t, FromStoredRules, "a b c", "a b c", "a b c")
	if v.IsEdit(ConfigFile{EditOf: v.Revision(), WasInEffect: true}) {
		t.Error("a file that was left behind counts as an edit")
	}
}
