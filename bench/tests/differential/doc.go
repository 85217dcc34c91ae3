// Package differential sends identical requests to Apache ZooKeeper and to Troupe, and compares every reply, every
// watch event, their order, and when connections are closed.
//
// A script (testdata/*.txt) lists requests, each followed by the reply that Apache gave when the script was recorded,
// marked "<". The default test therefore needs no Java. -record records the replies again, and -live checks them
// against Apache. Both append a checksum to the script; a script that was edited since is checked against Apache by
// default, too. Seeded random sequences are not recorded, and need a running Apache.
//
// Everything runs against a standalone server, and through a follower of a three-server ensemble. Where an ensemble's
// reply differs, it is marked "<<". A script for only one of the two says "only".
//
// Values that may differ between two correct servers are masked when a frame is rendered as text: timestamps, passwords,
// session ids (numbered in order of appearance), zxids (counted from the script's first), and the order of lists that
// ZooKeeper keeps in hash tables. After each reply, every other connection is pinged until its server has caught up, so
// that no event is missed.
//
// Intended differences are listed in intended_differences.go, and with their reasons on the manual's page of differences.
//
// Data flows one way: Script -> steps -> Target (connections to one server) -> frames -> lines -> comparison. Requests are
// built from typed tokens rather than by package wire, so that they can be malformed on purpose. Replies are decoded
// and encoded again by package wire; bytes that do not survive the round trip are shown raw.
package differential
