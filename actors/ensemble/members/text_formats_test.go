package members

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cluster/bootstrap"
	"troupe/cluster/membership"
	"troupe/persistence/metadata"
	"troupe/wire/schema"
)

// Servers of different releases compare these texts, and read each other's files. So the golden files, which have the
// texts of release 0.8.0, must never change.
func TestMembershipText_IsThatOfEarlierReleases(t *testing.T) {
	for name, lines := range map[string]string{
		"plain":        "server.10=zk10:2888:3888:observer\nserver.2=zk2:2888:3888;2181\nserver.1=0.0.0.0:2888:3888:PARTICIPANT\n",
		"addresses":    "server.1=[fd00::1]:2888:3888;[::]:2181;2281\nserver.2=b:1:2|a:3:4;;10.0.0.2:2281\n",
		"groups":       "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nweight.3=0\ngroup.7=2:1\ngroup.2=3\n",
		"self-managed": "why=server 4 joins\nheld=true\nlast=4\nserver.1=a:1:2;2181\nserver.4=d:1:2:observer;2181\n",
	} {
		l, err := membership.Parse(lines)
		require.NoError(t, err)
		want, err := os.ReadFile(filepath.Join("testdata", name+".golden"))
		require.NoError(t, err)
		if got := textsOf(t, l); got != string(want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
		}
	}
}

// textsOf returns a membership in each form in which it is stored or sent.
func textsOf(t *testing.T, l membership.Membership) string {
	var all strings.Builder
	add := func(place string, text any) { fmt.Fprintf(&all, "%s\n\t%q\n", place, text) }
	c := l.QuorumConfig()
	add("Hello, discovery and health answers", l.String())
	add("groups in a Hello", c.Groups.String(c.Voters))
	add("QuorumRules message", c.Rules())
	add("request to join", l.Servers[0].Endpoints())
	add("bootstrap", bootstrap.InitialCluster("disk "+l.Servers[1].Endpoints()+"\n").Membership())
	add("log record", schema.MembershipChange{OldMembership: membership.FormatServers(l.Servers[:1]), NewMembership: l.String()}.Encode())
	var cfg config.Config
	cfg.Servers = l.Servers
	cfg.Groups = l.Groups
	cfg.Reconfig = true
	add("/zookeeper/config", cfg.ConfigZnodeData())
	add("zoo.cfg.dynamic", dynamicFileText(l))
	dir := t.TempDir()
	require.NoError(t, metadata.SetMembership(dir, nil, metadata.Membership{DiskID: "disk", ServerID: 1, Config: l.String()}))
	require.NoError(t, metadata.SetQuorumRules(dir, nil, append(c.Rules(), c.Rules()...)))
	for _, name := range []string{"membership", "voters"} {
		text, err := os.ReadFile(filepath.Join(dir, "troupe", name))
		require.NoError(t, err)
		add("file "+name, text)
	}
	return all.String()
}
