package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"troupe/actors/security/grants"
)

func TestComparableCredentials_DifferOnlyIfTheGrantsDo(t *testing.T) {
	withGrants := func(text string) *Config {
		all, err := grants.Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		c := Default()
		c.Grants = grants.NewTable(all)
		return &c
	}
	running := withGrants("/a r sasl:a\nend").Reloadable()
	running.ReloadCredentials(withGrants("/a rw sasl:a\n/b r sasl:b\nend"))
	for text, wantEqual := range map[string]bool{
		"# reordered\n/b  r sasl:b\n/a rw sasl:a\n/a rw sasl:a\nend": true,
		"/a rw sasl:a\n/b rw sasl:b\nend":                            false,
		"/a r sasl:a\nend":                                           false,
	} {
		if got := withGrants(text).ComparableCredentials()["grants"] == running.ComparableCredentials()["grants"]; got != wantEqual {
			t.Errorf("%q compares as equal: %v, want %v", text, got, wantEqual)
		}
	}
}

func TestGrants_WarningNamesWhyAnIdentityIsUnusable(t *testing.T) {
	jaas, file := filepath.Join(t.TempDir(), "jaas.conf"), filepath.Join(t.TempDir(), "grants")
	if err := os.WriteFile(jaas, []byte(`Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="pw"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	for identity, want := range map[string]string{
		"sasl:ap":        "no such user",
		"sasl:app:cdrwa": "followed by a colon",
		"x509:CN=app":    "no TLS port",
	} {
		if err := os.WriteFile(file, []byte("/app rw "+identity+"\nend\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, warnings, err := Load(writeAccessConfig(t, "clientPort=2181 "+jaasKey+"="+jaas+" "+grantsKey+"="+file))
		if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].Reason, want) || strings.Contains(warnings[0].Reason, "cdrwa") {
			t.Errorf("%s: got %v, %v; want a warning with %q, and without what may be a password", identity, warnings, err, want)
		}
	}
}
