//go:build integration

package cli

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"troupe/actors/actortest/require"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/cmd/troupe/internal/cmdutil/output"
)

// scriptCase is a script, with what it prints.
type scriptCase struct {
	script, stdout string
	stderr         string // a part of it; "" if there must be none
	fails          bool
}

func checkScripts(t *testing.T, server string, cases []scriptCase) {
	t.Helper()
	for _, c := range cases {
		out, errs, err := runOnce(t.Context(), server, strings.NewReader(c.script))
		hasStderr := strings.Contains(errs, c.stderr) && (errs == "") == (c.stderr == "")
		if out != c.stdout || !hasStderr || errors.Is(err, output.ErrFailed) != c.fails {
			t.Errorf("got stdout %q, stderr %q, error %v; want %#v", out, errs, err, c)
		}
	}
}

func TestCd_MakesPathsRelative(t *testing.T) {
	server := inmemory.Start(t).Addr()
	const absoluteOnly = "Path must start with / character"
	checkScripts(t, server, []scriptCase{
		{script: "put /a/b/c 1"},
		{script: "ls a", stderr: absoluteOnly, fails: true},
		{script: "ls", stderr: "ls [-s]", fails: true},
		{script: "cd a\nls\nls b/\nget ./b/c\ncd b/c\nls ../..\ncd ../../../..\nls a\ncd /a/b/\nls\ncd\nls a", stdout: "[b]\n[c]\n1\n[b]\n[b]\n[c]\n[b]\n"},
		{script: "cd /a\ncreate q\ncreate -s q/\nset q b\ncat q\ndeleteall q", stdout: "Created /a/q\nCreated /a/q/0000000000\nb"},
		{script: "cd /a\ndeleteall", stderr: "deleteall path", fails: true},
		{script: "cd /a\ndeleteall ''", stderr: "Path length", fails: true},
		{script: "cd /a\ncd /typo\ndeleteall b\ncd b\ndeleteall c\ncd /a\nls b", stdout: "[c]\n", stderr: "the last cd has failed", fails: true},
		{script: "cd /a\ncd '/other\ndeleteall b\nls /a", stdout: "[b]\n", stderr: "the last cd has failed", fails: true},
		{script: "cd /a\nget 'b\nls b", stdout: "[c]\n", stderr: "closing quote", fails: true},
		{script: "cd /a\nconnect " + server + "\nls b", stdout: "[c]\n"},
		{script: "cd /a\nconnect " + server + "/a\nls b", stderr: absoluteOnly, fails: true},
	})
}

func TestCd_AppliesToEveryCommandWithAPath(t *testing.T) {
	for name, c := range commands {
		hasPath := strings.Contains(c.usage, "path") && name != "cd" && name != "reconfig" // whose path is a file's
		if hasPath != (c.path != noPath) {
			t.Errorf("%s has the usage %q, but its field path is %d", name, c.usage, c.path)
		}
	}
}

func TestCd_ShowsInThePromptAndInCompletions(t *testing.T) {
	s := newShell(shellOptions{server: inmemory.Start(t).Addr(), timeout: time.Minute}, newPrinter(io.Discard, io.Discard), true)
	require.NoError(t, s.openFirstSession(t.Context()))
	defer func() { require.NoError(t, s.disconnect(t.Context())) }()
	require.NoError(t, s.executeLine(t.Context(), "cd /zookeeper"))
	if got := s.prompt()(); !strings.HasSuffix(got, " /zookeeper 1] ") {
		t.Errorf("prompt = %q, want the working znode in it", got)
	}
	for typed, want := range map[string]string{"get q": "get quota", "cd ../zookeeper/c": "cd ../zookeeper/config", "ls /zo": "ls /zookeeper", "help q": "help q"} {
		if got := s.complete(t.Context(), line{before: typed}).before; got != want {
			t.Errorf("%q is completed to %q, want %q", typed, got, want)
		}
	}
}

func TestSet_RefusesSurplusWords(t *testing.T) {
	checkScripts(t, inmemory.Start(t).Addr(), []scriptCase{
		{script: "put /a 1\nset /a '{\"x\": 2}' -v 0\ncat /a", stdout: `{"x": 2}`},
		{script: "set /a {\"x\": 3}", stderr: "the data has several words", fails: true},
		{script: "cat /a", stdout: `{"x": 2}`},
	})
}

func TestDu_RanksByZnodes(t *testing.T) {
	checkScripts(t, inmemory.Start(t).Addr(), []scriptCase{
		{script: "put /a/large 12345\nput /a/many/b/c ''\ndu /a", stdout: "5\t1\t/a/large\n0\t3\t/a/many\n5\t5\t/a\n"},
		{script: "du -n /a", stdout: "0\t3\t/a/many\n5\t1\t/a/large\n5\t5\t/a\n"},
	})
}

func TestFind_OnTroupe(t *testing.T) { checkFind(t, inmemory.Start(t).Addr()) }

func TestFind_OnZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	s, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), JVMHeap: "128m", ClassPath: servertest.ClassPath(t)})
	require.NoError(t, err)
	t.Cleanup(func() { s.Kill() })
	checkFind(t, s.Addr)
}

func checkFind(t *testing.T, server string) {
	checkScripts(t, server, []scriptCase{
		{script: "put /a/app.xml host=db1\nput /a/b/db.xml host=DB1\nput /p/hidden/db db1\nput /p/open db1\nsetAcl /p/hidden world:anyone:a"},
		{script: "cd /a/b\nfind", stdout: "/a/b\n/a/b/db.xml\n"},
		{script: "find /a -name *.xml", stdout: "/a/app.xml\n/a/b/db.xml\n"},
		{script: "find /a db", stdout: "/a/b/db.xml\n"},
		{script: "find /a -data db1", stdout: "/a/app.xml\n"},
		{script: "find /a -i -data db1 -name DB", stdout: "/a/b/db.xml\n"},
		{script: "find /a -data nowhere"},
		{script: "find /a xml -limit 1", stdout: "/a/app.xml\n", stderr: "more znodes match"},
		{script: "find /p -data db1", stdout: "/p/open\n", stderr: "1 znode(s) could not be read", fails: true},
		{script: "find /p -name db", stderr: "1 znode(s) could not be read", fails: true},
		{script: "find /none", stderr: "Node does not exist: /none", fails: true},
		{script: "find /a -name ''", stderr: "Missing argument", fails: true},
		{script: "find /a -limit 0", stderr: "positive", fails: true},
	})
	got, _ := runCounted(t, shellOptions{json: true}, server, "/a", "find / db")
	const want = `{"found":"/b/db.xml"}
{"command":"find","limited":false,"matches":1,"ok":true,"path":"/","searched":4,"unreadable":0}
`
	if got != want {
		t.Errorf("with --json and a chroot, find prints\n%swant\n%s", got, want)
	}
}
