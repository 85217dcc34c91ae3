package compare

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// batchSize is the number of znodes that are read concurrently.
const batchSize = 500

// liveZnode is what has been read of a znode so far.
type liveZnode struct {
	node    Node
	hasData bool // the znode's data and Stat are known from the parent's child list
	listed  bool
	err     error
}

// readAll reads all znodes of a running server.
func (t *Tree) readAll(ctx context.Context, conn *client.Conn, features wire.Features) error {
	read := func(batch []*treewalk.Entry[liveZnode]) error { return readNodes(ctx, conn, features, batch) }
	return treewalk.Walk(&treewalk.Entry[liveZnode]{Path: "/"}, batchSize, read, func(e *treewalk.Entry[liveZnode]) error {
		switch err := e.Value.err; {
		case errors.Is(err, wire.NoNode) && e.Path != "/": // the znode was deleted during the walk
		case errors.Is(err, wire.NoAuth):
			return fmt.Errorf("%s: %w; authenticate as a user who may read it, with --auth or --auth-file", e.Path, err)
		case err != nil:
			return fmt.Errorf("%s: %w", e.Path, err)
		case !ignoredPaths[e.Path]:
			t.Nodes[e.Path] = e.Value.node
		}
		return nil
	})
}

// readNodes reads znodes and lists their children. It pipelines all requests, so any number of znodes takes two or
// three round trips. If the server supports it, a list includes the children's data; ACLs always need their own
// request.
func readNodes(ctx context.Context, conn *client.Conn, features wire.Features, batch []*treewalk.Entry[liveZnode]) error {
	err := treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
		if e.Value.hasData {
			return []wire.Request{&wire.GetACL{Path: e.Path}}
		}
		return []wire.Request{&wire.GetData{Path: e.Path}, &wire.GetACL{Path: e.Path}}
	}, applyReply)
	if err == nil && features&wire.FeatureListWithStatAndData != 0 {
		err = treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
			return e.Value.ifUnlisted(&wire.ListChildren{Path: e.Path, More: true, Stats: true, Data: true})
		}, applyListWithData)
	}
	if err != nil {
		return err
	}
	return treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
		return e.Value.ifUnlisted(&wire.GetChildren{Path: e.Path})
	}, applyReply)
}

// ifUnlisted returns the given list request if the znode has children that were not listed yet, and otherwise none.
func (z *liveZnode) ifUnlisted(list wire.Request) []wire.Request {
	if z.err != nil || z.node.Stat.NumChildren == 0 || z.listed {
		return nil
	}
	return []wire.Request{list}
}

// applyReply stores a reply in the entry, keeping the first error.
func applyReply(e *treewalk.Entry[liveZnode], r client.Reply) {
	z := &e.Value
	body, err := r.Body()
	if z.err != nil || err != nil {
		z.err = cmp.Or(z.err, err)
		return
	}
	switch b := body.(type) {
	case *wire.DataReply:
		z.node.DataHash, z.node.Stat = sha256.Sum256(b.Data), b.Stat
	case *wire.ACLReply:
		z.node.ACL = fmt.Sprint(b.ACL)
	case *wire.NamesReply:
		z.listed = true
		for _, name := range b.Names {
			e.AddChild(name)
		}
	}
}

// applyListWithData stores the reply to ClickHouse Keeper's request that lists children with their Stats and data. That
// request fails if the reply is too long or a child is unreadable; the getChildren that follows then reports any real
// error.
func applyListWithData(e *treewalk.Entry[liveZnode], r client.Reply) {
	body, err := r.Body()
	b, ok := body.(*wire.ChildrenReply)
	if err != nil || !ok || len(b.Stats) != len(b.Names) || len(b.Data) != len(b.Names) {
		return
	}
	e.Value.listed = true
	for i, name := range b.Names {
		e.AddChild(name).Value = liveZnode{node: Node{DataHash: sha256.Sum256(b.Data[i]), Stat: b.Stats[i]}, hasData: true}
	}
}
