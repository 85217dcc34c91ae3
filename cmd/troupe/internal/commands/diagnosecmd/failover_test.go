//go:build integration

package diagnosecmd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/actors/security/certtest"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

// firstOfThree starts three servers at their own addresses, and returns the zoo.cfg of the first. portKey is clientPort or
// secureClientPort.
func firstOfThree(t *testing.T, portKey string, lines ...string) string {
	ports, err := servers.ReserveFreePorts(4)
	require.NoError(t, err)
	shared := append([]string{"initLimit=10", "syncLimit=5", cmdtest.LongPeerTimeout,
		fmt.Sprint(portKey, "=", ports[0]), fmt.Sprint("admin.serverPort=", ports[1])}, lines...)
	for id := 1; id <= 3; id++ {
		shared = append(shared, fmt.Sprintf("server.%d=127.0.0.%[1]d:%d:%d", id, ports[2], ports[3]))
	}
	writeConfig := func(id int) string {
		dir := t.TempDir()
		own := fmt.Sprintf("dataDir=%s\n%sAddress=127.0.0.%d\nadmin.serverAddress=127.0.0.%[3]d\n", dir, portKey, id)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "myid"), fmt.Append(nil, id), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte(own+strings.Join(shared, "\n")), 0o600))
		cmdtest.KillAtEnd(t, dir)
		return filepath.Join(dir, "zoo.cfg")
	}
	first := writeConfig(1)
	for _, cfg := range []string{first, writeConfig(2), writeConfig(3)} {
		cmdtest.Expect(t, 0, "STARTED", "start", cfg)
	}
	cmdtest.Expect(t, 0, "", "ensemble", "health", first, "--wait", "50s")
	return first
}

// stoppedMember is firstOfThree, and stops that server.
func stoppedMember(t *testing.T, portKey string, lines ...string) string {
	stopped := firstOfThree(t, portKey, lines...)
	cmdtest.Expect(t, 0, "STOPPED", "stop", stopped)
	wait.Until(t, "the other members serve", func() bool {
		status, _, _ := cmdtest.Run(t, "ensemble", "health", stopped)
		return status == 3
	})
	return stopped
}

func TestFailover_UsesTheLocalSocketOfATLSOnlyMember(t *testing.T) {
	t.Parallel()
	ca, dir := certtest.NewCA(t, "ca"), t.TempDir()
	certtest.Write(t, dir, map[string][]byte{"ca.pem": ca.CertificatePEM(),
		"server.pem": ca.Issue(t, certtest.NamedTemplate("server", "127.0.0.1", "127.0.0.2", "127.0.0.3")).PEM(t)})
	stopped := stoppedMember(t, "secureClientPort",
		"ssl.keyStore.location="+filepath.Join(dir, "server.pem"), "ssl.trustStore.location="+filepath.Join(dir, "ca.pem"))
	cmdtest.Expect(t, 0, "warn", "log-level", stopped, "--set", "warn") // the admin port would require authentication
}

func TestFailover_WorksWithZooKeepersWhitelist(t *testing.T) {
	t.Parallel()
	stopped := stoppedMember(t, "clientPort", "4lw.commands.whitelist=srvr,ruok,mntr")
	cmdtest.Expect(t, 0, "election", "events", stopped)
	cmdtest.Expect(t, 0, "2 of 3 servers", "top", stopped)
	cmdtest.Expect(t, 1, "no server answers on the admin socket", "log-level", stopped, "--member", "self")

	text, err := os.ReadFile(stopped)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(stopped, append(text, "\nadmin.enableServer=false"...), 0o600))
	for _, command := range []string{"events", "sessions"} {
		cmdtest.Expect(t, 1, "other members are running", command, stopped)
	}
}

func TestFailover_GoesPastAPausedServer(t *testing.T) {
	t.Parallel()
	paused := firstOfThree(t, "clientPort")
	cmdtest.Expect(t, 0, "", "ensemble", "transfer-leadership", paused, "--to", "3")
	pid := cmdtest.CommandJSON[struct{ PID int }](t, 0, "status", paused).PID
	if pid <= 0 {
		t.Fatalf("status reports the pid %d", pid)
	}
	require.NoError(t, syscall.Kill(pid, syscall.SIGSTOP))
	cmdtest.Expect(t, 0, "election", "events", paused)
}
