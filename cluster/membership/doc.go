// Package membership has an ensemble's membership as one type, Membership, with the parser and the formatter of its
// server.N lines, which follow Apache ZooKeeper's. Servers of different releases compare that text, so it never changes.
//
// The package also computes the membership that a reconfig request asks for. It does no I/O.
package membership
