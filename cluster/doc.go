// Package cluster groups the consensus and coordination logic. Most of its subpackages are pure state machines that
// take events and return effects. None does I/O, reads a clock, starts a goroutine or depends on an actor. Actors are
// thin drivers around these machines, and the simulator runs the same code.
//
//   - quorum: which sets of servers can commit a record or elect a leader
//   - election: fast leader election
//   - origin: where a server's data come from, and who may lead before a quorum of members exists
//   - zab: the Zab leader and follower; a standalone server is an ensemble of one
//   - handshake: whether two servers may link, given their Hello messages
//   - backlog: how long data wait on a link, and how fast it is
//   - silence: when a server gives up a link that delivers nothing
//   - startup: the steps from a server's files to its role, and at a migration's cutover
//   - repair: what a server does whose files are damaged when it starts
//   - node: a server's life cycle, and whether it may bootstrap, join, vote or serve
//   - bootstrap: how a self-managed server forms or joins an ensemble
//   - discovery: finding the addresses of a self-managed ensemble's servers
//   - autopilot: how the leader of a self-managed ensemble changes its membership
//   - membership: the types that bootstrap and autopilot share
//   - health: whether an ensemble is healthy, and whether a server can be stopped
//   - stall: when a server that is stuck in one part counts as failed
//   - restore: whether a server that was restored from a backup may work with another
//   - sessions: the session table, and which connection owns each session
//   - internal/expiry: when sessions expire
//   - sequence: when a sequential create is refused, because its counter would wrap
//   - fair: how a server's capacity is divided between clients
//   - apache: replicating from a running Apache ZooKeeper ensemble, for live migration
//
// This package itself has no code.
package cluster
