package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"troupe/actors/security/grants"
	"troupe/cmd/troupe/internal/cmdutil/remote"
	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// batchSize is the number of znodes that are read concurrently.
const batchSize = 500

// liveTree is the tree of a running server.
type liveTree struct {
	conn     *client.Conn
	features wire.Features
}

func dial(ctx context.Context, o client.Options, auths []string) (source, error) {
	for _, auth := range auths {
		scheme, secret, _ := strings.Cut(auth, ":")
		o.Auth = append(o.Auth, wire.Auth{Scheme: scheme, Auth: []byte(secret)})
	}
	conn, err := client.Dial(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, remote.ExplainDisconnect(err, o))
	}
	t := &liveTree{conn: conn}
	if t.features, err = conn.Features(ctx); err != nil {
		t.close(ctx)
		return nil, err
	}
	return t, nil
}

func (t *liveTree) close(ctx context.Context) {
	_ = t.conn.Close(ctx) // the session holds nothing, and may as well expire
}

// liveZnode is what has been read of a znode so far.
type liveZnode struct {
	node
	hasData bool // the znode's data and Stat are known from the parent's child list
	listed  bool
	err     error
}

// walk reads the state at its beginning, unless it meets a later zxid or a deleted znode.
func (t *liveTree) walk(ctx context.Context, root string, visit func(node)) (changed bool, err error) {
	if err := t.conn.Sync(ctx, "/"); err != nil {
		return false, err
	}
	if _, err := t.conn.Exists(ctx, root, false); errors.Is(err, wire.NoNode) { // its reply has the server's last zxid
		return false, nil
	}
	began := t.conn.LastZxid()
	read := func(batch []*treewalk.Entry[liveZnode]) error { return t.readNodes(ctx, batch) }
	err = treewalk.Walk(&treewalk.Entry[liveZnode]{Path: root}, batchSize, read, func(e *treewalk.Entry[liveZnode]) error {
		if e.Value.isUnlisted() {
			if err := t.list(ctx, []*treewalk.Entry[liveZnode]{e}); err != nil {
				return err
			}
		}
		switch z := &e.Value; {
		case errors.Is(z.err, wire.NoNode):
			changed = true
		case errors.Is(z.err, wire.NoAuth):
			own, _ := remote.ReadGrants(ctx, t.conn.API, "") // without an answer, the general advice will do
			if err := own.Check(e.Path, grants.Read); err != nil {
				return err
			}
			return fmt.Errorf("%s: %w; authenticate as a user who may read it, with --auth or --auth-file", e.Path, z.err)
		case z.err != nil:
			return fmt.Errorf("%s: %w", e.Path, z.err)
		default:
			changed = changed || max(z.stat.Mzxid, z.stat.Pzxid) > began && !strings.HasPrefix(e.Path, "/zookeeper/")
			visit(z.node)
		}
		return nil
	})
	return changed, err
}

// readNodes reads znodes and lists their children. It pipelines all requests, so any number of znodes takes two or
// three round trips. If the server supports it, a list includes the children's data; ACLs always need their own
// request.
func (t *liveTree) readNodes(ctx context.Context, batch []*treewalk.Entry[liveZnode]) error {
	err := treewalk.Pipeline(ctx, t.conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
		e.Value.path = e.Path
		if e.Value.hasData {
			return []wire.Request{&wire.GetACL{Path: e.Path}}
		}
		return []wire.Request{&wire.GetData{Path: e.Path}, &wire.GetACL{Path: e.Path}}
	}, applyReply)
	if err != nil {
		return err
	}
	// A long list waits for its znode's turn. Read ahead, the lists of one batch could be the whole tree.
	const longList = 200
	return t.list(ctx, slices.DeleteFunc(slices.Clone(batch), func(e *treewalk.Entry[liveZnode]) bool { return e.Value.stat.NumChildren >= longList }))
}

func (t *liveTree) list(ctx context.Context, batch []*treewalk.Entry[liveZnode]) (err error) {
	if t.features&wire.FeatureListWithStatAndData != 0 {
		err = treewalk.Pipeline(ctx, t.conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
			if !e.Value.isUnlisted() {
				return nil
			}
			return []wire.Request{&wire.ListChildren{Path: e.Path, More: true, Stats: true, Data: true}}
		}, applyListWithData)
	}
	if err != nil {
		return err
	}
	return treewalk.Pipeline(ctx, t.conn, batch, func(e *treewalk.Entry[liveZnode]) []wire.Request {
		if !e.Value.isUnlisted() {
			return nil
		}
		return []wire.Request{&wire.GetChildren{Path: e.Path, WithStat: true}}
	}, applyReply)
}

// isUnlisted reports whether the znode has children that were not listed yet.
func (z *liveZnode) isUnlisted() bool { return z.err == nil && z.stat.NumChildren > 0 && !z.listed }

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
		z.data, z.stat = slices.Clone(b.Data), b.Stat
	case *wire.ACLReply:
		z.acl = b.ACL
	case *wire.NamesStatReply:
		z.listed, z.stat.Pzxid = true, b.Stat.Pzxid // which shows a change since the first read
		slices.Sort(b.Names)
		for _, name := range hideVirtual(&z.node, b.Names) {
			e.AddChild(name)
		}
	}
}

// applyListWithData stores the reply to ClickHouse Keeper's request that lists children with their Stats and data. That
// request fails if the reply is too long or a child is unreadable; the getChildren that follows then reports any real
// error.
func applyListWithData(e *treewalk.Entry[liveZnode], r client.Reply) {
	r = r.Keep() // one copy for the data of all children
	body, err := r.Body()
	b, ok := body.(*wire.ChildrenReply)
	if err != nil || !ok || len(b.Stats) != len(b.Names) || len(b.Data) != len(b.Names) {
		return
	}
	e.Value.listed, e.Value.stat.Pzxid = true, b.Stat.Pzxid
	order := make([]int, len(b.Names))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int { return strings.Compare(b.Names[i], b.Names[j]) })
	for _, i := range order {
		e.AddChild(b.Names[i]).Value = liveZnode{data: b.Data[i], stat: b.Stats[i], hasData: true}
	}
}
