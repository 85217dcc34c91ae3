package subtree

import (
	"context"
	"maps"
	"slices"

	"troupe/wire"
)

// Fork describes lost writes: those that the source has after Options.UnchangedSince, where its history and the server's
// have diverged. A plan then redoes them, and has a Conflict wherever that might undo a later write.
type Fork struct {
	// Created has the sorted paths of the znodes that the lost writes have created, except those that replace
	// a znode from before the fork: if the server lacks that one, a later write has deleted it.
	Created []string
	// Before and After have the children of the znodes below which the lost writes have created or deleted any, or that they
	// have replaced. Before is empty if the source's log does not reach back to the fork. The names of After are sorted.
	Before map[string]Children
	After  map[string][]string
}

// Children are the names of a znode's children, and the number of those that it has had before.
type Children struct {
	Names   []string
	Deleted int32
}

// planLostCreate reports whether a missing znode may be created. Otherwise it notes the conflict.
func (p *Plan) planLostCreate(n *Node, up *parent) bool {
	switch _, isLost := slices.BinarySearch(p.opts.History.Fork.Created, n.Path); {
	case !isLost:
		p.note(n, Conflict, "a later write has deleted it")
	case up.replaced:
		p.note(n, Conflict, "its parent was deleted and created again")
	case up.mayHaveHadOthers:
		p.note(n, Conflict, "later writes may have created and deleted it")
	default:
		return true
	}
	return false
}

// compareChildren finds out whether an existing parent may have had children since the fork that are gone again. A Stat counts
// the deleted children, so it has not if the children of the fork that are now missing account for all of them.
func (p *Plan) compareChildren(ctx context.Context, path string, live *state, self *parent) error {
	fork := p.opts.History.Fork
	if fork == nil || self.missing || self.blocked {
		return nil
	}
	_, isLost := slices.BinarySearch(fork.Created, path)
	self.replaced = live.stat.Czxid > p.opts.UnchangedSince && !isLost
	self.mayHaveHadOthers = live.code != wire.OK
	before := fork.Before[path]
	deleted := func(s wire.Stat) int32 { return p.conn.nextSequence(s) - s.NumChildren - before.Deleted }
	if live.code != wire.OK || live.stat.Pzxid <= p.opts.UnchangedSince || deleted(live.stat) == 0 {
		return nil
	}
	replies, err := p.conn.read(ctx, []wire.Request{&wire.GetChildren{Path: path, WithStat: true}})
	if err != nil {
		return err
	}
	now, ok := replies[0].body.(*wire.NamesStatReply)
	if !ok {
		self.mayHaveHadOthers = true
		return nil
	}
	slices.Sort(now.Names)
	unexplained := deleted(now.Stat)
	for _, name := range before.Names {
		if _, remains := slices.BinarySearch(now.Names, name); !remains {
			unexplained--
		}
	}
	self.mayHaveHadOthers = unexplained != 0
	return nil
}

// noteLostDeletes names the znodes that the server has from before the fork, and that the source has deleted since.
func (p *Plan) noteLostDeletes(ctx context.Context) error {
	fork := p.opts.History.Fork
	if fork == nil {
		return nil
	}
	var extra []string
	for parents := range slices.Chunk(slices.Sorted(maps.Keys(fork.After)), readBatch) {
		var requests []wire.Request
		for _, path := range parents {
			requests = append(requests, &wire.GetChildren{Path: path})
		}
		replies, err := p.conn.read(ctx, requests)
		if err != nil {
			return err
		}
		for i, path := range parents {
			live, ok := replies[i].body.(*wire.NamesReply)
			if !ok {
				continue // it is gone, or none of the caller's business
			}
			for _, name := range slices.Sorted(slices.Values(live.Names)) {
				if _, has := slices.BinarySearch(fork.After[path], name); !has && !p.conn.isSystemPath(ChildPath(path, name)) {
					extra = append(extra, ChildPath(path, name))
				}
			}
		}
	}
	for paths := range slices.Chunk(extra, readBatch) {
		states, err := p.conn.readZnodes(ctx, paths)
		if err != nil {
			return err
		}
		for i, live := range states {
			if live.code == wire.OK && live.stat.Czxid <= p.opts.UnchangedSince && live.stat.EphemeralOwner == 0 {
				p.note(&Node{Path: paths[i]}, Conflict, "a lost write has deleted it, which this restore does not redo")
			}
		}
	}
	return nil
}
