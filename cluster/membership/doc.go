// Package membership has an ensemble's membership as one type, Membership, with the parser and the formatter of its
// server.N lines, which follow Apache ZooKeeper's. Servers of different releases compare that text, so it never changes.
//
// Three types decide who the members are. The server and the simulator both use them.
//
// A [View] is the membership in effect on one server: who votes, and at which addresses the server dials the members. It
// is immutable, and each change makes a new one. Its [Source] says which of these counts:
//
//	FromFile         the server's own server.N lines, until it has had a leader
//	FromStoredRules  the voters that a leader has confirmed. An edited file only asks for a change
//	FromLog          the last reconfiguration. The files have no effect
//	FromAutopilot    the bootstrap of a self-managed ensemble, and then its reconfigurations
//
// Once the log has a membership, no edit counts again. Only 'troupe ensemble recover' takes a stopped server
// back to FromFile.
//
// A [Start] is what a starting server has read from its file and its disk, which may disagree. It gives the first View.
// For example, if the file lists five voters and the stored rules three, the View has three voters and two observers.
// If the file names none of the stored members, the disk may be a copy, and Start gives a [Hold] against dialing them.
//
// An [Admission] decides which servers outside the View get a link, and so the data: a new server that catches up before
// it is added, or a member whose addition this server has missed. Admission gives no vote.
//
// The package also computes the membership that a reconfig request asks for. It does no I/O.
package membership
