//go:build integration

package backup

import (
	"strings"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/config"
	"troupe/cluster/membership"
)

func TestDiffMembership_OwnWildcardLineIsNoDifference(t *testing.T) {
	parse := func(hosts string) membership.Membership {
		var lines strings.Builder
		for i, host := range strings.Fields(hosts) {
			lines.WriteString("server." + string(rune('1'+i)) + "=" + host + ":2888:3888\n")
		}
		list, err := membership.Parse(lines.String())
		require.NoError(t, err)
		return list
	}
	hosts := func(all []membership.Server) string {
		var names []string
		for _, s := range all {
			names = append(names, s.Host)
		}
		return strings.Join(names, " ")
	}
	for name, c := range map[string]struct {
		file, stored     string
		isOnThisDisk     bool
		usesStored       bool
		missing, ignored string
	}{
		"with its data":                {"0.0.0.0 zk2 zk3", "zk1 zk2 zk3", true, true, "", ""},
		"with an empty disk":           {"0.0.0.0 zk2 zk3", "zk1 zk2 zk3", false, true, "", ""},
		"a server was added":           {"0.0.0.0 zk2 zk3", "zk1 zk2 zk3 zk4", false, true, "zk4", ""},
		"a server was replaced":        {"0.0.0.0 zk2 zk3", "zk1 zk2 new3", true, true, "new3", "zk3"},
		"another's wildcard is stored": {"0.0.0.0 zk2 zk3", "zk1 0.0.0.0 zk3", true, true, "", ""},
		"a drill":                      {"0.0.0.0 d2 d3", "zk1 zk2 zk3", false, false, "zk1 zk2 zk3", "0.0.0.0 d2 d3"},
		"a drill on one machine":       {"0.0.0.0", "zk1 zk2 zk3", false, false, "zk1 zk2 zk3", "0.0.0.0"},
	} {
		cfg := config.Config{MyID: 1, Servers: parse(c.file).Servers}
		got := diffMembership(&cfg, parse(c.stored), c.isOnThisDisk)
		if got.UsesStoredMembership != c.usesStored || hosts(got.MissingInConfig) != c.missing || hosts(got.OnlyInConfig) != c.ignored {
			t.Errorf("%s: uses the stored membership = %t, missing %q, only in zoo.cfg %q; want %t, %q, %q",
				name, got.UsesStoredMembership, hosts(got.MissingInConfig), hosts(got.OnlyInConfig), c.usesStored, c.missing, c.ignored)
		}
	}
}
