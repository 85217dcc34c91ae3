// Package clients is the part that leaders and followers have in common: what they do for the clients of their own
// server. Clients asks the leader about sessions on behalf of these clients, and passes the answers on to the server's
// tree. LocalSessions are the sessions that only this server knows.
//
//	session --Admit, Submit, Sync, Revalidate, DryRun, Drain, Touch--> leader or follower
//	peer    --OwnLocalSessions--> leader or follower
//	gateway --ConnectionsRouted, ContactCheck--> leader or follower
package clients

// Messages from the peer actor to a leader or follower.
type (
	// OwnLocalSessions hands this server's local sessions to its leader or follower actor, which owns them until it
	// stops. It arrives once that actor is ready to serve, and before any client request.
	OwnLocalSessions struct{ Sessions *LocalSessions }
)
