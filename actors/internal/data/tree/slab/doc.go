// Package slab stores a tree of znodes in memory that the garbage collector does not scan: however
// large the tree is, it contains few pointers. Package znode has the rules for paths, records and
// sessions.
//
//	nodes    | entry | entry | entry | ...              32 bytes each, by NodeID
//	             | page, offset     '- dir
//	             v                      v
//	pages    | record record ... |   dirs | directory | ...   one per node that has had a child
//	         | record ...        |        first child -> its entry's next -> ... in order of creation
//
//	index    | head | head | ...    hash of directory and name -> entry -> its entry's chain -> ...
//
// A record contains the name and the value of a node:
//
//	node 4, size 4, digest 8, ACL 2, flags 1, czxid 8, ctime 8, length of the name, name
//	[mzxid 8, mtime 8, version 4]           if it was modified after its creation
//	[aversion 4, owner 8, before 4, behind 4]   if it has an owner, or its ACL has changed
//	[length 4, packed ACL]                  if the table of interned ACLs was full
//	data
//
// Names and data in a page never change. So Value returns data without copying it, and replies and
// checkpoints may refer to it while the tree changes; the page lives as long as anything refers to it.
// A changed value is written to a new record, and the old one becomes garbage. When there is too much
// garbage, the page with the most garbage is compacted and freed. A record of 2 KiB or
// more has a page of its own, so that a large node leaves no gaps between small ones.
//
// NodeIDs are dense: when a node is removed, the last node takes over its id. Directories keep
// their ids, because the hashes in the index depend on them; the ids of removed directories are
// reused.
//
// A StringTable stores numbered strings in such pages, for other tables that may be large.
//
// The nodes of one owner, such as the ephemerals of a session, form a linked list through their
// records.
package slab
