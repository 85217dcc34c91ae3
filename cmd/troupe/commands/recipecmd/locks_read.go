package recipecmd

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/lockqueue"
	"troupe/wire/recipe"
)

// lockReader reads one lock through a session, and each of its contenders only once.
type lockReader struct {
	ctx    context.Context
	conn   *client.Conn
	znodes map[string]contenderZnode
}

type contenderZnode struct {
	data []byte
	stat wire.Stat
}

// Stat implements lockqueue.Tree.
func (r *lockReader) Stat(znode string) (wire.Stat, error) {
	if _, known := r.znodes[znode]; !known {
		data, stat, err := r.conn.Get(r.ctx, znode, false)
		if err != nil {
			return wire.Stat{}, err
		}
		r.znodes[znode] = contenderZnode{data, stat}
	}
	return r.znodes[znode].stat, nil
}

// Children implements lockqueue.Tree.
func (r *lockReader) Children(znode string) ([]string, error) {
	names, _, err := r.conn.Children(r.ctx, znode, false)
	return names, err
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

// readLock returns a znode's contenders and the sorted paths of its children. It adds the znodes of the lock to taken.
func readLock(ctx context.Context, conn *client.Conn, znode string, taken map[string]bool) (rows []contenderRow, children []string, err error) {
	r := &lockReader{ctx: ctx, conn: conn, znodes: make(map[string]contenderZnode)}
	names, err := r.Children(znode)
	if err != nil {
		return nil, nil, err
	}
	for _, name := range slices.Sorted(slices.Values(names)) {
		children = append(children, path.Join(znode, name))
	}
	if names, err = r.withoutBystanders(znode, names); err != nil {
		return nil, slices.DeleteFunc(children, func(child string) bool { return lockqueue.IsQueued(path.Base(child)) }), err
	}
	lock, err := lockqueue.Read(r, znode, names)
	if err != nil {
		return nil, children, err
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
			return nil, children, err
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
	return rows, children, nil
}
