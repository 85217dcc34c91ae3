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
	"troupe/bench/servers/servertest"
	"troupe/bench/servers/servertest/inmemory"
)

func TestMirror_NewFileIsNoMoreReadableThanItsZnodes(t *testing.T) {
	t.Parallel()
	server, dir := inmemory.Start(t).Addr(), t.TempDir()
	ann := []string{"--auth", "digest:ann:password"}
	for _, put := range [][]string{{"/open/a", "1"}, {"/mixed/a", "1"}, {"--acl", "auth::cdrwa", "/mixed/secret", "1"}} {
		require.NoError(t, exec.Command(servertest.TroupeBinary(t), append([]string{"cli", "-s", server, ann[0], ann[1], "put"}, put...)...).Run())
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "plain"), nil, 0o666))
	plain, err := os.Stat(filepath.Join(dir, "plain"))
	require.NoError(t, err)
	for _, c := range []struct {
		args []string
		want fs.FileMode
	}{
		{[]string{"/open/a"}, plain.Mode()},
		{[]string{"--instances", "/open"}, plain.Mode()},
		{[]string{"--instances", "/open/not/yet"}, plain.Mode()},
		{[]string{"/mixed/secret"}, 0o600},
		{[]string{"--instances", "/mixed"}, 0o600},
		{[]string{"--instances", "/mixed/secret/not-yet"}, 0o600},
	} {
		file := filepath.Join(t.TempDir(), "file")
		troupe(t, server, append(append([]string{"mirror", "--once", ann[0], ann[1]}, c.args...), file)...).expectExit(0, "")
		info, err := os.Stat(file)
		require.NoError(t, err)
		if info.Mode() != c.want {
			t.Errorf("mirror %v: the mode is %v, want %v", c.args, info.Mode(), c.want)
		}
	}
}

func TestLock_RefusesACommandThatItCouldNotStop(t *testing.T) {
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
	for name, script := range map[string]string{
		"privileged": "#!/usr/bin/env bash\nset -e\ncd / && sudo job\n",
		"optional":   "#!/bin/sh\ninstall() { sudo job; }\nif false; then sudo job; fi\ntest -n \"$1\" || optional again\n",
		"guarded":    "#!/bin/sh\ncommand -pv sudo\ncd / || sudo job\n[ -n \"$1\" ] && cd / && sudo job\ntrue\n",
	} {
		require.NoError(t, exec.Command("sh", "-c", `printf %s "$1" >"$0"; chmod +x "$0"`, filepath.Join(bin, name), script).Run())
	}
	for _, c := range []struct {
		command []string
		refused bool
	}{
		{[]string{"sudo", "job"}, true},
		{[]string{"helper"}, true},
		{[]string{"timeout", "60", "env", "A=1", "sudo", "job"}, true},
		{[]string{"sh", "-ec", "cd / && nice sudo job | cat"}, true},
		{[]string{"sh", "-c", "echo sudo job | helper; command -v sudo"}, false},
		{[]string{"timeout", "60", "echo", "sudo"}, false},
		{[]string{"privileged"}, true},
		{[]string{"sh", "-c", "nice privileged | cat"}, true},
		{[]string{"bash", "-u", filepath.Join(bin, "privileged")}, true},
		{[]string{"bash", "-euo", "pipefail", "-c", "sudo job"}, true},
		{[]string{"optional"}, false},
		{[]string{"guarded"}, false},
	} {
		lock := append([]string{servertest.TroupeBinary(t), "lock", "-s", server, lockPath, "--"}, c.command...)
		withPath := func(args ...string) *process {
			return start(t, exec.Command("env", append([]string{"PATH=" + bin + ":" + os.Getenv("PATH")}, args...)...))
		}
		withPath(lock...).expectExit(0, "") // root can stop anything
		unprivileged := withPath(append([]string{setpriv, "--bounding-set", "-kill", "--inh-caps", "-kill"}, lock...)...)
		if c.refused {
			unprivileged.expectExit(125, "sudo troupe lock PATH -- COMMAND")
		} else {
			unprivileged.expectExit(0, "")
		}
	}
}
