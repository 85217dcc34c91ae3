package history

import (
	"strings"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

func TestRewind_SaysWhyItCannotRestoreAZnode(t *testing.T) {
	creatorACL := []wire.ACL{{Perms: wire.PermAll, ID: wire.ID{Scheme: "auth"}}}
	for want, create := range map[string]wire.Request{
		"not their results":            &wire.Create{Kind: wire.OpCreate, Path: "/app", ACL: wire.OpenACL},
		"the scheme auth":              &wire.Create{Kind: wire.OpCreate, Path: "/app", ACL: creatorACL},
		"its create is not in the log": &wire.Create{Kind: wire.OpCreate, Path: "/other", ACL: wire.OpenACL},
	} {
		e := newEarlyRequests("/app", 1, znode.New())
		e.add(&schema.Record{Zxid: 1, Request: create})
		e.add(&schema.Record{Zxid: 2, Request: &wire.Delete{Path: "/app", Version: -1}})
		var q UndoQuery
		q.Path = "/app"
		q.RestorePath = "/app"
		_, unproven := e.rewind(nil, q)
		if len(unproven) != 1 || !strings.Contains(unproven[0].Reason, want) {
			t.Errorf("got %+v, want one znode with the reason %q", unproven, want)
		}
	}
}
