package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// Node is a znode's data, stat and ACL, as read from a server.
type Node struct {
	Data       string
	DataIsNull bool // the data are null, and not merely empty
	Stat       wire.Stat
	ACL        string // the ACL as text, so that Nodes are comparable
}

// Tree maps paths to znodes.
type Tree map[string]Node

// Subtree returns the znodes at and below a path.
func (t Tree) Subtree(root string) Tree {
	part := Tree{}
	for p, n := range t {
		if p == root || strings.HasPrefix(p, root+"/") {
			part[p] = n
		}
	}
	return part
}

// ReadTree reads the subtree at root, after a sync. No client may write to the subtree meanwhile, but znodes below the
// paths in the variadic argument may be deleted. If the context ends first, ReadTree closes the connection.
func ReadTree(ctx context.Context, conn *client.Conn, root string, mayChange ...string) (Tree, error) {
	defer context.AfterFunc(ctx, conn.Abandon)()
	t := Tree{}
	err := conn.Sync(ctx, "/")
	if err == nil {
		read := func(batch []*treewalk.Entry[readResult]) error {
			return treewalk.Pipeline(ctx, conn, batch, readRequests, storeReply)
		}
		err = treewalk.Walk(&treewalk.Entry[readResult]{Path: root}, readBatchSize, read, func(e *treewalk.Entry[readResult]) error {
			mayBeDeleted := slices.ContainsFunc(mayChange, func(parent string) bool { return strings.HasPrefix(e.Path, parent+"/") })
			switch err := e.Value.err; {
			case err == nil:
				t[e.Path] = e.Value.node
			case !errors.Is(err, wire.NoNode) || !mayBeDeleted:
				return fmt.Errorf("%s: %w", e.Path, err)
			}
			return nil
		})
	}
	if err != nil {
		return nil, fmt.Errorf("read the tree at %s: %w", conn.Server(), err)
	}
	return t, nil
}

// readBatchSize is the number of znodes that ReadTree reads at a time.
const readBatchSize = 500

// readResult is a znode, or the first error in reading it.
type readResult struct {
	node Node
	err  error
}

func readRequests(e *treewalk.Entry[readResult]) []wire.Request {
	return []wire.Request{&wire.GetData{Path: e.Path}, &wire.GetACL{Path: e.Path}, &wire.GetChildren{Path: e.Path}}
}

func storeReply(e *treewalk.Entry[readResult], r client.Reply) {
	body, err := r.Body()
	e.Value.err = cmp.Or(e.Value.err, err)
	switch b := body.(type) {
	case *wire.DataReply:
		e.Value.node = Node{Data: string(b.Data), DataIsNull: b.Data == nil, Stat: b.Stat}
	case *wire.ACLReply:
		e.Value.node.ACL = fmt.Sprint(b.ACL)
	case *wire.NamesReply:
		for _, name := range b.Names {
			e.AddChild(name)
		}
	}
}
