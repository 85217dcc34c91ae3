//go:build integration

package znodecmd

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

// directoryOf makes a directory with files. A name that ends with a slash is a directory.
func directoryOf(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		err := os.MkdirAll(filepath.Dir(dir+"/"+name), 0o755)
		if err == nil && !strings.HasSuffix(name, "/") {
			err = os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func filesOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			files[name+"/"] = ""
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

const smallMaxBuffer = "jute.maxbuffer=30000"

func TestImport_DeploysADirectory(t *testing.T) {
	t.Parallel()
	testDeployment(t, cmdtest.Foreground(t, smallMaxBuffer).Addr)
}

func TestImport_DeploysADirectoryToApacheZooKeeper(t *testing.T) {
	servertest.SkipUnlessLong(t)
	servertest.RequireDependency(t, servers.CheckInstalled(servers.Apache))
	t.Parallel()
	apache, err := servers.Start(t.Context(), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), Args: []string{"-D" + smallMaxBuffer}})
	if err != nil {
		t.Fatal(err)
	}
	defer apache.Kill()
	testDeployment(t, apache.Addr)
}

func TestImport_ShowsDriftToAUserWhoMayOnlyRead(t *testing.T) {
	t.Parallel()
	server, dir := "--server="+cmdtest.Foreground(t).Addr, directoryOf(t, map[string]string{"d/new": "1"})
	cmdtest.Expect(t, 0, "Created", "cli", server, "create", "/app", "", "world:anyone:r,digest:deployer:aGFzaA==:cdrwa")
	cmdtest.Expect(t, 3, "2 to create", "import", dir, "--as", "/app", server, "--dry-run", "--exit-code")
	cmdtest.Expect(t, 1, "could not apply the plan", "import", dir, "--as", "/app", server, "--dry-run")
	cmdtest.Expect(t, 1, "Nothing was written", "import", dir, "--as", "/app", server)
}

func TestImport_KeepsEmptyDirectoriesAndEmptyFilesApart(t *testing.T) {
	t.Parallel()
	server := "--server=" + cmdtest.Foreground(t).Addr
	for _, c := range []struct{ source, want map[string]string }{
		{source: map[string]string{"a": "", "b": "", "c/zknode.data": "", "f": "1"}, want: map[string]string{"a": "", "b": "", "c/": "", "f": "1"}},
		{source: map[string]string{"a/": "", "b/zknode.data": "", "c": "", "f": "1"}, want: map[string]string{"a/": "", "b/": "", "c": "", "f": "1"}},
	} {
		deploy, exported := []string{"import", directoryOf(t, c.source), "--as", "/app", server, "--overwrite", "--prune"}, t.TempDir()
		cmdtest.Expect(t, 0, "0 conflicts", deploy...)
		cmdtest.Expect(t, 0, "5 identical", append(deploy, "--dry-run", "--exit-code")...)
		cmdtest.Expect(t, 0, "znodes of /app", "export", "--path", "/app", "--to", exported, server)
		if got, want := filesOf(t, exported), filesOf(t, directoryOf(t, c.want)); !maps.Equal(got, want) {
			t.Errorf("exported %q, want %q", got, want)
		}
	}
}

func testDeployment(t *testing.T, addr string) {
	ctx, c, server := t.Context(), cmdtest.Dial(t, cmdtest.OptionsOf(addr)), "--server="+addr
	deploy := func(status int, want, dir string, flags ...string) {
		t.Helper()
		cmdtest.Expect(t, status, want, append([]string{"import", dir, "--as", "/app", server}, flags...)...)
	}
	wantExport := func(dir string) {
		t.Helper()
		exported := t.TempDir() + "/new/"
		cmdtest.Expect(t, 0, "znodes of /app", "export", "--path", "/app", "--to", exported, server)
		if got, want := filesOf(t, exported), filesOf(t, dir); !maps.Equal(got, want) {
			t.Errorf("exported %.40q, want %.40q", got, want)
		}
	}
	first := directoryOf(t, map[string]string{"app.yaml": "replicas: 3\n", "binary": "\x00\xff\r\n", "db/url": "u", "db/zknode.data": "own",
		"empty": "", "flag/": "", "none/": "", "zknode.data": "top"})
	cmdtest.Expect(t, 2, "needs --as", "import", first, server)
	deploy(0, "8 to create", first, "--dry-run")
	deploy(3, "8 to create", first, "--dry-run", "--exit-code")
	deploy(0, "The plan is atomic", first)
	deploy(0, "8 identical", first, "--dry-run", "--exit-code", "--prune")
	wantExport(first)

	second := directoryOf(t, map[string]string{"app.yaml": "replicas: 5\n", "binary/now": "a directory", "empty": "", "flag": "", "none/": ""})
	deploy(1, "--keep-existing", second)
	deploy(0, "2 differing and kept", second, "--keep-existing")
	deploy(0, "-replicas: 3\n+replicas: 5\n", second, "--dry-run", "--diff")
	cmdtest.Expect(t, 0, "top", "cli", server, "get", "/app")
	cmdtest.Create(t, c, "/app/none/lock", wire.ModeEphemeral)
	deploy(1, "the source is empty", directoryOf(t, map[string]string{".git/HEAD": "main", "module/": ""}), "--prune")
	deploy(0, "Applied: 0 created, 4 overwritten, 2 deleted, 0 conflicts", second, "--overwrite", "--prune")
	wantExport(second)
	root, err := c.Exists(ctx, "/app", false)
	file, failed := c.Exists(ctx, "/app/app.yaml", false)
	if err != nil || failed != nil || file.Mzxid != root.Pzxid {
		t.Errorf("the write has the zxid %v and the deletion %v (%v, %v), want one transaction", file.Mzxid, root.Pzxid, err, failed)
	}
	cmdtest.Expect(t, 0, "[lock]", "cli", server, "ls", "/app/none")

	large := map[string]string{"none/": ""}
	for i := range 10 {
		large[fmt.Sprint(i)] = strings.Repeat("x", 2900*(i+1))
	}
	third := directoryOf(t, large)
	deploy(0, "The plan is not atomic: it does not fit into one request", third, "--overwrite", "--prune")
	deploy(1, "exceed the server's jute.maxbuffer", directoryOf(t, map[string]string{"a": "1", "b": strings.Repeat("x", 30000)}), "--prune")
	wantExport(third)

	cmdtest.Create(t, c, "/app/.GIT", wire.ModePersistent)
	cmdtest.Expect(t, 1, "/app/.GIT: the name .git is reserved", "export", "--path", "/app", "--to", t.TempDir(), server)
}
