package importer

import (
	"fmt"
	"io"
	"iter"
	"slices"

	"troupe/actors/data/tree/znode"
	"troupe/persistence/snapshot"
	"troupe/persistence/zookeeper"
	"troupe/wire"
	"troupe/wire/schema"
)

// StreamSnapshot writes a checkpoint in Apache ZooKeeper's snapshot format. It writes znode by znode, so that large
// trees need little memory.
func StreamSnapshot(to io.Writer, e snapshot.Reader) error {
	c := &zookeeper.SnapshotContent{Zxid: e.Zxid(), Sessions: make(map[wire.SessionID]int32)}
	none := func(string, []byte) error { return nil }
	err := e.ForEachEntry(none, func(id int64, value []byte) error {
		s, err := schema.UnpackSession(value)
		if err == nil {
			c.Sessions[wire.SessionID(id)] = s.Timeout
		}
		return err
	})
	if err != nil {
		return err
	}
	var unread error
	c.Nodes = snapshotZnodes(e, &unread)
	if err := zookeeper.WriteSnapshot(to, c); err != nil {
		return err
	}
	return unread
}

// snapshotZnodes iterates over all znodes of an exported checkpoint, in byte order of their paths. It adds the built-in
// znodes, which a checkpoint contains only if they have changed. Equal ACLs share one pointer, even across iterations. A
// read error is stored in readErr.
func snapshotZnodes(e snapshot.Reader, readErr *error) iter.Seq2[string, *schema.Znode] {
	lists := make(map[string]*[]wire.ACL)
	var last *[]wire.ACL
	return func(yield func(string, *schema.Znode) bool) {
		give := func(path string, z *schema.Znode) error {
			if last == nil || !slices.Equal(*last, *z.ACL) { // most znodes have the same ACL as the previous znode
				key := fmt.Sprintf("%q", *z.ACL)
				if lists[key] == nil {
					lists[key] = z.ACL
				}
				last = lists[key]
			}
			z.ACL = last
			if path == znode.ConfigPath {
				z.Data = []byte{}
			}
			if !yield(path, z) {
				return errStopIteration
			}
			return nil
		}
		always := znode.New()
		missing := []string(nil)
		for path := range always.All() {
			missing = append(missing, path)
		}
		fill := func(upto string) error { // emits the built-in znodes that sort before the given path; "" emits all
			for ; len(missing) > 0; missing = missing[1:] {
				if upto != "" && missing[0] > upto {
					break
				}
				if missing[0] == upto {
					continue // the checkpoint has its own copy of this built-in znode
				}
				z, _ := always.Lookup(missing[0])
				if err := give(missing[0], z); err != nil {
					return err
				}
			}
			return nil
		}
		err := e.ForEachEntry(func(path string, value []byte) error {
			z, err := schema.UnpackZnode(value)
			if err != nil {
				return fmt.Errorf("%s: %w", path, err)
			}
			if err := fill(path); err != nil {
				return err
			}
			return give(path, z)
		}, func(int64, []byte) error { return nil })
		if err == nil {
			err = fill("")
		}
		if err != nil && err != errStopIteration {
			*readErr = err
		}
	}
}

// errStopIteration ends a scan early. It is not a failure.
var errStopIteration = fmt.Errorf("the snapshot stream was cancelled by its reader")
