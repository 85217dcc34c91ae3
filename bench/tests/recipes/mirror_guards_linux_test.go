//go:build integration

package recipes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

func (o observer) delete(path string) {
	o.t.Helper()
	require.NoError(o.t, o.conn().Delete(wait.Context(o.t), path, client.AnyVersion))
}

func expectFile(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Fatalf("%s has %q (%v), want %q", path, got, err, want)
	}
}

// fileWith creates a file in a new directory.
func fileWith(t *testing.T, content string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "app's file")
	require.NoError(t, os.WriteFile(file, []byte(content), 0o644))
	return file
}

func TestMirror_CheckKeepsARejectedValueOut(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	o, file, allowed := observe(t, server), fileWith(t, "old"), fileWith(t, "good\n")
	o.create("/config", "bad")
	check := `echo "checking $(cat "$1")"; grep -qxFf "` + allowed + `" "$1"`
	troupe(t, server, "mirror", "--once", "--check", check, "/config", file, "--", "false").expectExit(1, "has rejected the new content")
	troupe(t, server, "mirror", "--once", "--check", "sleep 300", "--reload-timeout=10ms", "/config", file).expectExit(1, `does not use "$1"`)
	troupe(t, server, "mirror", "--check", "", "/config", file).expectExit(2, "--check is empty")
	if entries, err := os.ReadDir(filepath.Dir(file)); err != nil || len(entries) != 1 {
		t.Errorf("the directory has %v (%v), want only the file", entries, err)
	}

	mirror := troupe(t, server, "mirror", "--check", check, "/config", file, "--", "sh", "-c", `echo "reload $(cat "$0")"`, file)
	mirror.line("troupe mirror: the check command has rejected")
	expectFile(t, file, "old")
	o.set("/config", "good")
	mirror.line("reload good")
	o.set("/config", "later")
	wait.Until(t, "the second rejection is reported", func() bool { return strings.Count(mirror.output.String(), "has rejected") == 2 })
	expectFile(t, file, "good")
	require.NoError(t, os.WriteFile(allowed, []byte("later\n"), 0o644)) // the cause was temporary
	mirror.line("reload later")
	if out := mirror.output.String(); strings.Count(out, "reload ") != 2 || strings.Count(out, "checking later") != 1 {
		t.Error("want two reloads, and the output of a repeated check once")
	}
}

func TestMirror_NeverEmptiesAFileSilently(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	o, plain, guarded := observe(t, server), fileWith(t, "old\n"), fileWith(t, "old\n")
	troupe(t, server, "mirror", "--once", "--instances", "/web", plain).expectExit(1, "/web: the znode does not exist")
	troupe(t, server, "mirror", "--once", "--instances", "/web", plain+".new").expectExit(0, "/web does not exist")
	expectFile(t, plain+".new", "")
	troupe(t, server, "mirror", "--min-instances=1", "/web", plain).expectExit(2, "needs --instances")

	plainMirror := troupe(t, server, "mirror", "--instances", "/web", plain)
	guardedMirror := troupe(t, server, "mirror", "--instances", "--min-instances=2", "/web", guarded)
	plainMirror.line("troupe mirror: /web: the znode does not exist")
	expectFile(t, plain, "old\n")
	create := func(path string, acl []wire.ACL) wire.Request {
		return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: acl}
	}
	unreadable := []wire.ACL{{Perms: wire.PermWrite, ID: wire.OpenACL[0].ID}}
	_, err := o.conn().Multi(t.Context(), create("/web", wire.OpenACL), create("/web/a", wire.OpenACL), create("/web/hidden", unreadable))
	require.NoError(t, err)
	awaitFile(t, plain, "a\n")
	plainMirror.line("troupe mirror: leaving out the instance hidden: its ACL")
	guardedMirror.line("troupe mirror: /web: too few instances (1,")
	expectFile(t, guarded, "old\n")
	o.create("/web/b", "")
	awaitFile(t, guarded, "a\nb\n")

	for _, path := range []string{"/web/hidden", "/web/a", "/web/b", "/web"} {
		o.delete(path)
	}
	plainMirror.line("troupe mirror: /web has no instances")
	expectFile(t, plain, "")
	guardedMirror.line("troupe mirror: /web: too few instances (the list is empty")
	expectFile(t, guarded, "a\nb\n")

	o.create("/empty", "")
	troupe(t, server, "mirror", "--once", "/empty", fileWith(t, "old")).expectExit(0, "/empty has no data")
}

func TestMirror_WarnsOfANewEmptyListOnlyIfNoInstanceComes(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	o, dir := observe(t, server), t.TempDir()
	mistyped := troupe(t, server, "mirror", "--instances", "/wbe", filepath.Join(dir, "wbe"))
	file := filepath.Join(dir, "web")
	mirror := troupe(t, server, "mirror", "--instances", "/web", file, "--", "sh", "-c", `echo "reload [$(cat "$0")]"`, file)
	mirror.line("reload []")
	o.create("/web", "")
	o.create("/web/a", "")
	mirror.line("reload [a]")
	if mirror.printed("troupe mirror:") {
		t.Errorf("a mirror that starts just before its first instance warns:\n%s", mirror.output.String())
	}
	o.delete("/web/a")
	mirror.line("troupe mirror: /web has no instances")
	mistyped.line("troupe mirror: /wbe does not exist")
}
