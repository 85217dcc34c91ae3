// Package subtree copies znodes over the client protocol while an ensemble serves. It works with any ZooKeeper-protocol server.
//
//	Conn.Walk, ParseExport, ReadDirectory, or a backup -> Nodes -> NewPlan -> Plan.Apply
//	Conn.Walk -> Writer
//
// Every write of a plan is conditional on the state that the plan has seen. A plan that fits into one request is one multi.
// A larger one is sent in small multis on one session, and can be repeated: a new plan holds what is still missing. A plan
// that a person has reviewed is saved (SavedPlan), and limits the plan of the command that applies it.
//
// Whatever has an entry for each znode is a table, which is sorted depth first in a temporary file. Planning and applying
// are passes over such tables, so their memory does not grow with the number of znodes.
package subtree

import (
	"bytes"
	"slices"
	"strings"

	"troupe/actors/data/tree/znode"
	"troupe/actors/sys/stablefmt"
	"troupe/wire"
)

// Node is a znode to be copied.
type Node struct {
	Path string
	Data []byte
	ACL  []wire.ACL // if it is empty, an existing znode keeps its ACL, and a new one follows wire.ChildACL
	Kind wire.NodeKind
	TTL  int64 // in milliseconds
	// Version and Aversion are the lowest data and ACL versions that the copied znode may have. NextSequence is the
	// lowest number of its next sequential child.
	Version, Aversion, NextSequence int32
	// HasSequentialChild means that Conn.Walk has found a child whose name ends like that of a sequential znode.
	HasSequentialChild bool
	// Czxid, unless 0, is the czxid of the original znode. If that znode still exists on the server, its counters are
	// not raised.
	Czxid wire.Zxid
	// IsAboveSubtree marks a znode above the subtree. It is created if it is missing, and never overwritten.
	IsAboveSubtree bool
	Line           int // the line in the export file, for errors; 0 if the node is not from a file
	// IsBareDirectory means that the source says nothing about the data. Those of an existing znode stay, unless Options.Prune is set.
	IsBareDirectory bool
	// Reversal is nil unless the node is part of an undo. Only planning reads it.
	Reversal *Reversal

	isFile      bool
	isEmptyDir  bool
	inheritsACL bool // the source has no ACL, so ACL is empty, or planning has derived it from the parent's
}

// hasData reports whether a znode's data are the node's. Null data pass for empty data, except in an undo, which is exact,
// and where they tell an empty directory from an empty file.
func (n *Node) hasData(live []byte) bool {
	isExact := n.Reversal != nil || n.isFile || n.isEmptyDir
	if isExact && (live == nil) != (n.Data == nil) {
		return false
	}
	return bytes.Equal(live, n.Data)
}

func (n *Node) isEarlierStateOf(live wire.Stat) bool { return n.Czxid != 0 && n.Czxid == live.Czxid }

// IsWithin reports whether a path is root or below it.
func IsWithin(path, root string) bool {
	rest, ok := strings.CutPrefix(path, root)
	return ok && (rest == "" || rest[0] == '/' || root == "/")
}

// Rebase returns the new path of a znode when its subtree is moved from one root path to another.
func Rebase(path, from, to string) string {
	if path == from {
		return to
	}
	return strings.TrimSuffix(to, "/") + path[len(strings.TrimSuffix(from, "/")):]
}

// IsSystemPath reports whether a path is a system znode, such as /zookeeper, which is never copied.
func IsSystemPath(path string) bool {
	return IsWithin(path, "/zookeeper") || znode.IsKeeperVirtualPath(path)
}

// ChildPath returns the path of a znode's child.
func ChildPath(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }

func parentOf(path string) string {
	parent, _ := wire.SplitPath(path)
	return parent
}

// ComparePaths orders paths depth first: a znode is followed directly by its descendants.
func ComparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return int(a[i]) - int(b[i])
		}
	}
	return len(a) - len(b)
}

// QuotePath returns a path that is safe to print: quoted if it has non-printing characters.
func QuotePath(path string) string {
	if strings.ContainsFunc(path, func(r rune) bool { return !stablefmt.IsPrint(r) }) {
		return stablefmt.Sprintf("%q", path)
	}
	return path
}

// isPasswordMasked reports whether a server has hidden the password hash of an ACL entry, as it does from users without the ADMIN
// permission.
func isPasswordMasked(a wire.ACL) bool {
	return a.ID.Scheme == "digest" && strings.HasSuffix(a.ID.ID, ":x")
}

// sameACL reports whether the live ACL equals the wanted one, ignoring order and any password hashes that the server
// has masked.
func sameACL(live, want []wire.ACL) bool {
	if slices.ContainsFunc(live, isPasswordMasked) {
		want = znode.MaskACL(want)
	}
	within := func(a, b []wire.ACL) bool {
		return !slices.ContainsFunc(a, func(one wire.ACL) bool { return !slices.Contains(b, one) })
	}
	return slices.Equal(live, want) || within(live, want) && within(want, live)
}

// A znode's ACL may forbid the operator to create its children. Such a znode is first created with a staging ACL: its
// final ACL plus two entries for the operator. The permissions are split over two entries so that a rerun can recognize
// the staging ACL and replace it.
const stagingCreate, stagingAdmin = wire.PermCreate, wire.PermRead | wire.PermAdmin

func needsStaging(acl []wire.ACL) bool { return !znode.Permitted(acl, wire.PermCreate, nil) }

func temporaryACL(acl []wire.ACL, operator wire.ID) []wire.ACL {
	return append(slices.Clip(acl), wire.ACL{Perms: stagingCreate, ID: operator}, wire.ACL{Perms: stagingAdmin, ID: operator})
}

// isStaging reports whether a znode's live ACL is the wanted ACL plus the temporary entries for the operator. The
// server expands those entries for each of the operator's identities.
func isStaging(live, want []wire.ACL) bool {
	own := withoutStaging(live, want)
	return len(own) < len(live) && sameACL(own, want)
}

// withoutStaging returns an ACL without the pairs of entries that look temporary, unless they are wanted.
func withoutStaging(live, want []wire.ACL) []wire.ACL {
	has := func(perms wire.Perm, id wire.ID) bool { return slices.Contains(live, wire.ACL{Perms: perms, ID: id}) }
	return slices.DeleteFunc(slices.Clone(live), func(a wire.ACL) bool {
		added := a.Perms == stagingCreate && has(stagingAdmin, a.ID) || a.Perms == stagingAdmin && has(stagingCreate, a.ID)
		return added && !slices.Contains(want, a)
	})
}
