// Package livetree follows a subtree, and yields only states that the subtree has had. It needs nothing that Apache
// ZooKeeper 3.6 lacks.
//
// # The cut
//
// A connection delivers replies and the events of a recursive watch in the order of the server's transactions, and no reply
// comes between the events of one multi. So any reply is a cut: the znodes that differ from the cache at that moment are
// those whose events came before it. The follower reads them after the cut. If none of them has had another event by then,
// the cache has the state at the cut, whatever has happened to other znodes meanwhile.
//
// A znode that changes all the time would fail that test forever. After one failure it is therefore hot: the request whose
// reply is the next cut is a multiRead, which reads the hot znodes at the cut itself. For example:
//
//	event /a, event /n, CUT, event /n, read /a, read /n    /n is newer than the cut, and becomes hot
//	event /n, event /b, CUT with /n, event /n, read /b     the cache has the state at this cut
//
// No state can be read while there is always a znode that is deleted within a round trip of its creation, as in a busy
// queue, or while the hot znodes exceed one multiRead. ErrUnsettled reports that.
//
// # The audit
//
// A server sends no event for a znode that the client may not read, nor for a change of an ACL. So the multiRead also lists
// the children of cached znodes, in turn, and a result that no event explains makes the follower read everything again.
//
// # Deployments of several requests
//
// Nothing in the tree says that a writer has more to send. See deployment for how long the follower waits.
package livetree
