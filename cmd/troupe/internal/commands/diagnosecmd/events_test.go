//go:build integration

package diagnosecmd

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"troupe/actors/actortest/wait"
	"troupe/actors/admin/events"
	"troupe/actors/telemetry/event"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire"
)

func TestEvents_TellWhyTheLeaderChangedEvenAfterARestart(t *testing.T) {
	t.Parallel()
	e := cmdtest.StartEnsemble(t, servers.EnsembleSpec{Binary: cmdtest.Binary(t), Servers: 3, Config: []string{"admin.enableServer=false"}})
	cmdtest.Expect(t, 0, "warn", "log-level", cmdtest.ConfigOf(e.Servers[0]), "--set", "warn", "--member", "1") // events do not depend on the log level
	cfg := cmdtest.ConfigOf(e.Servers[0])
	leadFrom := func(id string) {
		t.Helper()
		wait.Until(t, "server "+id+" leads", func() bool {
			status, _, _ := cmdtest.Run(t, "ensemble", "transfer-leadership", cmdtest.ConfigOf(e.Servers[1]), "--to", id)
			return status == 0
		})
	}
	leadFrom("2")
	leadFrom("3")
	cmdtest.AwaitEvent(t, cfg, "the operator's transfer", func(v events.Event) bool {
		return v.Server == 3 && v.PreviousLeader == 2 && v.Cause == event.CauseOperator
	})

	if err := e.Servers[2].Kill(); err != nil {
		t.Fatal(err)
	}
	failover := func(v events.Event) bool {
		return v.PreviousLeader == 3 && v.Cause == event.CauseLeaderUnreachable && slices.Equal(v.ReportedBy, []wire.ServerID{1, 2})
	}
	cmdtest.AwaitEvent(t, cfg, "the failover, from both survivors", failover)
	cmdtest.Expect(t, 0, "", "stop", cmdtest.ConfigOf(e.Servers[1]))
	cmdtest.Expect(t, 0, "the previous leader, server 3, became unreachable", "events", cfg, "--kind", "election") // without a quorum
	wait.Until(t, "server 2 has exited", func() bool { return !e.Servers[1].Running() })
	cmdtest.RestartEnded(t, e)
	cmdtest.AwaitEvent(t, cfg, "the failover, also from the restarted server", failover)
	cmdtest.AwaitEvent(t, cfg, "the crash", func(v events.Event) bool { return v.Server == 3 && v.Code == "server_started_after_crash" })
}

func TestExportOverHTTP_CanBeImported(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, port, "admin.serverAddress=127.0.0.1")
	c := cmdtest.ReconnectWithZxid(t, []string{s.Addr}, 0)
	for _, z := range []struct {
		path string
		data []byte
		mode wire.CreateMode
	}{{"/app", nil, wire.ModePersistent}, {"/app/\"한: #", []byte("a\n\x00b\ufffd "), wire.ModePersistent},
		{"/app/binary", []byte{0xff, 0}, wire.ModePersistent}, {"/app/empty", []byte{}, wire.ModeContainer}} {
		if _, err := c.Create(t.Context(), z.path, z.data, wire.OpenACL, z.mode); err != nil {
			t.Fatal(err)
		}
	}
	q, _ := http.NewRequestWithContext(t.Context(),
		"GET", "http://127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort=")+"/commands/export_subtree?path=/app", nil)
	q.Header.Set("Authorization", "ip")
	r, err := http.DefaultClient.Do(q)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	file := filepath.Join(t.TempDir(), "app.yaml")
	if err != nil || r.StatusCode != http.StatusOK || os.WriteFile(file, text, 0o600) != nil {
		t.Fatalf("status %d, %v: %s", r.StatusCode, err, text)
	}
	_, want, _ := cmdtest.Run(t, "export", "--path", "/app", "--server", s.Addr)
	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, "deleteall", "/app")
	cmdtest.Expect(t, 0, "", "import", file, "--server", s.Addr)
	if _, got, _ := cmdtest.Run(t, "export", "--path", "/app", "--server", s.Addr); got != want || !strings.Contains(want, "kind: container") {
		t.Errorf("after the import, the subtree is\n%s\nwant\n%s", got, want)
	}
}
