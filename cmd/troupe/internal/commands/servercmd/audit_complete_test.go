//go:build integration

package servercmd

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers"
	"troupe/bench/tests/servertest"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
	"troupe/wire/client"
)

func TestAuditComplete_AcknowledgesOnlyWhatIsLoggedAndMarksACrash(t *testing.T) {
	t.Parallel()
	servertest.ExpectAlarms(t, "audit_log_write_failed", "actor_stuck")
	file, admin := filepath.Join(t.TempDir(), "audit.log"), cmdtest.AdminPort(t)
	s := cmdtest.StartServer(t, servers.ServerSpec{Binary: cmdtest.Binary(t),
		Config: []string{"audit.enable=true", "audit.complete=true", "auditlog.file=" + file, admin, "admin.enableServer=true"}})
	expectLog := func(want string) {
		t.Helper()
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		if got := strings.Join(regexp.MustCompile(`/\w+|uncleanStop|treeReloaded`).FindAllString(string(text), -1), " "); got != want {
			t.Fatalf("the audit log has %q, want %q:\n%s", got, want, text)
		}
	}
	connect := func() *client.Conn { return cmdtest.Dial(t, client.Options{Servers: []string{s.Addr}}) }
	conn := connect()
	cmdtest.Create(t, conn, "/acknowledged", wire.ModePersistent)
	expectLog("/acknowledged")

	// The server reopens its log by name, and cannot write to a directory.
	require.NoError(t, os.Rename(file, file+".1"))
	require.NoError(t, os.Mkdir(file, 0o700))
	outcome := make(chan error, 1)
	go func() {
		_, err := conn.Create(t.Context(), "/waiting", nil, wire.OpenACL, wire.ModePersistent)
		outcome <- err
	}()
	wait.Until(t, "the server reports its audit log", func() bool {
		return len(outcome) > 0 || strings.Contains(cmdtest.Readiness(t, admin), "code: audit_log_blocked")
	})
	live, err := http.Get("http://127.0.0.1:" + strings.TrimPrefix(admin, "admin.serverPort=") + "/livez")
	require.NoError(t, err)
	require.NoError(t, live.Body.Close())
	if live.StatusCode != http.StatusOK {
		t.Errorf("/livez answers %s, so a watchdog would discard the event", live.Status)
	}
	require.NoError(t, s.Stop(wait.WithTimeout(t, cmdtest.Timeout)))
	if <-outcome == nil {
		t.Fatal("a create was acknowledged while the audit log could not be written")
	}
	if code := s.ExitCode(); code != 0 {
		t.Errorf("the stop has exit status %d", code)
	}

	require.NoError(t, os.Remove(file))
	cmdtest.Restart(t, s)
	cmdtest.Create(t, connect(), "/restarted", wire.ModePersistent)
	expectLog("/waiting uncleanStop /restarted")

	cmdtest.Restart(t, s)
	cmdtest.Create(t, connect(), "/clean", wire.ModePersistent)
	require.NoError(t, s.Kill())
	expectLog("/waiting uncleanStop /restarted /clean")

	require.NoError(t, os.Remove(file))
	cmdtest.Restart(t, s)
	cmdtest.Create(t, connect(), "/crashed", wire.ModePersistent)
	expectLog("uncleanStop /crashed")
}
