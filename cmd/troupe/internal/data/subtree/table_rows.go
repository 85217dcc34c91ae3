package subtree

import (
	"slices"
	"strings"

	"troupe/wire"
)

// exactText reads a string without replacing bytes that are not UTF-8.
func exactText(d *wire.Decoder) string { return string(d.Buffer()) }

// openACLLength stands for the most common ACL, which all rows then share.
const openACLLength = -1

func encodeACL(e *wire.Encoder, acl []wire.ACL) {
	if slices.Equal(acl, wire.OpenACL) {
		e.Int32(openACLLength)
		return
	}
	e.Int32(int32(len(acl)))
	for _, a := range acl {
		e.Int32(int32(a.Perms))
		e.String(a.ID.Scheme)
		e.String(a.ID.ID)
	}
}

func decodeACL(d *wire.Decoder) []wire.ACL {
	length := d.Int32()
	if length == openACLLength {
		return wire.OpenACL
	}
	acl := make([]wire.ACL, length)
	for i := range acl {
		acl[i] = wire.ACL{Perms: wire.Perm(d.Int32()), ID: wire.ID{Scheme: exactText(d), ID: exactText(d)}}
	}
	return acl
}

func (n *Node) key() string    { return n.Path }
func (n *Node) dataBytes() int { return len(n.Data) }

func (n *Node) encode(e *wire.Encoder) {
	e.Buffer(n.Data)
	encodeACL(e, n.ACL)
	for _, v := range [...]int32{int32(n.Kind), n.Version, n.Aversion, n.NextSequence, int32(n.Line)} {
		e.Int32(v)
	}
	e.Int64(n.TTL)
	e.Int64(int64(n.Czxid))
	e.Bool(n.IsAboveSubtree)
	e.Bool(n.IsBareDirectory)
	e.Bool(n.isFile)
	e.Bool(n.isEmptyDir)
	e.Bool(n.inheritsACL)
}

func (n *Node) decode(path string, d *wire.Decoder) {
	*n = Node{Path: path, Data: d.Buffer(), ACL: decodeACL(d), Kind: wire.NodeKind(d.Int32()), Version: d.Int32(), Aversion: d.Int32(), NextSequence: d.Int32(),
		Line: int(d.Int32()), TTL: d.Int64(), Czxid: wire.Zxid(d.Int64()), IsAboveSubtree: d.Bool(), IsBareDirectory: d.Bool(), isFile: d.Bool(),
		isEmptyDir: d.Bool(), inheritsACL: d.Bool()}
}

// afterDescendants ends the key of a deletion, which then sorts after the deletions of the znode's children. No name has this byte.
const afterDescendants = "/\xff"

func (s *planStep) key() string {
	if s.kind == deleteNode {
		return s.Path + afterDescendants
	}
	return s.Path
}

func (s *planStep) encode(e *wire.Encoder) {
	s.Node.encode(e)
	e.Int32(int32(s.kind))
	e.Int32(s.children)
	e.Bool(s.followsSetData)
	e.Bool(s.allowsCreates)
	if s.kind != createNode {
		e.Stat(&s.plannedStat)
	}
}

func (s *planStep) decode(path string, d *wire.Decoder) {
	n := new(Node)
	n.decode(path, d)
	*s = planStep{Node: n, kind: stepKind(d.Int32()), children: d.Int32(), followsSetData: d.Bool(), allowsCreates: d.Bool()}
	if s.kind == deleteNode {
		s.Path = strings.TrimSuffix(path, afterDescendants)
	}
	if s.kind != createNode {
		s.plannedStat = d.Stat()
	}
}

func (c *Change) key() string { return c.Path }

func (c *Change) encode(e *wire.Encoder) {
	e.String(string(c.Action))
	e.String(c.Detail)
	e.String(c.Diff)
}

func (c *Change) decode(path string, d *wire.Decoder) {
	*c = Change{Path: path, Action: Action(d.String()), Detail: d.String(), Diff: d.String()}
}

func (c *Decision) key() string { return string(c.Path) }

func (c *Decision) encode(e *wire.Encoder) {
	for _, v := range [...]bool{c.Skip, c.Conflict, c.Create, c.SetData, c.SetACL, c.FinishACL, c.RaiseSequence, c.Delete} {
		e.Bool(v)
	}
	e.String(c.Content)
	e.Int64(int64(c.Czxid))
	e.Int64(int64(c.Mzxid))
	e.Int32(c.Aversion)
}

func (c *Decision) decode(path string, d *wire.Decoder) {
	*c = Decision{Path: exactString(path), Skip: d.Bool(), Conflict: d.Bool(),
		Create: d.Bool(), SetData: d.Bool(), SetACL: d.Bool(), FinishACL: d.Bool(), RaiseSequence: d.Bool(), Delete: d.Bool(),
		Content: d.String(), Czxid: wire.Zxid(d.Int64()), Mzxid: wire.Zxid(d.Int64()), Aversion: d.Int32()}
}

func (c *sequenceCounter) key() string            { return c.path }
func (c *sequenceCounter) encode(e *wire.Encoder) { e.Int32(c.next) }

func (c *sequenceCounter) decode(path string, d *wire.Decoder) {
	*c = sequenceCounter{path: path, next: d.Int32()}
}
