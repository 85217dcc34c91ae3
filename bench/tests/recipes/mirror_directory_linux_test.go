//go:build integration

package recipes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

var firstFiles = files{"a": "1", "sub/b": "2"}

// createConf gives /conf the firstFiles.
func (o observer) createConf() {
	o.create("/conf", "")
	o.create("/conf/a", "1")
	o.create("/conf/sub", "")
	o.create("/conf/sub/b", "2")
}

func expectModes(t *testing.T, dir string, want map[string]fs.FileMode) {
	t.Helper()
	for name, mode := range want {
		if info, err := os.Stat(filepath.Join(dir, name)); err != nil || info.Mode().Perm() != mode {
			t.Errorf("%s is %v (%v), want the mode %#o", name, info, err, mode)
		}
	}
}

func TestMirrorDirectory_TheCommandLineChoosesBetweenFileAndDirectory(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	o := observe(t, server)
	troupe(t, server, "mirror", "--once", "/conf", dir+"/missing/").expectExit(1, "the znode does not exist")
	o.createConf()
	troupe(t, server, "mirror", "--once", "/conf", dir+"/file").expectExit(0, "for a directory, delete it")
	troupe(t, server, "mirror", "--once", "/conf", dir+"/file/").expectExit(1, "not a directory")
	troupe(t, server, "mirror", "--once", "/conf/a", dir+"/leaf/").expectExit(0, "has no children")
	o.create("/conf/.git", "")
	o.create("/conf/.git/config", "x")
	o.create("/conf/..data", "x")
	o.set("/conf/sub", "own")
	troupe(t, server, "mirror", "--once", "/", dir+"/all/").expectExit(0, `leaving out the znode "/conf/..data"`)
	awaitFiles(t, dir, files{"file": "", "leaf/zknode.data": "1", "all/conf/a": "1", "all/conf/sub/b": "2", "all/conf/sub/zknode.data": "own"})
}

func TestMirrorDirectory_RefusesForeignFilesAndASecondMirror(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	o := observe(t, server)
	o.createConf()
	require.NoError(t, errors.Join(os.WriteFile(dir+"/a", []byte("1"), 0o600), os.Mkdir(dir+"/.git", 0o700), os.WriteFile(dir+"/.git/HEAD", nil, 0o600)))
	troupe(t, server, "mirror", "/conf", dir).expectExit(1, dir+"/a was not written by a mirror")
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 2 {
		t.Errorf("the refused directory has %v (%v), want nothing new", entries, err)
	}
	require.NoError(t, os.Remove(dir+"/a"))
	mirror := troupe(t, server, "mirror", "/conf", dir, "--", "echo", "reloaded")
	mirror.line("reloaded")
	troupe(t, server, "mirror", "/conf", dir).expectExit(1, "is kept by another mirror")

	require.NoError(t, os.WriteFile(dir+"/sub/notes", []byte("mine"), 0o600))
	o.set("/conf/a", "new")
	mirror.line("troupe mirror: " + dir + "/sub/notes was not written by a mirror")
	awaitFiles(t, dir, files{".git/HEAD": "", "a": "1", "sub/b": "2", "sub/notes": "mine"})
	require.NoError(t, os.Remove(dir+"/sub/notes"))
	awaitFiles(t, dir, files{".git/HEAD": "", "a": "new", "sub/b": "2"})
}

func TestMirrorDirectory_ChecksAndRepeatsAFailedReloadAfterARestart(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	o := observe(t, server)
	o.createConf()
	once := func(reload ...string) *process {
		return troupe(t, server, append([]string{"mirror", "--once", "--check", `grep -qx 2 "$1/sub/b"`, "/conf", dir, "--"}, reload...)...)
	}
	once("false").expectExit(1, "the reload command false has failed")
	once("echo", "reloaded").expectExit(0, "reloaded")
	once("false").expectExit(0, "")
	o.create("/conf/new", "")
	o.set("/conf/sub/b", "bad")
	once("false").expectExit(1, "has rejected the new content")
	awaitFiles(t, dir, firstFiles)
}

func TestMirrorDirectory_IsPrivateWithCredentialsAndKeepsPermissions(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()+"/conf/"
	o := observe(t, server)
	o.createConf()
	once := func(flags ...string) *process {
		return troupe(t, server, append([]string{"mirror", "--once", "--auth=digest:alice:password", "/conf", dir}, flags...)...)
	}
	once().expectExit(0, "created with mode 0600")
	expectModes(t, dir, map[string]fs.FileMode{".": 0o700, "a": 0o600, "sub": 0o700, "sub/b": 0o600})
	once("--mode=0640").expectExit(0, "")
	expectModes(t, dir, map[string]fs.FileMode{".": 0o750, "..troupe": 0o750, "..data": 0o750, "a": 0o640, "sub": 0o750, "sub/b": 0o640})
	require.NoError(t, errors.Join(os.Chmod(dir+"a", 0o755), os.Chmod(dir+"sub", 0o710)))
	o.set("/conf/a", "new")
	o.create("/conf/c", "")
	once().expectExit(0, "")
	expectModes(t, dir, map[string]fs.FileMode{"a": 0o755, "c": 0o600, "sub": 0o710, "sub/b": 0o640})
}

func TestMirrorDirectory_UndoesLocalChanges(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t).Addr()
	observe(t, server).createConf()
	mirrors := map[string]*process{}
	for _, change := range []func(dir string) error{
		func(dir string) error { return os.WriteFile(dir+"/a", []byte("9"), 0) },
		func(dir string) error { return os.Rename(fileWith(t, "edited"), dir+"/a") },
		func(dir string) error { return os.Remove(dir + "/sub/b") },
		func(dir string) error { return os.Remove(dir + "/sub") },
		func(dir string) error { return os.Remove(dir + "/..data") },
		func(dir string) error { return os.Rename(dir, dir+".old") },
	} {
		dir := t.TempDir() + "/conf"
		mirrors[dir] = troupe(t, server, "mirror", "/conf", dir+"/", "--", "echo", "reloaded")
		mirrors[dir].line("reloaded")
		require.NoError(t, change(dir))
	}
	for dir, mirror := range mirrors {
		wait.Until(t, "the undo is reported and reloaded", func() bool {
			return mirror.printed("and is restored") && strings.Count(mirror.output.String(), "reloaded") == 2
		})
		awaitFiles(t, dir, firstFiles)
	}
}

func TestMirrorDirectory_StaysAsItIsWhileTheTreeIsUnknown(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t), t.TempDir()
	o := observe(t, server.Addr())
	o.createConf()
	mirror := troupe(t, server.Addr(), "mirror", "/conf", dir, "--", "echo", "reloaded")
	mirror.line("reloaded")

	hidden := []wire.ACL{{Perms: wire.PermAdmin, ID: wire.OpenACL[0].ID}}
	_, err := o.conn().Multi(t.Context(), &wire.Create{Kind: wire.OpCreate, Path: "/conf/secret", Data: []byte("s"), ACL: hidden},
		&wire.Delete{Path: "/conf/a", Version: client.AnyVersion})
	require.NoError(t, err)
	mirror.line("troupe mirror: " + dir + " is left as it is: read /conf/secret")
	awaitFiles(t, dir, firstFiles)
	troupe(t, server.Addr(), "mirror", "/conf", t.TempDir()).expectExit(1, "an ACL forbids this")
	_, err = o.conn().SetACL(t.Context(), "/conf/secret", wire.OpenACL, client.AnyVersion)
	require.NoError(t, err)
	awaitFiles(t, dir, files{"secret": "s", "sub/b": "2"})

	troupe(t, server.Addr(), "cli", "deleteall", "/conf").expectExit(0, "")
	mirror.line("troupe mirror: /conf: the znode does not exist")
	o.createConf()
	awaitFiles(t, dir, firstFiles)
}

func TestMirrorDirectory_ReloadsOnceForADeploymentOfSeveralRequests(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t) // it needs a machine that does not stall for a second
	server, dir, source := inmemory.Start(t).Addr(), t.TempDir(), t.TempDir()
	observe(t, server).create("/conf", "")
	mirror := troupe(t, server, "mirror", "/conf", dir, "--", "echo", "reloaded")
	mirror.line("reloaded")
	want := files{}
	for i := range 300 {
		name := fmt.Sprint(i)
		want[name] = strings.Repeat(name, 5000)
		require.NoError(t, os.WriteFile(filepath.Join(source, name), []byte(want[name]), 0o600))
	}
	troupe(t, server, "import", source, "--as", "/conf").expectExit(0, "")
	awaitFiles(t, dir, want)
	wait.Until(t, "the deployment is reloaded", func() bool { return strings.Count(mirror.output.String(), "reloaded") > 1 })
	mirror.signal(syscall.SIGTERM)
	mirror.expectExit(0, "")
	mirror.expectTimes("reloaded", 2)
}

func TestMirrorDirectory_AFullDiskLeavesTheOldFiles(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	servertest.RequireDependency(t, syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=256k"))
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	o := observe(t, server)
	o.createConf()
	mirror := troupe(t, server, "mirror", "/conf", dir, "--", "echo", "reloaded")
	mirror.line("reloaded")
	o.create("/conf/large", strings.Repeat("x", 500_000))
	mirror.line("troupe mirror: cannot write " + dir + "/large: no space left on device")
	awaitFiles(t, dir, firstFiles)
	o.set("/conf/large", "small")
	awaitFiles(t, dir, files{"a": "1", "large": "small", "sub/b": "2"})
}
