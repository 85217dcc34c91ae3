package clients

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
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
	err := conn.Sync(ctx, "/")
	t := Tree{}
	for level := []string{root}; len(level) > 0 && err == nil; {
		level, err = t.read(conn, level, mayChange)
	}
	if err != nil {
		return nil, fmt.Errorf("read the tree at %s: %w", conn.Server(), err)
	}
	return t, nil
}

// read adds the given znodes to the tree, using pipelined requests, and returns the paths of their children.
func (t Tree) read(conn *client.Conn, paths, fleeting []string) (below []string, err error) {
	var all sync.WaitGroup
	var unsent error
	ask := func(p string, req wire.Request, answered func(wire.Body)) {
		all.Add(1)
		failed := conn.Go(req, func(r client.Reply) { // callbacks run sequentially, so no lock is needed
			defer all.Done()
			r = r.Keep()
			body, bad := r.Body()
			for _, root := range fleeting {
				if errors.Is(bad, wire.NoNode) && strings.HasPrefix(p, root+"/") {
					return
				}
			}
			if bad == nil {
				answered(body)
			} else if err == nil {
				err = fmt.Errorf("%s: %w", FormatRequest(req), bad)
			}
		})
		if failed != nil {
			unsent = failed
			all.Done()
		}
	}
	for _, p := range paths {
		ask(p, &wire.GetData{Path: p}, func(b wire.Body) {
			r := b.(*wire.DataReply)
			t[p] = Node{Data: string(r.Data), DataIsNull: r.Data == nil, Stat: r.Stat}
		})
		ask(p, &wire.GetACL{Path: p}, func(b wire.Body) {
			if n, there := t[p]; there {
				n.ACL = fmt.Sprint(b.(*wire.ACLReply).ACL)
				t[p] = n
			}
		})
		ask(p, &wire.GetChildren{Path: p}, func(b wire.Body) {
			for _, name := range b.(*wire.NamesReply).Names {
				below = append(below, path.Join(p, name))
			}
		})
	}
	all.Wait()
	return below, errors.Join(err, unsent)
}
