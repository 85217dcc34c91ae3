//go:build integration

package backupcmd

import (
	"strings"
	"testing"

	"troupe/cluster/membership"
	"troupe/cmd/troupe/internal/data/backup"
)

func TestRestore_WarnsACopyAgainstAddingTheStoredMembers(t *testing.T) {
	stored := []membership.Server{{ID: 2, Host: "production", QuorumPort: 2888}}
	file := []membership.Server{{ID: 2, Host: "test", QuorumPort: 2888}}
	for name, c := range map[string]struct {
		diff backup.MembershipDiff
		want bool
	}{
		"copied disk":          {backup.MembershipDiff{UsesStoredMembership: true, IsOnThisDisk: true, MissingInConfig: stored, OnlyInConfig: file}, true},
		"copy with one line":   {backup.MembershipDiff{UsesStoredMembership: true, IsOnThisDisk: true, MissingInConfig: stored}, true},
		"surplus line":         {backup.MembershipDiff{UsesStoredMembership: true, IsOnThisDisk: true, OnlyInConfig: file}, false},
		"new disk of a member": {backup.MembershipDiff{UsesStoredMembership: true, MissingInConfig: stored}, false},
		"empty disk":           {backup.MembershipDiff{MissingInConfig: stored, OnlyInConfig: file}, false},
	} {
		var out strings.Builder
		printServers(&out, &c.diff)
		if got := strings.Contains(out.String(), "do not add"); got != c.want {
			t.Errorf("%s: warns = %v, want %v:\n%s", name, got, c.want, &out)
		}
	}
}
