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
		"a server with data": {lines: lines, last: 9, want: "Give server 2 the lines of those voters and its own line with ':observer'"},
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
