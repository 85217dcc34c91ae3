//go:build integration

package operator

import (
	"encoding/json"
	"fmt"
	"testing"

	"troupe/actors/actortest/require"
	"troupe/actors/admin/adminapi"
	"troupe/wire"
	"troupe/wire/client"
)

// setEveryKindOfWatch sets the recursive watch on the parent of path, and the others on path itself.
func setEveryKindOfWatch(t *testing.T, c *client.Conn, path string) {
	_, _, err := c.Get(t.Context(), path, true)
	require.NoError(t, err)
	_, _, err = c.Children(t.Context(), path, true)
	require.NoError(t, err)
	require.NoError(t, c.AddWatch(t.Context(), path, wire.WatchPersistent))
	parent, _ := wire.SplitPath(path)
	require.NoError(t, c.AddWatch(t.Context(), parent, wire.WatchPersistentRecursive))
}

func TestWatchList_HasEveryKindAndHidesWhatACLsHide(t *testing.T) {
	t.Parallel()
	s := start(t, 1, nil)[0]
	c := connectAs(t, s, "alice:pw")
	createZnode(t, c, "/a", "", onlyFor(alicesDigest))
	createZnode(t, c, "/a/b", "", wire.OpenACL)
	setEveryKindOfWatch(t, c, "/a/b")
	const alice, all = "digest alice:pw", "200 data[/a/b]+0 children[/a/b]+0 persistent[/a/b]+0 persistent_recursive[/a]+0"
	for _, step := range []struct{ query, auth, want string }{
		{auth: alice, want: all},
		{auth: alice, query: "?path=/a/b", want: all},
		{auth: alice, query: "?path=/a/b/missing", want: "200 persistent_recursive[/a]+0"},
		{auth: alice, query: "?path=/ab", want: "200"},
		{want: "200 data[]+1 children[]+1 persistent[]+1 persistent_recursive[]+1"},
		{query: "?path=/a/b", want: "403"},
		{query: "?path=/a/missing", want: "403"},
	} {
		status, text, _ := fetch(t, "GET", s.commands+"/commands/watch_list"+step.query, step.auth, "")
		var list adminapi.WatchList
		require.NoError(t, json.Unmarshal([]byte(text), &list))
		got := fmt.Sprint(status)
		for _, g := range list.Watches {
			got += fmt.Sprintf(" %s%v+%d", g.Kind, g.Paths, g.Hidden)
		}
		if got != step.want {
			t.Errorf("watch_list%s as %q = %s, want %s", step.query, step.auth, got, step.want)
		}
	}
}
