package history

import (
	"slices"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// TestResults_AttributeEachChangeToItsOperation checks that each change is attributed to the operation that made it,
// and that an operation without effect is not listed as "ok".
func TestResults_AttributeEachChangeToItsOperation(t *testing.T) {
	create := func(path string) wire.Request {
		return &wire.Create{Kind: wire.OpCreate, Path: path, ACL: wire.OpenACL}
	}
	all := &wire.RemoveRecursive{Path: "/a", Limit: 9}
	for _, c := range []struct {
		request wire.Request
		want    []string
	}{
		{multi(create("/b"), create("/a")), []string{"multi create /b: rolled back", "multi create /a: " + wire.NodeExists.Error()}},
		{multi(all, create("/a/x")), []string{"multi removeRecursive /a: rolled back", "multi create /a/x: " + wire.NoNode.Error()}},
		{multi(&wire.TryRemove{Path: "/a", Version: -1}, all), []string{"multi removeRecursive /a/x: ok", "multi removeRecursive /a: ok"}},
		{multi(&wire.TryRemove{Path: "/a/x", Version: -1}, all), []string{"multi tryRemove /a/x: ok", "multi removeRecursive /a: ok"}},
		{multi(&wire.Delete{Path: "/a/x", Version: -1}, all), []string{"multi delete /a/x: ok", "multi removeRecursive /a: ok"}},
		{all, []string{"removeRecursive /a/x: ok", "removeRecursive /a: ok"}},
		{&wire.RemoveRecursive{Path: "/a", Limit: 1}, []string{"removeRecursive /a: " + wire.NotEmpty.Error()}},
	} {
		tree, got := znode.New(), []string(nil)
		for _, q := range []wire.Request{create("/a"), create("/a/x"), c.request} {
			r := &schema.Record{Zxid: tree.AppliedZxid() + 1, ClusterVersion: schema.MaxClusterVersion, Op: q.Op(), Request: q}
			txn, out := znode.Evaluate(tree, r)
			got = lines(Query{Path: "/", Recursive: true}.matchingChanges(r, &txn, &out))
			tree.ApplyTxn(r, &txn, nil)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

func TestMatchingRequests_RecursiveRemovalCoversDescendants(t *testing.T) {
	r := &schema.Record{Zxid: 5, Op: wire.OpRemoveRecursive, Request: &wire.RemoveRecursive{Path: "/a"}}
	for path, want := range map[string][]string{"/a/x": {"removeRecursive /a: "}, "/ab": nil} {
		if got := lines(Query{Path: path}.matchingRequests(r)); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

func lines(changes []Change) (all []string) {
	for _, c := range changes {
		all = append(all, c.Operation+" "+c.Path+": "+c.Result)
	}
	return all
}
