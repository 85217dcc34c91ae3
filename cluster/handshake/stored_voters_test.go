package handshake

import (
	"strings"
	"testing"

	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckQuorumRule_DoesNotAskForLinesThatTheServersHave(t *testing.T) {
	const lines = "server.2=b:2888:3888\nserver.3=c:2888:3888\n"
	recovered := peermsg.Hello{Server: 2, Members: []peermsg.Member{{ID: 2, Voter: true}, {ID: 3, Voter: true}},
		File: peermsg.ConfigFile{Lines: lines}, StoredData: peermsg.DataSummary{LastZxid: 9}}
	for name, c := range map[string]struct {
		lines string
		last  wire.Zxid
		want  string
	}{
		"an empty server":    {lines: lines, want: "stop server 3, run 'troupe ensemble recover' on it"},
		"a server with data": {lines: lines, last: 9, want: "Give server 2 the lines of those voters and its own line with ':observer', and restart it"},
		"another file":       {lines: "server.1=a:2888:3888\n" + lines, want: "count votes differently"},
	} {
		added := peermsg.Hello{Server: 3, Members: []peermsg.Member{{ID: 1, Voter: true}, {ID: 2}, {ID: 3}},
			File: peermsg.ConfigFile{Lines: c.lines, HasStoredRules: true}, SplitBrainInfo: &peermsg.SplitBrainInfo{LastZxid: c.last}}
		for _, err := range []error{CheckQuorumRule(recovered, added), CheckQuorumRule(added, recovered)} {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: got %v, want %q", name, err, c.want)
			}
		}
	}
}

// With only the server.N lines changed, the server would wait again, or refuse to start for its groups.
func TestCheckQuorumRule_AsksForTheStoredGroupsAndWeights(t *testing.T) {
	const lines = "server.1=a:2888:3888\nserver.2=b:2888:3888\n"
	const light, heavy = "group.1=1:2\nweight.1=1\nweight.2=1\n", "group.1=1:2\nweight.1=3\nweight.2=1\n"
	members := []peermsg.Member{{ID: 1, Voter: true}, {ID: 2, Voter: true}}
	for name, c := range map[string]struct{ file, stored, want string }{
		"changed": {file: light, stored: heavy, want: "voters, replace its group.N and weight.N lines by group.1=1:2 weight.1=3 weight.2=1, and restart it"},
		"removed": {stored: heavy, want: "voters, replace its group.N and weight.N lines by group.1=1:2 weight.1=3 weight.2=1, and restart it"},
		"added":   {file: heavy, want: "voters, remove its group.N and weight.N lines, and restart it"},
	} {
		running := peermsg.Hello{Server: 1, Members: members, QuorumGroups: c.stored,
			File: peermsg.ConfigFile{Lines: lines + c.file, HasStoredRules: true}}
		late := peermsg.Hello{Server: 2, Members: members, QuorumGroups: c.file, File: peermsg.ConfigFile{Lines: lines + c.file}}
		if err := ExplainStoredVoters(late, running); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
