//go:build integration

package backupcmd

import (
	"bytes"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/adminapi"
	"troupe/bench/servers"
	"troupe/cmd/troupe/internal/cmdutil/target"
	"troupe/cmd/troupe/internal/commands/cmdtest"
	"troupe/wire/schema"
)

func TestRestoreSubtree_UndoesFromADownloadedCheckpointAndLog(t *testing.T) {
	t.Parallel()
	s := cmdtest.Foreground(t, cmdtest.AdminPort(t), "admin.serverAddress=127.0.0.1")
	cfg := cmdtest.ConfigOf(s)
	cli := func(args ...string) {
		cmdtest.Expect(t, 0, "", append([]string{"cli", "--server", s.Addr}, args...)...)
	}
	cli("create", "-p", "/app/a", "older than the log")
	restoreInPlace(t, s, filepath.Join(t.TempDir(), "origin"))
	cli("create", "/app/b", "in the log and in the checkpoint")
	cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr))
	writeCheckpoint(t, s)
	cli("create", "/app/c", "only in the log")
	before := exported(t, cfg, "--path", "/app")
	cli("deleteall", "/app")
	checkSessionsLackPasswords(t, s)

	_, local, _ := cmdtest.Run(t, "log", "/app", "--below", "--values", cfg)
	_, downloaded, errs := cmdtest.Run(t, "log", "/app", "--below", "--values", "--server", s.Addr)
	if rows, _, found := strings.Cut(local, "To undo"); !found || !strings.HasPrefix(downloaded, rows) {
		t.Errorf("with --server:\n%s%s\nwant what the files have:\n%s", downloaded, errs, local)
	}
	cmdtest.Expect(t, 0, "Applied: 4 created", printedCommand(t, printedCommand(t, "log", "/app", "--server", s.Addr)...)...)
	if got := exported(t, cfg, "--path", "/app"); withoutCounters(got) != withoutCounters(before) {
		t.Errorf("restored:\n%s\nwant:\n%s", got, before)
	}
}

func checkSessionsLackPasswords(t *testing.T, s *servers.Server) {
	t.Helper()
	cfg, _, err := target.LoadAsAnyUser(t.Context(), cmdtest.ConfigOf(s))
	require.NoError(t, err)
	admin, err := target.Of(cfg).OwnAdmin(t.Context())
	require.NoError(t, err)
	defer admin.Close()
	body, err := admin.Fetch(t.Context(), http.MethodGet, admin.CommandPath("retained_log"))
	require.NoError(t, err)
	sessions := 0
	for in := bytes.NewReader(body); in.Len() > 0; {
		f, err := adminapi.ReadFrame(in)
		require.NoError(t, err)
		if f.Kind != adminapi.FrameSession {
			continue
		}
		sessions++
		session, err := schema.UnpackSession(f.Value)
		require.NoError(t, err)
		if len(bytes.Trim(session.Password, "\x00")) > 0 {
			t.Errorf("the session %x has its password", f.Key)
		}
	}
	if sessions == 0 {
		t.Error("the checkpoint has no session")
	}
}
