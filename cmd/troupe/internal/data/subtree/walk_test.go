package subtree

import (
	"reflect"
	"strings"
	"testing"

	"troupe/wire"
)

// The ACL of a large znode is read long before its data. An import of the earlier ACL with the later data would expose them.
func TestWalk_DoesNotPairNewDataWithAnEarlierACLOrKind(t *testing.T) {
	ctx, c := t.Context(), connect(t, server(t), "digest:super:test")
	large := strings.Repeat("x", 2*maxEagerCost)
	apply(t, c, []Node{open("/app/first", ""), open("/app/protected", large), open("/app/recreated", large)}, Options{})
	must(c.conn.Create(ctx, "/app/was-ephemeral", []byte(large), wire.OpenACL, wire.ModeEphemeral))
	var got []Node
	err := c.Walk(ctx, "/app", nil, func(n Node, _ wire.Stat) error {
		if got = append(got, n); n.Path != "/app/first" {
			return nil
		}
		must(c.conn.Do(ctx, &wire.SetACL{Path: "/app/protected", ACL: private, Version: -1}))
		must(c.conn.Do(ctx, &wire.SetData{Path: "/app/protected", Data: []byte("secret"), Version: -1}))
		for _, path := range []string{"/app/recreated", "/app/was-ephemeral"} {
			must(c.conn.Do(ctx, &wire.Delete{Path: path, Version: -1}))
			must(c.conn.Create(ctx, path, []byte("secret"), private, wire.ModePersistent))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if want := walk(t, c, "/app"); !reflect.DeepEqual(got[1:], want[1:]) {
		t.Errorf("got %+v, want %+v", got[1:], want[1:])
	}
}
