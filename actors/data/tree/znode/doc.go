// Package znode is the tree of znodes and the rules by which records change it. It consists of plain
// data and functions, without actors, clock, disk or randomness.
//
// A record is applied in two steps. Evaluate computes what it would do to the tree, which it sees
// through a View, and changes nothing; a multi sees its own earlier operations through a private
// overlay. ApplyTxn makes the changes that Evaluate returned as a Txn, and cannot fail. The same record
// on the same tree gives the same Txn on every server, since the record contains everything that
// servers could see differently: time, identities, configuration.
//
// The value of a znode (schema.Znode) is immutable: a change replaces it. So replies and checkpoints may
// refer to values while the tree changes. The znodes are stored in memory that the garbage collector
// does not scan (package slab).
//
// The tree also contains the rest of the replicated state: the table of sessions, a digest of
// everything, and the set of nodes that have changed since the last checkpoint.
//
// Watches are in package watch. This package knows nothing about connections.
package znode
