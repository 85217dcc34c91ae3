// Package watch is the table of watches: one-shot data, exist and child watches, persistent and
// persistent recursive ones. It is plain data. The tree actor sets a watch together with the read that
// asks for it, and looks up which connections an event concerns. The table does not know what a
// connection is, what the tree contains, or who may read what.
//
// There is one index per kind of watch, so an event visits only the watches that it fires:
//
//	index.paths    path -> number of the path, first watch      32 bytes and the path, shared by its watches
//	index.watches  watch <-> watch <-> ...  of the same path    16 bytes
//	watcher.paths  number of the path -> watch                  10 to 21 bytes, depending on the map's load
//
// None of these entries contains a pointer, so the garbage collector does not scan them.
package watch
