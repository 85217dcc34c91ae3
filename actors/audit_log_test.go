//go:build integration && faults

package actors

import (
	"os"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/actortest/wait"
	"troupe/bench/servers/alarms"
	"troupe/bench/tests/servertest"
)

func TestAuditLog_MarksWhereTheTreeWasReloaded(t *testing.T) {
	servertest.ExpectAlarms(t, alarms.OfPanic...)
	dir := t.TempDir()
	s := embed(t, dir, "admin.enableServer=false", "audit.enable=true", "audit.complete=true")
	conn := dialEmbedded(t, s)
	s.Crash("tree", "test")
	wait.Receive(t, conn.Done())
	createEmbedded(t, s, "/after")
	audited, err := os.ReadFile(s.current().config.Secure.Audit.Path(dir))
	require.NoError(t, err)
	if _, after, _ := strings.Cut(string(audited), "cause=treeReloaded"); !strings.Contains(after, "/after") || strings.Contains(after, "missingEvents") {
		t.Errorf("want one mark, and then the create:\n%s", audited)
	}
}
