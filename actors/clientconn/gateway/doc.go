// Package gateway is the actor that accepts clients: it listens, checks the limits on
// connections, and spawns a session actor for each connection. It supervises these actors: a
// failure in one ends its own connection, and no other.
//
//	listener --connAccepted--> gateway --spawns--> session
//	server   --Serve, LeaderLost, TurnAway, StopServing--> gateway
//
// The port is open from the start. While the server does not serve, it answers four-letter words,
// and closes the connections of clients. When the replica ends or is rebuilt, all connections are
// closed, and clients reconnect to the same sessions.
package gateway
