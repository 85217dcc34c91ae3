// Package txlog is the actor that writes the transaction log (WAL), with group commit. Each write is synced. Entries
// that arrive during a write wait in the mailbox and go into the next write together, so a lone writer pays for one
// fsync and many writers share one; there is no timer. The actor blocks on the disk. Other actors wait for it only when
// they need to know that something is durable.
//
//	leader --Append--> txlog --Durable--> leader
//	checkpoint --Barrier, Trim--> txlog
//
// After a failed write nothing more is written: the actor panics, and its parent rebuilds the replica from disk. A
// failed read is only reported to the requester. Unreadable old entries do not stop the server, because a learner can
// get a snapshot instead.
//
// Package persistence/wal defines the format on disk.
package txlog
