package container

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A pod's /conf survives a container restart. A generated zoo.cfg is then rewritten, and a user's own is kept.
func TestWriteZooCfg_RewritesGeneratedFileButKeepsUsersFile(t *testing.T) {
	write := func(dir, size string) string {
		s := read(t, map[string]string{"ZOO_CONF_DIR": dir, "TROUPE_ENSEMBLE_SERVERS": "zk", "TROUPE_ENSEMBLE_SIZE": size})
		s.RegenerateConfig = true
		if _, err := s.writeZooCfg(); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(dir, "zoo.cfg"))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	dir := t.TempDir()
	write(dir, "1")
	if got := write(dir, "3"); !strings.Contains(got, "ensemble.size=3\n") {
		t.Errorf("zoo.cfg = %q, want the new size", got)
	}
	if err := os.WriteFile(filepath.Join(dir, "zoo.cfg"), []byte("mine\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := write(dir, "3"); got != "mine\n" {
		t.Errorf("zoo.cfg = %q, want the user's file", got)
	}
}

func TestLogins_ToolsAuthenticateAsTheFirstListedUser(t *testing.T) {
	for client, want := range map[string]string{"": "username=\"bob\"\n    password=\"1\"", "alice": "username=\"alice\"\n    password=\"2\""} {
		s := read(t, map[string]string{"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "bob,alice", "ZOO_SERVER_PASSWORDS": "1,2", "ZOO_CLIENT_USER": client})
		if got := s.CredentialFiles["zoo_jaas.conf"]; !strings.Contains(got, want) {
			t.Errorf("ZOO_CLIENT_USER=%q: JAAS file = %s, want %s", client, got, want)
		}
	}
}
