//go:build integration

package compare

import (
	"fmt"
	"slices"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestStoredTree_IsWalkedDepthFirstWithoutVirtualZnodes(t *testing.T) {
	r := znode.NewRestorer(nil)
	for _, path := range []string{"/keeper", "/keeper/mine", znode.APIVersionPath, znode.APIVersionPath + "/x", "/a-b", "/a", "/a/z", "/a/b"} {
		r.Insert(path, &schema.Znode{ACL: &wire.OpenACL})
	}
	for root, want := range map[string][]string{
		"/":     {"/ 4", "/a 2", "/a/b 0", "/a/z 0", "/a-b 0", "/keeper 1", "/keeper/mine 0", "/zookeeper 2", "/zookeeper/config 0", "/zookeeper/quota 0"},
		"/a":    {"/a 2", "/a/b 0", "/a/z 0"},
		"/none": nil,
	} {
		var got []string
		_, err := storedTree{r.TreeAt(1)}.walk(t.Context(), root, func(n node) { got = append(got, fmt.Sprint(n.path, " ", n.stat.NumChildren)) })
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v, want %q", root, got, err, want)
		}
	}
}
