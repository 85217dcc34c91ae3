package lockqueue

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"troupe/wire"
)

// fakeTree has paths in the order of their creation. The letter after "_c_" is a znode's session.
type fakeTree []string

func (f fakeTree) Children(parent string) (names []string, err error) {
	for _, p := range slices.Backward(f) {
		if rest, ok := strings.CutPrefix(p, parent+"/"); ok {
			name, _, _ := strings.Cut(rest, "/")
			names = append(names, name)
		}
	}
	if names == nil && !slices.Contains(f, parent) {
		return nil, wire.NoNode
	}
	return names, nil
}

func (f fakeTree) Stat(p string) (wire.Stat, error) {
	return wire.Stat{Czxid: wire.Zxid(slices.Index(f, p)), EphemeralOwner: wire.SessionID(path.Base(p)[3])}, nil
}

func TestRead_TellsHoldersFromWaiters(t *testing.T) {
	const uuid = "0123456789abcdef0123456789abcdef"
	// A znode is marked + if it holds, ? if it waits, and . otherwise. Its path follows /l, and # is its sequence number.
	for name, znodes := range map[string]string{
		"mutex":                          "+/_c_b-lock-# ?/_c_a-lock-#",
		"latch":                          "+/_c_b-latch-# ?/_c_a-latch-#",
		"a lock beside a latch":          "+/_c_a-lock-# +/_c_b-latch-#",
		"after another child":            "./member_# +/a__lock__# ./config",
		"ZooKeeper's recipe":             "+/x-72057594037927936-# ?/x--5-#",
		"readers":                        "+/_c_a-__READ__# +/_c_b-__READ__# ?/_c_c-__WRIT__# ?/_c_d-__READ__#",
		"readers behind a writer":        "+/a__lock__# ?/b__rlock__# ?/c__rlock__#",
		"Troupe's semaphore":             "+/_c_a-limit2-lock-# +/_c_b-limit3-lock-# ?/_c_c-limit3-lock-#",
		"Curator's semaphore":            "+/leases/_c_a-lease-# +/leases/_c_b-lease-#",
		"a waiter's lease":               "+/leases/_c_a-lease-# ?/locks/_c_b-lock-# ./leases/_c_b-lease-# ?/locks/_c_c-lock-#",
		"the only lease":                 "?/locks/_c_a-lock-# +/leases/_c_a-lease-#",
		"a holder that asks for more":    "+/leases/_c_a-lease-# +/leases/_c_b-lease-# ?/locks/_c_b-lock-#",
		"a waiter without a lease yet":   "+/leases/_c_a-lease-# ?/locks/_c_c-lock-# +/leases/_c_b-lease-#",
		"kazoo's semaphore":              "+/" + uuid + " ?-__lock__/a__lock__# ./config",
		"kazoo's semaphore with no wait": ".-__lock__ +/" + uuid,
		"a registry":                     "./instance-# ./" + uuid + " ./unlatch-#",
		"other leases":                   "./leases/dhcp-# ./locks/_c_a-lock-#",
	} {
		var tree fakeTree
		want := make(map[byte][]string)
		for i, z := range strings.Fields(znodes) {
			p := "/l" + strings.Replace(z[1:], "#", fmt.Sprintf("%010d", i), 1)
			tree = append(tree, p)
			want[z[0]] = append(want[z[0]], p)
		}
		children, _ := tree.Children("/l")
		got, err := Read(tree, "/l", children)
		if err != nil || !slices.Equal(got.Holders, want['+']) || !slices.Equal(got.Waiters, want['?']) {
			t.Errorf("%s: got %+v and error %v, want the holders %q and the waiters %q", name, got, err, want['+'], want['?'])
		}
	}
}

func TestIsLookalike_OnlyForAnotherWordThatEndsInLock(t *testing.T) {
	for name, want := range map[string]bool{"block-": true, "_c_a-lock-": false, "latch-": false, "member_": false} {
		if got := IsLookalike(name + "0000000001"); got != want {
			t.Errorf("IsLookalike(%q) = %v, want %v", name, got, want)
		}
	}
}

func TestIdentify_DataOfOtherLibrariesAreTheLabel(t *testing.T) {
	for data, want := range map[string]Process{
		`{"host":"h","pid":7,"label":"x","held":true}`: {Host: "h", PID: 7, Label: "x"},
		`{"host":"h","pid":7,"held":false}`:            {Host: "h", PID: 7, Ungranted: true},
		`{"host":"h","pid":7}`:                         {Label: `{"host":"h","pid":7}`},
		`{"held":false}`:                               {Label: `{"held":false}`},
		"10.0.0.1":                                     {Label: "10.0.0.1"},
	} {
		if got := Identify([]byte(data)); got != want {
			t.Errorf("Identify(%s) = %+v, want %+v", data, got, want)
		}
	}
}
