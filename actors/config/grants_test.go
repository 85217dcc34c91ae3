package config

import (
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
