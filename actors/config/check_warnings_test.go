package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckWarnings_ReportDisabledAccessControl(t *testing.T) {
	dir := t.TempDir()
	jaas := filepath.Join(dir, "jaas.conf")
	if err := os.WriteFile(jaas, []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_super="x"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	const digest = "DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU="
	for _, c := range []struct {
		lines string
		mode  os.FileMode
		want  []string
	}{
		{"", 0o644, nil},
		{digest, 0o644, []string{"superDigest: the secret is world-readable"}},
		{digest, 0o640, nil},
		{"skipACL=yes", 0o644, []string{"skipACL: ACLs are not checked"}},
		{"enforce.auth.enabled=true\nenforce.auth.schemes=ip", 0o644, []string{"enforce.auth.schemes: the ip scheme rejects nobody"}},
		{"enforce.auth.enabled=true\nenforce.auth.schemes=digest", 0o644,
			[]string{"enforce.auth.schemes: the digest scheme rejects nobody"}},
		{"enforce.auth.enabled=true\nenforce.auth.schemes=digest\nadmin.enableServer=false",
			0o644, []string{"enforce.auth.schemes: the digest scheme rejects nobody"}},
		{"SASLAuthenticationProvider.superPassword=x\njava.security.auth.login.config=" + jaas, 0o644, []string{"superPassword: the secret is world-readable"}},
	} {
		path := filepath.Join(t.TempDir(), "zoo.cfg")
		if err := os.WriteFile(path, []byte("dataDir="+dir+"\nclientPort=2181\nadmin.superUsersOnly=true\n4lw.commands.whitelist=ruok\n"+c.lines+"\n"), c.mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, c.mode); err != nil {
			t.Fatal(err)
		}
		got := Loader{}.LintWarnings(path)
		if len(got) != len(c.want) {
			t.Errorf("%q: warnings = %v, want %q", c.lines, got, c.want)
			continue
		}
		for i, w := range got {
			if !strings.Contains(w.String(), c.want[i]) || w.Line == 0 {
				t.Errorf("%q: %v, want %q", c.lines, w, c.want[i])
			}
		}
	}
}
