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
