// Package connection is the state machine of a client connection: how the client gets its session, where each request
// goes and which requests must wait, what a client may not send, and when the connection ends. It has no actors, I/O or
// clock. The session actor drives it, and so does the simulator.
//
//	Connecting -> VerifyingSession <-> OpeningSession -> Serving -> Ending -> Ended
//
//	Serving --client hangs up with requests queued--> ClientClosed --> Ended
//
// A connection with a session outlives the loss of the leader (failover.go), and resubmits its writes (resubmit.go).
// It does so for a limited time (interruption.go), except for a closeSession, which also outlives the socket (hangup.go):
//
//	hasLeader --leader lost--> awaitingLeader --leader found--> catchingUp --caught up--> hasLeader
//
// Reads go to this server's tree, writes and syncs to the leader. A read carries the number of requests that went to
// the leader before it, and the tree answers it after those. Requests that follow a sync wait here until the sync has
// been answered.
//
// A server without a leader may also admit read-only clients (readonly.go). Their sessions are local to this server, and
// their connections are closed when a leader appears.
//
// A large write takes two round trips, because the writes of all clients would wait behind it in the WAL. The first is
// a dry run: the tree evaluates the write after a sync, and answers at once if it would fail, for example because of a
// wrong version. Only a write that passes is proposed. So a client that repeats a failing large write does not delay
// the others. The driver asks for no dry run while the connection's large writes succeed.
package connection
