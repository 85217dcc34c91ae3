//go:build integration

package compare

import (
	"fmt"
	"strings"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// tree returns a stored tree with znodes that are given as path=data, parents first.
func tree(t *testing.T, czxid wire.Zxid, znodes ...string) source {
	l := znode.NewLoader()
	for _, line := range znodes {
		path, data, _ := strings.Cut(line, "=")
		z := &schema.Znode{Data: []byte(data), ACL: &wire.OpenACL, Czxid: czxid}
		if data == "read-only" {
			z.ACL = &wire.ReadACL
		}
		if !l.AddNode(path, z) {
			t.Fatalf("%s has no parent", path)
		}
	}
	return storedTree{l.Tree(1, schema.MaxClusterVersion)}
}

func TestDiff_ListsContentBeforeStats(t *testing.T) {
	long := strings.Repeat("x", 500)
	a := tree(t, 5, "/a=1", "/a-b", "/a/b", "/c=open", "/long="+long+"1")
	b := tree(t, 6, "/a=1", "/a-b", "/a-c", "/c=read-only", "/long="+long+"2")
	excerpt := func(last string) string { return `"` + long[:30] + last + `" at byte 470 of 501` }
	content := `{/a/b znode there missing} {/a-c znode missing there} {/c data "open" "read-only"} {/c acl "world:anyone:cdrwa" "world:anyone:r"} ` +
		"{/long data " + excerpt("1") + " " + excerpt("2") + "}"
	for _, c := range []struct {
		b    source
		o    Options
		want string
	}{
		{a, Options{Path: "/"}, "[]"},
		{b, Options{Path: "/", Limit: 5}, "[" + content + "]"},
		{b, Options{Path: "/a-b"}, "[{/a-b czxid 0x5 0x6}]"},
		{b, Options{Path: "/a", Limit: 2}, "[{/a/b znode there missing} {/a czxid 0x5 0x6}]"},
		{b, Options{Path: "/a-c"}, "[{/a-c znode missing there}]"},
	} {
		got, err := diff(t.Context(), [2]string{}, [2]source{a, c.b}, c.o)
		if found := fmt.Sprint(got.Differences); err != nil || found != c.want || got.Equal != (found == "[]") {
			t.Errorf("%s: got %s, equal %v, error %v; want %s", c.o.Path, found, got.Equal, err, c.want)
		}
	}
}

// A data directory may hold a stored copy of Keeper's virtual znodes. Servers hide it from clients, so compare does, too.
func TestDiff_IgnoresClickHouseKeeperSystemZnodes(t *testing.T) {
	stored := tree(t, 1, "/keeper", "/keeper/config", "/keeper/config/below", "/keeper/configs", "/keeper/feature_flags")
	got, err := diff(t.Context(), [2]string{}, [2]source{stored, tree(t, 1, "/keeper", "/keeper/configs")}, Options{Path: "/"})
	if err != nil || !got.Equal {
		t.Errorf("differences = %v, error %v; want none", got.Differences, err)
	}
}
