//go:build integration

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/bench/tests/servertest/inmemory"
)

const python = "python3"

// contender starts a process that holds the lock until its input is closed. With the mode "try", it does not wait for the lock.
type contender func(t *testing.T, server string, mode ...string) *process

func kazooContender(t *testing.T, server string, mode ...string) *process {
	t.Helper()
	servertest.RequireDependency(t, exec.Command(python, "-c", "import kazoo").Run())
	return start(t, exec.Command(python, append([]string{"testdata/contender.py", server, lockPath}, mode...)...))
}

func plainKazooContender(t *testing.T, server string, mode ...string) *process {
	return kazooContender(t, server, append(mode, "plain")...)
}

func curatorContender(t *testing.T, server string, mode ...string) *process {
	t.Helper()
	return startCurator(t, append([]string{"Contender", server, lockPath}, mode...)...)
}

func startCurator(t *testing.T, classAndArguments ...string) *process {
	t.Helper()
	classPath := servertest.CuratorClassPath(t)
	classes, err := servertest.CompileJava("testdata/curator", classPath)
	require.NoError(t, err)
	args := []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
		"-cp", classes + ":" + classPath}
	return start(t, exec.Command("java", append(args, classAndArguments...)...))
}

func troupeContender(t *testing.T, server string, mode ...string) *process {
	if slices.Contains(mode, "try") {
		return troupe(t, server, lockArgs(holdUntilEOF, "--no-wait")...)
	}
	return troupe(t, server, lockArgs(holdUntilEOF)...)
}

// checkExclusion queues a contender of another library between two of "troupe lock", and lets them hold the lock in turn.
func checkExclusion(t *testing.T, server string, other contender) {
	o := observe(t, server)
	var queue []*process
	for i, contend := range []contender{troupeContender, other, troupeContender} {
		queue = append(queue, contend(t, server))
		o.awaitContenders(i + 1)
	}
	previous := 0
	for i, holder := range queue {
		token := holder.number("token")
		if listed := o.awaitContenders(len(queue) - i)[0]; int(listed.Token) != token || token <= previous {
			t.Errorf("holder %d has token %d after %d, and is listed as %+v", i, token, previous, listed)
		}
		troupe(t, server, lockArgs([]string{"--", "true"}, "--no-wait", "--limit", "5")...).expectExit(124, "is held")
		if i+1 < len(queue) && queue[i+1].printed("token") {
			t.Fatalf("contender %d holds the lock together with contender %d", i+1, i)
		}
		holder.closeInput()
		holder.expectExit(0, "")
		previous = token
	}
}

func TestInterop_KazooAndTheLockExcludeEachOther(t *testing.T) {
	t.Parallel()
	checkExclusion(t, inmemory.Start(t).Addr(), kazooContender)
}

func TestInterop_CuratorAndTheLockExcludeEachOther(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	checkExclusion(t, inmemory.Start(t).Addr(), curatorContender)
}

// Curator reads its predecessor, and fails if it may not.
func TestInterop_CuratorSharesAProtectedLockUnlessTheCommandRefuses(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server := inmemory.Start(t).Addr()
	const alice = "--auth=digest:alice:password"
	prepare := func(acl string) {
		troupe(t, server, "cli", alice, "--auth=digest:bob:password", "create", "-p", lockPath, "", acl).expectExit(0, "")
	}
	prepare("auth::cdrw")
	troupe(t, server, lockArgs(holdUntilEOF, alice)...).expectExit(125, "--acl")
	for _, acl := range []string{"auth::cdrwa", "auth::cdr,world:anyone:r"} {
		troupe(t, server, "cli", "delete", lockPath).expectExit(0, "")
		prepare(acl)
		holder := troupe(t, server, lockArgs(holdUntilEOF, alice)...)
		holder.line("token")
		curator := curatorContender(t, server, "wait", "bob:password")
		wait.Until(t, "Curator has joined the queue", func() bool {
			locks := troupe(t, server, "locks", alice, lockPath)
			locks.expectExit(0, "holding")
			return locks.printed("waiting")
		})
		if curator.printed("token") {
			t.Fatalf("with %s, Curator holds the lock too", acl)
		}
		holder.closeInput()
		curator.line("token")
		troupe(t, server, lockArgs(holdUntilEOF, alice, "--no-wait")...).expectExit(124, "is held")
		curator.closeInput()
		curator.expectExit(0, "")
	}
}

// exclusionTable returns the cells of the manual's table of the clients that exclude each other, beginning with its header.
func exclusionTable(t *testing.T) (rows [][]string) {
	page, err := os.ReadFile("../../../cmd/troupe/manual/recipes.md")
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Share a lock with Curator and kazoo\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if cells, ok := strings.CutPrefix(strings.TrimSuffix(line, " |\n"), "| "); ok {
			rows = append(rows, strings.Split(cells, " | "))
		}
	}
	return rows
}

func TestInterop_PairsExcludeEachOtherAsTheManualSays(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	clients := map[string]contender{"`troupe lock`": troupeContender, "Curator": curatorContender,
		"kazoo with the pattern": kazooContender, "plain kazoo": plainKazooContender}
	table := exclusionTable(t)
	if len(table) != len(clients)+1 || len(table[0]) != len(clients)+1 {
		t.Fatalf("the manual's table is %q, want a row and a column for each of %d clients", table, len(clients))
	}
	server := inmemory.Start(t).Addr()
	o := observe(t, server)
	o.create("/locks", "")
	o.create(lockPath, "")
	for _, row := range table[1:] {
		holder := clients[row[0]](t, server)
		holder.line("token")
		for column := 1; column < len(row); column++ {
			second := clients[table[0][column]](t, server, "try")
			second.closeInput()
			second.status()
			want := map[string]string{"waits": "is held", "**takes it too**": "token"}[row[column]]
			if want == "" || !second.printed(want) {
				t.Errorf("while %s holds the lock, %s prints %q; the manual says %q", row[0], table[0][column], second.output.String(), row[column])
			}
			o.awaitContenders(1)
		}
		holder.closeInput()
		holder.expectExit(0, "")
	}
}

func TestInterop_CommandsWorkAgainstApacheZooKeeper(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	server, err := servers.Start(wait.Context(t), servers.ServerSpec{Kind: servers.Apache, Dir: t.TempDir(), ClassPath: servertest.ClassPath(t)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Kill()) })
	checkExclusion(t, server.Addr, kazooContender)
	checkExclusion(t, server.Addr, curatorContender)

	file := filepath.Join(t.TempDir(), "web")
	troupe(t, server.Addr, "mirror", "--instances", "/services/web", file)
	instance := troupe(t, server.Addr, "register", "/services/web", "--data", "10.0.0.2:80", "--", "cat")
	awaitFile(t, file, "10.0.0.2:80\n")
	instance.signal(syscall.SIGTERM)
	instance.expectExit(143, "")
	awaitFile(t, file, "")
}
