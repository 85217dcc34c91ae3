//go:build integration

package recipes

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
)

func TestMirror_NewFileIsPrivateIfTheCommandHasCredentials(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	observe(t, server).create("/a", "1")
	require.NoError(t, os.WriteFile(filepath.Join(dir, "plain"), nil, 0o666))
	plain, err := os.Stat(filepath.Join(dir, "plain"))
	require.NoError(t, err)
	const ann = "--auth=digest:ann:password"
	for _, c := range []struct {
		file    string
		flags   []string
		want    fs.FileMode
		isNoted bool
	}{
		{file: "anonymous", want: plain.Mode()},
		{file: "anonymous", flags: []string{ann}, want: plain.Mode()},
		{file: "private", flags: []string{ann}, want: 0o600, isNoted: true},
		{file: "private", flags: []string{ann}, want: 0o600},
		{file: "private", flags: []string{ann, "--mode=0640"}, want: 0o640},
		{file: "beyond-the-umask", flags: []string{ann, "--mode=666"}, want: 0o666},
		{file: "narrow", flags: []string{"--mode=0400"}, want: 0o400},
	} {
		file := filepath.Join(dir, c.file)
		mirror := troupe(t, server, append([]string{"mirror", "--once", "/a", file}, c.flags...)...)
		mirror.expectExit(0, "")
		info, err := os.Stat(file)
		require.NoError(t, err)
		if isNoted := mirror.printed("pass --mode"); info.Mode() != c.want || isNoted != c.isNoted {
			t.Errorf("%+v: the mode is %v, and noted: %t", c, info.Mode(), isNoted)
		}
	}
	for _, mode := range []string{"rw", "0", "4755", "0888"} {
		troupe(t, server, "mirror", "--once", "--mode", mode, "/a", filepath.Join(dir, "refused")).expectExit(2, "want octal")
	}
}

func TestMirror_UnreadableInstancesNeverPassForAShorterList(t *testing.T) {
	t.Parallel()
	server, file := inmemory.Start(t).Addr(), filepath.Join(t.TempDir(), "list")
	require.NoError(t, os.WriteFile(file, []byte("old\n"), 0o600))
	o := observe(t, server)
	o.create("/web", "")
	_, err := o.conn().Create(t.Context(), "/web/hidden", nil, []wire.ACL{{Perms: wire.PermWrite, ID: wire.OpenACL[0].ID}}, wire.ModePersistent)
	require.NoError(t, err)
	mirror := troupe(t, server, "mirror", "--instances", "/web", file)
	mirror.line("troupe mirror: /web: the list would lack unreadable instances")
	expectFile(t, file, "old\n")
	o.create("/web/a", "")
	awaitFile(t, file, "a\n")
	troupe(t, server, "mirror", "--once", "--instances", "/web", file+".once").expectExit(1, "would lack unreadable instances")
}

func TestLock_RefusesOnlyACommandThatIsSetuid(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("only root can make a setuid program of another user")
	}
	server, setpriv, bin := inmemory.Start(t).Addr(), requireProgram(t, "setpriv"), t.TempDir()
	for _, name := range []string{"sudo", "helper"} {
		file := filepath.Join(bin, name)
		require.NoError(t, exec.Command("cp", "/bin/true", file).Run()) // a file that this process had open could still be busy
		require.NoError(t, os.Chown(file, 65534, 65534))
		require.NoError(t, syscall.Chmod(file, 0o4755))
	}
	require.NoError(t, exec.Command("sh", "-c", `printf '#!/bin/sh\nset -e\nsudo reload-web\n' >"$0"; chmod +x "$0"`, filepath.Join(bin, "deploy")).Run())
	for _, c := range []struct {
		args    []string
		refused bool
	}{
		{args: []string{"--", "sudo", "job"}, refused: true},
		{args: []string{"--", "helper"}, refused: true},
		{args: []string{"--allow-setuid", "--", "sudo", "job"}},
		{args: []string{"--", "sh", "-ec", "cd / && sudo job"}},
		{args: []string{"--", "deploy"}},
	} {
		lock := append([]string{servertest.TroupeBinary(t), "lock", "-s", server, lockPath}, c.args...)
		withPath := func(args ...string) *process {
			return start(t, exec.Command("env", append([]string{"PATH=" + bin + ":" + os.Getenv("PATH")}, args...)...))
		}
		withPath(lock...).expectExit(0, "") // root can stop anything
		unprivileged := withPath(append([]string{setpriv, "--bounding-set", "-kill", "--inh-caps", "-kill"}, lock...)...)
		if c.refused {
			unprivileged.expectExit(125, "--allow-setuid")
		} else {
			unprivileged.expectExit(0, "")
		}
	}
}
