package recipecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/lockqueue"
	"troupe/wire/recipe"
	"troupe/wire/treewalk"
)

// lockReader reads locks through a session. It reads many znodes at once, and keeps the replies until they are used.
type lockReader struct {
	ctx      context.Context
	conn     *client.Conn
	children map[string]childList
	znodes   map[string]contenderZnode
}

type childList struct {
	names []string
	err   error
}

type contenderZnode struct {
	data []byte
	stat wire.Stat
	err  error
}

// readAhead lists znodes, and reads the children that are named like contenders.
func (r *lockReader) readAhead(batch []*treewalk.Entry[struct{}]) error {
	var contenders []*treewalk.Entry[struct{}]
	err := treewalk.Pipeline(r.ctx, r.conn, batch, func(e *treewalk.Entry[struct{}]) []wire.Request {
		return []wire.Request{&wire.GetChildren{Path: e.Path}}
	},
		func(e *treewalk.Entry[struct{}], reply client.Reply) {
			body, err := reply.Body()
			list := childList{err: err}
			if children, ok := body.(*wire.NamesReply); ok {
				list.names = slices.Sorted(slices.Values(children.Names))
			}
			r.children[e.Path] = list
			for _, name := range list.names {
				if child := e.AddChild(name); lockqueue.IsQueued(name) {
					contenders = append(contenders, child)
				}
			}
		})
	for some := range slices.Chunk(contenders, lockBatchSize) {
		err = cmp.Or(err, treewalk.Pipeline(r.ctx, r.conn, some, func(e *treewalk.Entry[struct{}]) []wire.Request { return []wire.Request{&wire.GetData{Path: e.Path}} },
			func(e *treewalk.Entry[struct{}], reply client.Reply) {
				body, err := reply.Body()
				znode := contenderZnode{err: err}
				if data, ok := body.(*wire.DataReply); ok {
					znode.data, znode.stat = slices.Clone(data.Data), data.Stat
				}
				r.znodes[e.Path] = znode
			}))
	}
	return err
}

const lockBatchSize = 500

// Stat implements lockqueue.Tree.
func (r *lockReader) Stat(znode string) (wire.Stat, error) {
	z, known := r.znodes[znode]
	if !known {
		z.data, z.stat, z.err = r.conn.Get(r.ctx, znode, false)
		r.znodes[znode] = z
	}
	return z.stat, z.err
}

// Children implements lockqueue.Tree.
func (r *lockReader) Children(znode string) ([]string, error) {
	list, known := r.children[znode]
	if !known {
		list.names, _, list.err = r.conn.Children(r.ctx, znode, false)
	}
	return list.names, list.err
}

// withoutBystanders leaves out the contenders that have gone meanwhile, so that the next in line holds the lock, and the
// persistent znodes that only have a contender's name. It keeps a persistent znode for which "troupe lock" waits.
func (r *lockReader) withoutBystanders(parent string, names []string) (kept []string, err error) {
	for _, name := range names {
		if lockqueue.IsQueued(name) {
			stat, err := r.Stat(path.Join(parent, name))
			_, _, blocksTroupe := recipe.ParseLockName(name)
			if errors.Is(err, wire.NoAuth) && !blocksTroupe { // it may be any znode; the walk says that it is skipped
				continue
			}
			if err != nil && !errors.Is(err, wire.NoNode) {
				return nil, err
			}
			if err != nil || stat.EphemeralOwner == 0 && !blocksTroupe {
				continue
			}
		}
		kept = append(kept, name)
	}
	return kept, nil
}

// readLock returns a znode's contenders. It adds the znodes of the lock to taken.
func (r *lockReader) readLock(znode string, taken map[string]bool) (rows []contenderRow, err error) {
	all, err := r.Children(znode)
	if err != nil {
		return nil, err
	}
	names, err := r.withoutBystanders(znode, all)
	if err != nil {
		for _, name := range all { // the lock is reported once, and not with each contender
			taken[path.Join(znode, name)] = lockqueue.IsQueued(name)
		}
		return nil, err
	}
	lock, err := lockqueue.Read(r, znode, names)
	if err != nil {
		return nil, err
	}
	for _, part := range slices.Concat(lock.Parts, lock.Holders, lock.Waiters) {
		taken[part] = true
	}
	for i, contender := range slices.Concat(lock.Holders, lock.Waiters) {
		stat, err := r.Stat(contender)
		if errors.Is(err, wire.NoNode) {
			continue
		}
		if err != nil {
			return nil, err
		}
		p := lockqueue.Identify(r.znodes[contender].data)
		row := contenderRow{Lock: znode, Znode: contender, State: "waiting", Limit: lockqueue.Limit(path.Base(contender)), Token: int64(stat.Czxid),
			Session: fmt.Sprintf("%#x", uint64(stat.EphemeralOwner)), Host: p.Host, PID: p.PID, Label: p.Label, Since: stat.Mtime}
		if len(lock.Parts) > 0 {
			row.Limit = 0
		}
		if i < len(lock.Holders) && !p.Ungranted {
			row.State = "holding"
		}
		rows = append(rows, row)
	}
	return rows, nil
}
