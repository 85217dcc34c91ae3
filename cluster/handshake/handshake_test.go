package handshake

import (
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/cluster/node"
	"troupe/cluster/quorum"
	"troupe/wire"
	"troupe/wire/peermsg"
)

func TestCheckData_ExplainsWhyTwoServersMustNotLink(t *testing.T) {
	live := func(cluster string) peermsg.Hello {
		return peermsg.Hello{ClusterID: cluster, Leaderless: true, StoredData: peermsg.DataSummary{ClusterID: cluster, LastZxid: 7}}
	}
	own := LocalState{Hello: live("a"), MayIncludeStandaloneLog: func(wire.Zxid) bool { return false }}
	for name, c := range map[string]struct {
		peer peermsg.Hello
		want Verdict
	}{
		"same cluster":            {live("a"), Accepted},
		"empty":                   {peermsg.Hello{}, Accepted},
		"other cluster":           {live("b"), UnrelatedData},
		"standalone data":         {live(""), UnrelatedData},
		"other cluster, lost log": {peermsg.Hello{ClusterID: "b"}, ClusterIDMismatch},
		"restored":                {peermsg.Hello{ClusterID: node.ImportedClusterID, Restore: peermsg.RestorePoint{ID: "x"}}, RestoreConflict},
	} {
		if got, err := CheckData(own, c.peer); got != c.want || (err == nil) != (got == Accepted) {
			t.Errorf("%s: CheckData = %d, %v; want %d", name, got, err, c.want)
		}
	}
}

func TestCheckQuorumRule_RejectsDisjointQuorums(t *testing.T) {
	hello := func(groups string, version uint64) peermsg.Hello {
		return peermsg.Hello{QuorumGroups: groups, ConfigVersion: version, Members: []peermsg.Member{{ID: 1, Voter: true}, {ID: 2, Voter: true},
			{ID: 3, Voter: true}}}
	}
	const heavy = "group.1=1:2:3\nweight.3=3\n"
	for name, c := range map[string]struct {
		peer     peermsg.Hello
		rejected bool
	}{
		"same rule":                 {hello("", 0), false},
		"one server is a quorum":    {hello(heavy, 0), true},
		"after a reconfiguration":   {hello(heavy, 5), false},
		"other voters":              {peermsg.Hello{Members: Members(voters(3))}, true},
		"groups that do not decode": {hello("group.1=x", 0), true},
	} {
		if err := CheckQuorumRule(hello("", 0), c.peer); (err != nil) != c.rejected {
			t.Errorf("%s: CheckQuorumRule = %v, want rejected = %t", name, err, c.rejected)
		}
	}
}

func TestLeaderSetsVoters_ExcludesServersThatCountByTheirFile(t *testing.T) {
	const lines = "server.1=a:1:2\n"
	data := peermsg.DataSummary{LastZxid: 1}
	member := peermsg.Hello{File: peermsg.ConfigFile{Lines: lines, HasStoredRules: true}, StoredData: data}
	empty := peermsg.Hello{File: peermsg.ConfigFile{Lines: lines}}
	withLog := func(standalone peermsg.LogFingerprint) peermsg.Hello {
		return peermsg.Hello{File: empty.File, StoredData: data, SplitBrainInfo: &peermsg.SplitBrainInfo{StandaloneLog: standalone}}
	}
	for name, c := range map[string]struct {
		a, b peermsg.Hello
		want bool
	}{
		"two members":               {member, member, true},
		"a dynamic configuration":   {peermsg.Hello{ConfigVersion: 5}, empty, true},
		"a new server":              {member, empty, true},
		"two empty servers":         {empty, empty, false},
		"data without stored rules": {member, peermsg.Hello{File: empty.File, StoredData: data}, false},
		"a standalone clone":        {member, withLog(peermsg.LogFingerprint{Zxid: 1}), true},
		"a member without rules":    {member, withLog(peermsg.LogFingerprint{}), false},
		"a self-managed server":     {member, peermsg.Hello{}, false},
	} {
		if LeaderSetsVoters(c.a, c.b) != c.want || LeaderSetsVoters(c.b, c.a) != c.want {
			t.Errorf("%s: want %t in both directions", name, c.want)
		}
	}
}

func voters(ids ...wire.ServerID) quorum.Config { return quorum.Config{Voters: ids} }

// An operator who follows the remedy on the wrong server moves the live data away.
func TestCheckClusterID_GivesTheRemedyForTheImportedSide(t *testing.T) {
	for _, c := range []struct{ own, theirs, want string }{
		{node.ImportedClusterID, "a", "to a safe place on this server"},
		{"a", node.ImportedClusterID, "to a safe place on server 2"},
		{"zookeeper-a", "zookeeper-b", "restore the same backup"},
		{"zookeeper-a", "b", "another ensemble"},
		{"a", "zookeeper-b", "another ensemble"},
	} {
		err := CheckClusterID(c.own, peermsg.Hello{Server: 2, ClusterID: c.theirs})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "restore") != strings.Contains(c.want, "restore") {
			t.Errorf("%s and %s: %v, want %q and no other remedy", c.own, c.theirs, err, c.want)
		}
	}
}

// Servers 1 and 2 are a quorum of three voters, and servers 3 to 5 a quorum of five.
func TestHasOtherVoters_StopsOnlyANewServerBesideARunningEnsemble(t *testing.T) {
	three := voters(1, 2, 3)
	five := voters(1, 2, 3, 4, 5)
	newServer, err := five.WithStoredRules(nil)
	require.NoError(t, err)
	member, err := five.WithStoredRules(five.Rules())
	require.NoError(t, err)
	for name, c := range map[string]struct {
		own, peer           quorum.Config
		peerHadLeader, want bool
	}{
		"a new server":            {newServer, three, true, true},
		"the same voters":         {newServer, five, true, false},
		"the peer is new too":     {newServer, three, false, false},
		"a member":                {member, three, true, false},
		"a dynamic configuration": {five, three, true, false},
	} {
		peer := peermsg.Hello{Members: Members(c.peer), File: peermsg.ConfigFile{HasStoredRules: c.peerHadLeader}}
		if got := HasOtherVoters(c.own, peer); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestListedRule_IsKnownOnlyIfTheHelloTellsTheFile(t *testing.T) {
	members := Members(voters(1, 2))
	for name, c := range map[string]struct {
		hello peermsg.Hello
		want  quorum.Config
	}{
		"the file's lines":           {peermsg.Hello{Members: members, File: peermsg.ConfigFile{Lines: "server.1=a:2888:3888\n"}}, voters(1)},
		"a self-managed server":      {peermsg.Hello{Members: members}, voters(1, 2)},
		"a voter that is sent twice": {peermsg.Hello{Members: append(members, members[0])}, voters(1, 2)},
		"a dynamic configuration":    {hello: peermsg.Hello{Members: members, ConfigVersion: 5}},
	} {
		want := c.want.QuorumRuleText()
		files := FilesOf([]*peermsg.Hello{&c.hello})
		if got := ListedRule(c.hello).Text; got != want || (len(files) == 0) != (want == "") {
			t.Errorf("%s: got %q and %d files, want %q", name, got, len(files), want)
		}
	}
}

func TestFileOf_TellsWhichLinesTheFileWasEditedFrom(t *testing.T) {
	h := peermsg.Hello{File: peermsg.ConfigFile{Lines: "server.1=a:2888:3888\n"},
		SharedSettings: []peermsg.Setting{{Key: peermsg.EditOfKey, Value: "earlier"}, {Key: "tickTime", Value: "2000"}}}
	if f, known := FileOf(h); !known || f.EditOf != "earlier" {
		t.Errorf("got %+v, %t; want an edit of the earlier lines", f, known)
	}
}

func TestCheckData_TellsALaterRestoreFromADiskThatARecoveryLeftOut(t *testing.T) {
	data := peermsg.DataSummary{LastZxid: 7}
	backup := peermsg.RestorePoint{ID: "backup"}
	recovered := &peermsg.SplitBrainInfo{LastZxid: 7, Recovery: &peermsg.Recovery{Origins: []string{"former"}, Zxid: 5}}
	own := LocalState{Hello: peermsg.Hello{ClusterID: "zookeeper-a", StoredData: data, SplitBrainInfo: recovered},
		MayIncludeStandaloneLog: func(wire.Zxid) bool { return false }}
	for name, c := range map[string]struct {
		peer peermsg.Hello
		want Verdict
	}{
		"restored since":               {peermsg.Hello{ClusterID: "zookeeper-b", StoredData: data, Restore: backup}, RestoreConflict},
		"left out":                     {peermsg.Hello{ClusterID: "former", StoredData: data, Restore: backup}, RecoveryConflict},
		"recovered, no cluster id yet": {peermsg.Hello{StoredData: data, SplitBrainInfo: recovered}, Accepted},
	} {
		if got, err := CheckData(own, c.peer); got != c.want {
			t.Errorf("%s: CheckData = %d, %v; want %d", name, got, err, c.want)
		}
	}
}
