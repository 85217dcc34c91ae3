package compare

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"troupe/actors/data/tree/znode"
	"troupe/cmd/troupe/internal/data/subtree"
	"troupe/wire"
)

// node is a znode as clients see it.
type node struct {
	path string
	data []byte
	acl  []wire.ACL
	stat wire.Stat
}

// source is one of the two trees.
type source interface {
	// walk visits a subtree depth first, with children in the order of their names. It reports whether clients have changed
	// the znodes meanwhile, so that they may mix several states.
	walk(ctx context.Context, root string, visit func(node)) (changed bool, err error)
	close(ctx context.Context)
}

// Difference is a difference between two trees.
type Difference struct {
	Path     string `json:"path"`
	Field    string `json:"field"` // the field that differs; "znode" if one of the trees lacks the znode
	ValueInA string `json:"a"`
	ValueInB string `json:"b"`
}

// Result is the outcome of a comparison.
type Result struct {
	Equal             bool    `json:"equal"`
	Znodes            [2]int  `json:"znodes"`
	ChangedDuringRead [2]bool `json:"written_to_meanwhile"`
	// Differences has those of the content first, and then those of znodes that differ only in their Stat.
	Differences []Difference `json:"differences"`
}

// maxReadAttempts is the maximum number of comparisons if clients keep writing during the read.
const maxReadAttempts = 3

// Trees compares two trees. Each name is a server's data directory or zoo.cfg, a directory with data that a server has set
// aside, a backup, or the addresses of running servers.
func Trees(ctx context.Context, names [2]string, o Options) (r Result, err error) {
	var sources [2]source
	for i, name := range names { // in turn, because both may lock the same directory
		if sources[i], err = open(ctx, name, o); err != nil {
			return r, fmt.Errorf("%s: %w", name, err)
		}
		defer sources[i].close(ctx)
	}
	for range maxReadAttempts {
		if r, err = diff(ctx, names, sources, o); err != nil || r.ChangedDuringRead == [2]bool{} {
			break
		}
	}
	if err == nil && r.Znodes == [2]int{} {
		err = fmt.Errorf("neither tree has %s: %w", subtree.QuotePath(o.Path), wire.NoNode)
	}
	return r, err
}

// stream passes a walk's znodes to the comparison, in batches.
type stream struct {
	batches chan []node
	current []node
}

// peek returns the next znode, or nil at the end.
func (s *stream) peek() *node {
	if len(s.current) == 0 {
		s.current = <-s.batches
	}
	if len(s.current) == 0 {
		return nil
	}
	return &s.current[0]
}

func (s *stream) fill(ctx context.Context, from source, root string) (count int, changed bool, err error) {
	defer close(s.batches)
	var batch []node
	changed, err = from.walk(ctx, root, func(n node) {
		if n.path == "/zookeeper" || n.path == znode.ConfigPath { // these differ from server to server
			return
		}
		count++
		if batch = append(batch, n); len(batch) == batchSize {
			s.batches <- batch
			batch = make([]node, 0, batchSize)
		}
	})
	s.batches <- batch
	return count, changed, err
}

func diff(ctx context.Context, names [2]string, sources [2]source, o Options) (r Result, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var streams [2]stream
	var walks sync.WaitGroup
	for i := range streams {
		streams[i].batches = make(chan []node, 1)
		walks.Go(func() {
			var err error
			if r.Znodes[i], r.ChangedDuringRead[i], err = streams[i].fill(ctx, sources[i], o.Path); err != nil {
				cancel(fmt.Errorf("%s: %w", names[i], err))
			}
		})
	}
	found := merge(&streams[0], &streams[1], o.Limit)
	walks.Wait()
	if err := context.Cause(ctx); err != nil {
		return Result{}, err
	}
	r.Differences = found
	r.Equal = len(found) == 0 && r.ChangedDuringRead == [2]bool{}
	return r, nil
}

// merge reads both streams to their end, and returns up to limit differences; 0 means no limit.
func merge(a, b *stream, limit int) []Difference {
	ofContent, ofStat := []Difference{}, []Difference(nil)
	wants := func(list []Difference) bool { return limit <= 0 || len(list) < limit }
	for x, y := a.peek(), b.peek(); x != nil || y != nil; x, y = a.peek(), b.peek() {
		switch {
		case x == nil || y != nil && x.path != y.path && subtree.ComparePaths(x.path, y.path) > 0:
			x, b.current = nil, b.current[1:]
		case y == nil || x.path != y.path:
			y, a.current = nil, a.current[1:]
		default:
			a.current, b.current = a.current[1:], b.current[1:]
		}
		switch {
		case !wants(ofContent):
		case x == nil:
			ofContent = append(ofContent, Difference{y.path, "znode", "missing", "there"})
		case y == nil:
			ofContent = append(ofContent, Difference{x.path, "znode", "there", "missing"})
		case !bytes.Equal(x.data, y.data) || !slices.Equal(x.acl, y.acl):
			ofContent = append(ofContent, differingContent(x, y)...)
		case x.stat != y.stat && wants(ofStat):
			ofStat = append(ofStat, differingStat(x, y)...)
		}
	}
	all := append(ofContent, ofStat...)
	if !wants(all) {
		return all[:limit]
	}
	return all
}

func differingContent(a, b *node) (found []Difference) {
	if !bytes.Equal(a.data, b.data) {
		at := 0
		for at < min(len(a.data), len(b.data)) && a.data[at] == b.data[at] {
			at++
		}
		found = append(found, Difference{a.path, "data", excerpt(a.data, at), excerpt(b.data, at)})
	}
	if !slices.Equal(a.acl, b.acl) {
		found = append(found, Difference{a.path, "acl", formatACL(a.acl), formatACL(b.acl)})
	}
	return found
}

// excerpt quotes a value or, if it is long, the part of it around an offset.
func excerpt(data []byte, at int) string {
	const maxBytes = 120
	if len(data) <= maxBytes {
		return fmt.Sprintf("%q", data)
	}
	from := max(at-maxBytes/4, 0)
	return fmt.Sprintf("%q at byte %d of %d", data[from:min(from+maxBytes, len(data))], from, len(data))
}

func formatACL(acl []wire.ACL) string {
	var entries []string
	for _, a := range acl {
		entries = append(entries, a.ID.Scheme+":"+a.ID.ID+":"+a.Perms.Letters())
	}
	return fmt.Sprintf("%q", strings.Join(entries, ","))
}

func differingStat(a, b *node) (found []Difference) {
	note := func(field string, x, y any) {
		if x != y {
			found = append(found, Difference{a.path, field, fmt.Sprint(x), fmt.Sprint(y)})
		}
	}
	s, o := &a.stat, &b.stat
	note("czxid", s.Czxid, o.Czxid)
	note("mzxid", s.Mzxid, o.Mzxid)
	note("pzxid", s.Pzxid, o.Pzxid)
	note("ctime", s.Ctime, o.Ctime)
	note("mtime", s.Mtime, o.Mtime)
	note("version", s.Version, o.Version)
	note("cversion", s.Cversion, o.Cversion)
	note("aversion", s.Aversion, o.Aversion)
	note("ephemeralOwner", s.EphemeralOwner, o.EphemeralOwner)
	note("numChildren", s.NumChildren, o.NumChildren)
	return found
}

const keeperRoot = "/keeper"

// hideVirtual leaves out the znodes at or below ClickHouse Keeper's virtual paths, such as /keeper/api_version. A data directory
// and Apache ZooKeeper show them, but Troupe hides them from clients, even in the parent's Stat.
func hideVirtual(parent *node, names []string) []string {
	if parent.path != keeperRoot {
		return names
	}
	return slices.DeleteFunc(names, func(name string) bool {
		hidden := znode.IsKeeperVirtualPath(subtree.ChildPath(parent.path, name))
		if hidden {
			parent.stat.NumChildren--
			parent.stat.Cversion++ // as if the child had been deleted
		}
		return hidden
	})
}
