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
	"troupe/actors/admin/adminapi"
	"troupe/actors/admin/events"
	"troupe/actors/telemetry/event"
	"troupe/cmd/troupe/internal/commands/cmdtest"
)

func anonymousGet(t *testing.T, url string) string {
	t.Helper()
	r, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: status %d, %v: %s", url, r.StatusCode, err, body)
	}
	return string(body)
}

func TestEvents_TellWhoDidWhatExceptToAnonymousCallers(t *testing.T) {
	t.Parallel()
	port := cmdtest.AdminPort(t)
	s := cmdtest.Foreground(t, cmdtest.JaasLines(t, port, "admin.serverAddress=127.0.0.1", "extendedTypesEnabled=true", cmdtest.SuperDigest)...)
	cfg, backups, admin := cmdtest.ConfigOf(s), filepath.Join(t.TempDir(), "backup"), "http://127.0.0.1:"+strings.TrimPrefix(port, "admin.serverPort=")
	const super = "--auth=digest:super:test"
	osUser := event.CommandLineOperator().OSUser
	await := func(code string, matches func(events.Event) bool) {
		t.Helper()
		cmdtest.AwaitEvent(t, cfg, code, func(e events.Event) bool { return e.Code == code && matches(e) })
	}
	bySuperAt := func(path string) func(events.Event) bool {
		return func(e events.Event) bool {
			return e.Path == path && slices.Equal(e.Users, []string{"super"}) && e.Address != ""
		}
	}
	byOwner := func(e events.Event) bool { return e.OSUser == event.OSUserName(os.Getuid()) }

	cmdtest.Expect(t, 0, "", "cli", "--server", s.Addr, super, "create", "/private", "", "auth::cdrwa")
	cmdtest.Expect(t, 0, "Applied", "import", cmdtest.SampleExport, cfg, "--as", "/private/imported", super)
	await("subtree_imported", bySuperAt("/private/imported"))
	cmdtest.Expect(t, 0, "", "backup", cfg, "--to", backups)
	cmdtest.Expect(t, 0, "Applied", "restore", cfg, "--from", backups, "--path", "/private/imported", "--as", "/private/restored", "--apply", super)
	await("subtree_restored", bySuperAt("/private/restored"))
	cmdtest.Expect(t, 0, "", "reload", cfg)
	await("config_reloaded", byOwner)
	session := cmdtest.Dial(t, cmdtest.OptionsOf(s.Addr)).SessionID().String()
	cmdtest.Expect(t, 0, "", "sessions", cfg, "--end", session)
	await("session_ended_by_operator", func(e events.Event) bool { return byOwner(e) && e.Detail == session })
	cmdtest.Expect(t, 0, "/private/restored, by super from ", "events", cfg, "--kind", "operator")

	for _, scope := range []string{"ensemble", "server"} {
		got := anonymousGet(t, admin+"/commands/events?scope="+scope)
		if !strings.Contains(got, "subtree_restored") || strings.Contains(got, "private") || strings.Contains(got, "super") || strings.Contains(got, "os_user") {
			t.Errorf("an anonymous caller got %s, want the events without paths and users", got)
		}
	}
	if got := anonymousGet(t, admin+"/metrics"); !strings.Contains(got, `{code="subtree_restored"} 1`) {
		t.Error("the metrics do not count the subtree restore")
	}

	if err := s.Stop(wait.WithTimeout(t, cmdtest.Timeout)); err != nil {
		t.Fatal(err)
	}
	cmdtest.Expect(t, 0, "", "restore", cfg, "--from", backups, "--replace")
	cmdtest.Restart(t, s)
	await("backup_restored", func(e events.Event) bool { return e.OSUser == osUser && strings.Contains(e.Detail, "discarded") })
	if got := cmdtest.CommandJSON[adminapi.Events](t, 0, "events", cfg, "--kind", "upgrade").Events; len(got) > 0 {
		t.Errorf("upgrade events of a new server = %+v, want none", got)
	}
}
