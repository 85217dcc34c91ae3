//go:build integration

package retire

import (
	"context"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/config"
	"troupe/cluster/health"
	"troupe/cluster/membership"
	"troupe/wire"
)

// files maps relative paths to contents. A path that ends with a slash is an empty directory.
type files map[string]string

func (f files) writeTo(t *testing.T, dir string) string {
	for name, content := range f {
		require.NoError(t, os.MkdirAll(filepath.Dir(dir+"/"+name), 0o755))
		if !strings.HasSuffix(name, "/") {
			require.NoError(t, os.WriteFile(dir+"/"+name, []byte(strings.ReplaceAll(content, "DIR/", dir+"/")), 0o644))
		}
	}
	return dir
}

func wantFiles(t *testing.T, dir string, want files) {
	t.Helper()
	got := files{}
	require.NoError(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, path))
		got[path] = string(content)
		return err
	}))
	if !maps.Equal(got, want) {
		t.Errorf("the files are %q, want %q", got, want)
	}
}

func TestOldData_BothDirectionsCompleteEveryInterruptedState(t *testing.T) {
	enabled := files{"version-2/log.1": "old"}
	disabled := files{"version-2": placeholderText, "version-2.retired/log.1": "old"}
	for name, state := range map[string]files{"enabled": enabled, "moved": {"version-2.retired/log.1": "old"}, "disabled": disabled} {
		t.Run(name, func(t *testing.T) {
			dir := state.writeTo(t, t.TempDir())
			require.NoError(t, disableData(dir, io.Discard))
			wantFiles(t, dir, disabled)
			if info, err := os.Stat(filepath.Join(dir, versionDir)); err != nil || name != "disabled" && info.Mode() != 0o444 {
				t.Errorf("got %v, %v, want a read-only plain file", info, err)
			}
			dir = state.writeTo(t, t.TempDir())
			require.NoError(t, Unfinish(t.Context(), &config.Config{DataDir: dir}, io.Discard))
			wantFiles(t, dir, enabled)
		})
	}
}

func TestOldData_IsFoundAfterARestoreHasMovedItAway(t *testing.T) {
	dir := files{"version-2.is-old.txt": "imported", "version-2.before-20270102T145950Z/log.1": "old"}.writeTo(t, t.TempDir())
	if !hasOldData(dir) || hasOldData(t.TempDir()) {
		t.Error("want ZooKeeper's directory to be found by the record of its import, and no other")
	}
}

func TestFindUnretired_NamesOnlyFilesOfAReplacedZooKeeper(t *testing.T) {
	const imported = "version-2.is-old.txt"
	for name, c := range map[string]struct {
		state files
		want  int
	}{
		"imported":            {state: files{imported: "", "version-2/log.1": ""}, want: 1},
		"never imported":      {state: files{"version-2/log.1": ""}},
		"an export":           {state: files{imported: "", "version-2/snapshot.1": ""}},
		"retired":             {state: files{imported: "", "version-2": placeholderText, "version-2.retired/log.1": ""}},
		"a directory again":   {state: files{"version-2/": "", "version-2.retired/log.1": ""}, want: 1},
		"deleted after a use": {state: files{imported: ""}},
	} {
		if got := findUnretired(&config.Config{DataDir: c.state.writeTo(t, t.TempDir())}, 0, func() bool { return true }); len(got) != c.want {
			t.Errorf("%s: got %v, want %d causes", name, got, c.want)
		}
	}
}

func TestUnfinish_PromisesTheOldTreeOnlyIfItsFilesAreBack(t *testing.T) {
	for want, state := range map[string]files{
		"with the tree of the migration": {"version-2": placeholderText, "version-2.retired/log.1": "old"},
		"its files are missing":          {"version-2": placeholderText},
	} {
		var out strings.Builder
		require.NoError(t, Unfinish(t.Context(), &config.Config{DataDir: state.writeTo(t, t.TempDir()), DataLogDir: t.TempDir()}, &out))
		if !strings.Contains(out.String(), want) {
			t.Errorf("with %v: got %q, want %q", state, &out, want)
		}
	}
}

func TestOldData_KeepsBothSetsIfZooKeeperHasWrittenNewFiles(t *testing.T) {
	both := files{"version-2/log.1": "new", "version-2.retired/log.1": "old"}
	c := &config.Config{DataDir: both.writeTo(t, t.TempDir())}
	if err := Unfinish(t.Context(), c, io.Discard); err == nil {
		t.Error("the reversal has succeeded, want a refusal")
	}
	wantFiles(t, c.DataDir, both)
	require.NoError(t, disableData(c.DataDir, io.Discard))
	require.NoError(t, Unfinish(t.Context(), c, io.Discard))
	wantFiles(t, c.DataDir, files{"version-2/log.1": "old", "version-2.retired-2/log.1": "new"})

	c.DataDir = files{"version-2/": "", "version-2.retired/log.1": "old"}.writeTo(t, t.TempDir())
	require.NoError(t, Unfinish(t.Context(), c, io.Discard))
	wantFiles(t, c.DataDir, files{"version-2/log.1": "old"})
}

func TestFollow_IsRemovedAndPutBack(t *testing.T) {
	for _, c := range []struct{ before, without, after string }{
		{before: "a=1\nfollow=x:1,y:1\nb=2\n", without: "a=1\nb=2\n", after: "a=1\nfollow=x:1,y:1\nb=2\n"},
		{before: "follow : x:1,\\\n  y:1\n# follow=z\nfollower=1\n", without: "# follow=z\nfollower=1\n", after: "follow=x:1,y:1\n# follow=z\nfollower=1\n"},
		{before: "follow=w:1\na=1\nfollow=x:1", without: "a=1", after: "follow=x:1\na=1"},
	} {
		line, _ := findFollow(c.before)
		r := record{Follow: line.Value, FollowLine: line.Line}
		without := withoutFollow(c.before)
		if after := r.withFollow(r.withFollow(without)); without != c.without || after != c.after {
			t.Errorf("%q becomes %q and then %q, want %q and %q", c.before, without, after, c.without, c.after)
		}
	}
	if got, want := (record{Follow: "x:1", FollowLine: 2}).withFollow("a=1\\\n2\n"), "follow=x:1\na=1\\\n2\n"; got != want {
		t.Errorf("in an edited file: got %q, want %q", got, want)
	}
}

func TestUnit_NamesTheConfigOnlyIfItStartsZooKeeper(t *testing.T) {
	dir := files{"zk/bin/zkServer.sh": "", "zk/conf/zoo.cfg": "", "env": "# a comment\nZOOCFG=\"/srv/b.cfg\"\n", "new/troupe": ""}.writeTo(t, t.TempDir())
	require.NoError(t, os.Symlink("troupe", dir+"/new/zkServer.sh"))
	for _, c := range []struct{ command, more, want string }{
		{command: "/etc/init.d/zookeeper start", want: packagedConfig},
		{command: "DIR/zk/bin/zkServer.sh start-foreground", want: "DIR/zk/conf/zoo.cfg"},
		{command: "DIR/zk/bin/zkServer.sh start other.cfg", more: "Environment=A=b ZOOCFGDIR=/srv", want: "/srv/other.cfg"},
		{command: "DIR/zk/bin/zkServer.sh --config /srv start", want: "/srv/zoo.cfg"},
		{command: "/bin/sh -c /opt/kafka/bin/zookeeper-server-start.sh config/zk.properties", more: "WorkingDirectory=/opt/kafka", want: "/opt/kafka/config/zk.properties"},
		{command: "/usr/bin/java org.apache.zookeeper.server.quorum.QuorumPeerMain $ZOOCFG", more: "EnvironmentFiles=DIR/env (ignore_errors=no)", want: "/srv/b.cfg"},
		{command: "/opt/unknown/zkServer.sh start"},
		{command: "DIR/new/zkServer.sh start /etc/zookeeper/conf/zoo.cfg"},
		{command: "/usr/bin/troupe backup /etc/zookeeper/conf/zoo.cfg"},
		{command: "/usr/bin/zookeeper-exporter --config /etc/zookeeper/conf/zoo.cfg"},
	} {
		shown := "Id=a.service\nExecStart={ path=/bin/x ; argv[]=" + c.command + " ; ignore_errors=no }\n" + c.more + "\n"
		if got, want := parseUnits(strings.ReplaceAll(shown, "DIR/", dir+"/"))[0].zooKeeperConfig(), strings.ReplaceAll(c.want, "DIR/", dir+"/"); got != want {
			t.Errorf("%s: got %q, want %q", c.command, got, want)
		}
	}
}

func TestUnit_HasTargetsAndStoppedServicesAsDependents(t *testing.T) {
	all := parseUnits("Id=zk.service\nNames=zk.service alias.service\nRequiredBy=stack.target zk.socket\n\n" +
		"Id=kafka.service\nRequires=sysinit.target alias.service\n\nId=other.service\nRequires=other-zk.service\n")
	if got, want := all[0].dependents(all), []string{"kafka.service", "stack.target"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPlan_AddsNoDropInToARecordedUnitThatNowRunsTroupe(t *testing.T) {
	p := plan{
		record: record{Units: []string{"reused.service", "zk.service"}},
		units:  []unit{{"Id": "masked-by-the-operator.service"}, {"Id": "zk.service"}},
	}
	if got, want := p.unitsForDropIn(), []string{"zk.service"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestResolveAlias_FollowsOnlyALinkToAService(t *testing.T) {
	dir := t.TempDir()
	for name, target := range map[string]string{"alias.service": "/usr/lib/systemd/system/troupe.service", "masked.service": os.DevNull} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"alias.service": "troupe.service", "masked.service": "masked.service", "plain.service": "plain.service"} {
		if got := resolveAlias(dir, name); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestUnit_HoldsOnlyItsOwnProcesses(t *testing.T) {
	for groups, want := range map[string]bool{
		"0::/system.slice/zookeeper.service\n":                                 true,
		"4:memory:/\n1:name=systemd:/system.slice/zookeeper.service/payload\n": true,
		"0::/system.slice/other-zookeeper.service\n":                           false,
		"0::/user.slice/user@1000.service/app.slice/zookeeper.service\n":       false,
		"": false,
	} {
		if got := (unit{"Id": "zookeeper.service"}).isIn(groups); got != want {
			t.Errorf("%q: got %t, want %t", groups, got, want)
		}
	}
}

func TestInstallation_IsABystanderUnlessTheServerHasReplacedIt(t *testing.T) {
	dir := files{"own/": "", "old/myid": "2\n", "members": "server.2=old2:2888:3888;2181\n"}.writeTo(t, t.TempDir())
	c := &config.Config{DataDir: dir + "/own", DataLogDir: dir + "/own", ClientAddress: "10.0.0.1", ClientPort: 2181, Follow: []string{"old2:2888"}}
	for _, z := range []struct {
		lines                            string
		isPrepared, isReplaced, competes bool
	}{
		{lines: "dataDir=DIR/old\nclientPort=2182"},
		{lines: "dataDir=DIR/old\nclientPort=2181\nclientPortAddress=10.0.0.2"},
		{lines: "dataDir=DIR/old\nserver.1=old2:2888:3888\nserver.2=old2:2889:3889"},
		{lines: "dataDir=DIR/old\nclientPort=2182", isPrepared: true, isReplaced: true},
		{lines: "dataDir=DIR/old/../own", isReplaced: true},
		{lines: "dataDir=DIR/old\nclientPort=2181", competes: true},
		{lines: "dataDir=DIR/old\ndynamicConfigFile=DIR/members", isReplaced: true, competes: true},
	} {
		path, preparedFrom := files{"zoo.cfg": z.lines}.writeTo(t, dir)+"/zoo.cfg", ""
		if z.isPrepared {
			preparedFrom = path
		}
		in, err := readInstallation(path, "")
		require.NoError(t, err)
		if isReplaced, competes := in.isReplacedBy(c, preparedFrom), in.competesWith(c); isReplaced != z.isReplaced || competes != z.competes {
			t.Errorf("%q: replaced = %t and competes = %t, want %t and %t", z.lines, isReplaced, competes, z.isReplaced, z.competes)
		}
	}
}

func TestInstallation_OfAnotherMemberIsLeftToItsOwnSuccessor(t *testing.T) {
	dir := files{"old/myid": "2\n", "zoo.cfg": "dataDir=DIR/old\nserver.2=host:2898:3898", "prepared.cfg": ""}.writeTo(t, t.TempDir())
	in, err := readInstallation(dir+"/zoo.cfg", "")
	require.NoError(t, err)
	for id, want := range map[wire.ServerID]bool{1: false, 2: true} {
		c := &config.Config{MyID: id, DataDir: dir + "/own", Follow: []string{"host:2888", "host:2898"}}
		if got := in.isReplacedBy(c, dir+"/prepared.cfg"); got != want {
			t.Errorf("replaced by server %d = %t, want %t", id, got, want)
		}
	}
}

func TestOldPeerAddresses_AreNoneOfTroupes(t *testing.T) {
	c := &config.Config{MyID: 1, Follow: []string{"a:2888", "b:2888"},
		Servers: []membership.Server{{ID: 1, Host: "a", QuorumPort: 2888, ElectionPort: 3888}, {ID: 2, Host: "b", QuorumPort: 2889, ElectionPort: 3888}}}
	for isInPlace, want := range map[bool][]string{false: {"b:2888"}, true: {"b:3888"}} {
		if got := oldPeerAddresses(c, isInPlace); !slices.Equal(got, want) {
			t.Errorf("in place = %t: got %v, want %v", isInPlace, got, want)
		}
	}
}

func TestWatchOldServers_WarnsFromTheCutoverUntilTheOldServerStops(t *testing.T) {
	t.Parallel()
	old, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer old.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var polls atomic.Int32
	warnings := make(chan health.Reason, 100)
	hasOwnLeader := func() bool { return polls.Add(1) > 1 }
	go WatchOldServers(ctx, &config.Config{Follow: []string{old.Addr().String()}}, hasOwnLeader, func(r health.Reason) { warnings <- r })
	if got := wait.Receive(t, warnings); !strings.Contains(got.Text, old.Addr().String()) || polls.Load() != 2 {
		t.Fatalf("got %q after %d polls, want a warning of %v after 2", got.Text, polls.Load(), old.Addr())
	}
	require.NoError(t, old.Close())
	wait.Until(t, "the warning ends", func() bool { return wait.Receive(t, warnings).Text == "" })
}
