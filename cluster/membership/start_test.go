package membership

import (
	"strings"
	"testing"
)

// at returns a membership from words such as 1=a, which puts server 1 on the host a.
func at(t *testing.T, words string) Membership {
	t.Helper()
	text := ""
	for word := range strings.FieldsSeq(words) {
		text += "server." + word + ":2888:3888\n"
	}
	return mustParse(t, text)
}

// restart returns the start of a file's first server, from the disk of server 1 of the last members.
func restart(t *testing.T, last, file string) Start {
	t.Helper()
	s := Start{Last: at(t, last),
		File: at(t, file)}
	s.Self = s.File.Servers[0].ID
	s.Rules = s.Last.QuorumConfig().Rules()
	return s
}

func firstView(t *testing.T, s Start) View {
	t.Helper()
	v, err := s.View()
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestStart_DialsFormerPeersOnlyIfTheFileNamesOne(t *testing.T) {
	for name, c := range map[string]struct{ last, file, dials string }{
		"a voter is removed":       {"1=a 2=b 3=c", "1=a 2=b", "bc"},
		"the only peer is removed": {"1=a 2=b", "1=a", "b"},
		"all servers have moved":   {"1=a 2=b 3=c", "1=x 2=y 3=z", "yz"},
		"fewer copies":             {"1=a 2=b 3=c", "1=x 2=y", "y"},
		"copies with new ids":      {"1=a 2=b 3=c", "11=x 12=y", "y"},
		"copies behind NAT":        {"1=172.17.0.2 2=b 3=c", "1=172.17.0.2 2=y", "y"},
		"one copy at a wildcard":   {"1=0.0.0.0 2=b", "1=0.0.0.0", ""},
		"on one machine":           {"1=127.0.0.1 2=127.0.0.2", "1=127.0.0.1", "127.0.0.2"},
	} {
		v := firstView(t, restart(t, c.last, c.file))
		dials := ""
		for _, s := range v.Servers {
			if s.ID != v.Self {
				dials += s.Host
			}
		}
		if dials != c.dials {
			t.Errorf("%s: dials %q, want %q", name, dials, c.dials)
		}
	}
}

func TestStart_DialsBothSidesOfAnUncommittedChange(t *testing.T) {
	s := restart(t, "1=a 2=b", "1=a 3=c")
	s.SelfManaged = true
	s.Pending = []Membership{s.Last, s.File}
	v := firstView(t, s)
	if v.Source != FromAutopilot || v.String() != s.Last.String() || FormatServers(s.PendingServers(v)) != at(t, "3=c").String() {
		t.Errorf("source %d, members %q, pending %v; want the members before the change, and server 3", v.Source, v, s.PendingServers(v))
	}
}

func TestStart_NeverUndoesACommittedChange(t *testing.T) {
	s := restart(t, "1=a 2=b", "1=a 3=c")
	s.SelfManaged = true
	s.Pending = []Membership{s.Last, s.File}
	s.Logged = s.File
	s.Version = 7
	if v := firstView(t, s); v.String() != s.Logged.String() {
		t.Errorf("members %q, want %q", v, s.Logged)
	}
}

func TestStart_BeginsWithTheStoredRules(t *testing.T) {
	s := restart(t, "1=a 2=b 3=c", "1=a")
	if got := firstView(t, s).Source; got != FromStoredRules {
		t.Errorf("source %d, want the stored rules", got)
	}
}

func TestStart_IgnoresUnreadableRulesOnlyIfTheyAreSuperseded(t *testing.T) {
	for name, c := range map[string]struct {
		facts  Facts
		starts bool
	}{
		"static":       {Facts{}, false},
		"reconfigured": {Facts{Logged: at(t, "1=a 2=b"), Version: 7}, true},
		"self-managed": {Facts{SelfManaged: true}, true},
	} {
		s := Start{Facts: c.facts, Rules: []string{"server.x=?"}}
		s.File = at(t, "1=a 2=b")
		if _, err := s.View(); (err == nil) != c.starts {
			t.Errorf("%s: error %v, want it to start: %t", name, err, c.starts)
		}
	}
}

func TestStart_KeepsAnUncommittedChangeThatOnlyAddsAnObserver(t *testing.T) {
	s := restart(t, "1=a 2=b", "3=c 1=a 2=b")
	s.File.Servers[0].Role = Observer
	s.SelfManaged = true
	s.Pending = []Membership{s.Last, s.File}
	if v := firstView(t, s); !v.Lists(3) {
		t.Errorf("members %q, want the new observer among them", v)
	}
}

func TestDescribeIgnoredGrowth_WarnsOnlyTheSoleMemberThatListsOthers(t *testing.T) {
	for name, c := range map[string]struct {
		logged, file       string
		selfManaged, warns bool
	}{
		"an edit":          {logged: "a", file: "a b", warns: true},
		"no edit":          {logged: "a", file: "a"},
		"two members":      {logged: "a b", file: "a b"},
		"a joining server": {logged: "- b", file: "a b"},
		"self-managed":     {logged: "a", file: "a b", selfManaged: true},
	} {
		f := Facts{Self: 1, Version: 7, Logged: hosts(t, c.logged), File: hosts(t, c.file), SelfManaged: c.selfManaged}
		if got := f.DescribeIgnoredGrowth(); (got != "") != c.warns {
			t.Errorf("%s: warning %q, want one: %t", name, got, c.warns)
		}
	}
}
