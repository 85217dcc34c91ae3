package history

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"troupe/actors/data/tree/znode"
	"troupe/wire"
	"troupe/wire/schema"
)

// exampleWrites returns a request for each write operation that succeeds after setUpWrites. It is nil for an operation
// that changes no client's znode.
func exampleWrites() map[wire.OpCode]wire.Request {
	create := func(op wire.OpCode, mode wire.CreateMode, ttl int64) wire.Request {
		return &wire.Create{Kind: op, Path: "/new", ACL: wire.OpenACL, Mode: mode, TTL: ttl}
	}
	readOnly := []wire.ACL{{Perms: 1, ID: wire.OpenACL[0].ID}}
	return map[wire.OpCode]wire.Request{
		wire.OpCreate:            create(wire.OpCreate, wire.ModePersistent, 0),
		wire.OpCreate2:           create(wire.OpCreate2, wire.ModeEphemeral, 0),
		wire.OpCreateContainer:   create(wire.OpCreateContainer, wire.ModeContainer, 0),
		wire.OpCreateTTL:         create(wire.OpCreateTTL, wire.ModeTTL, 1000),
		wire.OpCreateIfNotExists: create(wire.OpCreateIfNotExists, wire.ModePersistent, 0),
		wire.OpSetData:           &wire.SetData{Path: "/a", Data: []byte("new"), Version: -1},
		wire.OpSetACL:            &wire.SetACL{Path: "/a", ACL: readOnly, Version: -1},
		wire.OpDelete:            &wire.Delete{Path: "/a/x", Version: -1},
		wire.OpTryRemove:         &wire.TryRemove{Path: "/a/x", Version: -1},
		wire.OpRemoveRecursive:   &wire.RemoveRecursive{Path: "/a", Limit: 9},
		wire.OpDeleteContainer:   &wire.DeleteContainer{Path: "/container", Czxid: 4},
		wire.OpCloseSession:      &wire.CloseSession{},
		wire.OpMulti:             multi(create(wire.OpCreate, wire.ModePersistent, 0), &wire.Delete{Path: "/a/x", Version: -1}),
		wire.OpMultiSetACL:       multi(&wire.SetACL{Path: "/a", ACL: readOnly, Version: -1, InMulti: true}),
		wire.OpRaiseVersions:     multi(&wire.RaiseVersions{Path: "/a", Version: 7}),
		wire.OpCreateSession:     nil, wire.OpReconfig: nil,
		wire.OpCheck: nil, wire.OpCheckNotExists: nil, wire.OpCheckStat: nil,
	}
}

func multi(ops ...wire.Request) wire.Request { return &wire.Multi{Ops: ops} }

var setUpWrites = []wire.Request{
	&wire.CreateSession{Timeout: 4000},
	&wire.Create{Kind: wire.OpCreate, Path: "/a", ACL: wire.OpenACL},
	&wire.Create{Kind: wire.OpCreate, Path: "/a/x", ACL: wire.OpenACL},
	&wire.Create{Kind: wire.OpCreateContainer, Path: "/container", ACL: wire.OpenACL, Mode: wire.ModeContainer},
	&wire.Create{Kind: wire.OpCreate, Path: "/ephemeral", ACL: wire.OpenACL, Mode: wire.ModeEphemeral},
}

// contents returns the znodes without the fields that only a change of their children affects.
func contents(tree *znode.Tree) map[string]schema.Znode {
	all := make(map[string]schema.Znode)
	for path, z := range tree.All() {
		own := *z
		own.Data = slices.Clone(z.Data)
		own.Pzxid = 0
		own.ChildrenCreated = 0
		all[path] = own
	}
	return all
}

// The oracle is the difference between the trees before and after a write, and the operations are those of the protocol's
// table, so that a new one cannot be left out.
func TestLog_ListsEveryZnodeThatAWriteChanges(t *testing.T) {
	examples := exampleWrites()
	for op := wire.OpCode(-1 << 10); op < 1<<12; op++ {
		request, known := examples[op]
		if op.IsWrite() != known {
			t.Errorf("%v: is a write = %t, has an example = %t", op, op.IsWrite(), known)
		}
		if request == nil {
			continue
		}
		var records []*schema.Record
		for i, q := range append(slices.Clone(setUpWrites), request) {
			records = append(records, &schema.Record{Zxid: wire.Zxid(i + 1), ClusterVersion: schema.MaxClusterVersion,
				Flags: schema.FlagExtendedTypes, Session: 7, Op: q.Op(), Request: q})
		}
		last := records[len(records)-1]
		if op == wire.OpDeleteContainer {
			last.Session = 0 // the leader's own
		}
		scan := func(tree *znode.Tree, records []*schema.Record) []Change {
			s := scanOn(tree, Query{Path: "/", Recursive: true}, records)
			return slices.DeleteFunc(s.history.Changes, func(c Change) bool { return c.Zxid != last.Zxid.String() })
		}
		tree := znode.New()
		for _, r := range records[:len(records)-1] {
			applyTo(tree, r)
		}
		before := contents(tree)
		replayed := scan(tree, []*schema.Record{last})
		applyTo(tree, last)
		after := contents(tree)
		unreplayed := scan(tree, records) // the tree is now a checkpoint that has them all

		paths := maps.Clone(before)
		maps.Copy(paths, after)
		maps.DeleteFunc(paths, func(path string, _ schema.Znode) bool { return reflect.DeepEqual(before[path], after[path]) })
		if len(paths) == 0 {
			t.Errorf("%v: the example has changed nothing: %q", op, lines(replayed))
		}
		for path := range paths {
			if !slices.ContainsFunc(replayed, func(c Change) bool { return c.Path == path && c.Result == "ok" }) {
				t.Errorf("%v has changed %s, but the log lists %q", op, path, lines(replayed))
			}
			namesIt := func(c Change) bool { return c.Path == path || op == wire.OpRemoveRecursive }
			// Only its result says which ephemerals a session had.
			if op != wire.OpCloseSession && !slices.ContainsFunc(unreplayed, namesIt) {
				t.Errorf("%v has changed %s before the checkpoint, but the log lists %q", op, path, lines(unreplayed))
			}
		}
	}
}
