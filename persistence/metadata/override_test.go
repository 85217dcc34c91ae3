package metadata

import (
	"encoding/json"
	"strings"
	"testing"
)

// Release 0.8.0 rewrites the file, without the fields that it does not know, only if Servers is not the text of its members.
func TestMembership_AnEarlierReleaseRewritesAFileThatAllowsTheOverride(t *testing.T) {
	const members = "server.1=a:2888:3888:participant\n"
	for _, allowed := range []bool{false, true} {
		dir := t.TempDir()
		want := Membership{ServerID: 1, Config: members, OverrideAllowed: allowed}
		if err := SetMembership(dir, nil, want); err != nil {
			t.Fatal(err)
		}
		if got, err := MembershipOf(dir, nil); got != want || err != nil {
			t.Errorf("read %+v, %v; want %+v", got, err, want)
		}
		text, err := MembershipFile.Read(DirOf(dir, nil))
		if err != nil {
			t.Fatal(err)
		}
		var earlier struct{ Servers string }
		if err := json.Unmarshal([]byte(text), &earlier); err != nil {
			t.Fatal(err)
		}
		rewrites := earlier.Servers != members
		if rewrites != allowed || strings.TrimSpace(earlier.Servers) != strings.TrimSpace(members) {
			t.Errorf("allowed = %t: an earlier release reads %q", allowed, earlier.Servers)
		}
	}
}
