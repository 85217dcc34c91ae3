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
	"troupe/wire/treewalk"
)

const lockBatchSize = 500

// lockReader is a lockqueue.Tree of the replies so far. What it lacks counts as missing, and is noted for the next round
// of requests. So many locks share their round trips, whatever their layout makes lockqueue ask for.
type lockReader struct {
	replies map[lockQuery]lockReply
	wanted  []*treewalk.Entry[lockQuery]
}

type lockQuery struct {
	path   string
	isList bool // otherwise the data are read
}

type lockReply struct {
	names []string
	data  []byte
	stat  wire.Stat
	err   error
}

// foundLock is what a znode has, taken as a lock.
type foundLock struct {
	rows  []contenderRow
	parts []string // the znodes that belong to the lock
	err   error
}

// readLocks reads each znode of a batch as a lock, and adds its children to the walk.
func readLocks(ctx context.Context, conn *client.Conn, batch []*treewalk.Entry[*foundLock]) error {
	r := &lockReader{replies: map[lockQuery]lockReply{}}
	for pending := slices.Clone(batch); len(pending) > 0; {
		pending = slices.DeleteFunc(pending, func(e *treewalk.Entry[*foundLock]) (isComplete bool) {
			before := len(r.wanted)
			e.Value = new(foundLock)
			e.Value.err = r.readLock(e.Path, e.Value)
			return len(r.wanted) == before
		})
		if err := r.fetch(ctx, conn); err != nil {
			return err
		}
	}
	for _, e := range batch {
		names, _ := r.Children(e.Path) // the entry has the error
		for _, name := range names {
			e.AddChild(name)
		}
	}
	return nil
}

func (r *lockReader) fetch(ctx context.Context, conn *client.Conn) error {
	for some := range slices.Chunk(r.wanted, lockBatchSize) {
		err := treewalk.Pipeline(ctx, conn, some, func(e *treewalk.Entry[lockQuery]) []wire.Request {
			if e.Value.isList {
				return []wire.Request{&wire.GetChildren{Path: e.Path}}
			}
			return []wire.Request{&wire.GetData{Path: e.Path}}
		}, func(e *treewalk.Entry[lockQuery], reply client.Reply) {
			switch body, err := reply.Body(); body := body.(type) {
			case *wire.NamesReply:
				slices.Sort(body.Names)
				r.replies[e.Value] = lockReply{names: body.Names}
			case *wire.DataReply:
				r.replies[e.Value] = lockReply{data: slices.Clone(body.Data), stat: body.Stat}
			default:
				r.replies[e.Value] = lockReply{err: fmt.Errorf("read %s: %w", e.Path, err)}
			}
		})
		if err != nil {
			return err
		}
	}
	r.wanted = nil
	return nil
}

func (r *lockReader) ask(q lockQuery) lockReply {
	reply, known := r.replies[q]
	if !known {
		r.wanted = append(r.wanted, &treewalk.Entry[lockQuery]{Path: q.path, Value: q})
		reply.err = wire.NoNode
	}
	return reply
}

// Stat implements lockqueue.Tree.
func (r *lockReader) Stat(znode string) (wire.Stat, error) {
	reply := r.ask(lockQuery{path: znode})
	return reply.stat, reply.err
}

// Children implements lockqueue.Tree.
func (r *lockReader) Children(znode string) ([]string, error) {
	reply := r.ask(lockQuery{path: znode, isList: true})
	return reply.names, reply.err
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

// readLock fills in a znode's contenders and parts.
func (r *lockReader) readLock(znode string, found *foundLock) error {
	all, err := r.Children(znode)
	if err != nil {
		return err
	}
	names, err := r.withoutBystanders(znode, all)
	if err != nil {
		for _, name := range all { // the lock is reported once, and not with each contender
			if lockqueue.IsQueued(name) {
				found.parts = append(found.parts, path.Join(znode, name))
			}
		}
		return err
	}
	lock, err := lockqueue.Read(r, znode, names)
	if err != nil {
		return err
	}
	found.parts = slices.Concat(lock.Parts, lock.Holders, lock.Waiters)
	for i, contender := range slices.Concat(lock.Holders, lock.Waiters) {
		reply := r.ask(lockQuery{path: contender})
		if errors.Is(reply.err, wire.NoNode) {
			continue
		}
		if reply.err != nil {
			found.rows = nil
			return reply.err
		}
		p, stat := lockqueue.Identify(reply.data), reply.stat
		row := contenderRow{Lock: znode, Znode: contender, State: "waiting", Limit: lockqueue.Limit(path.Base(contender)), Token: int64(stat.Czxid),
			Session: fmt.Sprintf("%#x", uint64(stat.EphemeralOwner)), Host: p.Host, PID: p.PID, Label: p.Label, Since: stat.Mtime}
		if len(lock.Parts) > 0 {
			row.Limit = 0
		}
		if i < len(lock.Holders) && !p.Ungranted {
			row.State = "holding"
		}
		found.rows = append(found.rows, row)
	}
	if lock.IsPartial {
		return fmt.Errorf("read the semaphore %s: %w", znode, wire.NoAuth)
	}
	return nil
}
