package grants

import (
	"cmp"
	"slices"
	"strings"

	"troupe/wire"
)

// Rights say what a client may ask of a path. The ACL applies afterwards.
type Rights uint8

// The rights.
const (
	Stat   Rights = 1 << iota // exists and getACL, and the events of an exists watch
	Read                      // all other reads and events
	Create                    // a create that is neither ephemeral nor sequential
	Write                     // all other writes
	// unruled is what a request without a rule needs. No grant gives it.
	unruled

	readable = Stat | Read
	writable = readable | Create | Write
)

// Verb returns "read" or "write", for a message about a missing right.
func (r Rights) Verb() string {
	if r&^readable == 0 {
		return "read"
	}
	return "write"
}

func (a Access) rights() Rights {
	if a == ReadWrite {
		return writable
	}
	return readable
}

const (
	configPath = "/zookeeper/config"
	quotaPath  = "/zookeeper/quota"
)

// Table has the grants of all identities. It is immutable. A nil Table confines nobody.
type Table struct {
	grants     []Grant // sorted by identity and path, without duplicates
	byIdentity map[wire.ID]*holder
}

type holder struct {
	grants []Grant
	root   node
}

// node is a path that leads to a grant. A lookup visits one node for each of its path's names at most, however many grants
// there are.
type node struct {
	subtree  Rights // on the path and below it
	own      Rights // on the path alone, as the ancestor of a grant
	children map[string]*node
}

// NewTable returns the table of some grants.
func NewTable(all []Grant) *Table {
	t := &Table{grants: slices.Compact(slices.SortedFunc(slices.Values(all), compare)), byIdentity: make(map[wire.ID]*holder)}
	for _, g := range t.grants {
		h := t.byIdentity[g.Identity]
		if h == nil {
			h = new(holder)
			t.byIdentity[g.Identity] = h
		}
		h.grants = append(h.grants, g)
		h.root.add(g.Path, g.Access.rights(), g.Access.rights()&(Stat|Create))
		h.root.add(quotaPath+g.Path, readable, 0)
	}
	return t
}

func compare(a, b Grant) int {
	return cmp.Or(cmp.Compare(a.Identity.Scheme, b.Identity.Scheme), cmp.Compare(a.Identity.ID, b.Identity.ID),
		cmp.Compare(a.Path, b.Path), cmp.Compare(a.Access, b.Access))
}

func (n *node) add(path string, onSubtree, onAncestors Rights) {
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		n.own |= onAncestors
		if n.children == nil {
			n.children = make(map[string]*node)
		}
		if n.children[name] == nil {
			n.children[name] = new(node)
		}
		n = n.children[name]
	}
	n.subtree |= onSubtree
}

// lookup takes a path literally, as the tree does: /app/../other is below /app, and names no znode.
func (n *node) lookup(path string) Rights {
	rights := n.subtree
	if path == "/" {
		return rights | n.own
	}
	rest, more := strings.CutPrefix(path, "/")
	if !more {
		return rights
	}
	for more {
		var name string
		name, rest, more = strings.Cut(rest, "/")
		if n = n.children[name]; n == nil {
			return rights
		}
		rights |= n.subtree
	}
	return rights | n.own
}

// Confines reports whether a client with these identities needs grants. A super user does not.
func (t *Table) Confines(ids []wire.ID) bool {
	return t != nil && !slices.ContainsFunc(ids, func(id wire.ID) bool { return id.Scheme == "super" })
}

// Allows reports whether the identities together have the needed rights on a path.
func (t *Table) Allows(ids []wire.ID, path string, needed Rights) bool {
	if needed == 0 || !t.Confines(ids) {
		return true
	}
	var rights Rights
	if path == configPath { // Curator and Solr read it at every connection
		rights = readable
	}
	for _, id := range ids {
		if id.Scheme == "ip" { // every client has one, and no grant names it
			continue
		}
		if h := t.byIdentity[id]; h != nil {
			rights |= h.root.lookup(path)
		}
	}
	return rights&needed == needed
}

// All returns the grants in an order that does not depend on the file's. The caller must not modify them.
func (t *Table) All() []Grant {
	if t == nil {
		return nil
	}
	return t.grants
}

// Of returns the grants of some identities.
func (t *Table) Of(ids []wire.ID) (all []Grant) {
	for _, id := range ids {
		if h := t.byIdentity[id]; h != nil {
			all = append(all, h.grants...)
		}
	}
	return all
}

// Without returns the grants that another table does not have literally.
func (t *Table) Without(other *Table) (all []Grant) {
	for _, g := range t.All() {
		if _, found := slices.BinarySearchFunc(other.All(), g, compare); !found {
			all = append(all, g)
		}
	}
	return all
}

// Lost returns one of the identities' grants in an earlier table whose access they lack in this one. A grant that a wider one
// has replaced is not lost, nor is one that another of the identities has too.
func (t *Table) Lost(earlier *Table, ids []wire.ID) (lost Grant, found bool) {
	for _, g := range earlier.Of(ids) {
		if !t.Allows(ids, g.Path, g.Access.rights()) {
			return g, true
		}
	}
	return Grant{}, false
}
