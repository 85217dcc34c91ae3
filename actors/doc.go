// Package actors is the running server: it creates the actors and wires them together.
//
//	server                root; ends the process when the replica cannot be rebuilt
//	|- replica            all for one: a fault in any child stops all of them, and they are rebuilt from disk
//	|  |- txlog           owns the write-ahead log (WAL) in LevelDB; group commit
//	|  |- checkpoint      writes incremental snapshots of the tree to disk
//	|  |- tree            owns znodes, watches, the session table
//	|  |- members         owns membership requests, address discovery and the metadata files; not in a standalone server
//	|  '- peer            runs an election, leads or follows until that leadership ends, and repeats
//	|     |- elector      votes, and tells servers in an election who the current leader is
//	|     |- leader       while leading: orders writes, expires sessions, reaps containers and TTL nodes
//	|     |- follower     while following one leader; an observer is a follower without a vote
//	|     '- link x k     one per other server, over Proto.Actor's remote
//	'- gateway            one for one: a bad client ends only its own connection
//	   '- session x c     one per client connection
//
// Nothing is restarted in place or resumed (package supervise). A panic in a
// session ends that connection. A panic in txlog, checkpoint, tree, peer,
// elector, leader, follower or link restarts the replica: all its actors stop,
// the files are closed, everything is rebuilt from them, and clients reconnect to
// the same sessions. A panic in the gateway, the replica or the server itself, or
// too many replica restarts in a row, ends the process with the reason. A standalone server
// is an ensemble of one: the same actors, without links.
//
// One write, from a client of a follower:
//
//	session -> follower ~> leader: zxid
//	leader -> txlog (one fsync for all pending entries) -> leader
//	leader ~> follower -> txlog -> follower ~> leader: ack
//	leader: a quorum has it -> tree, and ~> follower: commit
//	follower -> tree (apply, events, reply) -> session -> socket
//
// ~> is a link to another server. Messages go from one role to the other without passing
// the link's actor, which only opens and closes the connection (package link).
//
// A read: session -> tree -> session. Mailboxes are bounded by backpressure: a
// session's reader needs credits to submit requests, and the leader
// has a flow-control window for each learner.
//
// When the leader is lost, clients stay connected, and the server keeps each write until it is
// answered. Once there is a leader again, the server finds out which writes were committed, and
// submits the others again, so that each is applied exactly once.
//
// Each layer, such as data or ensemble, has a directory here, and one below internal for the
// packages that no other top-level directory imports.
//
// Each actor's package has its messages in one place, declared by the receiver
// for commands and by the emitter for events, so imports run along the write
// path: gateway -> session -> leader -> {txlog, tree} -> persistence, wire.
package actors
