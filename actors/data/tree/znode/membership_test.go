package znode

import (
	"testing"

	"troupe/wire"
	"troupe/wire/schema"
)

func TestMembership_ComesOnlyFromAReconfigOrARestore(t *testing.T) {
	w := newFixture(t)
	check := func(want string, wantVersion wire.Zxid) {
		t.Helper()
		if got, version := w.tree.Membership(); got != want || version != wantVersion {
			t.Errorf("membership = %q of version %v, want %q of %v", got, version, want, wantVersion)
		}
	}
	check("", 0)
	w.flags |= schema.FlagSkipACL
	w.ok(set(ConfigPath, "server.9=client:1:2\nversion=9"))
	check("", 0)

	const reconfigured, restored = "server.1=a:1:2\n", "server.2=b:1:2\n"
	apply(w.tree, &schema.Record{Zxid: 0x1f, ClusterVersion: w.clusterVersion, Op: wire.OpChangeServers,
		Body: schema.MembershipChange{NewMembership: reconfigured}.Encode()})
	check(reconfigured, 0x1f)
	if got, want := w.data(ConfigPath), reconfigured+"version=1f"; got != want {
		t.Errorf("clients read %q, want %q", got, want)
	}
	w.tree.SetMembership(restored, 0x20, w.time)
	check(restored, 0x20)
}
