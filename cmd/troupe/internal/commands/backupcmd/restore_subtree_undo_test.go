//go:build integration

package backupcmd

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

func TestUndo_RevertsAllRequestsOfACommand(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "forceSync=no", "jute.maxbuffer=20000")
	cfg := cmdtest.ConfigOf(s)
	deployment := func(first int, value string) []string {
		var text strings.Builder
		text.WriteString("/app:\n  data: root\n")
		for i := first; i < first+60; i++ {
			fmt.Fprintf(&text, "/app/n%d:\n  data: %s\n", i, strings.Repeat(value, 1000))
		}
		file := filepath.Join(t.TempDir(), "app.yaml")
		require.NoError(t, os.WriteFile(file, []byte(text.String()), 0o600))
		return []string{"import", file, "--server", s.Addr, "--overwrite", "--prune"}
	}
	content := func() string { return withoutCounters(exported(t, cfg, "--path", "/app")) }
	undoLast := func() {
		t.Helper()
		cmdtest.Expect(t, 0, " 0 conflicts", printedCommand(t, printedCommand(t, "log", "/app/n40", cfg)...)...)
	}
	cmdtest.Expect(t, 0, "not atomic", deployment(0, "a")...)
	good := content()
	for _, command := range [][]string{deployment(20, "b"), {"cli", "--server", s.Addr, "setAcl", "-R", "/app", "world:anyone:crwa"}} {
		cmdtest.Expect(t, 0, "", command...)
		bad := content()
		for i, want := range []string{good, bad, good} {
			if undoLast(); content() != want {
				t.Fatalf("%q, after %d undos:\n%s\nwant:\n%s", command, i+1, content(), want)
			}
		}
	}
}

func TestUndo_LeavesLaterChangesAloneUnlessToldOtherwise(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "forceSync=no")
	cfg, ctx, c := cmdtest.ConfigOf(s), wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	write := func(edits ...leafEdit) string {
		var ops []wire.Request
		for _, e := range edits {
			e.perms = wire.PermAll
			ops = append(ops, e.inMulti())
		}
		_, err := c.Multi(ctx, ops...)
		require.NoError(t, err)
		return c.LastZxid().String()
	}
	expectTree := func(want string) {
		t.Helper()
		var got []string
		paths := []string{"/set", "/new", "/new/later", "/dir", "/dir/gone"}
		leaves := readLeaves(ctx, t, c, paths)
		for _, path := range paths {
			if leaves[path].exists {
				got = append(got, path+"="+leaves[path].data)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
	write(leafEdit{path: "/set", data: "good"}, leafEdit{path: "/dir", data: "d"}, leafEdit{path: "/dir/gone", data: "g"})
	change := write(leafEdit{path: "/set", kind: editData, data: "bad"}, leafEdit{path: "/new"}, leafEdit{path: "/dir/gone", kind: editDelete})
	write(leafEdit{path: "/set", kind: editData, data: "bad"}, leafEdit{path: "/new/later"}, leafEdit{path: "/dir", kind: editDelete})

	undo := []string{"restore", cfg, "--undo", change}
	cmdtest.Expect(t, 1, "3 conflicts", printedCommand(t, undo...)...)
	expectTree("/set=bad /new= /new/later=")
	saved := printedCommand(t, append(undo, "--overwrite", "--save-plan", filepath.Join(t.TempDir(), "plan"))...)
	cmdtest.Expect(t, 1, "1 conflicts", saved...)
	expectTree("/set=good /new= /new/later= /dir=d /dir/gone=g")

	cmdtest.Expect(t, 1, "has changed no persistent znode at or below /other", append(undo, "--path", "/other")...)
	cmdtest.Expect(t, 1, "no request with zxid 0x999", "restore", cfg, "--undo", "0x999")
	cmdtest.Expect(t, 1, "by the session of", "restore", cfg, "--undo", change+"..0x999")
	cmdtest.Expect(t, 2, "is later than", "restore", cfg, "--undo", "0x9..0x8")
	cmdtest.Expect(t, 2, "cannot be combined with --undo", append(undo, "--as", "/copy")...)
}

func TestUndo_ReportsARecreatedParentAsAConflict(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "forceSync=no")
	for _, command := range []string{"create /app old", "create /app/child", "deleteall /app"} {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, strings.Fields(command)...)...)
	}
	undo := printedCommand(t, "log", "/app", cmdtest.ConfigOf(s))
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "/app", "new")
	cmdtest.Expect(t, 1, "Applied: 1 created, 0 overwritten, 1 conflicts", printedCommand(t, undo...)...)
}

func TestUndo_OverwritesOnlyWhatTheChangeHasAltered(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "forceSync=no")
	ctx, c := wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	const restricted = wire.PermAll &^ wire.PermDelete
	var change wire.Zxid
	for i, edits := range [][]leafEdit{
		{{path: "/acl", data: "old", perms: wire.PermAll}, {path: "/data", data: "old", perms: wire.PermAll}},
		{{path: "/acl", kind: editACL, perms: restricted}, {path: "/data", kind: editData, data: "bad"}},
		{{path: "/acl", kind: editData, data: "later"}, {path: "/data", kind: editACL, perms: restricted}},
	} {
		_, err := c.Multi(ctx, edits[0].inMulti(), edits[1].inMulti())
		require.NoError(t, err)
		if i == 1 {
			change = c.LastZxid()
		}
	}
	undo := []string{"restore", cmdtest.ConfigOf(s), "--undo", change.String()}
	cmdtest.Expect(t, 1, "2 conflicts", printedCommand(t, undo...)...)
	cmdtest.Expect(t, 0, "2 overwritten", printedCommand(t, append(undo, "--overwrite")...)...)
	want := map[string]leafState{
		"/acl":  {exists: true, data: "later", perms: wire.PermAll},
		"/data": {exists: true, data: "old", perms: restricted},
	}
	if got := readLeaves(ctx, t, c, []string{"/acl", "/data"}); !maps.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// A mirror shows null data as a directory, and empty data as a file.
func TestUndo_TellsNullFromEmptyData(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "forceSync=no")
	ctx, c := wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	for _, request := range []wire.Request{&wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: wire.OpenACL}, &wire.SetData{Path: "/a", Data: []byte{}, Version: -1}} {
		_, err := c.Do(ctx, request)
		require.NoError(t, err)
	}
	for _, wantNull := range []bool{true, false} {
		cmdtest.Expect(t, 0, "1 overwritten", printedCommand(t, printedCommand(t, "log", "/a", cmdtest.ConfigOf(s))...)...)
		if data, _, err := c.Get(ctx, "/a", false); err != nil || (data == nil) != wantNull {
			t.Errorf("got %#v and %v, want null data: %t", data, err, wantNull)
		}
	}
}

func TestUndo_BringsBackAContainerThatTheServerHasRemoved(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "znode.container.checkIntervalMs=50")
	cfg, ctx, c := cmdtest.ConfigOf(s), wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "-c", "/queue", "settings")
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "-s", "/queue/job-", "work")
	before := exported(t, cfg, "--path", "/queue")
	require.NoError(t, c.Delete(ctx, "/queue/job-0000000000", -1))
	wait.Within(t, cmdtest.Timeout, "the server has removed the container", func() bool {
		_, err := c.Exists(ctx, "/queue", false)
		return errors.Is(err, wire.NoNode)
	})
	cmdtest.Expect(t, 0, "Applied: 2 created", printedCommand(t, printedCommand(t, "log", "/queue", "--below", cfg)...)...)
	if got := exported(t, cfg, "--path", "/queue"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
}

func TestUndo_BringsBackAnExpiredZnode(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, "admin.enableServer=false", "extendedTypesEnabled=true", "znode.container.checkIntervalMs=50")
	ctx, c := wait.WithTimeout(t, cmdtest.Timeout), cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "create", "-t", "1", "/lease", "holder")
	wait.Within(t, cmdtest.Timeout, "the znode has expired", func() bool {
		_, err := c.Exists(ctx, "/lease", false)
		return errors.Is(err, wire.NoNode)
	})
	cmdtest.Expect(t, 0, "Applied: 1 created", append(printedCommand(t, "log", "/lease", cmdtest.ConfigOf(s)), "--apply")...)
}

func TestRestoreSubtree_IsDisabledByTheZooCfgOfTheEnvironment(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1", "admin.restore.enabled=false")
	c := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	cmdtest.Create(t, c, "/a", wire.ModePersistent)
	restore := []string{"restore", "--path", "/a", "--zxid", c.LastZxid().String(), "--as", "/b", "--apply"}
	for _, run := range []struct{ env, args []string }{{args: []string{"--server", s.Addr}}, {env: []string{"TROUPE_SERVER=" + s.Addr}}} {
		out, err := cmdtest.RunWithEnvironment(t, t.TempDir(), append(run.env, "TROUPE_CONFIG="+cmdtest.ConfigOf(s)), append(restore, run.args...)...)
		if err == nil || !strings.Contains(out+err.Error(), "admin.restore.enabled=false") {
			t.Errorf("%v: got %v and %s, want a refusal", run, err, out)
		}
	}
}
