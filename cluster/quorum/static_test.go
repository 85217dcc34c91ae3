package quorum

import (
	"slices"
	"testing"

	"troupe/wire"
)

// withVoters returns a configuration with one voter for each digit.
func withVoters(digits string) (c Config) {
	for _, d := range digits {
		c.Voters = append(c.Voters, wire.ServerID(d-'0'))
	}
	return c
}

func serverSet(digits string) map[wire.ServerID]bool {
	set := make(map[wire.ServerID]bool)
	for _, id := range withVoters(digits).Voters {
		set[id] = true
	}
	return set
}

func TestWithStoredRules_CountsByTheStoredRulesAndNotTheFile(t *testing.T) {
	three := withVoters("123").Rules()
	five := withVoters("12345")
	for name, c := range map[string]struct {
		stored                      []string
		quorum, noQuorum, observers string
	}{
		"a new server":        {nil, "345", "12", ""},
		"an edited file":      {three, "12", "345", "45"},
		"joint needs the old": {slices.Concat(three, five.Rules()), "124", "345", ""},
		"joint needs the new": {slices.Concat(three, five.Rules()), "123", "12", ""},
	} {
		got, err := five.WithStoredRules(c.stored)
		if err != nil || !got.Quorum().IsQuorum(serverSet(c.quorum)) || got.Quorum().IsQuorum(serverSet(c.noQuorum)) {
			t.Errorf("%s: got %q, %v; want %s to be a quorum, and %s none", name, got.Rules(), err, c.quorum, c.noQuorum)
		}
		if !slices.Equal(got.Observers, withVoters(c.observers).Voters) {
			t.Errorf("%s: observers = %v, want %q", name, got.Observers, c.observers)
		}
	}
	for _, rule := range []string{"group.1=x", ""} {
		if _, err := five.WithStoredRules([]string{rule}); err == nil {
			t.Errorf("the invalid rule %q was accepted", rule)
		}
	}
}

func TestShouldChangeTo_WaitsForEnoughFiles(t *testing.T) {
	for name, c := range map[string]struct {
		from, to, supporters, connected string
		want                            bool
	}{
		"one old voter and the new ones":    {"123", "12345", "145", "12345", false},
		"likewise, while another restarts":  {"123", "12345", "145", "1345", false},
		"a quorum of both":                  {"123", "12345", "124", "1234", true},
		"no quorum of the new voters":       {"123", "12345", "12", "123", false},
		"the removed voters are stopped":    {"12345", "123", "12", "123", true},
		"a quorum outvotes a removed voter": {"12345", "123", "123", "12345", true},
		"a removed voter runs":              {"12345", "123", "12", "1234", false},
		"the removed voters return":         {"123", "12345", "345", "2345", false},
		"a replacement":                     {"123", "234", "24", "234", true},
		"a file that lists only its server": {"123", "1", "1", "13", false},
	} {
		if got := withVoters(c.from).ShouldChangeTo(withVoters(c.to), serverSet(c.supporters), serverSet(c.connected)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestStatic_TellsANewServerFromAMemberAndAnEditedFile(t *testing.T) {
	file := withVoters("123")
	if file.HasStoredRules() || file.DiffersFromFile() {
		t.Error("a dynamic configuration depends on the file")
	}
	for name, c := range map[string]struct {
		rules           []string
		stored, differs bool
	}{
		"a new server":   {},
		"a member":       {rules: file.Rules(), stored: true},
		"an edited file": {rules: withVoters("12").Rules(), stored: true, differs: true},
	} {
		got, err := file.WithStoredRules(c.rules)
		if err != nil || got.HasStoredRules() != c.stored || got.DiffersFromFile() != c.differs {
			t.Errorf("%s: stored = %t, differs = %t, %v; want %+v", name, got.HasStoredRules(), got.DiffersFromFile(), err, c)
		}
	}
}
