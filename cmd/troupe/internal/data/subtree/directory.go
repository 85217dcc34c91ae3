package subtree

import (
	"cmp"
	"context"
	"errors"
	"path"
	"strings"

	"troupe/cmd/troupe/internal/data/dirtree"
	"troupe/wire"
	"troupe/wire/client"
)

// ReadDirectory reads the files of a directory as the znodes at and below root.
func ReadDirectory(ctx context.Context, dir, root string) (Nodes, error) {
	nodes, size := &table[Node, *Node]{spool: new(spool)}, int64(0)
	err := dirtree.Read(dir, client.DefaultMaxFrame, func(z dirtree.Znode) error {
		n := Node{Path: path.Join(root, z.Path), Data: z.Data, IsBareDirectory: z.Data == nil, isFile: z.IsFile, isEmptyDir: z.IsEmptyDir}
		if z.IsEmptyDir {
			n.Data = nil
		}
		const overhead = 100 // so that links cannot multiply empty files without end
		if size += int64(len(n.Path) + len(n.Data) + overhead); size > maxFileBytes {
			return errors.New("the files exceed 1 GiB: import smaller directories")
		}
		nodes.add(&n)
		return context.Cause(ctx)
	})
	return Nodes{all: nodes.all, root: root, spool: nodes.spool}, err
}

// DirectoryExport is a subtree that has been read in order to be written as files, with what files cannot say about it.
type DirectoryExport struct {
	Znodes, Changed  int // Changed were written by clients during the export
	Ephemerals       int // they are left out
	ContainersAndTTL int
	OwnACLs          int // the znodes whose ACL is not their parent's
	EmptyDirectories int

	root  string
	nodes table[Node, *Node]
}

// ReadForDirectory reads a whole subtree, so that a failure leaves the directory as it is. It calls leftOut for each znode that
// no file can stand for, and leaves out its descendants too.
func (c *Conn) ReadForDirectory(ctx context.Context, root string, onZnode func(), leftOut func(path string, why error)) (*DirectoryExport, error) {
	x, began := &DirectoryExport{root: root}, c.LastZxid()
	x.nodes.spool = new(spool)
	var ancestors []Node
	w := &walker{Conn: c, allowsMasked: true, skip: func(parent, name string) bool {
		err := dirtree.CheckName(name)
		if err != nil {
			leftOut(ChildPath(parent, name), err)
		}
		return err != nil
	}}
	err := w.walk(ctx, root, func(n Node, stat wire.Stat) error {
		onZnode()
		if n.Kind == wire.Ephemeral && n.Path != root {
			x.Ephemerals++
			return nil
		}
		if len(ancestors) > 1 && ancestors[len(ancestors)-1].IsBareDirectory && ancestors[len(ancestors)-1].Path == parentOf(n.Path) {
			x.EmptyDirectories--
		}
		for len(ancestors) > 0 && !IsWithin(n.Path, ancestors[len(ancestors)-1].Path) {
			ancestors = ancestors[:len(ancestors)-1]
		}
		if len(ancestors) > 0 && !sameACL(n.ACL, ancestors[len(ancestors)-1].ACL) {
			x.OwnACLs++
		}
		if len(ancestors) > 0 && n.Data == nil {
			x.EmptyDirectories++ // unless a child follows
		}
		if n.Kind == wire.Container || n.Kind == wire.TTL {
			x.ContainersAndTTL++
		}
		if max(stat.Mzxid, stat.Pzxid) > began {
			x.Changed++
		}
		ancestors = append(ancestors, Node{Path: n.Path, ACL: n.ACL, IsBareDirectory: n.Data == nil})
		x.nodes.add(&Node{Path: n.Path, Data: n.Data})
		x.Znodes++
		return nil
	})
	return x, err
}

// Write writes the files, as dirtree.Write does. It stops when ctx ends.
func (x *DirectoryExport) Write(ctx context.Context, dir string, leftOver func(path string)) error {
	return dirtree.Write(dir, func(yield func(dirtree.Znode, error) bool) {
		for n := range x.nodes.all {
			relative := cmp.Or(strings.TrimPrefix(n.Path[len(x.root):], "/"), ".")
			if !yield(dirtree.Znode{Path: relative, Data: n.Data}, context.Cause(ctx)) {
				return
			}
		}
		if err := x.nodes.spool.err; err != nil {
			yield(dirtree.Znode{}, err)
		}
	}, leftOver)
}
