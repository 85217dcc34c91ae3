//go:build integration

package cli

import (
	"strings"
	"testing"

	"troupe/bench/tests/servertest/inmemory"
)

func TestCreate_TheChrootItselfGetsTheACLOfItsParent(t *testing.T) {
	addr := inmemory.Start(t).Addr()
	runCounted(t, shellOptions{}, addr, "", "create /teams '' world:anyone:crwa")
	for _, test := range []struct{ chroot, command, want string }{
		{chroot: "/teams/a", command: "create /", want: "Created /\n'world,'anyone\n: crwa\n"},
		{chroot: "/teams/a", command: "create /", want: "Node already exists: /\n"},
		{chroot: "/teams/b", command: "create -p /", want: ": crwa\n"},
		{chroot: "/teams/c", command: "put / value", want: ": crwa\n"},
		{chroot: "/top", command: "create /", want: ": cdrwa\n"},
		{chroot: "/missing/a", command: "create /", want: "Node does not exist: /;"},
		{command: "create /", want: "Node already exists: /\n"},
	} {
		if got, _ := runCounted(t, shellOptions{}, addr, test.chroot, test.command+"\ngetAcl /"); !strings.Contains(got, test.want) {
			t.Errorf("%q with the chroot %q prints %q, want %q", test.command, test.chroot, got, test.want)
		}
	}
}
