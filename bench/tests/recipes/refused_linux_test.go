//go:build integration

package recipes

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
)

// onBothProducts runs a test on Troupe and on Apache ZooKeeper. The test starts the server, with the given system properties.
func onBothProducts(t *testing.T, test func(t *testing.T, start func(properties ...string) *servers.Server)) {
	t.Parallel()
	for _, kind := range []servers.Kind{servers.Troupe, servers.Apache} {
		t.Run(string(kind), func(t *testing.T) {
			t.Parallel()
			test(t, func(properties ...string) *servers.Server {
				spec := servers.ServerSpec{Kind: kind, Dir: t.TempDir(), Config: []string{"tickTime=1000"}}
				if kind == servers.Troupe {
					spec.Binary = servertest.TroupeBinary(t)
					spec.Config = append(spec.Config, properties...)
				} else {
					if err := servers.CheckInstalled(kind); err != nil {
						t.Skip(err)
					}
					spec.JVMHeap = "128m"
					spec.Args = []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}
					for _, property := range properties {
						spec.Args = append(spec.Args, "-D"+property)
					}
				}
				server, err := servers.Start(wait.Context(t), spec)
				require.NoError(t, err)
				t.Cleanup(func() { require.NoError(t, server.Kill()) })
				return server
			})
		})
	}
}

// blockLock puts a contender without a session at the head of the lock's queue.
func (o observer) blockLock() {
	o.t.Helper()
	require.NoError(o.t, o.Create(wait.Context(o.t), lockPath+"/lock-0000000000", nil))
}

func TestCommands_AfterTheServerWasWiped(t *testing.T) {
	onBothProducts(t, func(t *testing.T, start func(...string) *servers.Server) {
		server := start()
		o := observe(t, server.Addr)
		o.create("/config", "")
		for i := range 50 { // so that the wiped server stays behind, whichever command comes back first
			o.set("/config", strconv.Itoa(i))
		}
		o.blockLock()
		file := filepath.Join(t.TempDir(), "app.conf")
		mirror := troupe(t, server.Addr, "mirror", "/config", file)
		waiter := troupe(t, server.Addr, "lock", "--verbose", lockPath, "--", "true")
		instance := troupe(t, server.Addr, "register", "/web", "--data", "10.0.0.2:80", "--", "sh", "-c", "echo ready; cat")
		shell := troupe(t, server.Addr, "cli")
		_, err := shell.input.Write([]byte("get /config\n"))
		require.NoError(t, err)
		awaitFile(t, file, "49")
		waiter.line("troupe lock: waiting")
		instance.line("ready")
		shell.line("49")

		require.NoError(t, server.Kill())
		require.NoError(t, os.RemoveAll(filepath.Join(server.Dir, "data")))
		require.NoError(t, server.Restart(wait.Context(t)))
		const explanation = "the servers have older data than this client has seen"
		_, err = shell.input.Write([]byte("get /config\n"))
		require.NoError(t, err)
		mirror.expectExit(1, explanation)
		awaitFile(t, file, "49")
		waiter.expectExit(125, explanation)
		instance.line("troupe register: " + explanation)
		for instances, err := range observe(t, server.Addr).WatchInstances(wait.Context(t), "/web") {
			require.NoError(t, err)
			if len(instances) == 1 {
				break
			}
		}
		instance.closeInput()
		instance.expectExit(0, "")
		shell.expectExit(1, explanation)
	})
}

func TestLock_WaiterWhoseUserIsRemovedLeavesTheQueue(t *testing.T) {
	onBothProducts(t, func(t *testing.T, start func(...string) *servers.Server) {
		jaas := filepath.Join(t.TempDir(), "jaas.conf")
		setUser := func(name string) {
			text := `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_` + name + `="secret"; };`
			require.NoError(t, os.WriteFile(jaas, []byte(text), 0o600))
		}
		setUser("app")
		server := start("java.security.auth.login.config=" + jaas)
		o := observe(t, server.Addr)
		o.blockLock()
		waiter := troupe(t, server.Addr, "lock", "--auth", "sasl:app:secret", "--session-timeout", "4s", lockPath, "--", "true")
		o.awaitContenders(2)

		require.NoError(t, server.Kill())
		setUser("other")
		require.NoError(t, server.Restart(wait.Context(t)))
		waiter.line("troupe lock: the credentials are refused")
		o.awaitContenders(1)
	})
}
