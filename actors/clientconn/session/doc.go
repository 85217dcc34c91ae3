// Package session implements the actor of one client connection, and the reader of its socket.
//
//	socket  --frames--> reader --ConnectFrame, Frames--> session
//	session --Connect, Requests, SetAuth, Detach--> tree
//	tree    --ConnectResult, Attached, SessionGone, Redirect, Deliver, NeedsProposal, Ended--> session
//	session --Admit, Submit, Sync, Revalidate, DryRun, Drain, Touch--> leader
//	session --bytes--> socket
//
// The reader decodes frames, and sends the actor one message for each read from the socket. It first waits for the
// connection's own credits, and then for its client's share of the server (package admission). This backpressure bounds
// every mailbox downstream. Package connection decides where each request goes and when the connection ends. The actor
// executes those decisions, and writes the replies and events that the tree delivers. It never blocks on the socket: if
// a write is partial, a goroutine writes the rest.
//
// An idle connection has no buffer and, on Linux, no goroutine: one poller waits for all idle connections with epoll,
// and wakes the reader when data arrives. The memory of a connection is bounded:
//
//	input         128 KiB. A frame of 64 KiB or more is read only once all of it fits the shared budget.
//	in flight     512 operations per connection; globalOutstandingLimit reads and as many writes per server.
//	              The last batch may exceed that, and so may clients that use less than their share.
//	large frames  1 MiB (or one frame) in flight across all connections, closed ones included. Partly received
//	              frames share 32 MiB: a quarter for fast clients, the rest for slow ones.
//	output        256 KiB encoded. Up to 4 MiB of replies wait to be encoded, plus the replies to requests that
//	              are in flight by then. They share data and child lists with the tree.
//	events        charged to the client, which package admission evicts if they fill the memory
//	identities    8 KiB
//	handshake     1 KiB for the connect request
//
// When a bound is reached, the server stops reading from the client. A client is disconnected if it has too many
// identities, or reads nothing for its session timeout, and at least 30 seconds.
//
// No limit shows a client anything that Apache ZooKeeper could not: only delay, a closed connection, an expired session
// or a failed write. Each request gets exactly one reply. A client whose pings are stuck behind a slow upload
// (partial_frames.go) or behind throttled requests (liveness.go) keeps its session as long as it makes progress.
// pings.go has the one exception to the order of replies.
//
// ClickHouse can negotiate 64-bit xids, compression and tracing in its connect request (clickhouse_dialect.go). Its
// reader then reads through a translating connection, which needs a goroutine and a buffer even when idle.
//
// The reasons for which the server disconnects a client are listed in disconnect.go and in package connection.
//
// A panic in the actor closes only its own connection. When the replica is rebuilt, all connections are closed.
package session
