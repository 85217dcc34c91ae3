// Package leader is the actor that orders writes. zab.Leader decides what is committed, and
// sessions.Leader which connection a session belongs to and when a session has expired. The
// actor also deletes containers and TTL nodes that are no longer needed.
//
//	session --Admit, Submit, Sync, Revalidate, DryRun, Drain, Touch--> leader
//	leader  --Append--> txlog --Durable--> leader
//	leader  --Attach, Commit, AwaitZxid, FindExpiredNodes--> tree --ExpiredNodes--> leader
//
// A standalone server is an ensemble of one, with this actor as its leader.
package leader
