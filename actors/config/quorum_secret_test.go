package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLoad_WarnsOfWorldReadableSecret: there is a warning if all users of the machine can read the file with the
// secret.
func TestLoad_WarnsOfWorldReadableSecret(t *testing.T) {
	const warning = "the secret is world-readable: run chmod o= @/"
	for _, c := range []struct {
		line, file string
		mode       os.FileMode
		warn       bool
	}{
		{"quorumSecretFile=@/secret", "secret", 0o644, true},
		{"quorumSecretFile=@/secret", "secret", 0o640, false},
		{"quorumSecret=" + aSecret, "zoo.cfg", 0o644, true},
		{"quorumSecret=" + aSecret, "zoo.cfg", 0o600, false},
	} {
		dir := write(t, map[string]string{"zoo.cfg": threeServers + c.line + "\n", "secret": aSecret, "data/myid": "1"})
		if err := os.Chmod(filepath.Join(dir, c.file), c.mode); err != nil {
			t.Fatal(err)
		}
		_, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
		if said := strings.ReplaceAll(describeWarnings(warnings), dir, "@"); err != nil || strings.Contains(said, warning+c.file) != c.warn {
			t.Errorf("%s with mode %o: warnings %q, error %v; want no error, and the world-readable warning = %t", c.line, c.mode, said, err, c.warn)
		}
	}
}

// A comment is easy to guess, so it must not become a secret when the last secret is deleted from the file.
func TestLoad_AcceptFileWithOnlyCommentsHasNoSecret(t *testing.T) {
	const comment, other = "# additional quorum secrets\n", "fedcba9876543210fedcba9876543210"
	for _, c := range []struct {
		content string
		secrets int // the whole content counts as one
		warn    bool
	}{
		{"", 0, false},
		{"# none\n", 0, false},
		{comment + "#\n\n# " + other + "\n", 0, false},
		{comment + other + "\n", 2, false},
		{"#" + other + "\n", 1, true},
	} {
		dir := write(t, map[string]string{"zoo.cfg": threeServers + "quorumSecretFile=@/secret\nquorumSecretAcceptFile=@/accept\n",
			"secret": aSecret, "accept": c.content, "data/myid": "1"})
		cfg, warnings, err := Load(filepath.Join(dir, "zoo.cfg"))
		if warned := strings.Contains(describeWarnings(warnings), "begins with #"); err != nil || len(cfg.AcceptedSecrets) != c.secrets || warned != c.warn {
			t.Errorf("%q: got %d secrets, warning = %t, error %v; want %d secrets, warning = %t",
				c.content, len(cfg.AcceptedSecrets), warned, err, c.secrets, c.warn)
		}
	}
}
