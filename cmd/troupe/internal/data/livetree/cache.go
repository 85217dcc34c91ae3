package livetree

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"troupe/wire"
	"troupe/wire/client"
	"troupe/wire/treewalk"
)

// readBatch is the number of znodes that are read at a time.
const readBatch = 500

type znode struct {
	data     []byte // nil for null
	revision revision
}

// revision tells a znode's value from every other that it has had. A zxid alone repeats after a loss of data.
type revision struct {
	zxid wire.Zxid
	time int64
}

func revisionOf(stat wire.Stat) revision { return revision{zxid: stat.Mzxid, time: stat.Mtime} }

// reading is the outcome of the requests for one znode.
type reading struct {
	stat     wire.Stat
	children []string
	data     *wire.DataReply // nil unless the data were read
	err      error
}

func (r *reading) record(body wire.Body, err error) {
	r.err = err
	switch body := body.(type) {
	case *wire.StatReply:
		r.stat = body.Stat
	case *wire.NamesStatReply:
		r.stat = body.Stat
		r.children = body.Names
	case *wire.DataReply:
		r.data = &wire.DataReply{Data: bytes.Clone(body.Data), Stat: body.Stat}
	}
}

// store updates the cache from a reading.
func (f *Follower) store(path string, r reading) error {
	before, existed := f.znodes[path]
	switch {
	case errors.Is(r.err, wire.NoNode):
		if existed {
			delete(f.znodes, path)
			f.changes = append(f.changes, change{path: path})
		}
	case r.err != nil:
		return f.refusal(path, r.err)
	case r.data != nil:
		after := znode{data: r.data.Data, revision: revisionOf(r.data.Stat)}
		f.znodes[path] = after
		if !existed || !bytes.Equal(before.data, after.data) || (before.data == nil) != (after.data == nil) {
			f.changes = append(f.changes, change{path: path, dataBytes: len(after.data), zxid: after.revision.zxid})
		}
	}
	return nil
}

func (f *Follower) refusal(path string, err error) error {
	if errors.Is(err, wire.NoAuth) {
		f.unreadable = path
	}
	return fmt.Errorf("read %s: %w", path, err)
}

// read updates the cache for some znodes. The first request for each returns its Stat, which tells whether its data are
// needed, and how many such requests may be in flight.
func (f *Follower) read(ctx context.Context, conn *client.Conn, batch []*treewalk.Entry[reading], first func(path string) wire.Request) error {
	onReply := func(e *treewalk.Entry[reading], reply client.Reply) { e.Value.record(reply.Body()) }
	err := treewalk.Pipeline(ctx, conn, batch, func(e *treewalk.Entry[reading]) []wire.Request { return []wire.Request{first(e.Path)} }, onReply)
	if err != nil {
		return err
	}
	var outdated []*treewalk.Entry[reading]
	for _, e := range batch {
		cached, isCached := f.znodes[e.Path]
		isCurrent := isCached && cached.revision == revisionOf(e.Value.stat)
		if e.Value.err == nil && !isCurrent {
			e.DataLength = e.Value.stat.DataLength
			outdated = append(outdated, e)
		}
	}
	err = treewalk.Pipeline(ctx, conn, outdated, func(e *treewalk.Entry[reading]) []wire.Request {
		return []wire.Request{&wire.GetData{Path: e.Path}}
	}, onReply)
	if err != nil {
		return err
	}
	for _, e := range batch {
		if err := f.store(e.Path, e.Value); err != nil {
			return err
		}
	}
	return nil
}

// readAll walks the subtree. What changes meanwhile is left to the next cut.
func (f *Follower) readAll(ctx context.Context, conn *client.Conn) error {
	list := func(path string) wire.Request { return &wire.GetChildren{Path: path, WithStat: true} }
	walked := make(pathSet, len(f.znodes))
	err := treewalk.Walk(&treewalk.Entry[reading]{Path: f.root}, readBatch, func(batch []*treewalk.Entry[reading]) error {
		if err := f.read(ctx, conn, batch, list); err != nil {
			return err
		}
		for _, e := range batch {
			walked[e.Path] = true
			slices.Sort(e.Value.children) // so that each walk ends at the same unreadable znode
			for _, name := range e.Value.children {
				if !f.isSkipped(childPath(e.Path, name)) {
					e.AddChild(name)
				}
			}
			e.Value = reading{}
		}
		return nil
	}, func(*treewalk.Entry[reading]) error { return nil })
	if err != nil {
		return err
	}
	for path := range f.znodes {
		if !walked[path] {
			delete(f.znodes, path)
			f.changes = append(f.changes, change{path: path})
		}
	}
	return nil
}
