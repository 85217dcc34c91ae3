// Package tree is the actor that owns a server's replica: the znodes and the replicated session table (package znode),
// the watches (package watch), and the client connections (package responder). The role is the server's current leader
// or follower actor.
//
//	role    --Commit, Attach, RefuseSession, Redirect, SessionMoved, AwaitZxid--> tree
//	role    --FindExpiredNodes, ListSessions, GetDigest, SizeExpiryBatch--> tree
//	tree    --ExpiredNodes, SessionList, Digest, ExpiryBatch--> role
//	session --Connect, Requests, SetAuth, CatchUp, Detach--> tree
//	tree    --ConnectResult, Attached, SessionGone, Redirect, Deliver--> session
//	tree    --NeedsProposal, CaughtUp, Drained, Ended--> session
//	tree    --Save--> checkpoint --Saved--> tree
//
// The actor forwards the replies and watch events from package responder to the session actors, and requests a
// checkpoint when one is due. It does no network or disk I/O.
package tree
