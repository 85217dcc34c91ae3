//go:build integration

package recipes

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/tests/servertest/inmemory"
	"troupe/wire"
	"troupe/wire/client"
)

func (o observer) create(path, data string) {
	o.t.Helper()
	_, err := o.conn().Create(wait.Context(o.t), path, []byte(data), wire.OpenACL, wire.ModePersistent)
	require.NoError(o.t, err)
}

func (o observer) set(path, data string) {
	o.t.Helper()
	_, err := o.conn().Set(wait.Context(o.t), path, []byte(data), client.AnyVersion)
	require.NoError(o.t, err)
}

func TestMirror_KeepsTheLastGoodFileAndCatchesUp(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	o := observe(t, server.Addr())
	dir := t.TempDir()
	link, file := filepath.Join(dir, "link"), filepath.Join(dir, "app.conf")
	require.NoError(t, os.WriteFile(file, []byte("old"), 0o640))
	require.NoError(t, os.Symlink("app.conf", link))
	mirror := troupe(t, server.Addr(), "mirror", "/config", link, "--", "sh", "-c", `echo "reload $(cat "$0")"`, link)
	mirror.line("troupe mirror: /config: the znode does not exist")
	awaitFile(t, file, "old")
	o.create("/config", "$(exit 1) `x`")
	mirror.line("reload $(exit 1) `x`")

	server.Kill()
	mirror.line("troupe mirror: no server is available")
	awaitFile(t, file, "$(exit 1) `x`")
	server.Restore()
	observe(t, server.Addr()).set("/config", "new")
	mirror.line("reload new")
	wait.Until(t, "only the file and its link are left", func() bool {
		entries, err := os.ReadDir(dir)
		return err == nil && len(entries) == 2
	})
	mirror.signal(syscall.SIGTERM)
	mirror.expectExit(0, "")
	if info, err := os.Lstat(file); err != nil || info.Mode() != 0o640 || strings.Count(mirror.output.String(), "reload ") != 2 {
		t.Errorf("the file is %v (%v); want its mode kept, and two reloads", info, err)
	}
}

func TestMirror_FailedReloadIsRepeatedAfterARestart(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	observe(t, server.Addr()).create("/config", "\x00binary\xff")
	file := filepath.Join(t.TempDir(), "app.conf")
	once := func(reload ...string) *process {
		return troupe(t, server.Addr(), append([]string{"mirror", "--once", "--reload-timeout=0", "/config", file, "--"}, reload...)...)
	}
	once("false").expectExit(1, "the reload command false has failed")
	awaitFile(t, file, "\x00binary\xff")
	once("echo", "reloaded").expectExit(0, "reloaded")
	once("false").expectExit(0, "")
	troupe(t, server.Addr(), "mirror", "--once", "/missing", file).expectExit(1, "does not exist")
	troupe(t, server.Addr(), "mirror", "/config", filepath.Join(file+".d", "x")).expectExit(1, "cannot create files")
	troupe(t, server.Addr(), "mirror", "--instances", "--template", "{{.Port}}", "/web", file).expectExit(2, "Port")
}

func TestRegister_ReturnsAfterExpiryAndLeavesBeforeTheCommandStops(t *testing.T) {
	t.Parallel()
	server := inmemory.Start(t)
	o := observe(t, server.Addr())
	o.create("/web", "")
	o.create("/web/injected", "10.0.0.9:80;\n} server {")
	o.create("/web/10.0.0.1:80", "")
	file := filepath.Join(t.TempDir(), "web")
	mirror := troupe(t, server.Addr(), "mirror", "--instances", "--template", "server {{or .Data .Name}};", "/web", file)
	script := `trap 'echo stopping; cat; exit 3' TERM; echo ready; sleep 300 & wait`
	instance := troupe(t, server.Addr(), "register", "/web", "--data", "10.0.0.2:80", "--grace=0", "--drain=0", "--", "sh", "-c", script)
	instance.line("ready")
	awaitFile(t, file, "server 10.0.0.1:80;\nserver 10.0.0.2:80;\n")
	mirror.line("troupe mirror: leaving out the instance injected")

	owner := func() int64 {
		names, _, err := o.conn().Children(t.Context(), "/web", false)
		require.NoError(t, err)
		for _, name := range names {
			if stat, err := o.conn().Exists(t.Context(), "/web/"+name, false); err == nil && stat.EphemeralOwner != 0 {
				return int64(stat.EphemeralOwner)
			}
		}
		return 0
	}
	server.EndSession(owner())
	wait.Until(t, "the instance has registered again", func() bool { return owner() != 0 })
	instance.signal(syscall.SIGTERM)
	instance.line("stopping")
	if owner() != 0 {
		t.Error("the command was stopped while it was still registered")
	}
	awaitFile(t, file, "server 10.0.0.1:80;\n")
	instance.closeInput()
	instance.expectExit(3, "")
}
