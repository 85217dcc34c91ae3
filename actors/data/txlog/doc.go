// Package txlog is the actor that writes the transaction log. Each write is synced. Entries that
// arrive while a write is in progress go together into the next one, so a lone writer pays for one
// sync, and many writers share one; there is no timer. The actor blocks on the disk, and its
// mailbox gathers the next write meanwhile. Other actors wait for it only where they need to know
// that something is written.
//
//	leader --Append--> txlog --Durable--> leader
//	checkpointer --Barrier, Trim--> txlog
//
// After a failed write nothing more is written: the actor panics, and its parent rebuilds
// everything from what is on disk. A failed read is only reported to the actor that asked. Old
// entries that can't be read are no reason to stop serving, since a learner can get the state
// instead.
//
// Package persistence defines what is on disk, and how.
package txlog
