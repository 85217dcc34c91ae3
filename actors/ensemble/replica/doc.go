// Package replica is the supervisor of the actors that hold the replicated state: the log, the checkpointer, the tree,
// the members actor, and the peer, which gives the server its role. Package startup plans the steps from files to serving.
// One run of these actors, with their open files, is an incarnation.
//
//	replica    all-for-one: a failure of any child ends the incarnation
//	|- txlog
//	|- checkpoint
//	|- tree
//	|- members
//	'- peer
//
// An incarnation starts with recovery from disk, in a goroutine, and ends when a child fails or a snapshot from the
// leader is installed. All children are then stopped, the files are closed, and the next incarnation is recovered from
// them, with exponential backoff after failures. If there are too many incarnations in a short time, or the files are
// corrupt or cannot be opened, the replica gives up and sends Fatal to its parent.
//
//	replica --Recovered, Serving, ServingReadOnly, Suspended, TurnAwayClients, Ended, Fatal, Closed--> server
package replica
