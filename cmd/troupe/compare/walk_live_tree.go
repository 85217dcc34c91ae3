package compare

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"troupe/wire"
	"troupe/wire/client"
)

// batchSize is the number of znodes that are read concurrently.
const batchSize = 500

// visit holds the state of reading one znode. The server's replies fill in all fields except the path.
type visit struct {
	path string

	node    Node
	hasData bool // the znode's data and Stat are known, possibly from the parent's child list
	kids    []visit
	listed  bool
	err     error
}

// readAll reads all znodes of a running server.
func (t *Tree) readAll(ctx context.Context, conn *client.Conn, features wire.Features) error {
	for waiting := []visit{{path: "/"}}; len(waiting) > 0; {
		first := max(0, len(waiting)-batchSize) // depth first, which keeps the queue short
		visits := slices.Clone(waiting[first:])
		waiting = waiting[:first]
		if err := readNodes(ctx, conn, features, visits); err != nil {
			return err
		}
		for i := range visits {
			v := &visits[i]
			switch {
			case errors.Is(v.err, wire.NoNode) && v.path != "/":
				continue // the znode was deleted during the walk
			case errors.Is(v.err, wire.NoAuth):
				return fmt.Errorf("%s: %w; authenticate as a user who may read it, with --auth digest:USER:PASSWORD", v.path, v.err)
			case v.err != nil:
				return fmt.Errorf("%s: %w", v.path, v.err)
			}
			if !ignored[v.path] {
				t.Nodes[v.path] = v.node
			}
			waiting = append(waiting, v.kids...)
		}
	}
	return nil
}

// readNodes reads znodes and lists their children. It pipelines all requests, so any number of znodes takes two or
// three round trips. If the server supports it, a list includes the children's data; ACLs always need their own
// request.
func readNodes(ctx context.Context, conn *client.Conn, features wire.Features, visits []visit) error {
	err := exchange(ctx, conn, visits, (*visit).applyReply, func(v *visit) []wire.Request {
		if v.hasData {
			return []wire.Request{&wire.GetACL{Path: v.path}}
		}
		return []wire.Request{&wire.GetData{Path: v.path}, &wire.GetACL{Path: v.path}}
	})
	if err == nil && features&wire.FeatureListWithStatAndData != 0 {
		err = exchange(ctx, conn, visits, (*visit).applyListWithData, func(v *visit) []wire.Request {
			return v.list(&wire.ListChildren{Path: v.path, More: true, Stats: true, Data: true})
		})
	}
	if err != nil {
		return err
	}
	return exchange(ctx, conn, visits, (*visit).applyReply, func(v *visit) []wire.Request { return v.list(&wire.GetChildren{Path: v.path}) })
}

// list returns the given list request as a one-element slice if the znode has children that were not listed yet, and
// otherwise nil.
func (v *visit) list(q wire.Request) []wire.Request {
	if v.err != nil || v.node.Stat.NumChildren == 0 || v.listed {
		return nil
	}
	return []wire.Request{q}
}

// exchange pipelines requests for a batch of znodes, and waits for all replies. One callback builds each znode's
// requests, and the other handles each reply.
func exchange(ctx context.Context, conn *client.Conn, visits []visit, note func(*visit, client.Reply), ask func(*visit) []wire.Request) error {
	var left sync.WaitGroup
	for i := range visits {
		v := &visits[i]
		for _, q := range ask(v) {
			left.Add(1)
			err := conn.Go(q, func(r client.Reply) {
				note(v, r)
				left.Done()
			})
			if err != nil {
				return err
			}
		}
	}
	done := make(chan struct{})
	go func() {
		left.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		conn.Abandon() // fails the outstanding requests
		return context.Cause(ctx)
	}
}

// applyReply stores a reply in the visit, keeping the first error.
func (v *visit) applyReply(r client.Reply) {
	body, err := r.Body()
	if v.err != nil || err != nil {
		v.err = cmp.Or(v.err, err)
		return
	}
	switch b := body.(type) {
	case *wire.DataReply:
		v.node.DataHash, v.node.Stat = sha256.Sum256(b.Data), b.Stat
	case *wire.ACLReply:
		v.node.ACL = fmt.Sprint(b.ACL)
	case *wire.NamesReply:
		v.noteNames(b.Names)
	}
}

func (v *visit) noteNames(names []string) {
	v.kids, v.listed = make([]visit, len(names)), true
	for i, name := range names {
		v.kids[i].path = strings.TrimSuffix(v.path, "/") + "/" + name
	}
}

// applyListWithData stores the reply to ClickHouse Keeper's request that lists children with their Stats and data. That
// request fails if the reply is too long or a child is unreadable; the getChildren that follows then reports any real
// error.
func (v *visit) applyListWithData(r client.Reply) {
	body, err := r.Body()
	b, ok := body.(*wire.ChildrenReply)
	if err != nil || !ok || len(b.Stats) != len(b.Names) || len(b.Data) != len(b.Names) {
		return
	}
	v.noteNames(b.Names)
	for i := range v.kids {
		v.kids[i].node, v.kids[i].hasData = Node{DataHash: sha256.Sum256(b.Data[i]), Stat: b.Stats[i]}, true
	}
}
