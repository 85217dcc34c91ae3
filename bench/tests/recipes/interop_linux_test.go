package recipes

import (
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/servers/servertest"
	"troupe/bench/zktest"
)

// python is Debian's interpreter, which has the package python3-kazoo.
const python = "/usr/bin/python3"

func kazooContender(t *testing.T, server string) *process {
	t.Helper()
	servertest.RequireDependency(t, exec.Command(python, "-c", "import kazoo").Run())
	return start(t, exec.Command(python, "testdata/contender.py", server, lockPath))
}

func curatorContender(t *testing.T, server string) *process {
	t.Helper()
	classPath := servertest.CuratorClassPath(t)
	classes, err := servertest.CompileJava("testdata/curator", classPath)
	require.NoError(t, err)
	return start(t, exec.Command("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
		"-cp", classes+":"+classPath, "Contender", server, lockPath))
}

func troupeContender(t *testing.T, server string) *process {
	return troupe(t, server, lockArgs(holdUntilEOF)...)
}

// checkExclusion queues a contender of another library between two of "troupe lock", and lets them hold the lock in turn.
func checkExclusion(t *testing.T, server string, other func(*testing.T, string) *process) {
	o := observe(t, server)
	var queue []*process
	for i, contender := range []func(*testing.T, string) *process{troupeContender, other, troupeContender} {
		queue = append(queue, contender(t, server))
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
	checkExclusion(t, zktest.Start(t).Addr(), kazooContender)
}

func TestInterop_CuratorAndTheLockExcludeEachOther(t *testing.T) {
	t.Parallel()
	servertest.SkipUnlessLong(t)
	checkExclusion(t, zktest.Start(t).Addr(), curatorContender)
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
